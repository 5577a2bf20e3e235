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

// Ranked is a page with its popularity, and the sums from which that is computed.
type Ranked struct {
	Page       string
	Popularity behavior.Popularity
	Sums       behavior.Sums
}

// contender is a page that may be among the top: its id in the ledger's memory.
type candidate struct {
	id         uint32
	page       []byte
	popularity behavior.Popularity
}

// Top returns the k most popular pages by the last commit, highest first; of
// equally popular pages the one with the smaller id comes first. A window that is
// not 0 has only pages with a message in it; see window.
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

// highest returns the k most popular of the pages that count, in order.
func (l *Ledger) highest(k int, popularity func(id int) (p behavior.Popularity, counts bool)) []candidate {
	k = min(k, len(l.totals))
	top := make([]candidate, 0, 2*k)
	sorted := false // the first k are the highest so far
	for id := range l.totals {
		p, counts := popularity(id)
		c := candidate{uint32(id), l.pages.names.of(uint32(id)), p}
		if !counts || sorted && compareCandidates(top[k-1], c) < 0 {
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

// window adds up the pages' sums of so much event time: the buckets up to the one
// that holds the latest of all partitions, which is still being filled. They are
// minutes where those are kept for long enough, and otherwise hours.
func (l *Ledger) window(window time.Duration) ([]behavior.Sums, error) {
	width := l.keep.width(window)
	var latest int64
	for _, shard := range l.shards {
		latest = max(latest, shard.position.Latest)
	}
	until := bucket(latest, width.Duration().Milliseconds())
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

// topOf returns the top from the sums of a store that several instances share.
func topOf(ctx context.Context, shared store.Ranker, k int, weights behavior.Weights, keep Keep, window time.Duration) ([]Ranked, map[int32]int64, error) {
	var width store.Width
	buckets := int32(0)
	if window > 0 {
		width = keep.width(window)
		buckets = int32(window / width.Duration())
	}
	pages, offsets, err := shared.Top(ctx, k, weights, width, buckets)
	ranked := make([]Ranked, len(pages))
	for i, p := range pages {
		ranked[i] = Ranked{p.Page, weights.Popularity(p.Sums), p.Sums}
	}
	return ranked, offsets, err
}

// before orders by popularity, falling, then by page id.
func compareCandidates(a, b candidate) int {
	return cmp.Or(b.popularity.Compare(a.popularity), bytes.Compare(a.page, b.page))
}
