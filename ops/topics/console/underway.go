package console

import (
	"context"
	"fmt"
	"time"

	"weir/ops/connect"
	"weir/ops/ui/table"
	"weir/provision/phrase"
	"weir/provision/timeout"
)

// delivery is a record from the moment when the producer has it until a broker has acknowledged or
// refused it.
type delivery struct {
	line, bytes int
	since       time.Time
	done        bool
}

// flight has the records under way. The zero value has none.
type flight struct {
	records, bytes int
	order          []*delivery // the oldest first; those done are taken off when they are the oldest
}

func (f *flight) add(d *delivery, now time.Time) {
	d.since = now
	f.records, f.bytes, f.order = f.records+1, f.bytes+d.bytes, append(f.order, d)
}

func (f *flight) end(d *delivery) {
	d.done = true
	f.records, f.bytes = f.records-1, f.bytes-d.bytes
	for len(f.order) > 0 && f.order[0].done {
		f.order = f.order[1:]
	}
}

// oldest returns the record that has waited longest, or nil.
func (f *flight) oldest() *delivery {
	if len(f.order) == 0 {
		return nil
	}
	return f.order[0]
}

// restart has all of them wait from now on.
func (f *flight) restart(now time.Time) {
	for _, d := range f.order {
		d.since = now
	}
}

// unsure tells what became of records that were under way at the end.
const unknownOutcome = "records that were not acknowledged may or may not have been written"

// lateError says that a record was not acknowledged in time.
type lateError struct {
	line  int
	after time.Duration
	// why has the cluster's own reason, where it told one.
	why string
}

func (e *lateError) Error() string {
	text := fmt.Sprintf("line %d was not acknowledged within %s", e.line, e.after)
	if e.why != "" {
		text += ": " + e.why
	}
	return text + "; " + unknownOutcome
}

// whyTimeout bounds the question why a topic takes no records.
const diagnoseTimeout = 5 * time.Second

// whyLate returns why a topic may take no records.
func diagnoseTopic(ctx context.Context, s *connect.Session, topic string) string {
	ctx, cancel := timeout.Limit(ctx, diagnoseTimeout)
	defer cancel()
	view, err := s.View(ctx)
	if err != nil {
		return err.Error()
	}
	var leaderless []string
	for _, p := range view.Of(topic) {
		if p.Offline() {
			leaderless = append(leaderless, p.String())
		}
	}
	if len(leaderless) == 0 {
		return ""
	}
	return table.Count(len(leaderless), "partition") + " without a leader: " + phrase.Few(leaderless, 3)
}
