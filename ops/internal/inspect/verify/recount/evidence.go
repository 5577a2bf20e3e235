package recount

import (
	"fmt"
	"maps"
	"time"

	"weir/provision/message/phrase"
)

// Evidence describes the extent of a recount. The zero value is an empty recount.
type Evidence struct {
	visits int
	// pages holds the pages that were compared individually. Others are covered only by a grand total.
	pages map[string]bool
	// newest is the latest timestamp of a recounted record. Kafka 0.8 has no timestamps.
	newest time.Time
	// lag is the number of records that the recounted totals did not include when the check started.
	lag int64
}

// Record adds a recounted span to w.Evidence. whole is true if the recount began at the calculator's first offset.
func (w *Watch) Record(partition int32, visits int, whole bool, newest time.Time) {
	one := w.Spans.ByPartition[partition]
	e := Evidence{visits, map[string]bool{}, newest, max(0, w.Input.End[partition]-one.Until)}
	for page := range one.sums {
		if whole || one.Claimed[page] != nil {
			e.pages[page] = true
		}
	}
	w.Evidence.Add(e)
}

// Add merges another recount into e. A page that is in both counts once.
func (e *Evidence) Add(other Evidence) {
	if e.pages == nil {
		e.pages = map[string]bool{}
	}
	maps.Copy(e.pages, other.pages)
	e.visits, e.lag = e.visits+other.visits, e.lag+other.lag
	if other.newest.After(e.newest) {
		e.newest = other.newest
	}
}

// Summary describes a recount that found no difference.
func (e Evidence) Summary(now time.Time) string {
	if e.visits == 0 {
		return "nothing to recount"
	}
	recency := phrase.Count(e.lag, "record") + " behind the topic"
	if e.newest.Unix() > 0 {
		recency = fmt.Sprintf("latest visit %s ago", max(0, now.Sub(e.newest)).Round(time.Second))
	}
	return fmt.Sprintf("%s recounted, totals match for %s, %s", phrase.Count(e.visits, "visit"), phrase.Count(len(e.pages), "page"), recency)
}
