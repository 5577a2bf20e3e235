package e2e

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
)

// procedureStack is the stack of a cluster that goes through multi-step procedures.
var procedureStack = stackName + "-steps"

// procedureSubnet is the prefix of its addresses. WEIR_E2E_PROCEDURE_SUBNET can name another /24 subnet.
var procedureSubnet = strings.TrimSuffix(cmp.Or(os.Getenv("WEIR_E2E_PROCEDURE_SUBNET"), "172.30.170.0/24"), "0/24")

const (
	// procedureUser has all permissions on the topics of securedLayout.
	procedureUser = "app"
	// newestKafka and dedicatedControllers are keys of the kafka section.
	newestKafka          = `mode: kraft, version: 4.4.0, jvmOptions: "` + quickJVM + ` -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"`
	dedicatedControllers = "controllers: {node-1: 3001, node-2: 3002, node-3: 3003}"
)

// layout describes a cluster on three machines, with two topics and a job.
type layout struct {
	keys  string // of the kafka section
	users string
}

var (
	tlsLayout     = layout{keys: newestKafka + ", tls: {}"}
	kafka3Layout  = layout{keys: strings.ReplaceAll(tlsLayout.keys, "4.4.0", "3.9.2")}
	securedLayout = layout{
		keys:  tlsLayout.keys + ", security: {}",
		users: "users: {" + procedureUser + `: {acls: [{allow: [All], topics: ["*"]}, {allow: [All], groups: [readers]}]}}`,
	}
)

// with returns the layout with more keys in the kafka section.
func (l layout) with(keys string) layout {
	l.keys += ", " + keys
	return l
}

func (l layout) stackFile() string {
	return procedureStackFile(3, l.keys, l.users,
		"topics: [{name: orders, partitions: 3, config: {retention.ms: 987654321}}, {name: user-behavior-topic, partitions: 1}]",
		"jobs: [{name: popularity, kind: popularity, machine: node-1, topic: user-behavior-topic}]")
}

// procedureStackFile returns a stack file with the first machines, the given keys of the kafka section, and other sections.
// Frequent heartbeats shorten every restart. The session timeout keeps its default, so that a busy host does not fence a broker.
func procedureStackFile(machines int, keys string, sections ...string) string {
	text := "config:\n  weir:cluster:\n    machines:\n"
	for n := 1; n <= machines; n++ {
		text += fmt.Sprintf("      - {name: node-%d, address: %s%d, container: true}\n", n, procedureSubnet, 10+n)
	}
	settings := "log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3, transaction.state.log.num.partitions: 3"
	if strings.HasPrefix(keys, "mode: kraft") {
		settings += ", broker.heartbeat.interval.ms: 500"
	}
	text += "    containers: {subnet: " + procedureSubnet + "0/24}\n    kafka: {heap: 256m, config: {" + settings + "}, " + keys + "}\n"
	for _, section := range sections {
		text += "    " + section + "\n"
	}
	return text
}

// procedureCluster is the project of procedureStack.
type procedureCluster struct {
	project
	// declared is the layout that declareLayout wrote last.
	declared *layout
}

// currentProcedureCluster is the cluster that the last scenario left, if any.
var currentProcedureCluster procedureCluster

// sharedProcedureCluster returns a healthy cluster with the given layout. It reuses the previous scenario's cluster if that
// scenario passed and ended with this layout. Otherwise it creates one, so that the scenarios are independent.
func sharedProcedureCluster(t *testing.T, want layout) procedureCluster {
	t.Helper()
	t.Cleanup(func() {
		if t.Failed() {
			currentProcedureCluster.logJournals(t)
			removeSharedProcedureCluster(t)
		}
	})
	if c := currentProcedureCluster; c.declared != nil && *c.declared == want {
		return c
	}
	removeSharedProcedureCluster(t)           // also cleans up after a killed run
	dir, err := os.MkdirTemp("", "weir-e2e-") // outlives the scenario, unlike t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	p, err := projectIn(dir)
	if err != nil {
		t.Fatal(err)
	}
	currentProcedureCluster = procedureCluster{p.forStack(procedureStack).namingContainers("node-", 3), new(layout)}
	currentProcedureCluster.install(t, want)
	return currentProcedureCluster
}

func removeSharedProcedureCluster(t *testing.T) {
	t.Helper()
	removeContainers(t, procedureStack)
	if err := os.RemoveAll(currentProcedureCluster.dir); err != nil { // does nothing for ""
		t.Error(err)
	}
	currentProcedureCluster = procedureCluster{}
}

func (procedureCluster) address(n, port int) string {
	return fmt.Sprintf("%s%d:%d", procedureSubnet, 10+n, port)
}

// addresses returns the addresses of the first machines.
func (c procedureCluster) addresses(machines, port int) (all []string) {
	for n := 1; n <= machines; n++ {
		all = append(all, c.address(n, port))
	}
	return all
}

// nodes returns the machines of a layout and their plaintext listeners.
func (c procedureCluster) nodes() kraft {
	return kraft{project: c.project, brokers: c.addresses(3, 9092)}
}

// logJournals logs the recent warnings and errors of the nodes.
func (c procedureCluster) logJournals(t *testing.T) {
	for n := 1; n <= 7; n++ {
		if out, err := c.machine(n).Exec(cleanupContext(t), "sh", "-c", "journalctl -u 'weir-kafka*' -o cat | grep -E 'WARN|ERROR|Exception' | tail -n 25 | cut -c 1-300"); err == nil {
			t.Logf("node-%d:\n%s", n, out)
		}
	}
}

func (c procedureCluster) declareLayout(t *testing.T, l layout) {
	t.Helper()
	c.setFile(t, l.stackFile())
	*c.declared = l
}

func (c procedureCluster) install(t *testing.T, l layout) {
	t.Helper()
	c.declareLayout(t, l)
	c.mustOps(t, 0, "up", "--yes", "--no-verify")
}

// killAfterFirstRestart runs an ops command, and kills it as soon as one broker has a new process.
func (c procedureCluster) killAfterFirstRestart(t *testing.T, args ...string) {
	t.Helper()
	before := c.nodes().mainPIDs(t, kafkaUnit)
	notRestarted := func(pid, was string) bool { return pid == was || pid == "0" }
	c.killWhen(t, func(context.Context) bool {
		time.Sleep(time.Second) // polling through Docker is expensive
		return !slices.EqualFunc(c.nodes().mainPIDs(t, kafkaUnit), before, notRestarted)
	}, args...)
}

// clientConfig returns the configuration of an mTLS client with a certificate from the current CA.
func (c procedureCluster) clientConfig(t *testing.T, user string) *sarama.Config {
	t.Helper()
	config := loadConfig()
	config.Net.TLS.Enable, config.Net.TLS.Config = true, userTLSConfig(t, c.ca(t), user, time.Now())
	return config
}

// wantSettled checks that the cluster is healthy, and that the procedure left nothing for ops up to do.
func (c procedureCluster) wantSettled(t *testing.T) {
	t.Helper()
	c.mustOps(t, 0, "verify", "--exit-when-healthy")
	wantAll(t, c.mustOps(t, 0, "up", "--no-verify").all(), "no changes, checked in")
}
