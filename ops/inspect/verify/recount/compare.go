package recount

import (
	"fmt"
	"maps"
	"slices"

	"weir/jobs/behavior"
	"weir/jobs/popularity/snapshot"
)

// Agrees says how the sums of a calculator that is ahead differ from these with the records in
// between, or "", and how many pages were compared: those that changed lately in both.
func (s *span) Compare(ahead *span, between *recount) (pages int, diff string) {
	published, expected := map[string]*totals{}, map[string]*totals{}
	for page, sums := range ahead.sums {
		if before, seen := s.sums[page]; seen {
			published[page], expected[page] = TotalsOf(sums), TotalsOf(before)
			expected[page].add(orZero(between.Pages[page]))
		}
	}
	all := TotalsOf(s.marker.Total)
	for _, sums := range between.Pages {
		all.add(sums)
	}
	switch diff = Disagreement(published, expected); {
	case diff != "":
	case !all.equal(TotalsOf(ahead.marker.Total)):
		diff = fmt.Sprintf("all pages together: %s and %s", TotalsOf(ahead.marker.Total), all)
	case s.Until == ahead.Until && s.marker.Pages != ahead.marker.Pages:
		diff = fmt.Sprintf("%d and %d pages", ahead.marker.Pages, s.marker.Pages)
	}
	return len(published), diff
}

// Disagreement says how claimed sums differ from recounted ones, naming the
// first pages in the order of their ids, or "" where they are equal.
func Disagreement(claimed, counted map[string]*totals) string {
	all := maps.Clone(claimed)
	maps.Copy(all, counted)
	var diff []string
	for _, page := range slices.Sorted(maps.Keys(all)) {
		a, b := orZero(claimed[page]), orZero(counted[page])
		if !a.equal(b) {
			diff = append(diff, fmt.Sprintf("page %q: published %s, recounted %s", clip(page), a, b))
		}
	}
	const shown = 2
	switch {
	case len(diff) == 0:
		return ""
	case len(diff) > shown:
		return fmt.Sprintf("%d of %d pages differ: %s; %s; ...", len(diff), len(all), diff[0], diff[1])
	}
	out := diff[0]
	for _, w := range diff[1:] {
		out += "; " + w
	}
	return out
}

func orZero(t *totals) *totals {
	if t == nil {
		return newTotals()
	}
	return t
}

// String describes the totals in findings.
func (t *totals) String() string {
	return fmt.Sprintf("n=%d clicks=%d stay=%se-9 like=%d", t.n, t.clicks, t.stayNano, t.like)
}

// clip keeps a page id of up to a kilobyte out of a table's way.
func clip(page string) string {
	const long = 40
	if len(page) > long {
		return page[:long] + "..."
	}
	return page
}

// span is a stretch of one input partition that publications cover without a gap:
// what is recounted.
type span struct {
	state       string
	First       int64 // where counting began
	From, Until int64
	// Claimed holds the calculator's own counts of the stretch, by page.
	Claimed map[string]*totals
	// sums are the pages' last sums, as far as they were seen.
	sums map[string]behavior.Sums
	// Jump is the first contradiction between a page's sums and what was added.
	Jump string
	// marker is the last publication's.
	marker snapshot.Marker
}

// Whole says that all that was ever counted can be counted again: retention left
// it, and it is no more than limit.
func (s *span) Whole(start, limit int64) bool {
	return s.First >= start && s.Until-s.First <= limit
}

// Contradiction says how the last sums differ from a recount of all, or "": those of
// pages that were seen, the sum of all pages, and how many there are.
func (s *span) Contradiction(all *recount) string {
	known := map[string]*totals{}
	counted := map[string]*totals{}
	for page, sums := range s.sums {
		known[page], counted[page] = TotalsOf(sums), orZero(all.Pages[page])
	}
	total := newTotals()
	for _, t := range all.Pages {
		total.add(t)
	}
	diff := Disagreement(known, counted)
	switch {
	case diff != "":
		return diff
	case !total.equal(TotalsOf(s.marker.Total)):
		return fmt.Sprintf("all pages together: published %s, recounted %s", TotalsOf(s.marker.Total), total)
	case s.marker.Pages != len(all.Pages):
		return fmt.Sprintf("%d pages published, %d recounted", s.marker.Pages, len(all.Pages))
	}
	return ""
}

// Records returns the number of offsets in the stretch.
func (s *span) Records() int64 { return s.Until - s.From }

// spans follow the publications of each input partition and keep, of each, the
// latest stretch that may be recounted.
type spans struct {
	// start are the first offsets that retention has left.
	start map[int32]int64
	// limit is the most records of one stretch.
	limit int64
	Of    map[int32]*span
}

// NewSpans returns no spans yet. start has the first offsets that retention has left, and limit is
// the most records of a span.
func NewSpans(start map[int32]int64, limit int64) *spans {
	return &spans{start: start, limit: limit, Of: map[int32]*span{}}
}

// add takes the next publication of a partition.
func (s *spans) add(p snapshot.Publication) {
	one := s.Of[p.Partition]
	if one == nil || one.state != p.State || one.First != p.FirstOffset {
		one = &span{state: p.State, First: p.FirstOffset, sums: map[string]behavior.Sums{}, Until: -1}
		s.Of[p.Partition] = one
	}
	follows := p.From >= 0 && p.From == one.Until
	if !follows {
		clear(one.sums) // others may have changed in between
	}
	if !follows || one.From < s.start[p.Partition] || p.NextOffset-one.From > s.limit {
		one.From, one.Claimed = max(p.From, 0), map[string]*totals{}
	}
	for page, update := range p.News {
		one.applyUpdate(page, update)
	}
	one.Until, one.marker = p.NextOffset, p.Marker
	if p.From < s.start[p.Partition] || one.Records() > s.limit { // cannot be recounted
		one.From = p.NextOffset
		clear(one.Claimed)
	}
}

// take adds a page's news. What it had before, as far as that is known, and what
// is said to be added must make its sums.
func (s *span) applyUpdate(page string, update snapshot.Page) {
	if update.Added != nil {
		before, seen := s.sums[page]
		if err := before.Add(*update.Added); seen && s.Jump == "" && (err != nil || before != update.Sums) {
			s.Jump = fmt.Sprintf("page %q: published %s, but it had %s with what was added", clip(page), TotalsOf(update.Sums), TotalsOf(before))
		}
		if s.Claimed[page] == nil {
			s.Claimed[page] = newTotals()
		}
		s.Claimed[page].add(TotalsOf(*update.Added))
	}
	s.sums[page] = update.Sums
}

// TotalsOf converts sums to the plain arithmetic of the recount.
func TotalsOf(s behavior.Sums) *totals {
	return &totals{n: s.N, clicks: s.Clicks, like: s.Like, stayNano: s.StayNano.Big()}
}

// Records returns the number of offsets in all stretches together.
func (s *spans) Records() (n int64) {
	for _, one := range s.Of {
		n += one.Records()
	}
	return n
}
