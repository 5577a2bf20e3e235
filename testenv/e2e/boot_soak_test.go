//go:build soak

package e2e

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/startcheck"
)

// bootCluster is a cluster whose machines boot without ops.
type bootCluster struct {
	procedureCluster
	kraft   bool
	brokers []string
	config  *sarama.Config
	topics  *int
}

// withoutStartCheck is the last release whose brokers start unchecked. With WEIR_E2E_UNCHECKED set, the tests keep it, and must fail.
const withoutStartCheck = "100c3350"

const quickKafka3 = `jvmOptions: "` + quickJVM + ` -XX:SharedArchiveFile=/var/cache/weir/kafka-3.9.2.jsa"`

func newBootCluster(t *testing.T, l layout) bootCluster {
	return newBootClusterFrom(t, l, withoutStartCheck)
}

// newBootClusterFrom installs a cluster with the given commit, or with the latest release for "". It then installs the
// current start check, which must restart no broker.
func newBootClusterFrom(t *testing.T, l layout, commit string) bootCluster {
	c := bootCluster{kraft: strings.HasPrefix(l.keys, "mode: kraft"), config: loadConfig(), topics: new(int)}
	c.project = newProject(t, procedureStack).withContainers(t, "node-", 3).withEnv("WEIR_SLOW=" + busyHost)
	t.Cleanup(func() {
		if t.Failed() {
			c.logChecks(t)
			c.logJournals(t)
		}
	})
	sections := []string{l.users}
	if !c.kraft {
		sections = append(sections, "zookeeper: {heap: 256m, "+quickKafka3+"}")
	}
	c.usePrograms(t, programsAt(t, commit))
	c.apply(t, 0, procedureStackFile(3, l.keys, sections...))
	if c.brokers = c.addresses(3, 9092); l.users != "" {
		c.brokers, c.config = c.addresses(3, 9094), c.clientConfig(t, procedureUser)
	}
	if os.Getenv("WEIR_E2E_UNCHECKED") != "" {
		return c
	}
	before := c.mainPIDs(t, kafkaUnit)
	c.usePrograms(t, repositoryOf(t)+"/bin")
	c.mustOps(t, 0, "up", "--yes", "--no-verify")
	if got := c.mainPIDs(t, kafkaUnit); !slices.Equal(got, before) {
		t.Errorf("after the upgrade of weir: got broker PIDs %v, want %v", got, before)
	}
	return c
}

func (c bootCluster) logChecks(t *testing.T) {
	for _, m := range c.machines {
		out, _ := m.Exec(cleanupContext(t), "sh", "-c", brokerJournal+" | grep -E '^(waiting|elected|cannot|the wait|start check)' | tail -n 8")
		t.Logf("start check on %s:\n%s", m.Name, out)
	}
}

func (c bootCluster) newOutage(t *testing.T, replicas int) outage {
	*c.topics++
	return newOutage(t, c.machines, newLedger(fmt.Sprint("boot", *c.topics), c.brokers, c.config), replicas)
}

// wantHealthy also proves that no loss is reported, and that every start was checked.
func (c bootCluster) wantHealthy(t *testing.T) {
	t.Helper()
	wantNone(t, c.awaitOps(t, 0, "ok", "verify", "--only", "machines,brokers,partitions").all(), "start check failed")
}

func TestBoot_ZooKeeper_Soak(t *testing.T) {
	newBootCluster(t, layout{keys: quickKafka3}).oneDamagedBroker(t)
}
func TestBoot_KRaft3_Soak(t *testing.T)  { newBootCluster(t, kafka3Layout).oneDamagedBroker(t) }
func TestBoot_Secured_Soak(t *testing.T) { newBootCluster(t, securedLayout).oneDamagedBroker(t) }

func (c bootCluster) oneDamagedBroker(t *testing.T) {
	for _, damage := range [][2]string{{"missing", missingReplicas}, {"short", shortSegments}, {"empty", emptyDirectory}} {
		optionalStep(t, damage[0]+"_first", func(t *testing.T) { c.keepsRecords(t, damage[1], 0, 1) })
		optionalStep(t, damage[0]+"_last", func(t *testing.T) { c.keepsRecords(t, damage[1], 2) })
	}
}

// keepsRecords damages the last broker, which a new KRaft controller fences last.
func (c bootCluster) keepsRecords(t *testing.T, damage string, late ...int) {
	o := c.newOutage(t, 3)
	o.cut(t, map[int]string{2: damage}, late...)
	if c.kraft && damage == emptyDirectory { // only weir formats a directory
		o.awaitISR(t, 2)
		o.check(t)
		c.logChecks(t)
		c.mustOps(t, 0, "repair", "--yes", "--no-verify")
	}
	o.awaitISR(t, 3)
	c.logChecks(t)
	o.check(t)
	c.wantHealthy(t)
}

