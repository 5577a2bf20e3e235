//go:build soak

package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/testenv"
)

const (
	disksNet = "172.30.21"
	// The disks are tmpfs, which the storage check would refuse.
	disksMachines = `config:
  weir:cluster:
    machines:
      - {name: k-1, address: NET.11, container: true}
      - {name: k-2, address: NET.12, container: true}
      - {name: k-3, address: NET.13, container: true}
    containers: {subnet: NET.0/24}
    os: {skipChecks: [storage]}
`
	disksKafka = `    kafka:
      mode: kraft
      version: 4.4.0
      heap: 320m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"
      dataDir: /data
      config: {log.cleaner.dedupe.buffer.size: 4194304, log.retention.check.interval.ms: 1000}
      brokers: {k-1: 1, k-2: 2, k-3: 3}
    topics:
      - {name: orders, partitions: 1, replicationFactor: 3}
`
	// newDisk mounts an empty disk at /data. Its second mount keeps the content while /data is unmounted.
	newDisk = "mkdir -p /data /mnt/disk; mount -t tmpfs -o size=%s disk /mnt/disk; mount --make-private /mnt/disk; mount --bind /mnt/disk /data\n"

	stopBroker = "systemctl stop " + kafkaUnit + "\n"
)

// disksCluster is a cluster whose third broker suffers the faults of a disk.
type disksCluster struct {
	reassignCluster
	// written holds the number of acknowledged records of each topic that must keep all of them.
	written map[string]int
}

func TestDisks_Soak(t *testing.T) {
	c := disksCluster{reassignCluster{project: newTestProject(t), stack: "disk-soak", brokers: []string{disksNet + ".11:9092", disksNet + ".12:9092"}}, map[string]int{}}
	sweep := func() {
		if _, err := testenv.Sweep(cleanupContext(t), c.stack); err != nil {
			t.Error(err)
		}
	}
	sweep()
	t.Cleanup(sweep)
	step(t, "upgrading_weir_restarts_no_broker", c.upgradeWeir)
	step(t, "refuses_an_unmounted_disk", c.refusesUnmountedDisk)
	step(t, "rebuilds_a_replaced_disk", c.rebuildsReplacedDisk)
	step(t, "frees_a_full_disk", c.freesFullDisk)
	step(t, "accepts_another_mount", c.acceptsAnotherMount)
	step(t, "rolling_restart", func(t *testing.T) {
		c.run(t, 0, "roll --yes")
		c.wantAllRecords(t)
	})
}

func (c disksCluster) machine(n int) testenv.Machine {
	return testenv.Machine{Stack: c.stack, Name: fmt.Sprint("k-", n)}
}

func (c disksCluster) apply(t *testing.T, config string) {
	t.Helper()
	if err := c.write(c.stack, strings.ReplaceAll(config, "NET", disksNet)); err != nil {
		t.Fatal(err)
	}
	c.run(t, 0, "up --yes --no-verify")
}

func (c disksCluster) pids(t *testing.T) (all []string) {
	t.Helper()
	for n := 1; n <= 3; n++ {
		all = append(all, strings.TrimSpace(on(t, c.machine(n), "systemctl show --property=MainPID --value "+kafkaUnit)))
	}
	return all
}

func (c disksCluster) upgradeWeir(t *testing.T) {
	c.usePrograms(t, programsAt(t, "0f5a0cca")) // a release that did not record mounts
	c.apply(t, disksMachines)
	for n := 1; n <= 3; n++ {
		on(t, c.machine(n), fmt.Sprintf(newDisk, "2g"))
	}
	c.apply(t, disksMachines+disksKafka)
	c.produce(t, "orders", 1000)
	before := c.pids(t)
	c.usePrograms(t, repositoryOf(t)+"/bin")
	drift := c.run(t, 10, "drift")
	wantAll(t, drift, "weir-start-check.conf")
	wantNone(t, drift, "/data")
	wantAll(t, c.run(t, 0, "preview"), "record that /data is on /data")
	c.run(t, 0, "up --yes --no-verify")
	c.run(t, 0, "drift")
	after := c.pids(t)
	if t.Logf("broker PIDs before %v, after %v", before, after); fmt.Sprint(before) != fmt.Sprint(after) {
		t.Error("a broker was restarted")
	}
	wantNone(t, c.run(t, 0, "preview"), "record that")
}

