// Package e2e contains weir's end-to-end tests. They run the real binaries against real ZooKeeper and Kafka
// servers, over SSH, in containers with systemd.
//
// The tests are grouped into suites, which suites_test.go lists with their scenarios. `make e2e` runs each suite
// in a separate process. Files with the soak build tag add the long tests that `make soak` runs.
//
// All end-to-end suites are one package, and each runs in its own process. A package for each suite would link the Pulumi SDK
// once per suite, and would need an exported API for the shared helpers.
//
// The suites create their own containers with generated keys, and remove them even after a kill. They do not touch the local
// stack. ops verify checks the containers' free space, so a tenth of Docker's disk, or 50 GiB, must stay free. Test durations
// are recorded in bin/times. WEIR_E2E_SYSTEM=ubuntu, debian13 or uutils replaces Debian 12 on the machines
// that belong to no cluster.
// WEIR_E2E_PROCEDURE_SUBNET moves the cluster of the suite procedures to another /24. WEIR_E2E_RELEASED names a built checkout
// of the last release, which the soak tests otherwise build from the Git history.
// The scripts in testdata/script run against the shared cluster:
//
//	WEIR_E2E_SYSTEM=ubuntu make e2e SUITE=machines SCENARIO=SSH
//	make e2e SUITE=cluster SCENARIO=Scripts/topic
//
// # Distant machines
//
// With DELAY, or WEIR_E2E_DELAY for go test, a project's commands run behind a firewall that drops everything except
// SSH on port 22, and SSH has that round-trip time. DELAY=0s adds only the firewall. Both need root.
//
//	make e2e SUITE=procedures SCENARIO=Upgrade DELAY=100ms
//	make soak SHARD=repair DELAY=100ms
//
// This covers ops, the Pulumi CLI, the provider and everything else that a project's command starts. The test process
// keeps its direct access, for its own clients and for the packages of weir that it calls. So do the commands of a
// guest, and of a workstation in a container. IPv6 and ports published on loopback are not affected. A scenario that
// expects ops to connect directly, or that limits a command's duration, can fail. The run ends with the number of
// delayed connections. A single test calls atDistance instead. Package testenv/internal/distance has the mechanism.
//
// # Adding a scenario
//
// The type project is the fixture for a stack. It writes the stack file, runs ops and the Pulumi CLI on that stack, logs their
// output, and removes the machines afterwards. This scenario is in example_test.go:
//
//	func testUp_RestoresDirectoryMode(t *testing.T) {
//		p := newProject(t, "e2e-example").withContainers(t, "example-", 1)
//		p.apply(t, 0, exampleFile)
//		on(t, p.machine(1), "chmod 700 /etc/weir")
//		wantAll(t, p.mustOps(t, 10, "drift").stdout, "/etc/weir")
//		p.shell(t, 0, "pulumi up --yes")
//		if got := on(t, p.machine(1), "stat -c %a /etc/weir"); got != "755\n" {
//			t.Errorf("got mode %q, want 755", got)
//		}
//	}
//
// Use withBareMachines for machines that the stack reaches over SSH, and cluster(t) for the project of the shared cluster. A type
// such as securedCluster embeds a project, and adds its stack file and its checks. Use step for the parts of a scenario that depend
// on each other. A failure message has the form "got X, want Y". The fixture's methods are in project*_test.go, and the assertions in
// assert_test.go. make prints the log of a failed scenario only. To see any scenario's log after `make fixtures`, run:
//
//	go test ./testenv/e2e -v -run 'TestCluster/Up_RestoresDirectoryMode'
//
// List the scenario under a suite in suites_test.go, which defines the order. A new suite also needs an entry in SUITES in
// .ci/suites.mk, and stack names and subnets that no other suite uses. `make check` fails if a scenario or a suite is not listed.
package e2e
