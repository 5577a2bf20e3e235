package recount

import (
	"testing"
	"time"

	"weir/jobs/behavior"
)

func TestEvidence_Summary(t *testing.T) {
	now := time.Unix(1000, 0)
	for _, c := range []struct {
		visits int
		whole  bool
		newest time.Time
		want   string
	}{
		{0, true, time.Time{}, "nothing to recount"},
		{5, true, now.Add(-3 * time.Second), "10 visits recounted, totals match for 2 pages, latest visit 3s ago"},
		{5, false, now.Add(time.Hour), "10 visits recounted, totals match for 1 page, latest visit 0s ago"},
		{5, true, time.Time{}, "10 visits recounted, totals match for 2 pages, 4 records behind the topic"},
	} {
		w := watchOf(true, 9)
		for partition := range int32(2) { // both have the same pages
			w.Spans.ByPartition[partition] = &span{Until: 5, sums: map[string]behavior.Sums{"a": {}, "b": {}}, Claimed: map[string]*totals{"a": newTotals()}}
			w.Record(partition, c.visits, c.whole, c.newest)
		}
		if got := w.Evidence.Summary(now); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
