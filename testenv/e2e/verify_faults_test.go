package e2e

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/IBM/sarama"

	"weir/jobs/behavior"
	"weir/jobs/popularity/store"
	"weir/jobs/popularity/store/disk"
	"weir/provision/machine/mount"
)

// Unit and topic names in the shared cluster.
const (
	kafkaUnit               = "weir-kafka.service"
	zookeeperUnit           = "weir-zookeeper.service"
	producerUnit            = "weir-job-producer.service"
	popularityUnit          = "weir-job-popularity.service"
	behaviorTopic           = "user-behavior-topic"
	behaviorDeadLetterTopic = "user-behavior-topic.dead-letter"
)

const all = "weir-1, weir-2, weir-3"

// breakages returns all faults to test, grouped by what they break: processes, units, the network, disks,
// settings, clocks, ZooKeeper, topics and jobs.
func breakages() []breakage {
	return slices.Concat(brokenProcesses(), brokenNetworks(), brokenDisks(), brokenSettings(), brokenTopics(), brokenJobs())
}

func brokenProcesses() []breakage {
	return []breakage{
		{
			name:   "stopped broker",
			breaks: func(t *testing.T, _ project) { stopUnit(t, "weir-2", kafkaUnit) },
			wants: []want{
				{check: "machines", machine: "weir-2", found: "weir-kafka.service is inactive"},
				{check: "brokers", machine: "weir-2", found: "broker 1 did not respond"},
				{check: "partitions", machine: "weir-2", found: "(__consumer_offsets-0"},
			},
		},
		{
			name: "killed broker that is not restarted", only: []string{"machines"},
			breaks: func(t *testing.T, _ project) {
				dropIn(t, "weir-3", kafkaUnit, "Restart=no")
				undo(t, machine("weir-3"), "systemctl start "+kafkaUnit)
				on(t, machine("weir-3"), "systemctl kill --kill-who=main --signal=KILL "+kafkaUnit)
			},
			wants: []want{{check: "machines", machine: "weir-3", found: "weir-kafka.service is failed (failed, signal)"}},
		},
		{
			name:   "suspended broker",
			breaks: func(t *testing.T, _ project) { freeze(t, "weir-1", kafkaUnit) },
			wants: []want{
				{check: "machines", machine: "weir-1", found: "weir-kafka.service: process "},
				{check: "brokers", machine: "weir-1", found: "broker 0 did not respond"},
			},
		},
		{
			name: "service in a crash loop", only: []string{"machines"},
			breaks: func(t *testing.T, _ project) {
				undo(t, machine("weir-1"), "systemctl restart "+producerUnit)
				dropIn(t, "weir-1", producerUnit, "RuntimeMaxSec=3")
				on(t, machine("weir-1"), "systemctl restart "+producerUnit)
			},
			wants: []want{{check: "machines", machine: "weir-1", found: "weir-job-producer.service exited and was restarted"}},
		},
		{
			name: "stopped ZooKeeper member", quick: true, only: []string{"machines", "zookeeper"},
			breaks: func(t *testing.T, _ project) { stopUnit(t, "weir-1", zookeeperUnit) },
			wants: []want{
				{check: "machines", machine: "weir-1", found: "weir-zookeeper.service is inactive"},
				{check: "zookeeper", machine: "weir-1", found: "ZooKeeper: "},
			},
		},
		{
			name: "suspended ZooKeeper member", only: []string{"machines", "zookeeper"},
			breaks: func(t *testing.T, _ project) { freeze(t, "weir-2", zookeeperUnit) },
			wants: []want{
				{check: "machines", machine: "weir-2", found: "weir-zookeeper.service: process "},
				{check: "zookeeper", machine: "weir-2", found: "ZooKeeper: "},
			},
		},
		{
			name: "disabled unit", only: []string{"machines"},
			breaks: func(t *testing.T, _ project) {
				undo(t, machine("weir-3"), "systemctl enable "+kafkaUnit)
				on(t, machine("weir-3"), "systemctl disable "+kafkaUnit)
			},
			wants: []want{{check: "machines", machine: "weir-3", found: "weir-kafka.service is disabled"}},
		},
		{
			name: "open file limit lowered by a drop-in", only: []string{"limits"},
			breaks: func(t *testing.T, _ project) {
				undo(t, machine("weir-2"), "systemctl restart "+zookeeperUnit)
				dropIn(t, "weir-2", zookeeperUnit, "LimitNOFILE=1024")
				on(t, machine("weir-2"), "systemctl restart "+zookeeperUnit)
			},
			wants: []want{{check: "limits", machine: "weir-2", found: "weir-zookeeper.service has an open file limit of 1024"}},
		},
		{
			name: "console tool not executable", only: []string{"console"},
			breaks: func(t *testing.T, _ project) {
				undo(t, machine("weir-1"), "chmod 0755 "+tools+"kafka-console-producer.sh")
				on(t, machine("weir-1"), "chmod 0644 "+tools+"kafka-console-producer.sh")
			},
			wants: []want{{check: "console", machine: "weir-1", found: "the console producer failed"}},
		},
	}
}

