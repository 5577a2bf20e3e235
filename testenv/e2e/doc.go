// Package e2e contains weir's end-to-end tests. They run the real binaries against real ZooKeeper and Kafka
// servers, over SSH, in containers with systemd.
//
// The tests are grouped into suites, which suites_test.go lists with their scenarios. `make e2e` runs each suite
// in a separate process. Files with the soak build tag add the long tests that `make soak` runs.
//
// The suites create their own containers with generated keys, and remove them even after a kill. They do not touch the local
// stack. ops verify checks the containers' free space, so a tenth of Docker's disk, or 50 GiB, must stay free. Test durations
// are recorded in bin/times. WEIR_E2E_SYSTEM=ubuntu or debian13 replaces Debian 12 on the machines that belong to no cluster.
// WEIR_E2E_PROCEDURE_SUBNET moves the cluster of the suite procedures to another /24. WEIR_E2E_RELEASED names a built checkout
// of the last release, which the shard quorum-replays otherwise builds from the Git history.
// The scripts in testdata/script run against the shared cluster:
//
//	WEIR_E2E_SYSTEM=ubuntu make e2e SUITE=machines SCENARIO=SSH
//	make e2e SUITE=cluster SCENARIO=Scripts/topic
//
// # Adding a scenario
//
// Write a function testSubject_Case, and list it under a suite in suites_test.go, which defines the order. Use step for the
// parts of a scenario that depend on each other. A new suite also needs an entry in SUITES in the Makefile, and stack names
// and subnets that no other suite uses. `make check` fails if a scenario or a suite is not listed.
package e2e
