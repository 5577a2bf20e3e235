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

// restoreOldRecords kills the leader during a restore of records that are so old that Kafka expires their producer immediately. The
// target has a setting that rejects such timestamps.
func restoreOldRecords(t *testing.T, c backupCluster, timestampLimit string) {
	const total = 100_000
	c.run(t, 0, "topic create ledger.old --partitions 1 --yes")
	c.run(t, 0, "topic create old --partitions 1 --config retention.ms=3600000 --config "+timestampLimit+"=60000 --yes")
	client := c.client(t, "app", func(*sarama.Config) {})
	produceOldRecords(t, client, total)
	c.await(t, 0, "backup list main", fmt.Sprint(total))
	leader, err := client.Leader("old", 0)
	if err != nil {
		t.Fatal(err)
	}
	// The address of machine mN ends with N.
	machine := testenv.Machine{Stack: c.stack, Name: "m" + strings.TrimPrefix(leader.Addr(), c.network+".1")[:1]}
	done := make(chan result, 1)
	go func() {
		r, _ := c.ops(t.Context(), c.args("backup restore main --topic ledger.old --rename ledger.old=old --yes")...) // the exit code shows a failure
		done <- r
	}()
	var end int64
	eventuallyWithin(t, 3*time.Minute, "the restore writes", func() bool {
		end, _ = client.GetOffset("old", 0, sarama.OffsetNewest)
		return end > 0 || len(done) > 0
	})
	on(t, machine, "systemctl kill --signal KILL weir-kafka")
	r := <-done
	t.Logf("killed the leader after %d records:\n%s", end, r.all())
	wantAll(t, r.all(), fmt.Sprintf("restored old: %d records", total), fmt.Sprintf("retention.ms=3600000 would expire about %d of", total))
	eventually(t, "the topic has each record once", func() bool {
		end, _ = client.GetOffset("old", 0, sarama.OffsetNewest)
		return end == total
	})
	c.await(t, 0, "topic describe old", timestampLimit+"=60000")
}

func produceOldRecords(t *testing.T, client sarama.Client, total int) {
	producer, err := sarama.NewSyncProducerFromClient(client)
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	var messages []*sarama.ProducerMessage
	for i := range total {
		messages = append(messages, &sarama.ProducerMessage{Topic: "ledger.old", Value: sarama.StringEncoder(fmt.Sprintf("%01000d", i)), Timestamp: time.Now().Add(-48 * time.Hour)})
	}
	if err := producer.SendMessages(messages); err != nil {
		t.Fatal(err)
	}
}