func brokenNetworks() []breakage {
	return []breakage{
		{
			name: "frozen machine",
			breaks: func(t *testing.T, _ project) {
				t.Cleanup(func() {
					if err := machine("weir-3").Unpause(cleanupContext(t)); err != nil {
						t.Error(err)
					}
				})
				if err := machine("weir-3").Pause(t.Context()); err != nil {
					t.Fatal(err)
				}
			},
			wants: []want{
				{check: "machines", machine: "weir-3", found: "weir-3"},
				{check: "zookeeper", machine: "weir-3", found: "ZooKeeper: "},
				{check: "brokers", machine: "weir-3", found: "broker 2 did not respond"},
				{check: "disk", machine: "weir-3", found: "cannot inspect the machine"},
			},
		},
		{
			name: "machine that drops all packets",
			breaks: func(t *testing.T, _ project) {
				t.Cleanup(func() { heal(t, machine("weir-2")) })
				at := machine("weir-2")
				at.Address = "172.30.78.12"
				if err := at.Cut(t.Context()); err != nil {
					t.Fatal(err)
				}
			},
			wants: []want{
				{check: "machines", machine: "weir-2", found: "weir-2"},
				{check: "brokers", machine: "weir-2", found: "broker 1 did not respond"},
			},
		},
		{
			name: "port blocked between two machines", quick: true, only: []string{"listeners"},
			breaks: func(t *testing.T, _ project) {
				drop(t, "weir-2", "OUTPUT -d 172.30.78.13 -p tcp --dport 9092")
			},
			wants: []want{{check: "listeners", machine: "weir-2", found: "weir-2 cannot reach broker 2 on weir-3 at 172.30.78.13:9092"}},
		},
		{
			name: "listener blocked for this host only", only: []string{"listeners"},
			breaks: func(t *testing.T, _ project) {
				drop(t, "weir-3", "INPUT -s 172.30.78.1 -p tcp --dport 9092")
			},
			wants: []want{{check: "listeners", machine: "weir-3", found: "broker 2 at 172.30.78.13:9092 is unreachable from this host although other brokers are reachable"}},
		},
	}
}

