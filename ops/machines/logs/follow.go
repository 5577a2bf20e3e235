package logs

import (
	"context"
	"errors"
	"time"

	"weir/ops/connect"
)

// window is the time for which an entry is kept back so that an older one of another machine
// can still come before it. journald and the network take some tens of milliseconds, and a
// person does not notice the delay.
const window = 400 * time.Millisecond

// ErrSilent says that no machine is left to follow.
var ErrNoMachinesLeft = errors.New("no machine is left to follow")

// Follow calls show with entries as they are written, in the order of time as far as they
// arrive within a window, until ctx ends. If a machine's journal ends, it calls lost and
// continues with the others. If none is left, it returns ErrSilent.
func Follow(ctx context.Context, s *connect.Session, q Query, show func(Entry), lost func(Failure)) error {
	entries := make(chan Entry)
	ends := make(chan Failure)
	active := 0
	for _, m := range q.Machines {
		if len(q.Units(m)) == 0 {
			continue
		}
		active++
		go func() {
			err := q.read(ctx, s, m, true, func(e Entry) {
				select {
				case entries <- e:
				case <-ctx.Done():
				}
			})
			if err == nil {
				err = errors.New("its journal ended")
			}
			select {
			case ends <- Failure{m, err}:
			case <-ctx.Done():
			}
		}()
	}
	return merge(ctx, active, entries, ends, show, lost)
}

func merge(ctx context.Context, active int, entries <-chan Entry, ends <-chan Failure, show func(Entry), lost func(Failure)) error {
	var buffered []Entry
	var due <-chan time.Time // when what is held is shown
	flush := func() {
		sortByTime(buffered)
		for _, e := range buffered {
			show(e)
		}
		buffered, due = nil, nil
	}
	for active > 0 {
		select {
		case <-ctx.Done():
			flush()
			return nil
		case e := <-entries:
			if buffered = append(buffered, e); due == nil {
				due = time.After(window)
			}
		case <-due:
			flush()
		case f := <-ends:
			active--
			flush()
			if ctx.Err() != nil { // it ended because we were asked to
				return nil
			}
			lost(f)
		}
	}
	return ErrNoMachinesLeft
}
