package e2e

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/popularity/snapshotlog"
)

// visitTopic is a calculator's input topic, as its senders and the readers of its totals see it.
type visitTopic struct {
	brokers []string
	name    string
}

// send writes one visit for each page, and returns the first offset. It waits for the partition's leader.
func (v visitTopic) send(t *testing.T, partition int32, pages ...string) int64 {
	t.Helper()
	config := loadConfig()
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Producer.Retry.Max = 600
	config.Net.MaxOpenRequests = 1
	var producer sarama.SyncProducer
	eventually(t, "a producer connects", func() bool {
		var err error
		producer, err = sarama.NewSyncProducer(v.brokers, config)
		return err == nil
	})
	defer producer.Close()
	var messages []*sarama.ProducerMessage
	for _, page := range pages {
		value := sarama.StringEncoder(page + "|1|0|0")
		messages = append(messages, &sarama.ProducerMessage{Topic: v.name, Partition: partition, Value: value})
	}
	if err := producer.SendMessages(messages); err != nil {
		t.Fatal(err)
	}
	return messages[0].Offset
}

// publishedVisits holds the number of visits of each page, and the markers that they add up to.
type publishedVisits struct {
	pages   map[string]int64
	markers snapshotlog.Markers
}

func (v visitTopic) published(ctx context.Context) (publishedVisits, error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	client, err := sarama.NewClient(v.brokers, loadConfig())
	if err != nil {
		return publishedVisits{}, err
	}
	defer client.Close()
	all, err := snapshotlog.Log{Client: client, Topic: v.name + ".popularity"}.Contents(ctx)
	found := publishedVisits{map[string]int64{}, all.Markers}
	for partition, m := range all.Markers {
		missing := m.Total.N
		for id, page := range all.Pages[partition] {
			found.pages[id] += page.Sums.N
			missing -= page.Sums.N
		}
		if err == nil && (missing != 0 || m.State != all.State()) {
			err = fmt.Errorf("the pages of partition %d differ by %d visits from %+v", partition, missing, m)
		}
	}
	return found, err
}

// await waits until the published totals are complete, and check accepts them.
func (v visitTopic) await(t *testing.T, check func(publishedVisits) error) (found publishedVisits) {
	t.Helper()
	var err error
	defer func() {
		if err != nil {
			t.Log(err)
		}
	}()
	eventually(t, "the totals of topic "+v.name+" are published", func() bool {
		pace(t.Context(), 200*time.Millisecond)
		if found, err = v.published(t.Context()); err == nil {
			err = check(found)
		}
		return err == nil
	})
	return found
}

// awaitPages waits until the published totals have exactly one visit for each word.
func (v visitTopic) awaitPages(t *testing.T, pages string) publishedVisits {
	t.Helper()
	want := map[string]int64{}
	for page := range strings.FieldsSeq(pages) {
		want[page]++
	}
	return v.await(t, func(found publishedVisits) error {
		if len(found.markers) == 0 || !maps.Equal(found.pages, want) {
			return fmt.Errorf("got %v, want %v", found.pages, want)
		}
		return nil
	})
}

// count sends a visit of a new page, and waits until it is published.
func (v visitTopic) count(t *testing.T, partition int32, page string) publishedVisits {
	t.Helper()
	v.send(t, partition, page)
	return v.await(t, func(found publishedVisits) error {
		if found.pages[page] != 1 {
			return fmt.Errorf("got %d visits of %s, want 1", found.pages[page], page)
		}
		return nil
	})
}

// shortenLater returns a script for a broker's log directory that shortens replicas to their current length on the
// first machine. directories is a shell pattern.
func (o outage) shortenLater(t *testing.T, directories string) string {
	t.Helper()
	return o.in(t, o.machines[0], `stat -c 'truncate -s %s %n;' `+directories+`/*.log`)
}
