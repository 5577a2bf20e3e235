package clientcert

import (
	"errors"
	"slices"
	"testing"

	"github.com/IBM/sarama"
)

// leaderWith returns a connection to a broker that sends the responses in order.
func leaderWith(t *testing.T, responses ...any) *sarama.Broker {
	t.Helper()
	mock := sarama.NewMockBroker(t, 1)
	t.Cleanup(mock.Close)
	mock.SetHandlerByMap(map[string]sarama.MockResponse{"FetchRequest": sarama.NewMockSequence(responses...)})
	config, leader := sarama.NewConfig(), sarama.NewBroker(mock.Addr())
	config.ApiVersionsRequest = false
	if err := leader.Open(config); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = leader.Close() })
	return leader
}

// batch returns a response with one batch of keys and values. An empty value is a tombstone.
func batch(from, highWatermark int64, records ...[2]string) *sarama.FetchResponse {
	response := &sarama.FetchResponse{Version: fetchVersion}
	for i, r := range records {
		var value sarama.Encoder
		if r[1] != "" {
			value = sarama.StringEncoder(r[1])
		}
		response.AddRecord(Topic, 0, sarama.StringEncoder(r[0]), value, int64(i))
	}
	block := response.GetBlock(Topic, 0)
	block.HighWaterMarkOffset = highWatermark
	block.RecordsSet[0].RecordBatch.FirstOffset, block.RecordsSet[0].RecordBatch.LastOffsetDelta = from, int32(len(records)-1)
	return response
}

func TestRead_LatestValidRecordWins(t *testing.T) {
	got, err := Read(leaderWith(t,
		batch(0, 13, [2]string{"0B", `{"user":"till","serial":"0B"}`}, [2]string{"0A", `{"user":"shop","serial":"0A"}`}, [2]string{"0C", `{"user":"gone","serial":"0C"}`}),
		batch(8, 13, [2]string{"0A", `{"user":"shop","serial":"0A","replacedBy":"0D"}`}, [2]string{"0B", "hello"}, [2]string{"0C", ""},
			[2]string{"x y", `{"user":"shop","serial":"x y"}`}, [2]string{"0E", `{"user":"shop","serial":"0A"}`}),
	))
	if want := []Record{{User: "shop", Serial: "0A", ReplacedBy: "0D"}, {User: "till", Serial: "0B"}}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}

func TestRead_ReportsPartitionError(t *testing.T) {
	response := &sarama.FetchResponse{Version: fetchVersion}
	response.AddError(Topic, 0, sarama.ErrNotLeaderForPartition)
	if _, err := Read(leaderWith(t, response)); !errors.Is(err, sarama.ErrNotLeaderForPartition) {
		t.Errorf("got %v", err)
	}
}