func (c disksCluster) refusesUnmountedDisk(t *testing.T) {
	const problem = "/data is not mounted, so the directory is on /"
	m := c.machine(3)
	on(t, m, "umount --lazy /data")
	wantAll(t, c.run(t, 1, "roll --yes"), "nothing was restarted", problem)
	on(t, m, stopBroker)
	c.produce(t, "orders", 1000)
	for command, code := range map[string]int{"preview": 1, "up --yes": 1, "status": 10, "doctor": 10, "verify --only disk": 10, "preflight": 10, "drift": 10, "disk free k-3 --yes": 1} {
		out := c.run(t, code, command)
		wantAll(t, out, problem)
		wantNone(t, out, "will be formatted")
	}
	on(t, m, "cp /etc/fstab /root; echo '/dev/sdb /data/ xfs noatime,nofail 0 2' >>/etc/fstab")
	wantAll(t, c.run(t, 1, "disk accept-mount k-3 --yes"), "/data is in /etc/fstab but is not mounted")
	if written := on(t, m, "cp /root/fstab /etc; ls -A /data"); written != "" {
		t.Errorf("the mount point contains %s", written)
	}
	on(t, m, "mount --bind /mnt/disk /data; mkdir /data/lost+found; systemctl start "+kafkaUnit)
	eventually(t, "Kafka rejects lost+found", func() bool {
		return strings.Contains(on(t, m, "journalctl -u "+kafkaUnit+" -n 400"), "'lost+found' is not in the form of topic-partition")
	})
	wantNone(t, c.run(t, 0, "up --yes --no-verify"), "will be formatted")
	c.wantAllRecords(t)
	// systemd starts the broker automatically once its disk is back, so ops up may have nothing to do but wait.
	on(t, m, "systemctl restart "+kafkaUnit+"; systemctl kill --signal=STOP "+kafkaUnit+"; systemd-run --on-active=30 --timer-property=AccuracySec=1 systemctl kill --signal=CONT "+kafkaUnit)
	wantAll(t, c.run(t, 0, "up --yes"), "no changes", "not healthy yet")
}

func (c disksCluster) createTopic(t *testing.T, name string, replicas ...int32) {
	t.Helper()
	detail := sarama.TopicDetail{
		NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: map[int32][]int32{0: replicas},
		ConfigEntries: map[string]*string{"segment.bytes": new("5000000"), "file.delete.delay.ms": new("0")},
	}
	if err := c.admin(t).CreateTopic(name, &detail, false); err != nil {
		t.Fatal(err)
	}
}

func (c disksCluster) rebuildsReplacedDisk(t *testing.T) {
	m := c.machine(3)
	c.createTopic(t, "logs", 1, 2, 3)
	if err := c.producer(t).SendMessages(filler("logs", 600)); err != nil {
		t.Fatal(err)
	}
	on(t, m, stopBroker+"umount /data /mnt/disk\n"+fmt.Sprintf(newDisk, "40m")+"mkdir -m 700 /data/lost+found")
	wantAll(t, c.run(t, 10, "doctor"), "the log directory /data is empty or missing")
	wantAll(t, c.run(t, 1, "up --yes"), "broker 3 on k-3 must replicate 57 MiB", "only 40 MiB is free in /data")
	on(t, m, "mount -o remount,size=100m /mnt/disk")
	c.run(t, 0, "up --yes --no-verify")
	c.wantAllRecords(t)
}

