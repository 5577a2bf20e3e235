package exporter

import (
	"testing"
	"time"

	"github.com/IBM/sarama"
)

func TestOverdue_CountsTimeBeyondTheTimeout(t *testing.T) {
	const hanging, loading = 0, -1
	for _, c := range []struct {
		name string
		// stable is the last stable offset at two polls that are 20 minutes apart. The high watermark is 100.
		stable        [2]int64
		timeout, want time.Duration
	}{
		{"no transaction", [2]int64{100, 100}, hanging, 0},
		{"different transactions", [2]int64{40, 60}, time.Minute, 0},
		{"within a long timeout", [2]int64{40, 40}, time.Hour, 0},
		{"beyond its timeout", [2]int64{40, 40}, time.Minute, 19 * time.Minute},
		{"hanging", [2]int64{40, 40}, hanging, 20 * time.Minute},
		{"coordinator unavailable", [2]int64{40, 40}, loading, 5 * time.Minute},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := sarama.NewMockBroker(t, 1)
			defer b.Close()
			var offsets []any
			at := func(when, offset int64) any {
				return sarama.NewMockOffsetResponse(t).SetOffset("orders", 0, when, offset)
			}
			for _, stable := range c.stable {
				offsets = append(offsets, at(sarama.OffsetOldest, 0), at(sarama.OffsetNewest, 100), at(sarama.OffsetNewest, stable))
			}
			list := &sarama.ListTransactionsResponse{}
			if c.timeout == loading {
				list.ErrorCode = sarama.ErrOffsetsLoadInProgress
			} else if c.timeout != hanging {
				list.TransactionStates = []sarama.ListTransactionsResponseTransactionState{{TransactionalID: "t"}}
			}
			b.SetHandlerByMap(map[string]sarama.MockResponse{
				"OffsetRequest": sarama.NewMockSequence(offsets...), "ListTransactionsRequest": sarama.NewMockWrapper(list),
				"DescribeTransactionsRequest": sarama.NewMockWrapper(&sarama.DescribeTransactionsResponse{TransactionStates: []sarama.TransactionState{
					{TransactionalID: "t", TransactionTimeout: c.timeout, Topics: []sarama.DescribeTransactionsResponseTopic{{Topic: "orders", Partitions: []int32{0}}}},
				}}),
			})
			w, err := newWatcher(Settings{Brokers: []Server{{"a", b.Addr()}}})
			if err != nil {
				t.Fatal(err)
			}
			defer w.close()
			w.config.ApiVersionsRequest, w.brokers[0].id = false, 1
			metadata, start := &sarama.MetadataResponse{}, time.Now()
			metadata.AddTopicPartition("orders", 0, 1, nil, nil, nil, sarama.ErrNoError)
			if got := w.overdue(start, w.brokers, w.logs(w.brokers, byLeader(metadata))); len(got) > 0 {
				t.Errorf("first poll: got %v, want nothing", got)
			}
			if got := w.overdue(start.Add(20*time.Minute), w.brokers, w.logs(w.brokers, byLeader(metadata)))["orders"]; got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}