func brokenDisks() []breakage {
	return []breakage{
		{
			name: "full disk", only: []string{"disk", "machines"},
			breaks: func(t *testing.T, p project) {
				upOnCleanup(t, p) // completes the run that fails in wantUpReportsFullDisk
				skipStorageCheck(t, p)
				const data = "/var/lib/weir/kafka"
				undo(t, machine("weir-3"), "systemctl stop "+kafkaUnit+"; mv /root/mounts "+mount.RecordFile+"; umount "+data+"; umount /mnt; systemctl start "+kafkaUnit)
				on(t, machine("weir-3"), "cp "+mount.RecordFile+" /root/mounts\nsystemctl stop "+kafkaUnit+"\nmount --bind "+data+" /mnt\nmount --make-private /mnt\n"+
					"mount -t tmpfs -o size=64m,mode=0750,uid=$(id -u weir-kafka),gid=$(id -g weir-kafka) small "+data+"\n"+
					"cp -a --sparse=always /mnt/. "+data+"/\nsystemctl start "+kafkaUnit)
				eventually(t, "the broker is back", func() bool { return inSync(brokers) == nil })
				p.mustOps(t, 0, "disk", "accept-mount", "weir-3", "--yes")
				on(t, machine("weir-3"), "head -c 64M /dev/zero >"+data+"/filler || true")
			},
			wants: []want{{check: "disk", machine: "weir-3", found: "/var/lib/weir/kafka has 0 B free of 64 MiB"}},
			then:  wantUpReportsFullDisk,
		},
		{
			name: "log directory with the wrong owner", only: []string{"disk"},
			breaks: func(t *testing.T, _ project) {
				undo(t, machine("weir-1"), "chown weir-kafka /var/lib/weir/kafka")
				on(t, machine("weir-1"), "chown root /var/lib/weir/kafka")
			},
			wants: []want{{check: "disk", machine: "weir-1", found: "/var/lib/weir/kafka is owned by uid 0"}},
		},
	}
}

// skipStorageCheck lets ops accept tmpfs mounts until the test ends.
func skipStorageCheck(t *testing.T, p project) {
	t.Helper()
	t.Cleanup(func() { p.setFile(t, stackConfig) })
	p.setFile(t, stackConfig+"    os: {skipChecks: [storage]}\n")
}

// wantUpReportsFullDisk checks that a failed ops up names the full data directory on weir-3. The run fails on an
// unwritable limits file, because waiting for the broker to crash would be slow and unreliable.
func wantUpReportsFullDisk(t *testing.T, p project) {
	t.Helper()
	const limits = "/etc/security/limits.d"
	undo(t, machine("weir-3"), "umount "+limits)
	on(t, machine("weir-3"), "mount -t tmpfs -o ro,mode=0755 empty "+limits)
	r := p.mustOps(t, 1, "up", "--yes", "--no-verify")
	wantAll(t, r.stderr, "machine weir-3: disk is full: /var/lib/weir/kafka has ")
	wantNone(t, r.stderr, "machine weir-1: disk is full", "machine weir-2: disk is full")
}

