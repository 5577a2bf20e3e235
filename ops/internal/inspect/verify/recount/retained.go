package recount

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"
	"golang.org/x/sync/errgroup"

	"weir/jobs/fetch"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/snapshotlog"
	"weir/ops/internal/topics/records"
	"weir/provision/inventory"
	"weir/provision/remote/timeout"
)

// Progress counts the offsets of a recount. Total is 0 while the published totals are being read.
type Progress struct{ Done, Total atomic.Int64 }

// Result is the recount of a partition's retained records.
type Result struct {
	Marker snapshot.Marker
	// From is the first recounted offset.
	From int64
	// Difference describes how the published totals contradict the records, or is "".
	Difference string
	Evidence   Evidence
}

const (
	// concurrentPartitions bounds the memory for fetched records, which is about 12 MiB for each partition.
	concurrentPartitions = 4
	// replacementWait is how long a new state may take to replace the pages of the previous one.
	replacementWait = 2 * time.Second
)

// Retained compares every published page with all retained records. If compacted is true, any record may have been removed.
//
// It shares package fetch with the calculator, because sarama's consumer allocates for every record. The increments are read
// with sarama, so that a fault in fetch is still detected.
func (w *Watch) Retained(ctx context.Context, client sarama.Client, compacted bool, progress *Progress) ([]Result, error) {
	published, err := w.published(ctx, client)
	if err != nil {
		return nil, err
	}
	for p, m := range published.Markers {
		progress.Total.Add(max(0, m.NextOffset-max(m.FirstOffset, w.Input.Start[p])))
	}
	results := make([]Result, len(published.Markers))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(concurrentPartitions)
	for i, p := range slices.Sorted(maps.Keys(published.Markers)) {
		group.Go(func() error {
			a, err := readRetained(ctx, client, published, p, w.Input.Start[p], progress)
			if err == nil {
				results[i] = a.result(evidenceOf(a.marker, a.counted, a.newest), compacted)
			}
			return err
		})
	}
	return results, group.Wait()
}

// published reads the totals of the input topic. It reads them a second time if a new state is replacing them.
func (w *Watch) published(ctx context.Context, client sarama.Client) (snapshotlog.Contents, error) {
	for again := false; ; again = true {
		all, err := snapshotlog.Log{Client: client, Topic: w.Job.SnapshotTopic}.Contents(ctx)
		maps.DeleteFunc(all.Markers, func(_ int32, m snapshot.Marker) bool { return !w.isInput(m.Position) })
		complete, state := true, all.State()
		for p, m := range all.Markers {
			complete = complete && m.State == state && len(all.Pages[p]) >= m.Pages
		}
		if err != nil || complete || again {
			return all, err
		}
		if err := timeout.Pause(ctx, timeout.Scaled(ctx, replacementWait)); err != nil {
			return all, err
		}
	}
}

// audit is the recount of one partition.
type audit struct {
	marker snapshot.Marker
	pages  map[string]snapshot.Page
	from   int64
	// counted has the visits before the marker, and ahead the later ones that an unfinished publication includes.
	counted, ahead *Recount
	newest         int64
}

func newAudit(m snapshot.Marker, pages map[string]snapshot.Page, start int64) *audit {
	return &audit{marker: m, pages: pages, from: max(start, m.FirstOffset), counted: newRecount(m), ahead: newRecount(m)}
}

// readRetained reads a partition from the last known log start offset. It starts again if retention overtakes it.
func readRetained(
	ctx context.Context, client sarama.Client, published snapshotlog.Contents, p int32, start int64, progress *Progress,
) (*audit, error) {
	const step = 1000 // offsets between two updates of the shared counter
	m := published.Markers[p]
	for {
		a := newAudit(m, published.Pages[p], start)
		reported := a.from
		err := fetch.Range(ctx, client, m.Topic, p, a.from, published.Until(p), func(r *fetch.Record) {
			if a.add(r); r.Offset >= reported+step {
				progress.Done.Add(r.Offset - reported)
				reported = r.Offset
			}
		})
		var gone *fetch.OffsetError
		if !errors.As(err, &gone) || gone.LogStart <= a.from {
			return a, err
		}
		start = gone.LogStart
	}
}

func (a *audit) add(r *fetch.Record) {
	if a.marker.Breaks.Covers(r.Offset) { // it may or may not have been counted
		return
	}
	if r.Offset < a.marker.NextOffset {
		if a.counted.Add(r.Offset, r.Value) {
			a.newest = max(a.newest, r.Time)
		}
	} else if page, ok := a.ahead.parse(r.Offset, r.Value); ok && r.Offset < a.pages[string(page)].Next {
		a.ahead.count(page)
	}
}

