//go:build soak

package e2e

import (
	"fmt"
	"strings"
	"testing"

	"weir/testenv"
)

// secondCluster adds a cluster with one broker to the YAML example. Its host key and its SSH key are outputs.
const secondCluster = `  vm4:
    type: weir:Machine
    properties: {stack: shop, machine: vm4, subnet: 172.30.131.0/24, address: 172.30.131.14, keysDir: "${pulumi.cwd}/keys"}
  audit:
    type: weir:Cluster
    properties:
      machines: [{name: kafka-1, address: "${vm4.ip}", instanceId: "${vm4.instanceId}", hostKey: "${vm4.hostKey}"}]
      secrets: {sshPrivateKey: {fn::readFile: keys/id_ed25519}}
      kafka: {version: 4.4.0, mode: kraft, heap: 320m, allowAnonymous: true, config: {log.retention.hours: 24}}
      topics: [{name: orders}, {name: trail}]
outputs:`

// The manual's YAML program trusts its machines on first use. One of them is replaced by a machine with another address
// while it is still running. The program then gets a second cluster.
func TestComponent_YAMLExample_Soak(t *testing.T) {
	stack := stackName + "-yaml"
	program := componentExample(t, "yaml")
	adapted := func() string {
		return rewritten(t, program, "stack: shop", "stack: "+stack, "172.30.131.", "172.30.132.", "heap: 320m", fmt.Sprintf("heap: 320m, jvmOptions: %q", componentJVM))
	}
	s := withYAMLHost(t, inProject(t, stack, map[string]string{"Pulumi.yaml": adapted()}))
	edit := func(t *testing.T, pairs ...string) {
		program = rewritten(t, program, pairs...)
		s.save(t, "Pulumi.yaml", adapted())
	}
	ops := func(t *testing.T, code int, args ...string) string {
		t.Helper()
		return s.mustOps(t, code, args...).all()
	}
	step(t, "first preview and up", func(t *testing.T) {
		s.shell(t, 0, "pulumi stack init "+stack)
		up := s.shell(t, 0, "pulumi up --yes").stdout
		wantAll(t, up, "15 to create", "15 created", "kafka-3: pinned the unverified host key ssh-ed25519 SHA256:")
		wantNone(t, up, "weir.invalid")
		wantAll(t, ops(t, 0, "verify", "--exit-when-healthy"), "is healthy")
		wantAll(t, ops(t, 2, "topic", "alter", "orders", "--partitions", "30", "--yes"), "edit the program and run", "pulumi up")
		s.shell(t, 0, "pulumi up --yes --skip-preview --expect-no-changes")
		wantAll(t, s.shell(t, pulumiFailed, "pulumi destroy --preview-only").all(), "protected")
		s.shell(t, 0, "pulumi state unprotect --all --yes")
		edit(t, "    options: {protect: true}\n", "")
	})
	l := s.loadFromOutputs(t)
	step(t, "an update without a preview also refuses two replacements", func(t *testing.T) {
		edit(t, "${vm1.instanceId}", "other-1", "${vm2.instanceId}", "other-2")
		wantAll(t, s.shell(t, pulumiFailed, "pulumi up --yes --skip-preview").all(), "cannot replace machines kafka-1, kafka-2 together")
		edit(t, "other-1", "${vm1.instanceId}", "other-2", "${vm2.instanceId}")
	})
	step(t, "a machine with the only replica is not replaced", func(t *testing.T) {
		ops(t, 0, "topic", "create", "single", "--partitions", "3", "--replication-factor", "1", "--yes")
		edit(t, "vm3", "vm5", "172.30.131.13", "172.30.131.15")
		wantAll(t, s.shell(t, pulumiFailed, "pulumi preview").all(), "cannot replace machine kafka-3", "broker 2 has the only in-sync replica of single-")
		ops(t, 0, "topic", "delete", "single", "--yes")
	})
	step(t, "a running machine is replaced under load", func(t *testing.T) {
		wantAll(t, s.shell(t, 0, "pulumi up --yes").stdout, "kafka-3: removing kafka from the replaced machine at 172.30.132.13", "kafka-3: pinned", "1 deleted")
		wantAll(t, on(t, testenv.Machine{Stack: stack, Name: "vm5"}, "cat /etc/weir/kafka/server.properties"), "\nnode.id=2\n")
		l.logPause(t)
		l.finish(t)
	})
	step(t, "ops selects one of two clusters", func(t *testing.T) {
		edit(t, "outputs:", secondCluster, "      users:\n", "      users:\n        partner: {authentication: mtls, read: [orders]}\n")
		s.shell(t, 0, "pulumi up --yes")
		wantAll(t, ops(t, 1, "status"), "several clusters: audit, events", "--cluster")
		wantAll(t, ops(t, 0, "status", "--cluster", "audit"), "172.30.132.14")
		wantAll(t, ops(t, 0, "topic", "list", "--cluster", "audit-"+stack), "trail")
		wantNone(t, ops(t, 0, "topic", "list", "--cluster", "events"), "trail")
		ops(t, 0, "user", "credentials", "shop", "--cluster", "events")
		wantAll(t, ops(t, 0, "user", "credentials", "partner", "--cluster", "events"), "issued certificate")
		ops(t, 0, "roll", "--yes", "--only", "kafka-3", "--cluster", "events")
		for _, cluster := range []string{"audit", "events"} {
			wantAll(t, ops(t, 0, "verify", "--exit-when-healthy", "--cluster", cluster), "cluster "+cluster+"-"+stack+" is healthy")
		}
		wantNone(t, s.shell(t, 0, "pulumi stack export").stdout, "PRIVATE KEY")
	})
	step(t, "one cluster is removed from the program", func(t *testing.T) {
		edit(t, secondCluster, "outputs:")
		wantMachinesDeletedLast(t, s.shell(t, 0, "pulumi up --yes --skip-preview").stdout)
		wantAll(t, ops(t, 0, "status"), "172.30.132.15")
	})
	step(t, "destroy", s.wantDestroyed)
}

