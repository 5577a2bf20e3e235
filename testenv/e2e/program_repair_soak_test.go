//go:build soak

package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"weir/testenv"
)

// customNetwork holds the first three octets of the addresses of a custom program's machines.
const customNetwork = "172.30.91"

// perMachine repeats a text for the machines 1 to 3, and replaces each # with the number.
func perMachine(text string) (all string) {
	for _, n := range []string{"1", "2", "3"} {
		all += strings.ReplaceAll(text, "#", n)
	}
	return all
}

// repairedStackFile declares the cluster that [wantRepairable] needs.
func repairedStackFile() string {
	return fmt.Sprintf(`config:
  weir:cluster:
    containers: {subnet: %s.0/24}
    machines: [%s]
    zookeeper: {heap: 256m, jvmOptions: %[3]q}
    kafka: {version: 3.9.2, mode: zookeeper, heap: 320m, jvmOptions: %[3]q, config: {offsets.topic.num.partitions: 3}}
    topics: [{name: orders, partitions: 1, replicationFactor: 3}]
`, customNetwork, perMachine("{name: k-#, address: "+customNetwork+".1#, container: true},"), quickJVM)
}

// lowLevelProgram declares the same cluster with one resource for each component, and with a minimal inventory.
func lowLevelProgram() string {
	servers := perMachine(`{machine: k-#, id: #, address: NET.1#, connection: "${login#}"},`)
	return strings.NewReplacer("NET", customNetwork, "JVM", quickJVM).Replace(`name: lab
runtime: yaml
plugins: {providers: [{name: weir, path: /usr/lib/weir}]}
variables:` + perMachine(`
  login#: {address: NET.1#, privateKeyFile: "${vm#.privateKeyFile}", knownHosts: "${vm#.knownHosts}"}`) + `
resources:` + perMachine(`
  vm#:
    type: weir:Machine
    properties: {stack: "${pulumi.stack}", machine: k-#, subnet: NET.0/24, address: NET.1#, keysDir: "${pulumi.cwd}/keys"}
  host#:
    type: weir:Host
    properties: {cluster: "${pulumi.stack}", machine: k-#, connection: "${login#}"}`) + `
  zookeeper:
    type: weir:ZooKeeper
    properties: {cluster: "${pulumi.stack}", heap: 256m, jvmOptions: "JVM", members: [` + servers + `]}
    options: {dependsOn: [` + perMachine(`"${host#}",`) + `]}
  kafka:
    type: weir:Kafka
    properties:
      cluster: "${pulumi.stack}"
      heap: 320m
      jvmOptions: "JVM"
      config: {offsets.topic.num.partitions: 3}
      zookeeper: [` + perMachine(`"NET.1#:2181",`) + `]
      brokers: [` + servers + `]
    options: {dependsOn: ["${zookeeper}"]}
  orders:
    type: weir:Topic
    properties: {name: orders, partitions: 1, replicationFactor: 3, brokers: [` + perMachine(`{machine: k-#, address: "NET.1#:9092", connection: "${login#}"},`) + `]}
    options: {dependsOn: ["${kafka}"]}
outputs:
  cluster:
    name: ${pulumi.stack}
    machines: [` + perMachine(`{name: k-#, address: NET.1#, host: "${login#}"},`) + `]
    zookeeper: {clientPort: 2181, members: {k-1: 1, k-2: 2, k-3: 3}}
    kafka: {version: 3.9.2, port: 9092, brokers: {k-1: 1, k-2: 2, k-3: 3}}
    topics: [{name: orders, partitions: 1, replicationFactor: 3}]
`)
}

func TestProgram_LowLevelRepair_Soak(t *testing.T) {
	s := withYAMLHost(t, inProject(t, "e2e-low-level", map[string]string{"Pulumi.yaml": lowLevelProgram()}))
	s.shell(t, 0, "pulumi stack init "+s.stack+" && "+pulumiUp)
	wantRepairable(t, s)
}

var advisedRepair = regexp.MustCompile("(?:next +|is not running\nhint: .* run )`?((?:bin/ops repair|pulumi up)[^`\n]*)")

// wantRepairable damages the cluster of a custom program, and runs the advice of ops as printed.
func wantRepairable(t *testing.T, s project) {
	const verify = "ops verify --only machines,zookeeper,brokers,partitions,disk"
	l := newLedger("orders", strings.Fields(perMachine(customNetwork+".1#:9092 ")), loadConfig())
	l.mustWrite(t)
	damaged := testenv.Machine{Stack: s.stack, Name: "k-2"}
	follow := func(t *testing.T, check, flags string) string {
		report := s.shell(t, 10, check).all()
		advice := advisedRepair.FindStringSubmatch(report)
		if advice == nil {
			t.Fatalf("got no advice, want a repair or an update:\n%s", report)
		}
		output := s.shell(t, 0, advice[1]+flags).all()
		t.Logf("%s\n%s", report, output)
		s.shell(t, 0, verify+" --exit-when-healthy --interval 1s --timeout 90s")
		return output
	}
	step(t, "damaged ZooKeeper member", func(t *testing.T) {
		on(t, damaged, "rm "+memberData+"/snapshot.*")
		wantAll(t, follow(t, verify, " --yes --no-verify"), "zookeeper on k-2: replaced its data")
	})
	step(t, "damaged replica", func(t *testing.T) {
		on(t, damaged, "rm "+kafkaData+"/orders-0/*.log")
		wantAll(t, s.shell(t, pulumiFailed, "sed -i s/320m/321m/ Pulumi*.yaml && "+pulumiUp).all(), "ops repair", "before the broker restarts")
		s.shell(t, 0, "sed -i s/321m/320m/ Pulumi*.yaml")
		wantAll(t, s.shell(t, 0, "ops repair --dry-run").all(), "to rebuild 1 replica")
		output := follow(t, verify, " --yes")
		wantAll(t, output, "kafka on k-2: rebuilt 1 replica", "is healthy")
		wantNone(t, output, "no changes")
	})
	step(t, "stopped broker", func(t *testing.T) {
		on(t, damaged, "systemctl stop weir-kafka")
		follow(t, "ops repair --yes", " --yes --skip-preview")
	})
	wantAll(t, s.shell(t, 1, "ops repair --certificates").stderr, "pulumi up --stack "+s.stack+" --refresh")
	l.check(t)
}