func brokenSettings() []breakage {
	return []breakage{
		{
			name: "wrong advertised listener", only: []string{"listeners"},
			breaks: func(t *testing.T, _ project) {
				edit(t, "weir-3", kafkaUnit, "/etc/weir/kafka/server.properties",
					"s|^advertised.listeners=.*|advertised.listeners=PLAINTEXT://172.30.78.99:9092|")
			},
			wants: []want{{check: "listeners", machine: "weir-3", found: "broker 2 advertises 172.30.78.99:9092", others: true}},
		},
		{
			name: "wrong cluster id in meta.properties", only: []string{"brokers"},
			breaks: func(t *testing.T, _ project) {
				edit(t, "weir-2", kafkaUnit, "/var/lib/weir/kafka/meta.properties", "s|^cluster.id=.*|cluster.id=AAAAAAAAAAAAAAAAAAAAAA|")
			},
			wants: []want{{check: "brokers", machine: "weir-2", found: `meta.properties belongs to cluster "AAAAAAAAAAAAAAAAAAAAAA"`}},
		},
		{
			name: "wrong id in myid", quick: true, only: []string{"zookeeper"},
			breaks: func(t *testing.T, _ project) {
				edit(t, "weir-1", "", "/var/lib/weir/zookeeper/myid", "s|.*|7|")
			},
			wants: []want{{check: "zookeeper", machine: "weir-1", found: `myid contains "7"`}},
		},
		{
			name: "ZooKeeper member with a different server list", only: []string{"zookeeper"},
			breaks: func(t *testing.T, _ project) {
				edit(t, "weir-1", zookeeperUnit, "/etc/weir/zookeeper/zookeeper.properties", "s|^server.3=[^:]*|server.3=172.30.78.99|")
			},
			wants: []want{{check: "zookeeper", machine: "weir-1", found: "", others: true}},
		},
		{
			name: "system clock a minute ahead", quick: true, only: []string{"clock"},
			breaks: func(t *testing.T, _ project) {
				// Containers share the host's clock, so simulate skew with a wrapper around the date program.
				undo(t, machine("weir-2"), "rm /usr/local/bin/date")
				on(t, machine("weir-2"), `printf '#!/bin/sh\nexec /bin/date -d "+60 seconds" "$@"\n' >/usr/local/bin/date; chmod 0755 /usr/local/bin/date`)
			},
			wants: []want{{check: "clock", machine: "weir-2", found: "the system clock is 1m0"}},
		},
		{
			name: "broker clock a minute ahead", only: []string{"clock"},
			breaks: func(t *testing.T, _ project) {
				on(t, machine("weir-3"), "ls /usr/lib/*/faketime/libfaketime.so.1 2>/dev/null || { apt-get update && apt-get install -y --no-install-recommends libfaketime; } >/dev/null 2>&1")
				library := strings.TrimSpace(on(t, machine("weir-3"), "ls /usr/lib/*/faketime/libfaketime.so.1"))
				undo(t, machine("weir-3"), "systemctl restart "+kafkaUnit)
				// With libfaketime's monotonic fix, the JVM's timed waits return immediately, and its threads spin.
				dropIn(t, "weir-3", kafkaUnit, "Environment=LD_PRELOAD="+library+" FAKETIME=+60s FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0")
				on(t, machine("weir-3"), "systemctl restart "+kafkaUnit)
				eventually(t, "the broker is back", func() bool { return inSync(brokers) == nil })
				elect(t, brokers)
			},
			wants: []want{{check: "clock", machine: "weir-3", found: "the clock of broker 2 is 1m0s ahead"}},
		},
	}
}

