//go:build soak

package e2e

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
	"weir/testenv"
)

// disaster is a cluster that loses disks.
type disaster struct {
	project
	stack string
	began time.Time
}

const disasterKafka = `
      mode: kraft
      version: %[1]s
      heap: 320m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-%[1]s.jsa"
      config: {broker.heartbeat.interval.ms: 500, broker.session.timeout.ms: 6000, log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3, transaction.state.log.num.partitions: 3}
`

// newDisaster creates a cluster on the machines q1, q2 and so on. more continues the kafka section.
func newDisaster(t *testing.T, network string, machines int, version, more string) disaster {
	t.Helper()
	d := disaster{project: newTestProject(t), stack: stackName + "-disaster", began: time.Now()}
	config := "config:\n  weir:cluster:\n    containers: {subnet: " + network + ".0/24}\n    machines:\n"
	for i := 1; i <= machines; i++ {
		config += fmt.Sprintf("      - {name: q%d, address: %s.%d, container: true}\n", i, network, 10+i)
	}
	if _, err := testenv.Sweep(t.Context(), d.stack); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		for i := 1; t.Failed() && i <= machines; i++ {
			out, _ := d.machine(fmt.Sprint("q", i)).Exec(cleanupContext(t), "sh", "-c",
				`journalctl --no-pager -o cat -u 'weir-kafka*' | grep -E -A 1 'ERROR|FATAL|transition to' | cut -c1-260 | tail -n 30`)
			t.Logf("log of q%d:\n%s", i, out)
		}
		if _, err := testenv.Sweep(cleanupContext(t), d.stack); err != nil {
			t.Error(err)
		}
	})
	if err := d.write(d.stack, config+"    kafka:"+fmt.Sprintf(disasterKafka, version)+more); err != nil {
		t.Fatal(err)
	}
	d.must(t, "up", "--yes", "--no-verify")
	return d
}

func (d disaster) machine(name string) testenv.Machine {
	return testenv.Machine{Stack: d.stack, Name: name}
}

// expect runs ops and logs its output. A wrong exit code fails the test but does not end it.
func (d disaster) expect(t *testing.T, code int, args ...string) result {
	t.Helper()
	r, err := d.ops(t.Context(), append(args, "--stack", d.stack)...)
	t.Logf("at %.0f s: ops %s\n%s", time.Since(d.began).Seconds(), strings.Join(args, " "), r.all())
	if err != nil || r.code != code {
		t.Errorf("exit code %d, want %d: %v", r.code, code, err)
	}
	return r
}

// must runs ops and ends the test unless it succeeds.
func (d disaster) must(t *testing.T, args ...string) string {
	t.Helper()
	r := d.expect(t, 0, args...)
	if r.code != 0 {
		t.FailNow()
	}
	return r.all()
}

// loseDisks kills the unit on the machines at the same time and replaces its directory with an empty one that root
// owns. systemd then restarts the unit in a loop.
func (d disaster) loseDisks(t *testing.T, unit string, machines ...string) {
	t.Helper()
	dir := "/var/lib/weir/" + strings.TrimSuffix(strings.TrimPrefix(unit, "weir-"), ".service")
	var wg sync.WaitGroup
	for _, name := range machines {
		wg.Go(func() {
			on(t, d.machine(name), fmt.Sprintf("systemctl kill --signal=KILL %s; find %s -mindepth 1 -delete; chown root: %[2]s", unit, dir))
		})
	}
	wg.Wait()
}

func recoverArgs(lost ...string) []string {
	args := []string{"quorum", "recover", "--timeout", "90s"}
	for _, name := range lost {
		args = append(args, "--lost", name)
	}
	return append(args, "--yes", "--accept-data-loss")
}