// A running machine is replaced in clusters whose quorum does not run inside the brokers.
func TestComponent_ReplacesQuorumMember_Soak(t *testing.T) {
	jvm := fmt.Sprintf("heap: 320m, jvmOptions: %q", quickJVM)
	for _, c := range []struct{ name, sections, stopped string }{
		{"controllers", "kafka: {version: 4.4.0, mode: kraft, allowAnonymous: true, " +
			"controllers: {kafka-1: 3001, kafka-2: 3002, kafka-3: 3003}, " + jvm + "}", "kafka"},
		{"zookeeper", "zookeeper: {" + jvm + "}\n      kafka: {allowAnonymous: true, " + jvm + "}", "zookeeper"},
	} {
		t.Run(c.name, func(t *testing.T) {
			stack := stackName + "-quorum"
			program, _, _ := strings.Cut(componentExample(t, "yaml"), "      kafka: {")
			program = rewritten(t, program, "stack: shop", "stack: "+stack, "172.30.131.", "172.30.133.", "    options: {protect: true}\n", "") + "      " + c.sections + `
      topics: [{name: clicks}]
      jobs: [{name: producer, kind: producer, machine: kafka-3, topic: clicks}]
`
			s := withYAMLHost(t, inProject(t, stack, map[string]string{"Pulumi.yaml": program}))
			s.shell(t, 0, "pulumi stack init "+stack+" && pulumi up --yes")
			l := startLoad(t, "orders", []string{"172.30.133.11:9092", "172.30.133.12:9092", "172.30.133.13:9092"})
			s.save(t, "Pulumi.yaml", rewritten(t, program, "vm3", "vm5", "172.30.133.13", "172.30.133.15"))
			wantAll(t, s.shell(t, 0, "pulumi up --yes").stdout, "removing "+c.stopped+" from the replaced machine", "removing job-producer from the replaced machine")
			l.finish(t)
			wantAll(t, s.mustOps(t, 0, "status").stdout, "172.30.133.15")
		})
	}
}
