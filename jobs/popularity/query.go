package popularity

import (
	"context"
	"time"

	"weir/jobs/popularity/store"
	"weir/jobs/popularity/view"
	"weir/jobs/popularity/web"
)

// rankResult holds the ranking of a view and the time of the commit that it is based on.
type rankResult struct {
	ranking   store.Ranking
	committed time.Time
	err       error
	ready     chan struct{} // closed once ranking and err are set
}

func (r *rankResult) isReady() bool {
	select {
	case <-r.ready:
		return true
	default:
		return false
	}
}

// maxQueryDelay is how long queries wait for the store to write a commit.
const maxQueryDelay = time.Second

// serveDuring runs write, which stores a commit and must not change the ledger. If that is slow, it serves queries in
// the meantime. Their results then include the records of that commit, which are counted again if it fails.
func (e *engine) serveDuring(ctx context.Context, write func(context.Context) error) error {
	started := time.Now()
	written := make(chan error, 1)
	go func() { written <- write(ctx) }()
	select {
	case err := <-written:
		return err
	case <-time.After(maxQueryDelay):
	}
	e.lastTick.CompareAndSwap(0, started.UnixNano()) // the state is loaded, even if this is the first commit
	for {
		select {
		case err := <-written:
			return err
		case query := <-e.queries:
			query(ctx)
		}
	}
}

// runQuery runs query on the goroutine that owns the ledger, and returns its result.
func runQuery[T any](ctx context.Context, e *engine, query func(context.Context) (T, error)) (answer T, err error) {
	type result struct {
		answer T
		err    error
	}
	results := make(chan result, 1) // buffered because the caller may have given up
	select {
	case e.queries <- func(ctx context.Context) {
		answer, err := query(ctx)
		results <- result{answer, err}
	}:
	case <-ctx.Done():
		return answer, ctx.Err()
	}
	select {
	case r := <-results:
		return r.answer, r.err
	case <-ctx.Done():
		return answer, ctx.Err()
	}
}

// standing returns the ranking of a view together with its freshness.
func (e *engine) standing(ctx context.Context, v view.View) (web.Standing, error) {
	r, err := runQuery(ctx, e, func(ctx context.Context) (*rankResult, error) { return e.cachedRanking(ctx, v), nil })
	if err != nil {
		return web.Standing{}, err
	}
	select {
	case <-r.ready:
	case <-ctx.Done():
		return web.Standing{}, ctx.Err()
	}
	return runQuery(ctx, e, func(context.Context) (web.Standing, error) { return e.withFreshness(*r, time.Now()), r.err })
}

// cachedRanking ranks a view at most once per interval, regardless of the number of requests. An in-memory
// ranking is computed synchronously. A ranking by the shared store runs in the background, because it can take
// longer than the interval.
func (e *engine) cachedRanking(ctx context.Context, v view.View) *rankResult {
	if r, known := e.rankings[v.Name]; known {
		return r
	}
	r := &rankResult{committed: time.Unix(0, e.lastTick.Load()), ready: make(chan struct{})}
	e.rankings[v.Name] = r
	rank := func(ranking store.Ranking, err error) {
		ranking.Pages = v.Filter(ranking.Pages)
		r.ranking, r.err = ranking, err
		close(r.ready)
	}
	if shared, ok := e.shared(); ok {
		go func() { rank(shared.Rank(ctx, web.MaxPages, e.settings.Weights, v.Plan(time.Now()))) }()
	} else {
		rank(e.ledger.Rank(web.MaxPages, e.settings.Weights, v.Plan(time.Now())))
	}
	return r
}

// staleAfter is how long a partition leader can be unresponsive before results are marked stale. Leaders
// normally respond four times per second, and failover takes a few seconds.
const staleAfter = 10 * time.Second

// withFreshness adds lag and staleness to a ranking. AsOf is the oldest time at which a leader last reported
// its end offset, or the commit time if that is earlier.
func (e *engine) withFreshness(r rankResult, now time.Time) web.Standing {
	s := web.Standing{Ranking: r.ranking, AsOf: r.committed}
	for partition, next := range r.ranking.Offsets {
		last := e.others.logEnd(partition)
		waited := now.Sub(last.reportedAt)
		if f := e.followers[partition]; f != nil {
			last = logEnd{f.reader.HighWater(), f.reader.LastResponse()}
			waited = f.reader.Unresponsive(now)
		}
		s.Lag += max(last.offset-next, 0)
		s.Stale = s.Stale || waited > staleAfter
		if last.reportedAt.Before(s.AsOf) {
			s.AsOf = last.reportedAt
		}
	}
	return s
}

// history returns the per-minute popularity of a page.
func (e *engine) history(ctx context.Context, page string) (store.History, error) {
	if shared, ok := e.ledger.store.(store.Ranker); ok { // a shared store also covers other instances' partitions
		return shared.History(ctx, page, e.settings.Weights, view.Recent().Plan(time.Now()))
	}
	return runQuery(ctx, e, func(context.Context) (store.History, error) {
		return e.ledger.History(page, e.settings.Weights, view.Recent().Plan(time.Now()))
	})
}
