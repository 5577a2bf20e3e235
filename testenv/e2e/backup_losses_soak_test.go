//go:build soak

package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
)

// TestBackup_Losses_Soak checks that no command reassures the user after records were lost or omitted.
func TestBackup_Losses_Soak(t *testing.T) {
	const unit = "weir-job-backup-main"
	c, dir := newBackupCluster(t, stackName, "172.30.174", 1), t.TempDir()
	keygen := func(name string) string {
		return strings.TrimSpace(c.mustOps(t, 0, "backup", "keygen", filepath.Join(dir, name)).stdout)
	}
	old, next := keygen("old"), keygen("next")
	secrets := fmt.Sprintf("\n  weir:backup.%s: {file: %[3]s/old}\n  weir:backup.%[2]s: {file: %[3]s/next}", old, next, dir)
	backup := func(keys ...string) string {
		return `backups: [{name: main, topics: ["kept-.*"], to: /srv/backup, interval: 2s, encryptionKeys: [` + strings.Join(keys, ", ") + "]}]" + secrets
	}
	c.up(t, backup(old))
	m1 := c.machine(1)
	c.run(t, 0, "topic create other --partitions 1 --yes")
	c.produce(t, "other", 1, 10)
	c.remaining(t, "other")

	// start stores the records 1 to 100, and returns a time at which the topic has only those.
	start := func(t *testing.T, topic string, partitions int) (at string) {
		c.run(t, 0, fmt.Sprintf("topic create %s --partitions %d --yes", topic, partitions))
		c.produce(t, topic, 1, 100)
		c.awaitStored(t, topic, 100)
		return time.Now().UTC().Format(time.RFC3339Nano)
	}
	t.Run("expired records after a second copy", func(t *testing.T) {
		start(t, "kept-expired", 1)
		c.produce(t, "kept-expired", 101, 200)
		c.awaitStored(t, "kept-expired", 200)
		want := c.records(t, "kept-expired")
		c.deleteRecords(t, "kept-expired", 100)
		on(t, m1, "rm $(find /srv/backup/topics/kept-expired -type f | sort | tail -1)")
		c.await(t, 0, "backup verify --topic kept-expired", "damaged, but copied again")
		out := c.run(t, 0, "backup restore --topic kept-expired --rename kept-expired=expired --include-expired --yes")
		t.Log(out)
		wantAll(t, out, "restored expired: 200 records")
		wantLines(t, "expired", c.records(t, "expired"), want)
		c.run(t, 0, "backup drill --topic kept-expired")
	})
	t.Run("records lost for good", func(t *testing.T) {
		at := start(t, "kept-lost", 1)
		c.produce(t, "kept-lost", 101, 200)
		c.awaitStored(t, "kept-lost", 200)
		c.deleteRecords(t, "kept-lost", 100)
		on(t, m1, "rm $(find /srv/backup/topics/kept-lost -type f | sort | head -1)")
		c.await(t, 10, "backup verify --topic kept-lost", "the second copy does not have")
		t.Log(c.run(t, 10, "backup verify --topic kept-lost"))
		wantAll(t, c.run(t, 10, "backup drill --topic kept-lost"), "is damaged")
		wantAll(t, c.run(t, 1, "backup restore --topic kept-lost --rename kept-lost=lost --dry-run --time "+at), "is damaged")
	})
	t.Run("partitions added after the time", func(t *testing.T) {
		start(t, "kept-grown", 2)
		c.remaining(t, "kept-grown")
		c.await(t, 0, "backup list -o json", `"shop"`)
		on(t, m1, "systemctl stop "+unit) // puts the time and the change between the same two checkpoints
		restore := "backup restore --topic kept-grown --yes --time " + time.Now().UTC().Format(time.RFC3339Nano) + " --rename kept-grown="
		c.run(t, 0, "topic alter kept-grown --partitions 4 --yes")
		on(t, m1, "systemctl start "+unit)
		c.await(t, 0, "backup list -o json", `"partitions": 4`)
		out := c.run(t, 0, restore+"grown")
		t.Log(out)
		wantAll(t, out, "grew from 2 to 4 partitions", "100 records, 1 consumer group")
		wantAll(t, strings.Join(c.kcat(t, "-L", "-t", "grown"), ""), "with 2 partitions")
		c.run(t, 0, "topic create two --partitions 2 --yes")
		wantAll(t, c.run(t, 0, restore+"two"), "restored two: 100 records")
	})
	t.Run("frozen service", func(t *testing.T) {
		start(t, "kept-frozen", 1)
		on(t, m1, "systemctl kill --signal STOP "+unit)
		defer on(t, m1, "systemctl kill --signal CONT "+unit)
		c.produce(t, "kept-frozen", 101, 300)
		c.deleteRecords(t, "kept-frozen", 250)
		for _, command := range []string{"verify --live", "drill"} {
			out := c.run(t, 10, "backup "+command+" --topic kept-frozen")
			t.Log(out)
			wantAll(t, out, "is not responding", "Kafka has deleted offsets 100 to 249")
		}
		out := c.run(t, 0, "backup restore --topic kept-frozen --rename kept-frozen=frozen --yes")
		t.Log(out)
		wantAll(t, out, "warning: frozen: no checkpoint has arrived", "warning: frozen: topic kept-frozen has up to 200 newer records")
	})
	t.Run("no denials", func(t *testing.T) {
		const denial = "User:job-backup-main is Denied"
		wantNone(t, c.run(t, 0, "logs --service kafka --since 1h"), denial)
		if _, err := c.client(t, "job-backup-main", func(*sarama.Config) {}).Partitions("other"); err == nil {
			t.Fatal("got metadata for a topic outside the backup, want an authorization error")
		}
		c.await(t, 0, "logs --service kafka --since 1h", denial)
	})
	t.Run("removed key", func(t *testing.T) {
		const unreadable = "no remaining key can read the backup"
		preview := func(sections string) string { c.declare(t, sections); return c.run(t, 0, "preview") }
		wantAll(t, preview(secrets), "removes "+old, unreadable)
		wantAll(t, preview(backup(next)), "removes "+old, unreadable)
		wantNone(t, c.up(t, backup(next, old)), "remaining key")
		c.await(t, 0, "backup list --key-file "+filepath.Join(dir, "next"), "restorable")
		wantNone(t, preview(backup(next)), "remaining key")
		wantAll(t, preview(backup(old)), "removes "+next, unreadable)
		c.declare(t, backup(next, old))
	})
	t.Run("restart", func(t *testing.T) {
		c.run(t, 0, "roll --yes")
		c.produce(t, "kept-expired", 201, 250)
		c.awaitStored(t, "kept-expired", 150)
		if n := len(c.records(t, "expired")); n != 200 {
			t.Errorf("got %d restored records, want 200", n)
		}
	})
}

// produce writes the numbers from first to last to partition 0.
func (c backupCluster) produce(t *testing.T, topic string, first, last int) {
	t.Helper()
	var messages []*sarama.ProducerMessage
	for i := first; i <= last; i++ {
		messages = append(messages, &sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder(fmt.Sprint(i))})
	}
	producer, err := sarama.NewSyncProducerFromClient(c.client(t, "app", func(config *sarama.Config) { config.Producer.Retry.Max = 100 }))
	if err == nil {
		defer producer.Close()
		err = producer.SendMessages(messages)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// awaitStored waits until the backup has the given number of the topic's current records.
func (c backupCluster) awaitStored(t *testing.T, topic string, records int) {
	t.Helper()
	c.await(t, 0, "backup verify --live -o json --topic "+topic, fmt.Sprintf(`"compared": %d`, records))
}

func (c backupCluster) deleteRecords(t *testing.T, topic string, before int64) {
	t.Helper()
	admin, err := sarama.NewClusterAdminFromClient(c.client(t, "app", func(*sarama.Config) {}))
	if err == nil {
		err = admin.DeleteRecords(topic, map[int32]int64{0: before})
	}
	if err != nil {
		t.Fatal(err)
	}
}