func (c disksCluster) freesFullDisk(t *testing.T) {
	m := c.machine(3)
	c.createTopic(t, "single", 3)
	c.produce(t, "single", 500)
	if err := c.producer(t).SendMessages(filler("logs", 600)); err != nil {
		t.Fatal(err)
	}
	c.produce(t, "orders", 1000)
	diagnosis := c.run(t, 10, "doctor")
	wantAll(t, diagnosis, "disk is full: /data", "ops disk free --stack "+c.stack+" k-3")
	wantNone(t, diagnosis, "restore the connections", "network")
	wantAll(t, c.run(t, 1, "disk free k-3 --yes"), "nothing was deleted", "keep: the leader's log is not smaller")
	c.run(t, 0, "topic alter logs --config retention.bytes=10000000 --yes")
	eventually(t, "the leader deletes its old segments", func() bool {
		r, err := c.ops(t.Context(), "disk", "free", "k-3", "--dry-run", "--stack", c.stack)
		return err == nil && r.code == 0
	})
	const identity = "stat -c %i /data/__cluster_metadata-0 /data/single-0 /data/orders-0"
	before := on(t, m, identity)
	wantAll(t, c.run(t, 0, "disk free k-3 --yes"), "keep: no other in-sync replica", "is running and in sync")
	if after := on(t, m, identity); after != before {
		t.Errorf("the metadata log or another topic was recreated: inodes %q, then %q", before, after)
	}
	t.Log(on(t, m, "df -h /data; ls /data"))
	c.wantAllRecords(t)
}

func (c disksCluster) acceptsAnotherMount(t *testing.T) {
	on(t, c.machine(2), stopBroker+"umount /data; mkdir /mnt/disk/other; mount --bind /mnt/disk/other /data")
	checked := strings.Replace(disksMachines, "[storage]", "[]", 1) + disksKafka
	if err := c.write(c.stack, strings.ReplaceAll(checked, "NET", disksNet)); err != nil {
		t.Fatal(err)
	}
	wantAll(t, c.run(t, 1, "disk accept-mount k-2 --yes"), "nothing was recorded", "(tmpfs), which does not persist across reboots")
	on(t, c.machine(2), "umount /data")
	wantAll(t, c.run(t, 0, "disk accept-mount k-2 --yes"), "/data was on /data, and is now on /")
	c.apply(t, disksMachines+disksKafka)
}

// produce appends numbered records to a topic.
func (c disksCluster) produce(t *testing.T, topic string, records int) {
	t.Helper()
	config := loadConfig()
	config.Metadata.Retry.Max = 100
	producer, err := sarama.NewSyncProducer(c.brokers, config)
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	var all []*sarama.ProducerMessage
	for i := range records {
		all = append(all, &sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder(fmt.Sprint(c.written[topic] + i))})
	}
	if err := producer.SendMessages(all); err != nil {
		t.Fatal(err)
	}
	c.written[topic] += records
}

// wantAllRecords consumes every acknowledged record, and compares the replicas of orders on the three disks.
func (c disksCluster) wantAllRecords(t *testing.T) {
	t.Helper()
	client := must(newReadingClient(c.brokers, loadConfig()))(t)
	defer client.Close()
	consumer := must(sarama.NewConsumerFromClient(client))(t)
	defer consumer.Close()
	for topic, want := range c.written {
		partition, err := consumer.ConsumePartition(topic, 0, sarama.OffsetOldest)
		if err != nil {
			t.Fatal(err)
		}
		defer partition.Close()
		for seen, deadline := map[string]bool{}, time.After(settleTimeout); len(seen) < want; {
			select {
			case record := <-partition.Messages():
				seen[string(record.Value)] = true
			case <-deadline:
				t.Fatalf("topic %s has %d of %d records", topic, len(seen), want)
			}
		}
		t.Logf("topic %s has all %d records", topic, want)
	}
	const sum = "cat /data/orders-0/*.log | sha256sum"
	for n, first := 2, on(t, c.machine(1), sum); n <= 3; n++ {
		if on(t, c.machine(n), sum) != first {
			t.Errorf("the replicas of orders on brokers 1 and %d differ", n)
		}
	}
}
