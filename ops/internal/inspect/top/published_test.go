package top

import (
	"fmt"
	"strings"
	"testing"

	"github.com/IBM/sarama"

	"weir/jobs/fetch/fetchtest"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/web"
	"weir/ops/internal/topics/records/recordstest"
	"weir/provision/inventory"
)

// published returns a calculator whose snapshot topic contains the given values under the ranking key.
func published(t *testing.T, values ...string) Published {
	t.Helper()
	batch := fetchtest.Values(0, 1, values...)
	for i := range batch.Records {
		batch.Records[i].Key = []byte(snapshot.TopKey)
	}
	log := recordstest.Log{End: int64(len(values))}
	if len(values) > 0 {
		log.Batches = []fetchtest.Batch{batch}
	}
	config := sarama.NewConfig()
	config.Version, config.Consumer.IsolationLevel, config.Consumer.Return.Errors = sarama.V3_9_0_0, sarama.ReadCommitted, true
	client, err := sarama.NewClient([]string{fmt.Sprintf("127.0.0.1:%d", recordstest.Serve(t, log))}, config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	return Published{Job: inventory.Job{Name: "counts", SnapshotTopic: recordstest.Topic}, Client: client}
}

func TestPublished_ReturnsLatestRanking(t *testing.T) {
	p := published(t, `{"topic":"t","pages":[{"page":"old","popularity":"1.0"}]}`,
		`{"topic":"t","weights":"0.8,0.8,1","time":1795408203148,"offsets":{"0":1},"pages":[{"page":"a","popularity":"2.2","clicks":"0.8","stay":"0.4","likes":"1.0"},{"page":"b","popularity":"1.0"}]}`)
	top, err := p.Query(t.Context(), "", 1)
	if err != nil {
		t.Fatal(err)
	}
	if len(top.Pages) != 1 || top.Pages[0] != (web.Page{Page: "a", Popularity: "2.2", Clicks: "0.8", Stay: "0.4", Likes: "1.0"}) || top.Lag != 1 || top.AsOf.UnixMilli() != 1795408203148 {
		t.Errorf("got %+v, want page a with 2.2, and one record that is not counted", top)
	}
	if _, err := p.Query(t.Context(), "today", 1); err == nil || !strings.Contains(err.Error(), "publishes only the all-time view") {
		t.Errorf("another view: got %v, want that it is not published", err)
	}
}

func TestPublished_ErrorsOnEmptyTopic(t *testing.T) {
	if _, err := published(t).Query(t.Context(), "", 1); err == nil || !strings.Contains(err.Error(), "job counts has not published a ranking") {
		t.Errorf("got %v", err)
	}
}
