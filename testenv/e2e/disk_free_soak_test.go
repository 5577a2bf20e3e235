//go:build soak

package e2e

import (
	"context"
	"fmt"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
)

func TestDiskFree_StraysAndGroups_Soak(t *testing.T) {
	c := newFullDisksOn(t, "e2e-disks", "172.30.173", fullDisksKRaft+"      dataDir: /data/kafka\n      diskReserve: 32 MiB\n", "segment.bytes: 1073741824", "320M")
	c.produceTransactions(t)
	for name, target := range map[string]string{"slow": "--to-earliest", "ahead": "--to-latest"} {
		eventually(t, "the coordinator of "+name+" has loaded", func() bool {
			r, err := c.ops(t.Context(), "group", "reset", name, "--topic", "logs", target, "--yes", "--stack", c.stack)
			return err == nil && r.code == 0
		})
	}
	t.Run("strays", c.deletesStrays)
	t.Run("cut", c.cutKeepsTransactionsAndGroups)
	c.run(t, 0, "roll --yes")
	c.wantNoAbortedRecords(t)
}

func (c *fullDisks) kcat(t *testing.T, input, arguments string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "kcat", append([]string{"-q", "-b", strings.Join(c.brokers, ",")}, strings.Fields(arguments)...)...)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("kcat %s: %v", arguments, err)
	}
	return string(out)
}

// produceTransactions writes 24 MB to each partition of logs. The last transactions but one are aborted.
func (c *fullDisks) produceTransactions(t *testing.T) {
	config := loadConfig()
	config.Producer.Transaction.ID, config.Producer.Transaction.Retry.Max = "soak", 600
	producer, err := sarama.NewSyncProducer(c.brokers, config)
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	for _, key := range []string{"old", "old", "old", "old", "old", "aborted", "aborted", "kept"} {
		if err := producer.BeginTxn(); err != nil {
			t.Fatal(err)
		}
		for range 18 {
			if _, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: "logs", Key: sarama.StringEncoder(key), Value: sarama.ByteEncoder(make([]byte, 500_000))}); err != nil {
				t.Fatal(err)
			}
		}
		end := producer.CommitTxn
		if key == "aborted" {
			end = producer.AbortTxn
		}
		if err := end(); err != nil {
			t.Fatal(err)
		}
	}
}

func (c *fullDisks) wantNoAbortedRecords(t *testing.T) {
	t.Helper()
	const read = `-C -e -t logs -f %k\n -X isolation.level=`
	all, committed := c.kcat(t, "", read+"read_uncommitted"), c.kcat(t, "", read+"read_committed")
	if strings.Count(all, "aborted") != 36 || strings.Count(committed, "aborted") != 0 || strings.Count(committed, "kept") != 18 {
		t.Errorf("the log has %q, and read_committed returns %q", strings.Fields(all), strings.Fields(committed))
	}
}

