package e2e

import (
	"errors"
	"strings"
	"testing"

	"github.com/IBM/sarama"
)

func testBackup_RestoresDeletedTopicAndGroup(t *testing.T) {
	restoreDeletedTopic(t, newBackupCluster(t, stackName, "172.30.150", 1))
}

func restoreDeletedTopic(t *testing.T, c backupCluster) {
	const backups = `backups: [{name: main, topics: ["orders.*"], to: /srv/backup, keep: 30d, interval: 3s}]`
	c.up(t, backups)
	c.createTopics(t)
	c.run(t, 0, "topic alter orders.table --config min.compaction.lag.ms=86400000 --yes")
	c.mustTransact(t, 0)
	on(t, c.machine("m1"), "systemctl kill --signal KILL weir-job-backup-main")
	c.mustTransact(t, 4)
	c.await(t, 0, "backup verify --live --topic orders -o json", `"compared": 160`)
	state := c.snapshot(t)
	c.mustTransact(t, 1)
	c.await(t, 0, "backup verify --live --topic orders -o json", `"compared": 240`)
	c.await(t, 0, "verify --only backup", "main: 2 topics, up to")

	step(t, "the service cannot write", func(t *testing.T) {
		producer, err := sarama.NewSyncProducerFromClient(c.client(t, "job-backup-main", func(*sarama.Config) {}))
		if err == nil {
			defer producer.Close()
			_, _, err = producer.SendMessage(&sarama.ProducerMessage{Topic: "orders"})
		}
		if !errors.Is(err, sarama.ErrTopicAuthorizationFailed) {
			t.Errorf("got %v", err)
		}
	})
	step(t, "drill", c.drill)
	step(t, "stopped service", c.stoppedService)
	step(t, "restore", func(t *testing.T) {
		restore := "backup restore --topic orders.* --rename orders.table=copy --yes --time " + state.at
		wantAll(t, c.run(t, 1, restore), "already has records")
		wantAll(t, c.run(t, 0, "topic delete orders --yes"), "backup main has topic orders up to")
		out := c.run(t, 0, restore)
		wantAll(t, out, "restored orders: 160 records, 1 consumer group; read back, and complete up to")
		wantNone(t, out, "warning")
		c.wantState(t, state, "orders", "orders")
		c.wantState(t, state, "orders.table", "copy")
		wantAll(t, c.run(t, 0, "config get topic copy"), "compact", "LogAppendTime")
	})
	step(t, "an unfinished restore into a declared topic", func(t *testing.T) {
		c.run(t, 0, "topic delete orders --yes")
		declared := backups + "\n    topics: [{name: orders, partitions: 3, replicationFactor: 1, config: {retention.ms: 7777777}}]"
		wantAll(t, c.up(t, declared), "backup main has its earlier records")
		restore := "backup restore --topic orders --yes --time " + state.at
		on(t, c.machine("m1"), "systemctl stop weir-job-backup-main && cd /srv/backup && mv topics/orders ../orders")
		wantAll(t, c.run(t, 1, restore), "damaged")
		on(t, c.machine("m1"), "mv /srv/orders /srv/backup/topics/ && systemctl start weir-job-backup-main")
		const unfinished = "the restore of topic orders has not finished"
		wantAll(t, c.up(t, declared), unfinished)
		c.await(t, 0, "status", unfinished)
		wantAll(t, c.run(t, 10, "doctor"), unfinished)
		wantAll(t, c.run(t, 0, "runs"), "changes begun")
		wantAll(t, c.run(t, 0, "runs -o json"), state.at)
		wantAll(t, c.run(t, 0, "topic describe orders"), "unfinished restore", "retention.ms=-1")
		wantAll(t, c.run(t, 0, restore), "resume", "restored orders: 160 records")
		wantAll(t, c.run(t, 0, "topic describe orders"), "matches the stack file")
		c.wantState(t, state, "orders", "orders")
		wantAll(t, c.up(t, backups), "note: backup main")
	})
}

func (c backupCluster) drill(t *testing.T) {
	out := c.run(t, 0, "backup drill main")
	t.Log(out)
	wantAll(t, out, "the drill passed", "would take about")
	client := c.client(t, "app", func(*sarama.Config) {})
	eventually(t, "the temporary topics are gone", func() bool {
		refreshed := client.RefreshMetadata()
		topics, err := client.Topics()
		return errors.Join(refreshed, err) == nil && !strings.Contains(strings.Join(topics, " "), "drill")
	})
}

// stoppedService checks that no command reassures the user before the last checkpoint has become stale.
func (c backupCluster) stoppedService(t *testing.T) {
	const stopped = "is not responding"
	on(t, c.machine("m1"), "systemctl stop weir-job-backup-main")
	wantAll(t, c.run(t, 10, "backup verify --live"), stopped)
	wantAll(t, c.run(t, 10, "backup drill"), stopped)
	wantAll(t, c.run(t, 0, "backup restore --topic orders --rename orders=copy --no-groups --dry-run"), "warning: the service of backup main "+stopped)
	wantAll(t, c.run(t, 0, "topic delete orders --dry-run"), stopped)
	on(t, c.machine("m1"), "systemctl start weir-job-backup-main")
	c.await(t, 0, "verify --only backup", "is healthy")
}
