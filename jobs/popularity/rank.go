package popularity

import (
	"weir/jobs/behavior"
	"weir/jobs/popularity/store"
)

// Rank returns the k most popular pages according to plan, as of the last commit, in the same order as Top.
func (l *Ledger) Rank(k int, weights behavior.Weights, plan store.Plan) (store.Ranking, error) {
	r := store.Ranking{Offsets: map[int32]int64{}, Kept: l.kept()}
	for partition, shard := range l.shards {
		r.Offsets[partition] = shard.position.Next
	}
	spans, err := plan(r.Kept)
	if err != nil {
		return r, err
	}
	scores, counts := make([]behavior.Popularity, len(l.totals)), make([]bool, len(l.totals))
	err = l.visit(spans, func(id uint32, sums behavior.Sums, factor int64) error {
		counts[id] = true
		return addScore(&scores[id], weights, sums, factor)
	})
	if err != nil {
		return r, err
	}
	top := l.highest(k, func(id int) (behavior.Popularity, bool) { return scores[id], counts[id] })
	clear(counts) // reuse counts to flag the top pages, which is faster than a map lookup
	byID := map[uint32]*store.Scored{}
	r.Pages = make([]store.Scored, len(top))
	for i, c := range top {
		r.Pages[i] = store.Scored{Page: string(c.page), Popularity: c.popularity}
		byID[c.id], counts[c.id] = &r.Pages[i], true
	}
	clicks, stay, likes := weights.Parts()
	return r, l.visit(spans, func(id uint32, sums behavior.Sums, factor int64) error {
		if !counts[id] {
			return nil
		}
		p := byID[id]
		if factor > 0 { // cannot overflow, because the page's totals include these spans
			p.Counts.Visits += sums.N
			p.Counts.Clicks += sums.Clicks
		}
		if err := addScore(&p.Clicks, clicks, sums, factor); err != nil {
			return err
		}
		if err := addScore(&p.Stay, stay, sums, factor); err != nil {
			return err
		}
		return addScore(&p.Likes, likes, sums, factor)
	})
}

// addScore adds factor times the popularity of sums to *to.
func addScore(to *behavior.Popularity, weights behavior.Weights, sums behavior.Sums, factor int64) error {
	more, ok := weights.Popularity(sums).Times(factor)
	if ok {
		*to, ok = to.Plus(more)
	}
	if !ok {
		return behavior.ErrOverflow
	}
	return nil
}

// kept returns the range of time buckets that is available in every partition.
func (l *Ledger) kept() (k store.Kept) {
	for _, shard := range l.shards {
		k.Add(store.Position{
			Latest: shard.position.Latest, MinutesFrom: shard.seriesFor(store.Minute).from,
			QuartersFrom: shard.seriesFor(store.Quarter).from, HoursFrom: shard.seriesFor(store.Hour).from,
			IncompleteUntil: shard.position.IncompleteUntil, Rejected: shard.position.Rejected,
			Breaks: shard.position.Breaks,
		})
	}
	return k
}

// visit calls visit with the ledger ID and totals of each page in each bucket of spans. If spans is empty, it
// visits the all-time totals.
func (l *Ledger) visit(spans []store.Span, visit func(id uint32, sums behavior.Sums, factor int64) error) error {
	if len(spans) == 0 {
		for id, sums := range l.totals {
			if sums.N == 0 {
				continue
			}
			if err := visit(uint32(id), sums, 1); err != nil {
				return err
			}
		}
		return nil
	}
	for _, shard := range l.shards {
		for _, span := range spans {
			if err := shard.visit(span, visit); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *Shard) visit(span store.Span, visit func(id uint32, sums behavior.Sums, factor int64) error) error {
	series := s.seriesFor(span.Width)
	for bucket := span.From; bucket < span.Until; bucket++ {
		for slot, sums := range series.buckets[bucket] {
			if err := visit(s.ids[slot], sums, span.Factor); err != nil {
				return err
			}
		}
	}
	return nil
}