func TestBoot_ZooKeeperWaits_Soak(t *testing.T) {
	c := newBootCluster(t, layout{keys: quickKafka3})
	optionalStep(t, "crash", c.crashWhileOthersServe)
	optionalStep(t, "best_copy", c.electsBestCopy)
	optionalStep(t, "no_false_stop", c.noFalseStop)
	optionalStep(t, "copy", c.copiesReplica)
	optionalStep(t, "consent", c.needsConsent)
	optionalStep(t, "power_cut", c.powerCut)
	optionalStep(t, "roll", c.roll)
}

func TestBoot_KRaftWaits_Soak(t *testing.T) {
	c := newBootCluster(t, securedLayout)
	optionalStep(t, "crash", c.crashWhileOthersServe)
	optionalStep(t, "no_false_stop", c.noFalseStop)
	optionalStep(t, "lost_metadata", c.lostMetadata)
	optionalStep(t, "broken_check", c.brokenCheck)
	optionalStep(t, "power_cut", c.powerCut)
	optionalStep(t, "roll", c.roll)
}

func (c bootCluster) roll(t *testing.T) {
	c.mustOps(t, 0, "roll", "--yes")
	c.wantSettled(t)
}

func (c bootCluster) crashWhileOthersServe(t *testing.T) {
	o := c.newOutage(t, 3)
	o.in(t, c.machine(1), "systemctl kill --signal=STOP weir-kafka; "+missingReplicas+"; systemctl kill --signal=KILL weir-kafka")
	awaitJournal(t, c.machine(1), "replica "+o.topic+"-0 is missing")
	c.wantHealthy(t)
	o.check(t)
}

// The partitions wait for the broker that stopped last, and Kafka's own election would choose the first one, which is behind.
func (c bootCluster) electsBestCopy(t *testing.T) {
	o := c.newOutage(t, 3)
	assignments := func() string {
		return on(t, c.machine(2), "/opt/weir/kafka/current/bin/kafka-topics.sh --describe --bootstrap-server "+c.brokers[1]+" --topic "+o.topic+" | grep -o 'Replicas: [0-9,]*'")
	}
	before := assignments()
	on(t, c.machine(1), "systemctl stop weir-kafka")
	o.mustWrite(t)
	on(t, c.machine(2), "systemctl stop weir-kafka")
	o.in(t, c.machine(3), "systemctl stop weir-kafka; "+missingReplicas+"; systemctl start weir-kafka")
	awaitJournal(t, c.machine(3), "waiting: ")
	c.mustOps(t, 0, "repair", "--yes", "--no-verify")
	awaitJournal(t, c.machine(3), "elected the best other replica")
	c.logChecks(t)
	o.check(t)
	if got := assignments(); got != before {
		t.Errorf("got the assignments %q, want %q", got, before)
	}
	c.wantHealthy(t)
}

// Every broker loses a partition that has no other replica, and has a checkpoint that still lists a deleted topic.
func (c bootCluster) noFalseStop(t *testing.T) {
	deleted, o := c.newOutage(t, 3), c.newOutageWithOneReplica(t)
	for _, m := range c.machines {
		o.in(t, m, "cp -p replication-offset-checkpoint /root/")
	}
	c.mustOps(t, 0, "topic", "delete", deleted.topic, "--yes")
	damage := missingReplicas + "; cp -p /root/replication-offset-checkpoint ."
	o.cut(t, map[int]string{0: damage, 1: damage, 2: damage})
	o.awaitISR(t, 1)
	for _, m := range c.machines {
		wantNone(t, on(t, m, brokerJournal), "the wait has ended", "replica "+deleted.topic+"-0 is missing")
	}
	c.wantLoss(t, o)
}

func (c bootCluster) newOutageWithOneReplica(t *testing.T) outage {
	config := *c.config
	config.Producer.RequiredAcks, config.Producer.Idempotent = sarama.WaitForLocal, false
	c.config = &config
	return c.newOutage(t, 1)
}

// blockAll deletes one replica on every broker, so that none can start first.
func (c bootCluster) blockAll(t *testing.T) outage {
	o := c.newOutage(t, 3)
	o.cut(t, map[int]string{0: `rm -r "$topic-0"`, 1: `rm -r "$topic-1"`, 2: `rm -r "$topic-2"`})
	for _, m := range c.machines {
		awaitJournal(t, m, "waiting: ")
	}
	return o
}

