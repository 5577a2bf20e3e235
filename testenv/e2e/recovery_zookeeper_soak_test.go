//go:build soak

package e2e

import (
	"context"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/testenv/child"
)

// lostEnsemble is the default stack with an undeclared topic, whose records are older than the brokers' retention.
type lostEnsemble struct{ *filesCluster }

const (
	undeclaredTopic   = "manual"
	undeclaredRecords = 100
	undeclaredLog     = kafkaData + "/" + undeclaredTopic + "-0/00000000000000000000.log"
)

func TestDamage_WholeEnsemble_Soak(t *testing.T) {
	c := lostEnsemble{startDefaultStack(t, "config: {", "config: {log.retention.check.interval.ms: 1000, ")}
	step(t, "a wrong myid", c.wrongMyID)
	step(t, "the loss", c.loseEnsemble)
	step(t, "the advice", func(t *testing.T) {
		advice := c.must(t, 10, "doctor")
		wantAll(t, advice, "ZooKeeper has lost its data: it has the new cluster id")
		wantNone(t, advice, "to restore the service's files", "to continue without the records")
		wantAll(t, c.must(t, 1, "topic recover --yes"), "stop all brokers first")
		c.followHint(t, advice, "to restore the id")
		c.must(t, 0, "verify --exit-when-healthy --interval 1s --timeout 3m --only brokers,partitions")
	})
	step(t, "the records", func(t *testing.T) {
		// The brokers check the retention for the first time after 30 s.
		eventually(t, "the brokers have run for 40 s", func() bool {
			age, _ := strconv.Atoi(strings.TrimSpace(on(t, c.machine(1),
				"ps -o etimes= -p $(systemctl show --property=MainPID --value weir-kafka)")))
			return age > 40 || !pace(t.Context(), time.Second)
		})
		if got, want := c.kcat(t, "-C", "-t", undeclaredTopic, "-e"), numberLines(0, undeclaredRecords); got != want {
			t.Errorf("got the records\n%swant\n%s", got, want)
		}
		if got, want := c.kcat(t, "-G", "readers", "-c", "3", undeclaredTopic), numberLines(40, 43); got != want {
			t.Errorf("the group got\n%swant\n%s", got, want)
		}
		c.wantAllRecords(t)
	})
	step(t, "restart", func(t *testing.T) {
		c.must(t, 0, "topic elect --yes")
		c.rollAll(t)
	})
}

func (c lostEnsemble) wrongMyID(t *testing.T) {
	m := c.machine(2)
	on(t, m, "echo 1 >/var/lib/weir/zookeeper/myid; systemctl restart --no-block weir-zookeeper")
	awaitCrashLoop(t, c.filesCluster, 2, "weir-zookeeper")
	advice := c.must(t, 10, "doctor")
	wantAll(t, advice, `/myid has "1" instead of "2"`)
	wantNone(t, advice, "give the machine its address")
	c.followHint(t, advice, "machine "+m.Name+": ")
	c.must(t, 0, "verify --exit-when-healthy --interval 1s --timeout 90s --only machines,zookeeper")
}

func awaitCrashLoop(t *testing.T, c *filesCluster, node int, unit string) {
	eventuallyWithin(t, bootTimeout, unit+" has crashed twice", func() bool {
		restarts := on(t, c.machine(node), "systemctl show --property=NRestarts --value "+unit)
		n, _ := strconv.Atoi(strings.TrimSpace(restarts))
		return n >= 2 || !pace(t.Context(), time.Second)
	})
}

// loseEnsemble also cuts the leader's log in half, so that its checkpoints are ahead of it.
func (c lostEnsemble) loseEnsemble(t *testing.T) {
	c.must(t, 0, "topic create "+undeclaredTopic+" --partitions 1 --config retention.ms=-1 --yes")
	leader := c.writeOld(t, 0, undeclaredRecords/2)
	size := strings.TrimSpace(on(t, c.machine(leader), "stat -c %s "+undeclaredLog))
	c.writeOld(t, undeclaredRecords/2, undeclaredRecords)
	c.must(t, 0, "group reset readers --topic "+undeclaredTopic+" --to-offset 40 --yes")
	eventually(t, "the leader has a checkpoint", func() bool {
		checkpoints := on(t, c.machine(leader), "cat "+kafkaData+"/replication-offset-checkpoint")
		return strings.Contains(checkpoints, fmt.Sprintln(undeclaredTopic, 0, undeclaredRecords)) ||
			!pace(t.Context(), time.Second)
	})
	onAll := func(script string) {
		for n := 1; n <= 3; n++ {
			on(t, c.machine(n), script)
		}
	}
	onAll("systemctl kill --signal=STOP weir-kafka")
	onAll("systemctl stop weir-zookeeper; rm -r " + memberData)
	onAll("systemctl start weir-zookeeper")
	eventuallyWithin(t, bootTimeout, "ops doctor names the loss while the brokers hang", func() bool {
		return strings.Contains(c.must(t, 10, "doctor"), "ZooKeeper has lost its data: it has no cluster id")
	})
	onAll(fmt.Sprintf(killUnits, kafkaUnit))
	on(t, c.machine(leader), "truncate -s "+size+" "+undeclaredLog)
	onAll("systemctl start --no-block weir-kafka")
	awaitCrashLoop(t, c.filesCluster, leader%3+1, "weir-kafka")
}

// writeOld writes the numbers in [from, to) with a timestamp of 30 days ago, and returns the leader's machine.
func (c lostEnsemble) writeOld(t *testing.T, from, to int) (leader int) {
	client, err := sarama.NewClient(c.addresses(3, 9092), loadConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	producer, err := sarama.NewSyncProducerFromClient(client)
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	var messages []*sarama.ProducerMessage
	for n := from; n < to; n++ {
		messages = append(messages, &sarama.ProducerMessage{
			Topic: undeclaredTopic, Value: sarama.StringEncoder(strconv.Itoa(n)),
			Timestamp: time.Now().AddDate(0, 0, -30),
		})
	}
	if err := producer.SendMessages(messages); err != nil {
		t.Fatal(err)
	}
	broker, err := client.Leader(undeclaredTopic, 0)
	if err != nil {
		t.Fatal(err)
	}
	return int(broker.ID()) + 1
}

func (c lostEnsemble) kcat(t *testing.T, args ...string) string {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	args = append([]string{"-q", "-b", c.address(1, 9092)}, args...)
	out, err := exec.CommandContext(ctx, child.Program(t, "kcat"), args...).Output()
	if err != nil {
		t.Fatalf("kcat %q: %v", args, err)
	}
	return string(out)
}

func numberLines(from, to int) string {
	var lines strings.Builder
	for n := from; n < to; n++ {
		fmt.Fprintln(&lines, n)
	}
	return lines.String()
}
