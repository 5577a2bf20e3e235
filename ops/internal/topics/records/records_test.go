package records

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/fetch/fetchtest"
	"weir/ops/internal/topics/records/recordstest"
)

func clientOf(t *testing.T, l recordstest.Log) sarama.Client {
	t.Helper()
	config := sarama.NewConfig()
	config.Version, config.Consumer.IsolationLevel, config.Consumer.Return.Errors = sarama.V3_9_0_0, sarama.ReadCommitted, true
	listener := recordstest.ServeInMemory(t, l)
	config.Net.Proxy.Enable, config.Net.Proxy.Dialer = true, listener
	client, err := sarama.NewClient([]string{listener.Addr().String()}, config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	return client
}

// marker returns a control batch that ends a transaction of producer 5. Kind 0 aborts it and kind 1 commits it.
func marker(offset int64, kind byte) fetchtest.Batch {
	b := fetchtest.Values(offset, 1, "")
	b.Attributes, b.Producer, b.Records[0].Key = fetchtest.Control|fetchtest.Transactional, 5, []byte{0, 0, 0, kind}
	return b
}

func transactional(b fetchtest.Batch) fetchtest.Batch {
	b.Attributes, b.Producer = fetchtest.Transactional, 5
	return b
}

func TestRead_CompletesOrReportsRemainder(t *testing.T) {
	all := recordstest.Values(4, 10) // offsets 0 to 39
	for _, c := range []struct {
		name string
		log  recordstest.Log
		to   int64
		read int
		err  string
	}{
		{"all records", recordstest.Log{Batches: all, End: 40}, 40, 40, ""},
		{"a partial range", recordstest.Log{Batches: all, End: 40}, 25, 25, ""},
		{"a broker that is paused for longer than any reader would wait for a gap",
			recordstest.Log{Batches: all, End: 40, Pause: 2500 * time.Millisecond, PauseAt: 20}, 40, 40, ""},
		{"a marker at the end", recordstest.Log{Batches: append(recordstest.Values(4, 10), marker(40, 1)), End: 41}, 41, 40, ""},
		{"an aborted transaction",
			recordstest.Log{Batches: append(recordstest.Values(3, 10), transactional(fetchtest.Values(30, 1, "a", "b")), marker(32, 0)), End: 33, Aborted: map[int64]int64{5: 30}},
			33, 30, ""},
		{"a compacted tail", recordstest.Log{Batches: all[:2], End: 40}, 40, 20, ""},
		{"an open transaction", recordstest.Log{Batches: append(recordstest.Values(3, 10), transactional(fetchtest.Values(30, 1, "a"))), End: 40, Stable: 30}, 40, 30,
			"reading t-0 stopped at offset 30 of 40: context deadline exceeded: an open transaction at offset 30 blocks reading the remaining 10 offsets"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
				defer cancel()
				read, next := 0, int64(0)
				err := Range{recordstest.Topic, 0, 0, c.to}.Read(ctx, clientOf(t, c.log), func(m *sarama.ConsumerMessage) {
					if m.Offset != next {
						t.Errorf("offset %d came, want %d", m.Offset, next)
					}
					read, next = read+1, m.Offset+1
				})
				if read != c.read || (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
					t.Errorf("got %d records, %v; want %d, %q", read, err, c.read, c.err)
				}
				var open *OpenTransactionError
				if errors.As(err, &open) != (c.err != "") {
					t.Errorf("got %v: that a transaction is open is to be told by its type", err)
				}
			})
		})
	}
}