func (c bootCluster) copiesReplica(t *testing.T) {
	o := c.blockAll(t)
	advice := c.mustOps(t, 1, "repair", "--yes").all()
	named := regexp.MustCompile(`copy (\S+) from (\S+) to (\S+) first`).FindStringSubmatch(advice)
	manual, err := os.ReadFile(repositoryOf(t) + "/" + startcheck.Manual)
	if err != nil || named == nil {
		t.Fatalf("got %q, %v; want a replica to copy", advice, err)
	}
	script := regexp.MustCompile("partition=orders-1[^`]*").Find(manual)
	names := strings.NewReplacer("ops ", "bin/ops ", "orders-1", named[1], "db-1", named[2], "db-2", named[3])
	wantAll(t, c.shell(t, 0, names.Replace(string(script))).stdout, "copied")
	o.awaitISR(t, 3)
	o.check(t)
	c.wantHealthy(t)
}

func (c bootCluster) needsConsent(t *testing.T) {
	o := c.blockAll(t)
	reason := "waiting: replica " + o.topic + "-0 is missing"
	wantAll(t, on(t, c.machine(1), "systemctl status --lines=0 weir-kafka; systemctl is-active multi-user.target"), reason)
	wantAll(t, c.mustOps(t, 10, "status").all(), reason)
	wantAll(t, c.mustOps(t, 10, "doctor").all(), reason)
	wantAll(t, c.mustOps(t, 1, "repair", "--yes").all(), "starting it can lose", "--accept-data-loss "+o.topic)
	c.mustOps(t, 0, "up", "--yes", "--no-verify", "--accept-data-loss", o.topic)
	c.wantLoss(t, o)
}

// Every log ends below its checkpoint. The step unflushed_records of TestVM_Soak checks this model.
func (c bootCluster) powerCut(t *testing.T) {
	o := c.newOutage(t, 3)
	began := time.Now()
	o.cut(t, map[int]string{0: shortSegments + `; truncate -s -7 "$topic"-0/*.log`, 1: shortSegments, 2: shortSegments + `; truncate -s +4096 "$topic"-1/*.log`})
	o.awaitISR(t, 3)
	t.Logf("all brokers serve %s after the power cut", time.Since(began).Round(time.Second))
	c.logChecks(t)
	if !c.kraft { // the first broker has lost the most
		wantNone(t, on(t, c.machine(1), brokerJournal), "the wait has ended")
	}
	c.wantLoss(t, o)
}

// wantLoss compares the reported offsets with the records that a consumer misses, after new records have reused them.
func (c bootCluster) wantLoss(t *testing.T, o outage) {
	t.Helper()
	for range 3 {
		o.mustWrite(t)
	}
	found, _, err := o.read(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	want := len(slices.DeleteFunc(slices.Clone(o.acked), func(n int) bool { return found[n] > 0 }))
	c.awaitOps(t, 10, "committed records were lost", "verify", "--only", "partitions")
	got := 0
	for _, m := range regexp.MustCompile(`\(offsets (\d+) to (\d+)\)`).FindAllStringSubmatch(c.mustOps(t, 10, "doctor").stdout, -1) {
		first, _ := strconv.Atoi(m[1])
		last, _ := strconv.Atoi(m[2])
		got += last - first + 1
	}
	if got != want {
		t.Errorf("got %d lost records in the report, want %d", got, want)
	}
	c.mustOps(t, 0, "exec", "--root", "--", "rm -f "+startcheck.CommittedFile()+" "+savedRecordFiles)
	c.wantHealthy(t)
}

// The quorum needs the voter, because another one stays down.
func (c bootCluster) lostMetadata(t *testing.T) {
	o := c.newOutage(t, 3)
	on(t, c.machine(2), "systemctl disable weir-kafka")
	o.cut(t, map[int]string{0: "rm -r __cluster_metadata-0"})
	awaitJournal(t, c.machine(1), "waiting: the voter has lost its metadata log")
	awaitJournal(t, c.machine(3), "BrokerLifecycleManager")
	o.in(t, c.machine(1), "test ! -e __cluster_metadata-0")
	c.mustOps(t, 0, "repair", "--yes", "--no-verify")
	o.check(t)
	c.wantHealthy(t)
}

func (c bootCluster) brokenCheck(t *testing.T) {
	c.newOutage(t, 3)
	on(t, c.machine(1), "echo broken >/etc/weir/kafka/StartCheck.java; systemctl kill --signal=KILL weir-kafka")
	c.awaitOps(t, 0, "although its start check failed", "verify", "--only", "machines,partitions")
	c.mustOps(t, 0, "repair", "--yes", "--no-verify")
	c.mustOps(t, 0, "roll", "--yes", "--only", "node-1")
	c.wantHealthy(t)
}
