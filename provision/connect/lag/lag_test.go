package lag

import (
	"testing"

	"github.com/IBM/sarama"
)

func TestWalk_SkipsMarkersAndAbortedRecords(t *testing.T) {
	batch := func(first int64, control bool) *sarama.Records {
		return &sarama.Records{RecordBatch: &sarama.RecordBatch{FirstOffset: first, ProducerID: 7, IsTransactional: true, Control: control, Records: []*sarama.Record{{}}}}
	}
	// An aborted record and its marker, then a committed record of the same producer and its marker.
	block := &sarama.FetchResponseBlock{
		RecordsSet:          []*sarama.Records{batch(0, false), batch(1, true), batch(2, false), batch(3, true)},
		AbortedTransactions: []*sarama.AbortedTransaction{{ProducerID: 7, FirstOffset: 0}},
	}
	for position, want := range map[int64]int64{0: 2, 2: 2, 3: 4} {
		if got, found := walk(block, position, func(int64, *sarama.RecordBatch, *sarama.Record) bool { return false }); got != want || found != (want == 2) {
			t.Errorf("from %d: got %d, %t; want %d", position, got, found, want)
		}
	}
}
