//go:build soak

package e2e

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/testenv"
)

const rebuildConfig = `config:
  weir:cluster:
    machines:
      - {name: k-1, address: NET.11, container: true}
      - {name: k-2, address: NET.12, container: true}
      - {name: k-3, address: NET.13, container: true}
    containers: {subnet: NET.0/24}
    kafka:
      mode: kraft
      version: 4.4.0
      heap: 320m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"
      dataDirs: [/var/lib/weir/kafka, /var/lib/weir/second]
      config: {log.cleaner.dedupe.buffer.size: 4194304, leader.imbalance.check.interval.seconds: 5}
      brokers: {k-1: 1, k-2: 2, k-3: 3}
      receipt: false
      rebuildThrottle: RATEMiB/s
    topics:
      - {name: big, partitions: 6, replicationFactor: 3, config: {follower.replication.throttled.replicas: "0:1"}}
`

const (
	rebuildNet = "172.30.163"
	// rebuildRate is in MiB/s. Kafka's quota window of 11 s then holds ten times as much as the fetch responses in flight, and
	// the 400 MB of the topic take five windows.
	rebuildRate = 6
)

func TestRebuild_Soak(t *testing.T) {
	c := reassignCluster{project: newTestProject(t), stack: stackName + "-rebuild", brokers: []string{rebuildNet + ".11:9092", rebuildNet + ".12:9092", rebuildNet + ".13:9092"}}
	sweep := func() {
		if _, err := testenv.Sweep(cleanupContext(t), c.stack); err != nil {
			t.Error(err)
		}
	}
	sweep()
	t.Cleanup(sweep)
	c.declareRebuildRate(t, rebuildRate)
	c.run(t, 0, "up --yes --no-verify")
	if err := c.producer(t).SendMessages(spreadFiller(4000)); err != nil {
		t.Fatal(err)
	}
	writes, last := startLoad(t, "orders", c.brokers), testenv.Machine{Stack: c.stack, Name: "k-3"}
	t.Run("keeps_its_rate", func(t *testing.T) { c.rebuildKeepsRate(t, last) })
	t.Run("is_raised_and_resumed", func(t *testing.T) { c.rebuildIsRaisedAndResumed(t, last) })
	t.Run("replaces_a_machine", c.rebuildReplacesMachine)
	c.run(t, 0, "roll --yes")
	writes.finish(t)
}

func (c reassignCluster) declareRebuildRate(t *testing.T, mebibytes int) {
	t.Helper()
	if err := c.write(c.stack, strings.NewReplacer("NET", rebuildNet, "RATE", fmt.Sprint(mebibytes)).Replace(rebuildConfig)); err != nil {
		t.Fatal(err)
	}
}

// spreadFiller returns records for all partitions of the topic big.
func spreadFiller(records int) []*sarama.ProducerMessage {
	all := filler("big", records)
	for i, m := range all {
		m.Partition = int32(i % 6)
	}
	return all
}

// rebuildState returns how many partitions broker 3 leads and lags in, and the throttles, according to broker 1.
func (c reassignCluster) rebuildState(t *testing.T, admin sarama.ClusterAdmin) (leads, lags int, rate, followers string) {
	t.Helper()
	topics, err := admin.DescribeTopics([]string{"big", "orders"})
	if err != nil {
		t.Log(err)
		return 0, -1, "", ""
	}
	for _, topic := range topics {
		for _, p := range topic.Partitions {
			if p.Leader == 3 {
				leads++
			}
			if !slices.Contains(p.Isr, 3) {
				lags++
			}
		}
	}
	value := func(kind sarama.ConfigResourceType, resource, name string) string {
		found, err := admin.DescribeConfigs([]*sarama.ConfigResource{{Type: kind, Name: resource, ConfigNames: []string{name}}}, sarama.DescribeConfigsOptions{})
		if err != nil || len(found) == 0 || len(found[0].Configs) == 0 {
			return ""
		}
		return found[0].Configs[0].Value
	}
	return leads, lags, value(sarama.BrokerResource, "1", adminapi.FollowerRate), value(sarama.TopicResource, "big", adminapi.FollowerReplicas)
}

func (c reassignCluster) wantRebuilt(t *testing.T) {
	t.Helper()
	admin := c.admin(t)
	eventually(t, "broker 3 leads its share, and only the declared throttle is left", func() bool {
		leads, lags, rate, followers := c.rebuildState(t, admin)
		return leads == 3 && lags == 0 && rate == "" && followers == "0:1"
	})
}

