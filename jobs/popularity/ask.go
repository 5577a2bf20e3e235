package popularity

import (
	"context"
	"time"

	"weir/jobs/popularity/store"
	"weir/jobs/popularity/view"
	"weir/jobs/popularity/web"
)

// reply holds the most popular pages of a view, and the time of the commit that
// they are from.
type rankResult struct {
	ranking   store.Ranking
	committed time.Time
	err       error
	ready     chan struct{} // closed when the pages are ranked
}

func (r *rankResult) isReady() bool {
	select {
	case <-r.ready:
		return true
	default:
		return false
	}
}

// ask has a question answered between two commits, by the goroutine that owns the ledger.
func runQuery[T any](ctx context.Context, e *engine, query func(context.Context) (T, error)) (answer T, err error) {
	type result struct {
		answer T
		err    error
	}
	results := make(chan result, 1) // who asked may have gone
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

// standing returns the most popular pages of a view, and how current they are.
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

// answer ranks a view once an interval, however many ask. The counting waits for a ranking of its own
// sums, and not for the store's, which may take longer than the interval.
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
		go func() { rank(shared.Rank(ctx, web.MaxPages, e.settings.Weights, v.Plan)) }()
	} else {
		rank(e.ledger.Rank(web.MaxPages, e.settings.Weights, v.Plan))
	}
	return r
}

// silence limits the time without an answer from the leaders: they answer four times a
// second, and another broker leads a few seconds after one died.
const staleAfter = 10 * time.Second

// currency returns a reply with the time up to which it is complete: the moment at which
// all leaders had reported their ends, or the time of its commit if that is earlier.
func (e *engine) withFreshness(r rankResult, now time.Time) web.Standing {
	s := web.Standing{Ranking: r.ranking, AsOf: r.committed}
	for partition, next := range r.ranking.Offsets {
		last := e.others.logEnd(partition)
		if f := e.followers[partition]; f != nil {
			last = logEnd{f.reader.HighWater(), f.reader.LastResponse()}
		}
		s.Lag += max(last.offset-next, 0)
		s.Stale = s.Stale || now.Sub(last.reportedAt) > staleAfter
		if last.reportedAt.Before(s.AsOf) {
			s.AsOf = last.reportedAt
		}
	}
	return s
}

// history returns the popularity of a page's visits, by minute.
func (e *engine) history(ctx context.Context, page string) (store.History, error) {
	if shared, ok := e.ledger.store.(store.Ranker); ok { // it knows what others count
		return shared.History(ctx, page, e.settings.Weights, view.Recent().Plan)
	}
	return runQuery(ctx, e, func(context.Context) (store.History, error) {
		return e.ledger.History(page, e.settings.Weights, view.Recent().Plan)
	})
}