// result compares the totals at the marker. If records are gone, a page may exceed its recount by what valid visits can add.
func (a *audit) result(e Evidence, compacted bool) Result {
	m, total, gone := a.marker, newTotals(), a.maxGone(compacted)
	claimed := make(map[string]*totals, len(a.pages))
	for id, page := range a.pages {
		t := TotalsOf(page.Sums)
		if ahead := a.ahead.Pages[id]; ahead != nil {
			if t.subtract(ahead); t.equal(newTotals()) {
				continue // the page is new in the unfinished publication
			}
		}
		total.add(t)
		claimed[id], e.pages[id] = t, gone == 0 || !t.exceedsByVisits(orZero(a.counted.Pages[id]))
		if !e.pages[id] {
			a.counted.Pages[id] = t
		}
	}
	e.expired = e.counted - e.visits
	diff := DescribeMismatch(claimed, a.counted.Pages)
	switch {
	case diff != "":
	case !total.equal(TotalsOf(m.Total)):
		diff = fmt.Sprintf("grand total: published %s, but the pages add up to %s", TotalsOf(m.Total), total)
	case m.Pages != len(claimed):
		diff = fmt.Sprintf("the marker has %d pages, but %d are published", m.Pages, len(claimed))
	case e.expired > gone:
		diff = fmt.Sprintf("grand total: published n=%d, but %d visits are retained and at most %d have expired", e.counted, e.visits, gone)
	}
	return Result{m, a.from, diff, e}
}

// maxGone returns how many counted visits the recount can have missed.
func (a *audit) maxGone(compacted bool) int64 {
	m, until := a.marker, a.from
	gone := until - m.FirstOffset
	if compacted {
		until = m.NextOffset
		gone = until - m.FirstOffset - int64(a.counted.Good)
	}
	for _, b := range m.Breaks.All() {
		skipped := max(0, min(b.Until, until)-max(b.From, m.FirstOffset))
		gone += b.Unprovable - skipped
	}
	return gone
}

// exceedsByVisits reports whether t could be u plus one or more valid visits.
func (t *totals) exceedsByVisits(u *totals) bool {
	more := t.n - u.n
	return more > 0 && t.clicks >= u.clicks && t.stayNano.Cmp(u.stayNano) >= 0 && max(t.like-u.like, u.like-t.like) <= more
}

// Expired returns how many visits a calculator has published, and how many of them its input topic no longer has.
func Expired(ctx context.Context, client sarama.Client, job inventory.Job, compacted bool) (counted, expired int64, err error) {
	w := &Watch{Job: job}
	if w.Input, err = records.ReadBounds(ctx, client, job.Topic); err != nil {
		return 0, 0, err
	}
	if w.topicID, err = topicID(ctx, client, job.Topic); err != nil {
		return 0, 0, err
	}
	published, err := snapshotlog.Log{Client: client, Topic: job.SnapshotTopic}.Contents(ctx)
	if err != nil {
		return 0, 0, err
	}
	for p, m := range published.Markers {
		counted += m.Total.N
		switch {
		case !w.isInput(m.Position):
			expired += m.Total.N
		case compacted || m.Breaks != nil || m.FirstOffset < w.Input.Start[p] || m.NextOffset > w.Input.End[p]:
			m.NextOffset = min(m.NextOffset, w.Input.End[p])
			only := snapshotlog.Contents{Markers: snapshotlog.Markers{p: m}}
			a, err := readRetained(ctx, client, only, p, w.Input.Start[p], new(Progress))
			if err != nil {
				return 0, 0, err
			}
			expired += max(0, m.Total.N-int64(a.counted.Good))
		}
	}
	for p, start := range w.Input.Start {
		if start > published.Markers[p].NextOffset && expired == 0 {
			return 0, 0, fmt.Errorf("records of partition %d have expired whose totals were not published", p)
		}
	}
	return counted, expired, nil
}

// IsCompacted reports whether the stack declares a job's input topic as compacted.
func IsCompacted(c inventory.Cluster, job inventory.Job) bool {
	return slices.ContainsFunc(c.Topics, func(t inventory.Topic) bool {
		return t.Name == job.Topic && strings.Contains(t.Config["cleanup.policy"], "compact")
	})
}