func brokenTopics() []breakage {
	return []breakage{
		{
			name: "topic config changed manually", quick: true, only: []string{"topics"},
			breaks: func(t *testing.T, _ project) { alter(t, behaviorTopic, "max.message.bytes", "1000000") },
			wants:  []want{{check: "topics", machine: all, found: "max.message.bytes=1000000"}},
		},
		{
			name: "min ISR above the replication factor", only: []string{"topics"},
			breaks: func(t *testing.T, _ project) { alter(t, behaviorTopic, "min.insync.replicas", "4") },
			wants:  []want{{check: "topics", machine: all, found: "min.insync.replicas=4"}},
		},
		{
			name: "partitions under min ISR", only: []string{"partitions"},
			breaks: func(t *testing.T, _ project) {
				alter(t, behaviorTopic, "min.insync.replicas", "3")
				stopUnit(t, "weir-3", kafkaUnit)
			},
			wants: []want{{check: "partitions", machine: "weir-3", found: "are rejected: not enough in-sync replicas"}},
		},
		{
			name: "deleted topic", only: []string{"topics"},
			breaks: func(t *testing.T, p project) {
				upOnCleanup(t, p)
				deleteTopic(t, behaviorDeadLetterTopic)
			},
			wants: []want{{check: "topics", machine: all, found: "topic user-behavior-topic.dead-letter does not exist"}},
		},
		{
			name: "extra partition", only: []string{"topics"},
			breaks: func(t *testing.T, p project) {
				upOnCleanup(t, p)
				t.Cleanup(func() { deleteTopic(t, behaviorDeadLetterTopic) })
				if err := admin(t).CreatePartitions(behaviorDeadLetterTopic, 2, nil, false); err != nil {
					t.Fatal(err)
				}
			},
			wants: []want{{check: "topics", machine: all, found: "topic user-behavior-topic.dead-letter has 2 partitions", others: true}},
		},
		{
			name: "non-preferred leader", quick: true, only: []string{"topics"},
			breaks: func(t *testing.T, _ project) {
				partition, replicas := ledBy(t, behaviorTopic, 1)
				assign(t, behaviorTopic, partition, rotate(replicas))
				elect(t, brokers)
				assign(t, behaviorTopic, partition, replicas)
				t.Cleanup(func() { elect(t, brokers) })
			},
			wants: []want{{check: "topics", machine: "weir-2", found: "broker 1 is the preferred leader but not the current leader for partition user-behavior-topic-"}},
		},
		{
			name: "broker that is never the preferred leader", only: []string{"topics"},
			breaks: func(t *testing.T, _ project) {
				partition, replicas := ledBy(t, behaviorTopic, 1)
				t.Cleanup(func() {
					assign(t, behaviorTopic, partition, replicas)
					elect(t, brokers)
				})
				assign(t, behaviorTopic, partition, rotate(replicas))
			},
			wants: []want{{check: "topics", machine: "weir-2", found: "broker 1 is not the preferred leader for any partition of user-behavior-topic", others: true}},
		},
		{
			name: "partition with too few replicas", only: []string{"topics"},
			breaks: func(t *testing.T, _ project) {
				partition, replicas := ledBy(t, behaviorTopic, 1)
				t.Cleanup(func() { assign(t, behaviorTopic, partition, replicas) })
				assign(t, behaviorTopic, partition, replicas[:2])
			},
			wants: []want{{check: "topics", machine: all, found: " has 2 replicas", others: true}},
		},
		{
			name: "leftover throttle", quick: true, only: []string{"topics"},
			breaks: func(t *testing.T, _ project) {
				alterBroker(t, "1", "leader.replication.throttled.rate", "1000000")
			},
			wants: []want{{check: "topics", machine: "weir-2", found: "broker 1 has a leftover throttle: leader.replication.throttled.rate=1000000"}},
		},
	}
}

func brokenJobs() []breakage {
	return []breakage{
		{
			name: "stopped job", quick: true, only: []string{"jobs"},
			breaks: func(t *testing.T, _ project) { stopUnit(t, "weir-1", producerUnit) },
			wants:  []want{{check: "jobs", machine: "weir-1", found: "job producer is stopped", others: true}},
		},
		{
			name: "suspended job", only: []string{"jobs"},
			breaks: func(t *testing.T, _ project) { freeze(t, "weir-2", popularityUnit) },
			wants:  []want{{check: "jobs", machine: "weir-2", found: "weir-job-popularity.service: process "}},
		},
		{
			name: "messages counted twice", only: []string{"jobs"},
			breaks: func(t *testing.T, _ project) { countTwice(t) },
			wants:  []want{{check: "jobs", machine: "weir-2", found: "published n="}},
		},
	}
}

func stopUnit(t *testing.T, name, unit string) {
	t.Helper()
	undo(t, machine(name), "systemctl start "+unit)
	on(t, machine(name), "systemctl stop "+unit)
}

// freeze sends SIGSTOP to a unit's main process. systemd still reports the unit as running.
func freeze(t *testing.T, name, unit string) {
	t.Helper()
	undo(t, machine(name), "systemctl kill --kill-who=main --signal=CONT "+unit)
	on(t, machine(name), "systemctl kill --kill-who=main --signal=STOP "+unit)
}

// dropIn adds a setting to a unit's [Service] section until the test ends.
func dropIn(t *testing.T, name, unit, setting string) {
	t.Helper()
	dir := "/run/systemd/system/" + unit + ".d"
	undo(t, machine(name), "rm -r "+dir+"; systemctl daemon-reload")
	on(t, machine(name), "mkdir -p "+dir+"; printf '[Service]\\n"+setting+"\\n' >"+dir+"/broken.conf; systemctl daemon-reload")
}

