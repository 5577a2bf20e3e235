package recount

import (
	"fmt"
	"maps"
	"slices"

	"weir/jobs/behavior"
	"weir/jobs/popularity/snapshot"
)

// Compare adds the records in between to s and compares the totals with those of a calculator that is further
// ahead. It compares the pages that changed recently in both, and returns their number and a description of any
// difference.
func (s *span) Compare(ahead *span, between *Recount) (pages int, diff string) {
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
	switch diff = DescribeMismatch(published, expected); {
	case diff != "":
	case !all.equal(TotalsOf(ahead.marker.Total)):
		diff = fmt.Sprintf("grand totals differ: %s vs. %s", TotalsOf(ahead.marker.Total), all)
	case s.Until == ahead.Until && s.marker.Pages != ahead.marker.Pages:
		diff = fmt.Sprintf("page counts differ: %d vs. %d", ahead.marker.Pages, s.marker.Pages)
	}
	return len(published), diff
}

// DescribeMismatch describes how the claimed totals differ from the recounted ones, listing the first pages in ID
// order. It returns "" if they are equal.
func DescribeMismatch(claimed, counted map[string]*totals) string {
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

// String formats the totals for use in findings.
func (t *totals) String() string {
	return fmt.Sprintf("n=%d clicks=%d stay=%se-9 like=%d", t.n, t.clicks, t.stayNano, t.like)
}

// clip truncates a page ID, which can be a kilobyte long, to fit in a table.
func clip(page string) string {
	const long = 40
	if len(page) > long {
		return page[:long] + "..."
	}
	return page
}

// span is an offset range of one input partition that publications cover without gaps. It is the unit of
// recounting.
type span struct {
	state       string
	First       int64 // offset at which the calculator started counting
	From, Until int64
	// Claimed holds the calculator's own totals for the range, by page.
	Claimed map[string]*totals
	// sums holds the latest published totals of each page seen so far.
	sums map[string]behavior.Sums
	// Jump describes the first case in which a page's totals did not match its published increment.
	Jump string
	// marker is the marker of the latest publication.
	marker snapshot.Marker
}

// NewRecount returns an empty recount with the grammar of the span's calculator.
func (s *span) NewRecount() *Recount { return newRecount(s.marker) }

// SameGrammar reports whether two calculators have parsed every record by the same rules.
func (s *span) SameGrammar(other *span) bool {
	return max(s.NewRecount().strictUntil, s.First) == max(other.NewRecount().strictUntil, other.First)
}

// HasBreaks reports whether the calculator's totals can differ from a recount up to Until.
func (s *span) HasBreaks() bool { return s.marker.Breaks != nil }

// Records returns the number of offsets in the span.
func (s *span) Records() int64 { return s.Until - s.From }

// spans tracks the publications of each input partition and keeps the latest span that can be recounted.
type spans struct {
	// start holds the log start offset of each partition.
	start map[int32]int64
	// limit is the maximum number of records in a span.
	limit       int64
	ByPartition map[int32]*span
}

// NewSpans returns an empty set of spans. start holds the log start offset of each partition, and limit is the
// maximum number of records in a span.
func NewSpans(start map[int32]int64, limit int64) *spans {
	return &spans{start: start, limit: limit, ByPartition: map[int32]*span{}}
}

// add applies the next publication of a partition.
func (s *spans) add(p snapshot.Publication) {
	one := s.ByPartition[p.Partition]
	if one == nil || one.state != p.State || one.First != p.FirstOffset {
		one = &span{state: p.State, First: p.FirstOffset, sums: map[string]behavior.Sums{}, Until: -1}
		s.ByPartition[p.Partition] = one
	}
	follows := p.From >= 0 && p.From == one.Until
	if !follows {
		clear(one.sums) // other pages may have changed during the gap
	}
	if !follows || one.From < s.start[p.Partition] || p.NextOffset-one.From > s.limit {
		one.From, one.Claimed = max(p.From, 0), map[string]*totals{}
	}
	for page, update := range p.News {
		one.applyUpdate(page, update)
	}
	one.Until, one.marker = p.NextOffset, p.Marker
	if p.From < s.start[p.Partition] || one.Records() > s.limit { // the publication is too old or too large to recount
		one.From = p.NextOffset
		clear(one.Claimed)
	}
}

// addMarker applies a marker whose pages were not all read, unless a later one is known.
func (s *spans) addMarker(m snapshot.Marker) {
	if one := s.ByPartition[m.Partition]; one == nil || one.state < m.State || one.state == m.State && one.Until < m.NextOffset {
		m.From = -1
		s.add(snapshot.Publication{Marker: m})
	}
}

// applyUpdate applies a page's update. If the page's previous totals are known, they must add up to the new
// totals together with the published increment.
func (s *span) applyUpdate(page string, update snapshot.Page) {
	if update.Added != nil {
		before, seen := s.sums[page]
		if err := before.Add(*update.Added); seen && s.Jump == "" && (err != nil || before != update.Sums) {
			s.Jump = fmt.Sprintf("page %q: published %s, but the previous totals plus the increment are %s", clip(page), TotalsOf(update.Sums), TotalsOf(before))
		}
		if s.Claimed[page] == nil {
			s.Claimed[page] = newTotals()
		}
		s.Claimed[page].add(TotalsOf(*update.Added))
	}
	s.sums[page] = update.Sums
}

// TotalsOf converts the calculator's sums to the representation that the recount uses.
func TotalsOf(s behavior.Sums) *totals {
	return &totals{n: s.N, clicks: s.Clicks, like: s.Like, stayNano: s.StayNano.Big()}
}

// Records returns the total number of offsets in all spans.
func (s *spans) Records() (n int64) {
	for _, one := range s.ByPartition {
		n += one.Records()
	}
	return n
}
