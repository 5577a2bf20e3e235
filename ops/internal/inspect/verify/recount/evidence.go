package recount

import (
	"cmp"
	"fmt"
	"time"

	"weir/jobs/popularity/snapshot"
	"weir/provision/message/phrase"
)

// Evidence describes the extent of a recount. The zero value is an empty recount.
type Evidence struct {
	// counted is the number of visits in the published totals. Of those, visits were recounted, and expired are no longer in the topic.
	counted, visits, expired int64
	rejected                 int64
	// pages maps each page to whether all its visits were recounted. It is empty if only increments were compared.
	pages map[string]bool
	// newest is the latest event time in Unix milliseconds. Kafka 0.8 has no timestamps.
	newest int64
	lag    Lag
	// broken is true if the input has had a break, so that expired also includes visits that it has lost.
	broken bool
}

func evidenceOf(m snapshot.Marker, r *Recount, newest int64) Evidence {
	return Evidence{
		counted: m.Total.N, visits: int64(r.Good), rejected: max(m.Rejected, int64(r.Bad)), pages: map[string]bool{},
		newest: cmp.Or(m.Latest, newest), broken: m.Breaks != nil,
	}
}

// Record adds the recount of a span's increments to the evidence.
func (w *Watch) Record(partition int32, r *Recount, newest int64) {
	m := w.Spans.ByPartition[partition].marker
	w.record(m, evidenceOf(m, r, newest))
}

// RecordRetained replaces the evidence of the increments with the results of a full recount.
func (w *Watch) RecordRetained(results []Result) {
	w.evidence = Evidence{}
	clear(w.checked)
	for _, one := range results {
		w.record(one.Marker, one.Evidence)
	}
}

func (w *Watch) record(m snapshot.Marker, e Evidence) {
	if w.checked == nil {
		w.checked = map[int32]int64{}
	}
	w.checked[m.Partition] = m.NextOffset
	w.evidence.Add(e)
}

// Evidence describes the most complete recount so far.
func (w *Watch) Evidence() Evidence {
	e := w.evidence
	e.lag = w.Lag()
	return e
}

// Add merges another recount into e. A page that is in both counts once.
func (e *Evidence) Add(other Evidence) {
	if e.pages == nil {
		e.pages = map[string]bool{}
	}
	for page, whole := range other.pages {
		before, seen := e.pages[page]
		e.pages[page] = whole && (before || !seen)
	}
	e.counted, e.visits, e.expired = e.counted+other.counted, e.visits+other.visits, e.expired+other.expired
	e.rejected += other.rejected
	e.broken = e.broken || other.broken
	e.newest = max(e.newest, other.newest)
	e.lag.Uncounted += other.lag.Uncounted
	e.lag.Unpublished += other.lag.Unpublished
}

// Summary describes a recount that found no difference.
func (e Evidence) Summary(now time.Time) string {
	text := e.extent()
	if e.rejected > 0 {
		text += ", " + phrase.Count(e.rejected, "record") + " rejected"
	}
	if e.lag.Uncounted > 0 {
		text += ", " + phrase.Count(e.lag.Uncounted, "record") + " not counted yet"
	}
	if e.lag.Unpublished > 0 {
		text += ", " + phrase.Count(e.lag.Unpublished, "record") + " counted but not published yet"
	}
	if e.counted > 0 && e.newest > 0 {
		text += ", latest visit " + phrase.Ago(now.Sub(time.UnixMilli(e.newest)))
	}
	return text
}

func (e Evidence) extent() string {
	part, pages := fmt.Sprintf("%d of %s recounted", e.visits, phrase.Count(e.counted, "visit")), phrase.Count(len(e.pages), "page")
	switch {
	case e.counted == 0:
		return "nothing to recount"
	case e.visits+e.expired < e.counted || len(e.pages) == 0:
		return part + ", only increments compared (see --recount-all)"
	case e.expired == 0:
		return fmt.Sprintf("%s recounted, totals match for %s", phrase.Count(e.visits, "visit"), pages)
	}
	proved := 0
	for _, whole := range e.pages {
		if whole {
			proved++
		}
	}
	gone := fmt.Sprintf("%d expired", e.expired)
	if e.broken {
		gone += " or were affected by a break,"
	}
	return fmt.Sprintf("%s, %s and cannot be proved, totals proved for %d of %s", part, gone, proved, pages)
}