// edit applies a sed script to a file until the test ends, and restarts unit if it is not empty.
func edit(t *testing.T, name, unit, file, change string) {
	t.Helper()
	restart := ""
	if unit != "" {
		restart = "; systemctl restart --no-block " + unit
	}
	undo(t, machine(name), "mv "+file+".kept "+file+restart)
	on(t, machine(name), "cp -p "+file+" "+file+".kept; sed -i '"+change+"' "+file+restart)
}

// drop adds an iptables DROP rule to a machine until the test ends.
func drop(t *testing.T, name, rule string) {
	t.Helper()
	undo(t, machine(name), "iptables -w -D "+rule+" -j DROP")
	on(t, machine(name), "iptables -w -I "+rule+" -j DROP")
}

func admin(t *testing.T) sarama.ClusterAdmin {
	t.Helper()
	a, err := sarama.NewClusterAdmin(brokers, loadConfig())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { a.Close() })
	return a
}

// alter sets a topic config until the test ends.
func alter(t *testing.T, topic, key, value string) {
	t.Helper()
	configure(t, sarama.TopicResource, topic, key, value)
}

func alterBroker(t *testing.T, id, key, value string) {
	t.Helper()
	configure(t, sarama.BrokerResource, id, key, value)
}

func configure(t *testing.T, kind sarama.ConfigResourceType, name, key, value string) {
	t.Helper()
	a := admin(t)
	t.Cleanup(func() {
		var err error
		// sarama sends a topic's request to a random broker, which an earlier cleanup may only just have started.
		eventually(t, "a broker accepts the connection", func() bool {
			err = a.IncrementalAlterConfig(kind, name, map[string]sarama.IncrementalAlterConfigsEntry{
				key: {Operation: sarama.IncrementalAlterConfigsOperationDelete},
			}, false)
			return !errors.Is(err, syscall.ECONNREFUSED)
		})
		if err != nil {
			t.Error(err)
		}
	})
	var err error
	eventually(t, "the broker's metadata includes "+name, func() bool {
		err = a.IncrementalAlterConfig(kind, name, map[string]sarama.IncrementalAlterConfigsEntry{
			key: {Operation: sarama.IncrementalAlterConfigsOperationSet, Value: &value},
		}, false)
		return !errors.Is(err, sarama.ErrUnknownTopicOrPartition)
	})
	if err != nil {
		t.Fatal(err)
	}
}

// upOnCleanup runs ops up when the test ends, to recreate deleted topics.
func upOnCleanup(t *testing.T, p project) {
	t.Helper()
	t.Cleanup(func() {
		r, err := p.ops(cleanupContext(t), "up", "--no-verify")
		if err != nil || r.code != 0 {
			t.Errorf("ops up: got error %v and exit code %d, want 0\n%s", err, r.code, r.all())
		}
	})
}

func deleteTopic(t *testing.T, topic string) {
	t.Helper()
	a, err := sarama.NewClusterAdmin(brokers, loadConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	if err := a.DeleteTopic(topic); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the topic is gone", func() bool {
		topics, err := a.ListTopics()
		_, there := topics[topic]
		return err == nil && !there
	})
}

// ledBy returns a partition whose preferred leader is broker, along with its replicas.
func ledBy(t *testing.T, topic string, broker int32) (partition int32, replicas []int32) {
	t.Helper()
	described, err := admin(t).DescribeTopics([]string{topic})
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range described[0].Partitions {
		if p.Replicas[0] == broker {
			return p.ID, p.Replicas
		}
	}
	t.Fatalf("broker %d: got no partition of %s that prefers it as leader, want one", broker, topic)
	return 0, nil
}

func rotate(replicas []int32) []int32 { return append(slices.Clone(replicas[1:]), replicas[0]) }