// deletesStrays leaves four stray directories on k-3. Two of them are the only copy of their records.
func (c *fullDisks) deletesStrays(t *testing.T) {
	m := c.machine(3)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	connect := func() sarama.ClusterAdmin {
		admin, err := sarama.NewClusterAdmin(c.brokers[:2], loadConfig())
		must(err)
		t.Cleanup(func() { _ = admin.Close() })
		return admin
	}
	admin, one, unclean := connect(), "1", "true"
	for name, replicas := range map[string][]int32{"gone": {3, 1}, "moved": {3, 1}, "unclean": {3}, "noid": {3}} {
		must(admin.CreateTopic(name, &sarama.TopicDetail{NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: map[int32][]int32{0: replicas},
			ConfigEntries: map[string]*string{"min.insync.replicas": &one, "unclean.leader.election.enable": &unclean}}, false))
		c.kcat(t, strings.Repeat(strings.Repeat("x", 99_999)+"\n", 50), "-P -t "+name)
	}
	on(t, m, stopBroker+"rm /data/kafka/noid-0/partition.metadata")
	eventually(t, "the broker is fenced", func() bool { return strings.Contains(c.kcat(t, "", "-L -t gone"), " 2 brokers:") })
	admin = connect() // the first one may send its requests to broker 3
	must(admin.DeleteTopic("gone"))
	for name, replicas := range map[string][]int32{"moved": {1, 2}, "unclean": {1}} {
		t.Run("reassign "+name, func(t *testing.T) {
			var metadata string
			defer func() { t.Log(metadata) }()
			eventuallyWithin(t, time.Minute, "the partition has left broker 3", func() bool {
				// An election does not complete a reassignment, but repeating the request then does.
				err := admin.AlterPartitionReassignments(name, [][]int32{replicas})
				_, electErr := admin.ElectLeaders(sarama.UncleanElection, map[string][]int32{name: {0}})
				metadata = fmt.Sprint(c.kcat(t, "", "-L -t "+name), err, electErr)
				return regexp.MustCompile(`leader 1, replicas: 1(,2)?, isrs`).MatchString(metadata)
			})
		})
	}
	on(t, m, "systemctl start "+kafkaUnit)
	c.kcat(t, strings.Repeat("new\n", 100), "-P -t unclean") // the leader's log is now longer than the stray one
	eventually(t, "the broker is in sync", func() bool {
		return len(regexp.MustCompile(`isrs: \d,\d,\d`).FindAllString(c.kcat(t, "", "-L -t logs"), -1)) == 3
	})
	const strays = "cd /data/kafka; ls -d *-stray | cut -d . -f 1 | xargs"
	free := func() int {
		n, _ := strconv.Atoi(strings.TrimSpace(on(t, m, "sync; df -m --output=avail /data | tail -n 1")))
		return n
	}
	t.Run("doctor", func(t *testing.T) { // the disks are smaller than its check requires
		wantAll(t, c.run(t, 10, "doctor"), "4 stray directories (19 MiB)", "k-3`, which checks each one")
	})
	wantAll(t, c.run(t, 0, "disk free --dry-run"), "k-3 has 4 stray directories")
	wantAll(t, c.run(t, 0, "disk free k-3 --dry-run"), "its topic was deleted", "the leader has its records", "records that the leader does not have", "it has no topic id")
	pids, before := c.pids(t), free()
	wantAll(t, on(t, m, strays), "gone-0 moved-0 noid-0 unclean-0")
	c.run(t, 0, "disk free k-3 --yes")
	if left, freed := on(t, m, strays), free()-before; left != "noid-0 unclean-0\n" || freed < 9 || fmt.Sprint(pids) != fmt.Sprint(c.pids(t)) {
		t.Errorf("%q are left, %d MiB were freed, and the PIDs %v are now %v", left, freed, pids, c.pids(t))
	}
	must(admin.DeleteTopic("noid"))
	must(admin.DeleteTopic("unclean")) // the next step finds its stray directory obsolete
	eventually(t, "the broker has applied the deletions", func() bool { return strings.Contains(c.run(t, 0, "disk free k-3 --dry-run"), "its topic was deleted") })
}

func (c *fullDisks) cutKeepsTransactionsAndGroups(t *testing.T) {
	c.onAll(t, "systemctl kill --signal=KILL "+kafkaUnit+" || true; "+stopBroker+"sync; fallocate -l $(($(df -B1 --output=avail /data | tail -n 1) - 65536)) /data/filler")
	out := c.run(t, 0, "disk free --topic logs --keep 10MiB --yes-delete-data")
	wantAll(t, out, "cannot be read until the brokers run", "k-3: delete 1 stray directory", "group slow is behind the start of 3 partitions")
	wantNone(t, out, "ahead", "cannot check all")
	c.onAll(t, "rm /data/filler")
	c.wantNoAbortedRecords(t)
	const consume = `-X auto.offset.reset=latest -e -f %k\n logs`
	reset := regexp.MustCompile(`group reset .*slow .*--shift=0`).FindString(c.run(t, 0, freeLogs+" --yes-delete-data")) // as after an interruption
	c.run(t, 0, reset+" --yes")
	if read := c.kcat(t, "", "-G slow "+consume); strings.Count(read, "kept") != 18 {
		t.Errorf("after the reset, the group reads %q", strings.Fields(read))
	}
	// With its offset index set aside, as after an interruption, a segment gets a new transaction index.
	on(t, c.machine(1), stopBroker+`cd /data/kafka; for index in logs-*/*.index; do mv "$index" "$index.deleted"; done; rm logs-*/*.txnindex; systemctl start `+kafkaUnit)
	c.run(t, 0, "repair --yes --no-verify")
	eventually(t, "the transaction indexes are rebuilt", func() bool {
		return on(t, c.machine(1), "find /data/kafka/logs-* -name '*.txnindex' -size +0c | wc -l") == "3\n"
	})
}
