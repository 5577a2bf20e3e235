package logs

import (
	"context"
	"errors"
	"fmt"
	"time"

	"weir/ops/internal/opsconn"
)

// window is how long entries are buffered so that older entries from other machines can be sorted in. journald
// and the network add tens of milliseconds, and a user does not notice a delay this short.
const window = 400 * time.Millisecond

// ErrNoMachinesLeft is returned by Follow when the journals of all machines have ended.
var ErrNoMachinesLeft = errors.New("no machines left to follow")

// Follow calls show for each new entry until ctx is done. Entries that arrive within the same short window are
// sorted by time. If a machine's journal ends, Follow calls lost and continues with the others. If none remain,
// it returns ErrNoMachinesLeft.
func Follow(ctx context.Context, s *opsconn.Session, q Query, show func(Entry), lost func(Failure)) error {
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
				err = fmt.Errorf("machine %s: the journal stream ended unexpectedly", m)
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
	var due <-chan time.Time // fires when the buffer should be flushed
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
			if ctx.Err() != nil { // the journal ended because ctx was canceled
				return nil
			}
			lost(f)
		}
	}
	return ErrNoMachinesLeft
}