// assign reassigns a partition to the given replicas and waits until they are all in sync.
func assign(t *testing.T, topic string, partition int32, replicas []int32) {
	t.Helper()
	a, err := sarama.NewClusterAdmin(brokers, loadConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	described, err := a.DescribeTopics([]string{topic})
	if err != nil {
		t.Fatal(err)
	}
	assignment := make([][]int32, len(described[0].Partitions))
	for _, p := range described[0].Partitions {
		assignment[p.ID] = p.Replicas
	}
	assignment[partition] = replicas
	if err := a.AlterPartitionReassignments(topic, assignment); err != nil {
		t.Fatal(err)
	}
	eventually(t, fmt.Sprintf("partition %d of %s has replicas %v, in sync", partition, topic, replicas), func() bool {
		described, err := a.DescribeTopics([]string{topic})
		if err != nil {
			return false
		}
		i := slices.IndexFunc(described[0].Partitions, func(p *sarama.PartitionMetadata) bool { return p.ID == partition })
		p := described[0].Partitions[i]
		return slices.Equal(p.Replicas, replicas) && len(p.Isr) == len(replicas)
	})
}

// countTwice doubles every page's totals in the calculator's state, simulating a bug that recounts messages
// after a restart. The cleanup repairs the state as an operator would, with --rebuild.
func countTwice(t *testing.T) {
	t.Helper()
	const dir = "/var/lib/weir/jobs/popularity/state"
	put := func(content string) string {
		return "rm -rf " + dir + "\nprintf %s " + content + " | base64 -d | tar -C /var/lib/weir/jobs/popularity -xzf -\nchown -R weir-job:weir-job " + dir
	}
	m := machine("weir-2")
	const dropIns = "/run/systemd/system/" + popularityUnit + ".d"
	undo(t, m, "systemctl stop "+popularityUnit+"\nmkdir -p "+dropIns+
		"\n{ echo '[Service]'; echo ExecStart=; sed -n '/^ExecStart=/s/$/ --rebuild/p' /etc/systemd/system/"+popularityUnit+"; } >"+dropIns+"/rebuild.conf"+
		"\nsystemctl daemon-reload\nsystemctl start "+popularityUnit+"\nrm -r "+dropIns+"\nsystemctl daemon-reload")
	packed := on(t, m, "systemctl stop "+popularityUnit+"\ntar -C /var/lib/weir/jobs/popularity -czf - state | base64 -w 0")
	work := t.TempDir()
	unpack(t, work, packed)
	double(t, filepath.Join(work, "state"))
	on(t, m, put(pack(t, work))+"\nsystemctl start "+popularityUnit)
}

func unpack(t *testing.T, dir, packed string) {
	t.Helper()
	content, err := base64.StdEncoding.DecodeString(strings.TrimSpace(packed))
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "tar", "-C", dir, "-xzf", "-", "--no-same-owner")
	cmd.Stdin = bytes.NewReader(content)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

func pack(t *testing.T, dir string) string {
	t.Helper()
	content, err := exec.CommandContext(t.Context(), "tar", "-C", dir, "-czf", "-", "state").Output()
	if err != nil {
		t.Fatal(err)
	}
	return base64.StdEncoding.EncodeToString(content)
}

// double doubles all totals in a state directory.
func double(t *testing.T, dir string) {
	t.Helper()
	state, err := disk.Open(dir, false, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer state.Close(t.Context())
	positions, err := state.Positions(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	commit, pages := state.NewCommit(), 0
	for partition := range positions {
		var doubled []store.Page
		err := state.Pages(t.Context(), partition, func(page []byte, sums behavior.Sums, changed int64) error {
			pages++
			twice := sums
			err := twice.Add(sums)
			doubled = append(doubled, store.Page{ID: string(page), Sums: twice, Changed: changed})
			return err
		})
		for _, block := range store.Blocks(doubled...) {
			err = errors.Join(err, commit.Block(partition, block))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := commit.Apply(t.Context()); err != nil || pages == 0 {
		t.Fatalf("%d pages doubled: %v", pages, err)
	}
}