// killRecovery starts a recovery and kills it as soon as it prints a line that contains text.
func (d disaster) killRecovery(t *testing.T, text string, lost ...string) {
	t.Helper()
	cmd := d.command(t.Context(), append(recoverArgs(lost...), "--stack", d.stack)...)
	out, err := cmd.StdoutPipe()
	cmd.Stderr = cmd.Stdout
	if err != nil || cmd.Start() != nil {
		t.Fatal("cannot start ops:", err)
	}
	found := false
	for lines := bufio.NewScanner(out); !found && lines.Scan(); {
		t.Log(lines.Text())
		found = strings.Contains(lines.Text(), text)
	}
	_ = cmd.Process.Kill() // it may have exited
	_ = cmd.Wait()         // reports the kill
	if !found {
		t.Fatalf("the recovery ended before it printed %q", text)
	}
}

// ledger writes numbered records with acks=all and remembers the acknowledged ones.
type ledger struct {
	load
	next  int
	acked []int
}

func newLedger(topic string, brokers []string, config *sarama.Config) *ledger {
	return &ledger{load: load{topic: topic, brokers: brokers, config: config}}
}

// write sends batches of records until one fails or count were sent.
func (l *ledger) write(count int) error {
	config := *l.config
	config.Producer.Retry.Max, config.Producer.Timeout = 10, 2*time.Second
	config.Producer.Idempotent = false
	producer, err := sarama.NewSyncProducer(l.brokers, &config)
	if err != nil {
		return err
	}
	defer producer.Close()
	for end := l.next + count; l.next < end; time.Sleep(50 * time.Millisecond) {
		var batch []*sarama.ProducerMessage
		for range 30 {
			batch = append(batch, &sarama.ProducerMessage{Topic: l.topic, Value: sarama.StringEncoder(strconv.Itoa(l.next)), Metadata: l.next})
			l.next++
		}
		err := producer.SendMessages(batch)
		failed, _ := errors.AsType[sarama.ProducerErrors](err)
		for _, m := range batch {
			if !slices.ContainsFunc(failed, func(e *sarama.ProducerError) bool { return e.Msg == m }) {
				l.acked = append(l.acked, m.Metadata.(int))
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (l *ledger) mustWrite(t *testing.T) {
	t.Helper()
	eventually(t, "300 records are acknowledged", func() bool { return l.write(300) == nil })
}

// check writes more records, and then reads back every acknowledged one.
func (l *ledger) check(t *testing.T) {
	t.Helper()
	l.mustWrite(t)
	found, _, err := l.read(t.Context())
	missing := slices.DeleteFunc(slices.Clone(l.acked), func(n int) bool { return found[n] > 0 })
	t.Logf("%s: read back %d of %d acknowledged records", l.topic, len(l.acked)-len(missing), len(l.acked))
	if err != nil || len(missing) > 0 {
		t.Errorf("%s: %d acknowledged records are missing: %v", l.topic, len(missing), err)
	}
}

// committedOffset returns the offset of the group "readers" for partition 0, after committing a positive offset.
func (l *ledger) committedOffset(t *testing.T, commit int64) (offset int64) {
	t.Helper()
	eventually(t, "the group coordinator responds", func() bool {
		client, err := sarama.NewClient(l.brokers, l.config)
		if err != nil {
			return false
		}
		defer client.Close()
		coordinator, err := client.Coordinator("readers")
		if err != nil {
			return false
		}
		if commit > 0 {
			request := &sarama.OffsetCommitRequest{Version: 2, ConsumerGroup: "readers", ConsumerGroupGeneration: -1, RetentionTime: -1}
			request.AddBlock(l.topic, 0, commit, 0, "")
			if response, err := coordinator.CommitOffset(request); err != nil || response.Errors[l.topic][0] != sarama.ErrNoError {
				return false
			}
		}
		response, err := coordinator.FetchOffset(sarama.NewOffsetFetchRequest(sarama.V2_8_0_0, "readers", map[string][]int32{l.topic: {0}}))
		if err != nil || response.GetBlock(l.topic, 0) == nil || response.GetBlock(l.topic, 0).Err != sarama.ErrNoError {
			return false
		}
		offset = response.GetBlock(l.topic, 0).Offset
		return true
	})
	return offset
}

func TestSoakQuorumRecovery_Combined(t *testing.T) {
	d := newDisaster(t, "172.30.146", 3, "4.4.0", `      tls: {}
      security: {}
    topics:
      - {name: orders, partitions: 3, config: {retention.ms: 987654321}}
    users:
      shop: {write: [orders], read: [orders], groups: [readers]}
`)
	config := loadConfig()
	config.Net.TLS.Enable, config.Net.TLS.Config = true, userTLSConfig(t, d.ca(t, d.stack), "shop", time.Now())
	orders := newLedger("orders", []string{"172.30.146.11:9094"}, config)
	login := d.login(t, d.stack, "shop")
	orders.mustWrite(t)
	orders.committedOffset(t, 42)
	acls := d.must(t, "acl", "list")

	ok := t.Run("two_disks_lost_under_load", func(t *testing.T) {
		d.must(t, "topic", "create", "unreplicated", "--partitions", "9", "--replication-factor", "1", "--yes")
		stopped := make(chan error)
		go func() { stopped <- orders.write(1_000_000) }()
		wantAll(t, d.expect(t, 0, recoverArgs("q2", "q3")...).all(), "nothing to recover")
		d.loseDisks(t, kafka.Unit, "q2", "q3")
		t.Logf("the load ended with: %v", <-stopped)

		const command = "--lost q2 --lost q3"
		refusal := d.expect(t, 1, "up", "--yes").all()
		wantAll(t, refusal, "ops quorum recover", command)
		wantNone(t, refusal, "mv -T", "rm -f")
		wantAll(t, d.expect(t, 10, "doctor").all(), "the quorum is lost", command)
		wantAll(t, d.expect(t, 0, "quorum", "recover", "--lost", "q2,q3", "--dry-run").all(), "6 of 15 partitions at risk", "no surviving replica")

		d.killRecovery(t, "q1: started", "q2", "q3")
		wantAll(t, d.expect(t, 1, "up", "--yes").all(), "has not finished", command)
		wantAll(t, d.expect(t, 1, "roll", "--yes").all(), "the quorum recovery has not finished", command)
		for _, name := range []string{"q2", "q3"} {
			on(t, d.machine(name), "test ! -e /var/lib/weir/kafka/meta.properties")
		}
		resumed := d.must(t, recoverArgs("q2", "q3")...)
		wantAll(t, resumed, "resume the interrupted recovery", "the quorum has 3 voters")
		wantNone(t, resumed, "warning")
		wantAll(t, d.expect(t, 0, "topic", "elect", "--unclean", "unreplicated", "--dry-run").all(), "every partition has a leader")
		wantAll(t, d.expect(t, 0, recoverArgs("q2", "q3")...).all(), "nothing to recover")
		on(t, d.machine("q1"), "tar -tzf /var/lib/weir/metadata-backup/*.tar.gz meta.properties")

		orders.check(t)
		if got := orders.committedOffset(t, 0); got != 42 {
			t.Errorf("committed offset %d, want 42", got)
		}
		if got := d.must(t, "acl", "list"); got != acls {
			t.Errorf("the ACLs changed from:\n%s", acls)
		}
		wantAll(t, d.must(t, "topic", "describe", "orders"), "987654321")
		if _, err := kafkatest.Connect(t, &net.Dialer{}, login, "172.30.146.12:9096"); err != nil {
			t.Errorf("SCRAM authentication: %v", err)
		}
		wantAll(t, d.expect(t, 0, "up", "--yes", "--no-verify").all(), "no changes, checked in")
		d.must(t, "topic", "delete", "unreplicated", "--yes")
		d.expect(t, 0, "verify")
		d.must(t, "roll", "--yes")
	})
	if !ok {
		return
	}

	t.Run("stopped_survivor_lags", func(t *testing.T) {
		on(t, d.machine("q2"), "systemctl stop "+kafka.Unit)
		survivorHad := len(orders.acked)
		orders.mustWrite(t)
		orders.acked = orders.acked[:survivorHad]
		d.loseDisks(t, kafka.Unit, "q1", "q3")
		wantAll(t, d.must(t, recoverArgs("q1", "q3")...), "were not in the ISR", "the quorum has 3 voters")
		orders.check(t)
	})
}

func TestSoakQuorumRecovery_Dedicated(t *testing.T) {
	d := newDisaster(t, "172.30.147", 4, "4.3.2", `      brokers: {q1: 1, q2: 2}
      controllers: {q1: 3001, q2: 3002, q3: 3003, q4: 3004}
`)
	brokers := []string{"172.30.147.11:9092", "172.30.147.12:9092"}
	brokerPIDs := func() string {
		const command = "systemctl show --property=MainPID " + kafka.Unit
		return on(t, d.machine("q1"), command) + on(t, d.machine("q2"), command)
	}
	before := brokerPIDs()
	all := []string{"q1", "q2", "q3", "q4"}
	late := newLedger("late", brokers, loadConfig())
	run := func(name string, scenario func(t *testing.T)) {
		if !t.Run(name, scenario) {
			t.FailNow()
		}
	}

	run("majority_lost_and_the_survivor_lags", func(t *testing.T) {
		on(t, d.machine("q4"), "systemctl stop "+kafka.ControllerUnit)
		eventually(t, "a topic is created without q4", func() bool {
			r, _ := d.ops(t.Context(), "topic", "create", "late", "--partitions", "3", "--yes", "--stack", d.stack)
			return r.code == 0 || strings.Contains(r.all(), "exists")
		})
		late.mustWrite(t)
		d.loseDisks(t, kafka.ControllerUnit, "q1", "q2", "q3")
		wantAll(t, d.expect(t, 1, "up", "--yes").all(), "ops quorum recover", "--lost q1 --lost q2 --lost q3")
		wantAll(t, d.must(t, recoverArgs("q1", "q2", "q3")...), "q4: copied the metadata log of broker", "the quorum has 4 voters")
		late.check(t)
	})

	run("all_lost", func(t *testing.T) {
		d.loseDisks(t, kafka.ControllerUnit, all...)
		wantAll(t, d.expect(t, 1, "up", "--yes").all(), "brokers have a copy", "--lost q1 --lost q2 --lost q3 --lost q4")
		d.killRecovery(t, "formatted", all...)
		wantAll(t, d.must(t, recoverArgs(all...)...), "the quorum has 4 voters")
		late.check(t)
		wantAll(t, d.expect(t, 0, "up", "--yes", "--no-verify").all(), "no changes, checked in")
	})

	run("two_machines_gone_and_two_survivors", func(t *testing.T) {
		for _, name := range []string{"q3", "q4"} {
			if err := testenv.Remove(t.Context(), d.stack, name); err != nil {
				t.Fatal(err)
			}
		}
		eventually(t, "doctor reports the lost quorum", func() bool {
			r, _ := d.ops(t.Context(), "doctor", "--stack", d.stack)
			return strings.Contains(r.all(), "--lost q3 --lost q4")
		})
		wantAll(t, d.must(t, recoverArgs("q3", "q4")...), "unknown (unreachable; ", "the quorum has 2 voters")
		late.check(t)
		d.must(t, "up", "--yes", "--no-verify")
	})

	run("all_lost_and_reinstalled", func(t *testing.T) {
		d.loseDisks(t, kafka.ControllerUnit, all...)
		for _, name := range all {
			on(t, d.machine(name), "systemctl stop "+kafka.ControllerUnit+"; rm /etc/weir/kafka/controller.properties")
		}
		on(t, d.machine("q3"), `rm -rf /etc/systemd/system/weir-kafka* /etc/weir/kafka /opt/weir/kafka /var/lib/weir/kafka* /var/lib/weir/manifest/kafka*
rm -rf /var/lib/weir/tmp /var/log/weir; systemctl daemon-reload; userdel weir-kafka`)
		wantAll(t, d.must(t, recoverArgs(all...)...), "restored the metadata to controller 3003")
		d.must(t, "up", "--yes", "--no-verify")
		late.check(t)
	})

	if after := brokerPIDs(); after != before {
		t.Errorf("the brokers were restarted: %q, was %q", after, before)
	}
	d.expect(t, 0, "verify")
}