func (c reassignCluster) rebuildKeepsRate(t *testing.T, m testenv.Machine) {
	on(t, m, emptyDisk+"; find /var/lib/weir/second -mindepth 1 -delete")
	repair, admin := c.start(t, "repair --yes --no-verify"), c.admin(t)
	var seconds, mebibytes []float64
	partlyInSync := 0
	for before := received(t, m); repair.running(); time.Sleep(time.Second) {
		bytes := received(t, m) - before
		leads, lags, _, _ := c.rebuildState(t, admin)
		if lags <= 0 || bytes < 5<<20 {
			continue
		}
		if seconds, mebibytes = append(seconds, time.Since(repair.began).Seconds()), append(mebibytes, bytes/(1<<20)); lags < 9 {
			partlyInSync++
		}
		if leads > 0 {
			t.Errorf("broker 3 leads %d partitions while it lags in %d", leads, lags)
		}
	}
	wantAll(t, repair.wait(t, 0), "broker 3 copies 9 replicas at up to 6 MiB/s")
	rate := slope(seconds, mebibytes)
	t.Logf("%.2f MiB/s; partly in sync in %d samples\nseconds %.0f\nMiB %.0f", rate, partlyInSync, seconds, mebibytes)
	if !(math.Abs(rate/rebuildRate-1) <= 0.15) {
		t.Errorf("the interface received %.2f MiB/s, want %d within 15%%", rate, rebuildRate)
	}
	c.wantRebuilt(t)
}

// received returns the bytes that the machine's network interface has received.
func received(t *testing.T, m testenv.Machine) float64 {
	t.Helper()
	bytes, err := strconv.ParseFloat(strings.TrimSpace(on(t, m, `sed -n 's/^ *eth0: *\([0-9]*\).*/\1/p' /proc/net/dev`)), 64)
	if err != nil {
		t.Fatal(err)
	}
	return bytes
}

// slope fits a line by least squares. Kafka allows a burst at the start, which would distort the average of a short copy.
func slope(x, y []float64) float64 {
	var sumX, sumY, sumXY, sumXX float64
	for i := range x {
		sumX, sumY, sumXY, sumXX = sumX+x[i], sumY+y[i], sumXY+x[i]*y[i], sumXX+x[i]*x[i]
	}
	n := float64(len(x))
	return (n*sumXY - sumX*sumY) / (n*sumXX - sumX*sumX)
}

// rebuildIsRaisedAndResumed replaces one of two disks, at a rate below that of the writes.
func (c reassignCluster) rebuildIsRaisedAndResumed(t *testing.T, m testenv.Machine) {
	ctx, stop := context.WithCancel(t.Context())
	var writing sync.WaitGroup
	defer writing.Wait()
	defer stop()
	on(t, m, "systemctl stop weir-kafka.service; ls /var/lib/weir/second | grep -q big; find /var/lib/weir/second -mindepth 1 -delete")
	c.declareRebuildRate(t, 1)
	up := c.start(t, "up --yes --no-verify")
	for range 4 { // up to 4.8 MB/s, half of it to the lost replicas
		producer := c.producer(t)
		writing.Go(func() {
			for tick := time.Tick(time.Second); ctx.Err() == nil; <-tick {
				_ = producer.SendMessages(spreadFiller(12)) // the topic orders counts the acknowledged records
			}
		})
	}
	eventuallyWithin(t, 2*time.Minute, "the throttle is raised", func() bool { return strings.Contains(up.output(), "raised the throttle to") || !up.running() })
	if err := c.killAll(); err != nil {
		t.Fatal(err)
	}
	<-up.done
	stop()
	writing.Wait()
	wantAll(t, up.output(), "broker 3 could never catch up at 1 MiB/s")
	leads, lags, rate, followers := c.rebuildState(t, c.admin(t))
	if t.Logf("lags in %d, rate %s, followers %s", lags, rate, followers); leads > 0 || lags < 1 || lags == 9 || rate == "1048576" || !strings.HasPrefix(followers, "0:1,") {
		t.Errorf("broker 3 leads %d partitions; want none, one disk in sync, a higher rate and the declared throttle", leads)
	}
	output := func(line string) string {
		b := c.start(t, line)
		<-b.done
		return b.output()
	}
	wantAll(t, output("status"), "the rebuild of broker 3 has not finished", "throttled to ")
	wantNone(t, output("doctor")+output("drift"), "leftover", "preferred leader", adminapi.FollowerReplicas)
	c.run(t, 0, "config set broker all "+adminapi.FollowerRate+"=50000000 --yes")
	wantAll(t, c.run(t, 0, "up --yes --no-verify"), "1 to change; 1 step on the cluster")
	c.wantRebuilt(t)
}

// rebuildReplacesMachine moves broker 3 to a new machine, with a derived rate.
func (c reassignCluster) rebuildReplacesMachine(t *testing.T) {
	replaced := strings.NewReplacer("k-3, address: NET.13", "k-4, replaces: k-3, address: NET.14", "k-3: 3", "k-4: 3", "RATEMiB/s", "auto").Replace(rebuildConfig)
	if err := c.write(c.stack, strings.ReplaceAll(replaced, "NET", rebuildNet)); err != nil {
		t.Fatal(err)
	}
	up, admin, throttled := c.start(t, "up --yes --no-verify"), c.admin(t), false
	for ; up.running(); time.Sleep(200 * time.Millisecond) {
		leads, lags, rate, _ := c.rebuildState(t, admin)
		throttled = throttled || leads == 0 && lags > 0 && rate == strconv.Itoa(50<<20)
	}
	wantAll(t, up.wait(t, 0), "broker 3 copies 9 replicas at up to 50 MiB/s")
	if !throttled {
		t.Error("broker 3 never lagged with the throttle set and without leadership")
	}
	c.wantRebuilt(t)
}
