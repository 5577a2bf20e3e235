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
	c.apply(t, 0, c.stackFile(backups))
	c.mustOps(t, 0, "user", "credentials", "app")
	c.createTopics(t)
	c.mustOps(t, 0, "topic", "alter", "orders.table", "--config", "min.compaction.lag.ms=86400000", "--yes")
	c.mustTransact(t, 0)
	on(t, c.machine(1), "systemctl kill --signal KILL weir-job-backup-main")
	c.mustTransact(t, 4)
	c.awaitOps(t, 0, `"compared": 160`, "backup", "verify", "--live", "--topic", "orders", "-o", "json")
	state := c.snapshot(t)
	c.mustTransact(t, 1)
	c.awaitOps(t, 0, `"compared": 240`, "backup", "verify", "--live", "--topic", "orders", "-o", "json")
	c.awaitOps(t, 0, "main: 2 topics, up to", "verify", "--only", "backup")

	step(t, "the service cannot write", func(t *testing.T) {
		producer, err := sarama.NewSyncProducerFromClient(c.client(t, "job-backup-main", func(*sarama.Config) {}))
		if err == nil {
			defer producer.Close()
			_, _, err = producer.SendMessage(&sarama.ProducerMessage{Topic: "orders"})
		}
		if !errors.Is(err, sarama.ErrTopicAuthorizationFailed) {
			t.Errorf("got %v, want an authorization error", err)
		}
	})
	step(t, "drill", func(t *testing.T) { c.drill(t) })
	step(t, "stopped service", c.stoppedService)
	step(t, "restore", func(t *testing.T) {
		restore := "backup restore --topic orders.* --rename orders.table=copy --yes --time " + state.at
		wantAll(t, c.mustOps(t, 1, strings.Fields(restore)...).all(), "already has records")
		wantAll(t, c.mustOps(t, 0, "topic", "delete", "orders", "--yes").all(), "backup main has topic orders up to")
		out := c.mustOps(t, 0, strings.Fields(restore)...).all()
		wantAll(t, out, "restored orders: 160 records, 1 consumer group; read back, and complete up to")
		wantNone(t, out, "warning")
		c.wantState(t, state, "orders", "orders")
		c.wantState(t, state, "orders.table", "copy")
		wantAll(t, c.mustOps(t, 0, "config", "get", "topic", "copy").all(), "compact", "LogAppendTime")
	})
	step(t, "an unfinished restore into a declared topic", func(t *testing.T) {
		c.mustOps(t, 0, "topic", "delete", "orders", "--yes")
		declared := backups + "\n    topics: [{name: orders, partitions: 3, replicationFactor: 1, config: {retention.ms: 7777777}}]"
		wantAll(t, c.apply(t, 0, c.stackFile(declared)).all(), "backup main has its earlier records")
		restore := "backup restore --topic orders --yes --time " + state.at
		on(t, c.machine(1), "systemctl stop weir-job-backup-main && cd /srv/backup && mv topics/orders ../orders")
		wantAll(t, c.mustOps(t, 1, strings.Fields(restore)...).all(), "damaged")
		on(t, c.machine(1), "mv /srv/orders /srv/backup/topics/ && systemctl start weir-job-backup-main")
		const unfinished = "the restore of topic orders has not finished"
		wantAll(t, c.apply(t, 0, c.stackFile(declared)).all(), unfinished)
		c.awaitOps(t, 0, unfinished, "status")
		wantAll(t, c.mustOps(t, 10, "doctor").all(), unfinished)
		wantAll(t, c.mustOps(t, 0, "runs").all(), "changes begun")
		wantAll(t, c.mustOps(t, 0, "runs", "-o", "json").all(), state.at)
		wantAll(t, c.mustOps(t, 0, "topic", "describe", "orders").all(), "unfinished restore", "retention.ms=-1")
		wantAll(t, c.mustOps(t, 0, strings.Fields(restore)...).all(), "resume", "restored orders: 160 records")
		wantAll(t, c.mustOps(t, 0, "topic", "describe", "orders").all(), "matches the stack file")
		c.wantState(t, state, "orders", "orders")

		// The stack also owns a topic that the restore creates.
		c.mustOps(t, 0, "topic", "delete", "orders", "--allow-declared", "--yes")
		wantAll(t, c.mustOps(t, 0, strings.Fields(restore)...).all(), "create", "restored orders: 160 records")
		wantNone(t, c.mustOps(t, 0, "preview").all(), "recreated outside this stack")
		wantAll(t, c.apply(t, 0, c.stackFile(backups)).all(), "note: backup main")
	})
}

// drill checks that a drill passes, and deletes its temporary topics. By default, ops selects the topics.
func (c backupCluster) drill(t *testing.T, topics ...string) {
	args := []string{"backup", "drill", "main"}
	for _, topic := range topics {
		args = append(args, "--topic", topic)
	}
	out := c.mustOps(t, 0, args...).all()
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
	on(t, c.machine(1), "systemctl stop weir-job-backup-main")
	wantAll(t, c.mustOps(t, 10, "backup", "verify", "--live").all(), stopped)
	wantAll(t, c.mustOps(t, 10, "backup", "drill").all(), stopped)
	wantAll(t, c.mustOps(t, 0, "backup", "restore", "--topic", "orders", "--rename", "orders=copy", "--no-groups", "--dry-run").all(), "warning: the service of backup main "+stopped)
	wantAll(t, c.mustOps(t, 0, "topic", "delete", "orders", "--dry-run").all(), stopped)
	on(t, c.machine(1), "systemctl start weir-job-backup-main")
	c.awaitOps(t, 0, "is healthy", "verify", "--only", "backup")
}
