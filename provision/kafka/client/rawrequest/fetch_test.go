package rawrequest

import (
	"errors"
	"maps"
	"testing"
	"time"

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
		if got, found := Walk(block, position, func(int64, *sarama.RecordBatch, *sarama.Record) bool { return false }); got != want || found != (want == 2) {
			t.Errorf("from %d: got %d, %t; want %d", position, got, found, want)
		}
	}
}

func mockBroker(t *testing.T, responses map[string]sarama.MockResponse) *sarama.Broker {
	t.Helper()
	mock := sarama.NewMockBroker(t, 1)
	t.Cleanup(mock.Close)
	mock.SetHandlerByMap(responses)
	config := sarama.NewConfig()
	config.Version, config.ApiVersionsRequest = sarama.V2_8_0_0, false
	b := sarama.NewBroker(mock.Addr())
	if err := b.Open(config); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { b.Close() })
	return b
}

func TestFetch_ReportsEveryKindOfFailure(t *testing.T) {
	for name, c := range map[string]struct {
		edit func(*sarama.FetchResponse)
		want error
	}{
		"a record":            {func(r *sarama.FetchResponse) { r.AddRecord("t", 0, nil, sarama.StringEncoder("v"), 0) }, nil},
		"an empty partition":  {func(r *sarama.FetchResponse) { r.AddError("t", 0, sarama.ErrNoError) }, nil},
		"a missing partition": {func(*sarama.FetchResponse) {}, sarama.ErrIncompleteResponse},
		"a partition error":   {func(r *sarama.FetchResponse) { r.AddError("t", 0, sarama.ErrOffsetOutOfRange) }, sarama.ErrOffsetOutOfRange},
		"a request error":     {func(r *sarama.FetchResponse) { r.ErrorCode = int16(sarama.ErrInvalidRequest) }, sarama.ErrInvalidRequest},
		"throttled, no records": {func(r *sarama.FetchResponse) {
			r.AddError("t", 0, sarama.ErrNoError)
			r.ThrottleTime = time.Millisecond
		}, sarama.ErrIncompleteResponse},
	} {
		t.Run(name, func(t *testing.T) {
			response := &sarama.FetchResponse{Version: 10}
			c.edit(response)
			b := mockBroker(t, map[string]sarama.MockResponse{"FetchRequest": sarama.NewMockWrapper(response)})
			if block, err := (Fetch{Version: 10, Topic: "t", MaxBytes: 1 << 10}).From(b); !errors.Is(err, c.want) || (block == nil) != (c.want != nil) {
				t.Errorf("got %v, %v; want the error %v", block, err, c.want)
			}
		})
	}
}

func TestOffsets_SeparatesFailedPartitions(t *testing.T) {
	response := &sarama.OffsetResponse{Version: 2}
	response.AddTopicPartition("t", 0, 7)
	response.AddTopicPartition("t", 1, 0)
	response.Blocks["t"][1].Err = sarama.ErrNotLeaderForPartition
	b := mockBroker(t, map[string]sarama.MockResponse{"OffsetRequest": sarama.NewMockWrapper(response)})
	found, failed, err := Offsets(b, &sarama.OffsetRequest{Version: 2}, []Partition{{"t", 0}, {"t", 1}, {"t", 2}}, sarama.OffsetNewest)
	want := map[Partition]error{{"t", 1}: sarama.ErrNotLeaderForPartition, {"t", 2}: sarama.ErrIncompleteResponse}
	if err != nil || !maps.Equal(found, map[Partition]int64{{"t", 0}: 7}) || !maps.Equal(failed, want) {
		t.Errorf("got %v, %v, %v; want offset 7 and %v", found, failed, err, want)
	}
}

func TestCommitted_RejectedPartitionIsAnError(t *testing.T) {
	response := sarama.NewMockOffsetFetchResponse(t).SetOffset("g", "t", 0, 7, "", sarama.ErrNoError).SetOffset("g", "t", 1, -1, "", sarama.ErrTopicAuthorizationFailed)
	found, err := Committed(mockBroker(t, map[string]sarama.MockResponse{"OffsetFetchRequest": response}), sarama.V2_1_0_0, "g")
	if !errors.Is(err, sarama.ErrTopicAuthorizationFailed) || !maps.Equal(found, map[Partition]int64{{"t", 0}: 7}) {
		t.Errorf("got %v, %v; want offset 7 and the error of partition 1", found, err)
	}
}
