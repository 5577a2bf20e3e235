package popularity

import (
	"slices"

	"weir/jobs/behavior"
	"weir/jobs/popularity/store"
)

// History returns the popularity of a page in each span of a plan, as of the last commit.
func (l *Ledger) History(page string, weights behavior.Weights, plan store.Plan) (h store.History, err error) {
	if h.Spans, err = plan(l.kept()); err != nil {
		return h, err
	}
	h.Popularities = make([]behavior.Popularity, len(h.Spans))
	for _, shard := range l.shards {
		slot, known := shard.slot(page)
		if !known {
			continue
		}
		for i, span := range h.Spans {
			for bucket := span.From; bucket < span.Until; bucket++ {
				if err := addScore(&h.Popularities[i], weights, shard.seriesFor(span.Width).buckets[bucket][slot], span.Factor); err != nil {
					return h, err
				}
			}
		}
	}
	return h, nil
}

// slot returns the slot of a page, or false if the partition does not contain it.
func (s *Shard) slot(page string) (uint32, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.index.known([]byte(page))
}

// seriesFor returns the series with the given bucket width.
func (s *Shard) seriesFor(w store.Width) *series {
	return s.series[slices.IndexFunc(s.series, func(kept *series) bool { return kept.width == w })]
}
