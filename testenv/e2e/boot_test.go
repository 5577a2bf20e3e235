package e2e

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/testenv"
)

const (
	brokerDir = "/var/lib/weir/kafka"
	// bootTimeout allows for the bounded wait of the start check on a busy host.
	bootTimeout = 8 * time.Minute
)

// The kinds of damage, as scripts that run in a frozen broker's log directory. $topic is the topic of the outage.
const (
	emptyDirectory  = `find . -mindepth 1 -delete`
	missingReplicas = `rm -r "$topic"-?`
	shortSegments   = `sh "/root/shorten-$topic"`
)

// outage cuts the power of a cluster's containers, and lets systemd start the brokers again. It runs no ops command.
type outage struct {
	*ledger
	machines []testenv.Machine
}

// newOutage creates a topic with three partitions, and writes records until the brokers have checkpointed them. shortSegments
// removes the second half.
func newOutage(t *testing.T, machines []testenv.Machine, l *ledger, replicas int) outage {
	t.Helper()
	o := outage{l, machines}
	admin, err := sarama.NewClusterAdmin(l.brokers, l.config)
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	if err := admin.CreateTopic(l.topic, &sarama.TopicDetail{NumPartitions: 3, ReplicationFactor: int16(replicas)}, false); err != nil {
		t.Fatal(err)
	}
	o.mustWrite(t)
	for _, m := range machines {
		o.in(t, m, `stat -c 'truncate -s %s %n' "$topic"-?/*.log >"/root/shorten-$topic"`)
	}
	o.mustWrite(t)
	o.awaitCheckpoints(t, replicas, machines...)
	return o
}

func (o outage) awaitCheckpoints(t *testing.T, replicas int, machines ...testenv.Machine) {
	t.Helper()
	eventually(t, "the checkpoints have every record", func() bool {
		total := 0
		for _, m := range machines {
			n, _ := strconv.Atoi(o.in(t, m, `awk -v topic="$topic" '$1 == topic { n += $3 } END { print n }' replication-offset-checkpoint`))
			total += n
		}
		return total >= replicas*len(o.acked)
	})
}

// in runs a script in a broker's log directory.
func (o outage) in(t *testing.T, m testenv.Machine, script string) string {
	t.Helper()
	return strings.TrimSpace(on(t, m, fmt.Sprintf("cd %s; topic=%s; %s", brokerDir, o.topic, script)))
}

// cut damages the machines by index, and reboots all of them without a shutdown. The late brokers start only after the others.
func (o outage) cut(t *testing.T, damage map[int]string, late ...int) {
	t.Helper()
	each := func(do func(int, testenv.Machine) error) {
		existingCluster{machines: o.machines}.each(func(i int, m testenv.Machine) {
			if err := do(i, m); err != nil {
				t.Errorf("%s: %v", m.Name, err)
			}
		})
	}
	for _, i := range late {
		on(t, o.machines[i], "systemctl disable --no-reload "+kafkaUnit)
	}
	each(func(_ int, m testenv.Machine) error {
		_, err := m.Exec(t.Context(), "systemctl", "kill", "--signal=STOP", "weir-*.service")
		return err
	})
	for i, script := range damage {
		o.in(t, o.machines[i], script)
	}
	each(func(_ int, m testenv.Machine) error { return m.Kill(t.Context()) })
	each(func(_ int, m testenv.Machine) error { return m.Start(t.Context()) })
	for i, m := range o.machines {
		if len(late) > 0 && !slices.Contains(late, i) {
			awaitJournal(t, m, o.progress(len(late)))
		}
	}
	for _, i := range late {
		on(t, o.machines[i], "systemctl enable --now "+kafkaUnit)
	}
}

// progress returns a pattern for the furthest that a broker's start can get without the late ones.
func (o outage) progress(late int) string {
	if 2*late < len(o.machines) {
		return brokerStarted
	}
	return `waiting: .*;|Server id=[0-9]+\] started|BrokerLifecycleManager|No readable meta.properties`
}

// brokerStarted matches the line with which a broker of any release ends its start.
const brokerStarted = `Server id=[0-9]+\] started|Kafka Server started`

// brokerJournal prints the journal of a broker's latest start.
const brokerJournal = `journalctl --output=cat "_SYSTEMD_INVOCATION_ID=$(systemctl show --property=InvocationID --value ` + kafkaUnit + `)"`

func awaitJournal(t *testing.T, m testenv.Machine, pattern string) {
	t.Helper()
	eventuallyWithin(t, bootTimeout, "the broker on "+m.Name+" logs "+pattern, func() bool {
		_, err := m.Exec(t.Context(), "sh", "-c", brokerJournal+` | grep -qE "$0"`, pattern)
		return err == nil || !pace(t.Context(), time.Second)
	})
}

// awaitISR waits until every partition of the topic has a leader and at least n replicas in sync.
func (o outage) awaitISR(t *testing.T, n int) {
	t.Helper()
	eventuallyWithin(t, bootTimeout, fmt.Sprintf("%s has %d replicas in sync", o.topic, n), func() bool {
		pace(t.Context(), time.Second)
		return hasReplicasInSync(o.brokers, o.config, o.topic, n)
	})
}

func hasReplicasInSync(brokers []string, config *sarama.Config, topic string, n int) bool {
	client, err := sarama.NewClient(brokers, config)
	if err != nil {
		return false
	}
	defer client.Close()
	partitions, err := client.Partitions(topic)
	if err != nil || len(client.Brokers()) < n {
		return false
	}
	return !slices.ContainsFunc(partitions, func(p int32) bool {
		isr, _ := client.InSyncReplicas(topic, p)
		_, err := client.GetOffset(topic, p, sarama.OffsetNewest)
		return err != nil || len(isr) < n
	})
}
