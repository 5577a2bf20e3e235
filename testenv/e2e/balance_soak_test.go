//go:build soak

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/opstest"
	"weir/provision/kafka/client/adminapi"
	work "weir/provision/machine"
	"weir/provision/workstation/runlog"
)

// fillTopic creates a topic and writes the given number of 1 KB records, spread evenly across its partitions.
func (k kraft) fillTopic(t *testing.T, topic string, records int) {
	t.Helper()
	k.mustOps(t, 0, "topic", "create", topic, "--partitions", "12", "--yes", "--stack", kraftStack)
	on(t, k.machines[0], fmt.Sprintf("/opt/weir/kafka/current/bin/kafka-producer-perf-test.sh --topic %s --num-records %d --record-size 1000 --throughput -1 --producer-props bootstrap.servers=%s acks=all partitioner.adaptive.partitioning.enable=false",
		topic, records, k.brokers[0]))
}

// brokerBytes returns the number of bytes on each broker, as reported by ops balance.
func (k kraft) brokerBytes(t *testing.T) (all []int64) {
	t.Helper()
	var d opstest.Reassignment
	k.decode(t, &d, "balance", "--dry-run", "--sample", "0", "--stack", kraftStack)
	for _, b := range d.Brokers {
		all = append(all, b.BytesBefore)
	}
	return all
}

// declareRacks declares the given number of machines, spread across three racks.
func (k kraft) declareRacks(t *testing.T, machines int) {
	t.Helper()
	text := strings.NewReplacer("VERSION", balanceSettings, "RELEASE", "4.4.0", "SETTINGS", "").Replace(kraftConfig)
	list, _, _ := strings.Cut(text[strings.Index(text, "      - {name: kraft-1"):], "    containers: ")
	var declared strings.Builder
	for i := range machines {
		fmt.Fprintf(&declared, "      - {name: kraft-%d, address: 172.30.98.%d, container: true, rack: %c}\n", i+1, 11+i, 'a'+rune(i%3))
	}
	if err := k.write(kraftStack, strings.Replace(text, list, declared.String(), 1)); err != nil {
		t.Fatal(err)
	}
}

const balanceSettings = "4.4.0, tls: {}, balance: always"

// rackViolations returns the partitions of a topic that have more than one replica in the same rack.
func rackViolations(t *testing.T, admin sarama.ClusterAdmin, topic string) (all []string) {
	t.Helper()
	brokers, _, err := admin.DescribeCluster()
	if err != nil {
		t.Fatal(err)
	}
	racks := map[int32]string{}
	for _, b := range brokers {
		racks[b.ID()] = b.Rack()
	}
	topics, err := admin.DescribeTopics([]string{topic})
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range topics[0].Partitions {
		var in []string
		for _, id := range p.Replicas {
			in = append(in, racks[id])
		}
		slices.Sort(in)
		if len(slices.Compact(in)) < len(p.Replicas) {
			all = append(all, fmt.Sprintf("%d on %v", p.ID, p.Replicas))
		}
	}
	return all
}

// The cluster grows from three brokers to five and then shrinks to four, under load and using only ops up. One
// run is killed partway through.
func TestUp_RebalancesWhenScaling_Soak(t *testing.T) {
	if room, err := hasRoom(); err != nil || !room {
		t.Fatalf("the disk of this computer has less than a fifth of its space left, and gets no more replicas: %v", err)
	}
	k := newKraft(t, balanceSettings)
	k.declareRacks(t, 3)
	k.up(t, "--no-verify")
	k.fillTopic(t, "big", 1_000_000)
	before := k.brokerBytes(t)
	var loads []*load
	for i := range 3 {
		loads = append(loads, startLoad(t, fmt.Sprintf("meanwhile-%d", i), k.brokers))
	}

	k.declareRacks(t, 5)
	halfWay := func(entries []runlog.Entry) bool {
		n := 0
		for _, e := range entries {
			if e.Step != nil && e.Step.Kind == work.Replicas {
				n++
			}
		}
		return n >= 2
	}
	up := []string{"up", "--stack", kraftStack, "--yes", "--no-verify"}
	g := target{project: k.project, stack: kraftStack, machines: k.machines}
	if _, last, struck := g.interrupted(t, faultOf(t, "ops is killed"), halfWay, up...); !struck {
		t.Errorf("all had moved before the kill, at %s", last)
	}
	killed := k.brokerBytes(t)
	began := time.Now()
	t.Logf("ops up after the kill said:\n%s", k.mustOps(t, 0, up...).all())
	after := k.brokerBytes(t)
	t.Logf("the brokers had %d bytes, %d after the kill, and have %d, %s later", before, killed, after, time.Since(began).Round(time.Second))
	for _, rack := range [][]int{{0, 3}, {1, 4}} { // broker 2 is the only one in the third rack
		if len(after) != 5 || min(after[rack[0]], after[rack[1]])*4 < max(after[rack[0]], after[rack[1]])*3 {
			t.Fatalf("the brokers have %d bytes: want about as much on each of a rack", after)
		}
	}
	admin, err := sarama.NewClusterAdmin(k.brokers, loadConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	if all := rackViolations(t, admin, "big"); len(all) > 0 {
		t.Errorf("two replicas are in one rack: partition %s", strings.Join(all, ", "))
	}

	k.declareRacks(t, 4)
	leaves := g.begin(t, up...)
	cordoned := false
	for ended := false; !ended; {
		select {
		case err := <-leaves.ended:
			if ended = true; err != nil {
				t.Fatalf("ops up: %v\n%s", err, leaves.res.String())
			}
		case <-time.After(time.Second):
			value, err := describeSetting(admin, sarama.BrokerResource, fmt.Sprint(len(after)-1), adminapi.Cordoned)
			cordoned = cordoned || err == nil && value == "*"
		}
	}
	if !cordoned {
		t.Error("the broker that left could have got new partitions")
	}
	if left := k.brokerBytes(t); len(left) != 4 || slices.Min(left) == 0 {
		t.Errorf("after one has left, the brokers have %d bytes", left)
	}
	for _, l := range loads {
		l.finish(t)
	}
	k.mustOps(t, 0, "verify", "--stack", kraftStack)
}
