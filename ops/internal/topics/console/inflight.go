package console

import (
	"context"
	"fmt"
	"time"

	"weir/ops/internal/opsconn"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

// delivery tracks a record from when it is handed to the producer until a broker acknowledges or rejects it.
type delivery struct {
	line, bytes int
	since       time.Time
	done        bool
}

// flight tracks the in-flight records. The zero value is empty and ready to use.
type flight struct {
	records, bytes int
	order          []*delivery // oldest first; completed records are removed once they reach the front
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

// oldest returns the oldest in-flight record, or nil.
func (f *flight) oldest() *delivery {
	if len(f.order) == 0 {
		return nil
	}
	return f.order[0]
}

// restart resets the wait time of all in-flight records.
func (f *flight) restart(now time.Time) {
	for _, d := range f.order {
		d.since = now
	}
}

// unknownOutcome is appended to errors if records were still in flight at the end.
const unknownOutcome = "unacknowledged records may or may not have been written"

// lateError is returned when a record is not acknowledged in time.
type lateError struct {
	line  int
	after time.Duration
	// why is the cause, if the cluster metadata reveals one.
	why string
}

func (e *lateError) Error() string {
	text := fmt.Sprintf("line %d was not acknowledged within %s", e.line, e.after)
	if e.why != "" {
		text += ": " + e.why
	}
	return text + "; " + unknownOutcome
}

// diagnoseTimeout bounds the metadata request that looks for the cause of a timeout.
const diagnoseTimeout = 5 * time.Second

// diagnoseTopic returns a likely reason why a topic is not accepting records, or "" if it finds no cause.
func diagnoseTopic(ctx context.Context, s *opsconn.Session, topic string) string {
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
	return phrase.Count(len(leaderless), "partition") + " without a leader: " + phrase.JoinTruncated(leaderless, 3)
}
