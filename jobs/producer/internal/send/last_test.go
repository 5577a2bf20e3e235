package send

import (
	"testing"

	"github.com/IBM/sarama"
)

// Last must find the run's last record without opening a fetch session.
func TestLast_DoesNotOpenFetchSession(t *testing.T) {
	b := sarama.NewMockBroker(t, 1)
	defer b.Close()
	resp := &sarama.FetchResponse{Version: 11}
	for offset, run := range []string{"mine", "mine", "other"} {
		resp.AddRecord("t", 0, nil, sarama.StringEncoder(run), int64(offset))
		batch := resp.GetBlock("t", 0).RecordsSet[0].RecordBatch
		batch.LastOffsetDelta = int32(offset)
		batch.Records[offset].Headers = []*sarama.RecordHeader{{Key: []byte(RunHeader), Value: []byte(run)}}
	}
	b.SetHandlerByMap(map[string]sarama.MockResponse{
		"MetadataRequest": sarama.NewMockMetadataResponse(t).SetBroker(b.Addr(), 1).SetLeader("t", 0, 1),
		"OffsetRequest":   sarama.NewMockOffsetResponse(t).SetOffset("t", 0, sarama.OffsetOldest, 0).SetOffset("t", 0, sarama.OffsetNewest, 3),
		"FetchRequest":    sarama.NewMockWrapper(resp),
	})
	config := sarama.NewConfig()
	config.Version, config.ApiVersionsRequest = sarama.V2_8_0_0, false
	client, err := sarama.NewClient([]string{b.Addr()}, config)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	found, err := NewWriter(client, 0, options()).Last(t.Context(), client, func(h []byte) bool { return string(h) == "mine" }, func(int64) {})
	if err != nil || found == nil || found.Offset != 1 {
		t.Fatalf("got %+v, %v; want the record at offset 1", found, err)
	}
	fetches := 0
	for _, exchange := range b.History() {
		if r, ok := exchange.Request.(*sarama.FetchRequest); ok {
			fetches++
			if r.SessionID != 0 || r.SessionEpoch != -1 {
				t.Errorf("a fetch with session %d, epoch %d: want none, 0 and -1", r.SessionID, r.SessionEpoch)
			}
		}
	}
	if fetches == 0 {
		t.Error("nothing was fetched")
	}
}
