package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/IBM/sarama"
)

// A read_committed consumer cannot read past the start of an open transaction. With --to-end, it reports the
// open transaction, and can reach the end once the transaction finishes.
func testConsoleConsumer_ReportsOpenTransaction(t *testing.T) {
	p := cluster(t)
	const topic = "verbs-transaction"
	if err := admin(t).CreateTopic(topic, &sarama.TopicDetail{NumPartitions: 1, ReplicationFactor: 3}, false); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { deleteTopic(t, topic) })
	config := loadConfig()
	config.Producer.Transaction.ID = topic
	producer, err := sarama.NewSyncProducer(brokers, config)
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	write := func(count int) {
		t.Helper()
		messages := make([]*sarama.ProducerMessage, count)
		for i := range messages {
			messages[i] = &sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder(fmt.Sprint(i))}
		}
		if err := producer.BeginTxn(); err != nil {
			t.Fatal(err)
		}
		if err := producer.SendMessages(messages); err != nil {
			t.Fatal(err)
		}
	}
	end := func(how func() error) {
		t.Helper()
		if err := how(); err != nil {
			t.Fatal(err)
		}
	}
	read := []string{"console", "consumer", topic, "--from-beginning", "--to-end"}
	write(70)
	end(producer.CommitTxn)
	write(20)
	r := p.mustOps(t, 1, append(read, "--timeout", "2s")...)
	wantAll(t, r.stderr, "70 records read", "an open transaction at offset 71 blocks reading the remaining 20 offsets")
	if lines := strings.Count(r.stdout, "\n"); lines != 70 {
		t.Errorf("got %d records behind which a transaction is open, want 70", lines)
	}
	end(producer.AbortTxn) // the topic now ends with aborted records, which stay invisible
	if lines := strings.Count(p.mustOps(t, 0, read...).stdout, "\n"); lines != 70 {
		t.Errorf("got %d records of a topic that ends with a transaction given up, want 70", lines)
	}
}
