package popularity

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"time"

	"weir/jobs/behavior"
	"weir/jobs/popularity/store"
)

// Ranked is a page with its popularity and the totals that the popularity was computed from.
type Ranked struct {
	Page       string
	Popularity behavior.Popularity
	Sums       behavior.Sums
}

// candidate is a page under consideration for the ranking. id is its ledger-wide ID.
type candidate struct {
	id         uint32
	page       []byte
	popularity behavior.Popularity
}

// Top returns the k most popular pages as of the last commit, in descending order with ties broken by ascending
// page ID. If window is nonzero, only pages with a message in the window are ranked; see Ledger.window.
func (l *Ledger) Top(k int, weights behavior.Weights, window time.Duration) ([]Ranked, error) {
	totals := l.totals
	if window > 0 {
		var err error
		if totals, err = l.window(window); err != nil {
			return nil, err
		}
	}
	top := l.highest(k, func(id int) (behavior.Popularity, bool) {
		return weights.Popularity(totals[id]), totals[id].N > 0
	})
	ranked := make([]Ranked, len(top))
	for i, c := range top {
		ranked[i] = Ranked{string(c.page), c.popularity, totals[c.id]}
	}
	return ranked, nil
}

// highest returns the k most popular pages in order, skipping hidden pages and those for which the callback returns false.
func (l *Ledger) highest(k int, popularity func(id int) (p behavior.Popularity, counts bool)) []candidate {
	k = min(k, len(l.totals))
	top := make([]candidate, 0, 2*k)
	sorted := false // whether top[:k] holds the best k as of the last sort
	for id := range l.totals {
		p, counts := popularity(id)
		c := candidate{uint32(id), l.pages.names.of(uint32(id)), p}
		if !counts || sorted && compareCandidates(top[k-1], c) < 0 || l.hidden.Has(c.page) {
			continue
		}
		if top = append(top, c); len(top) == 2*k {
			slices.SortFunc(top, compareCandidates)
			top, sorted = top[:k], true
		}
	}
	slices.SortFunc(top, compareCandidates)
	return top[:min(k, len(top))]
}

// window returns each page's totals over the given span of event time. The span ends with the bucket that holds
// [store.End], which is still being filled. Minute buckets are used if they are retained long enough, and hour
// buckets otherwise.
func (l *Ledger) window(window time.Duration) ([]behavior.Sums, error) {
	width := l.keep.width(window)
	var latest int64
	for _, shard := range l.shards {
		latest = max(latest, shard.position.Latest)
	}
	until := bucket(store.End(latest, l.now()), width.Duration().Milliseconds())
	from := until - int32(window/width.Duration()) + 1
	totals := make([]behavior.Sums, len(l.totals))
	for _, shard := range l.shards {
		for b, pages := range shard.seriesFor(width).buckets {
			if b < from || b > until {
				continue
			}
			for slot, sums := range pages {
				if err := totals[shard.ids[slot]].Add(sums); err != nil {
					return nil, err
				}
			}
		}
	}
	return totals, nil
}

// topOf is like Ledger.Top but queries a store that several instances share.
func topOf(ctx context.Context, shared store.Ranker, k int, weights behavior.Weights, keep Retention, window time.Duration) ([]Ranked, map[int32]int64, error) {
	var width store.Width
	buckets := int32(0)
	if window > 0 {
		width = keep.width(window)
		buckets = int32(window / width.Duration())
	}
	pages, offsets, err := shared.Top(ctx, k, weights, width, buckets, time.Now())
	ranked := make([]Ranked, len(pages))
	for i, p := range pages {
		ranked[i] = Ranked{p.Page, weights.Popularity(p.Sums), p.Sums}
	}
	return ranked, offsets, err
}

// compareCandidates orders by descending popularity, then by ascending page ID.
func compareCandidates(a, b candidate) int {
	return cmp.Or(b.popularity.Compare(a.popularity), bytes.Compare(a.page, b.page))
}
