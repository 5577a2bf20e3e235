package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/restore"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

const (
	// queryTimeout allows for four requests to a destination.
	queryTimeout = 5 * time.Second
	// StaleAfter is added to the interval. It allows for a transaction that is open for its default timeout of a minute.
	StaleAfter = 90 * time.Second
	// maxReasonBytes limits the service's description of a problem.
	maxReasonBytes = 2000
)

// Status describes the declared backups.
type Status []Health

// Health describes a backup according to its destination.
type Health struct {
	Name     string `json:"name"`
	Machine  string `json:"machine"`
	Location string `json:"location"`
	// CompleteAt is the time up to which all records are stored. It is omitted if it is unknown, and during a first copy.
	CompleteAt time.Time `json:"completeAt,omitzero"`
	// Copying lists the topics whose first copy is running.
	Copying []string `json:"copying,omitempty"`
	Topics  int      `json:"topics"`
	Bytes   int64    `json:"bytes"`
	// Problem explains why the backup is not up to date.
	Problem string `json:"problem,omitempty"`
	// Incidents lists the gaps, truncations and damaged objects of the last 24 hours.
	Incidents []string `json:"incidents,omitempty"`
}

// Query reads the newest checkpoints. It returns nil if the cluster has no backup.
func Query(ctx context.Context, s *opsconn.Session) *Status {
	if len(s.Cluster.Backups) == 0 {
		return nil
	}
	ctx, cancel := timeout.Limit(ctx, queryTimeout)
	defer cancel()
	all := make(Status, len(s.Cluster.Backups))
	var wg sync.WaitGroup
	for i, b := range s.Cluster.Backups {
		wg.Go(func() { all[i] = query(ctx, s, b) })
	}
	wg.Wait()
	return &all
}

func query(ctx context.Context, s *opsconn.Session, b inventory.Backup) Health {
	h := Health{Name: b.Name, Machine: b.Machine, Location: locationOf(b)}
	reported := CallService(ctx, s, b, http.MethodGet, "/healthy")
	if o, err := OpenDeclared(ctx, s, b); err != nil {
		h.Problem = table.Clean(hint.Message(err))
	} else {
		h.evaluate(o.Newest, time.Duration(b.IntervalSeconds*float64(time.Second))+StaleAfter, time.Now())
	}
	if reported != nil { // the service knows the cause
		h.Problem = table.Clean(hint.Message(reported))
	}
	return h
}

func (h *Health) evaluate(head *archive.Checkpoint, maxAge time.Duration, now time.Time) {
	if h.CompleteAt, h.Copying = head.CompleteAt(); len(h.Copying) > 0 {
		h.CompleteAt = time.Time{}
	}
	for _, t := range head.Topics {
		if h.Bytes += t.Bytes - t.ExpiredBytes; t.State != archive.Active {
			continue
		}
		if t.Name != archive.OffsetsTopic {
			h.Topics++
		}
		if !t.CompleteAt.IsZero() && now.Sub(t.CompleteAt) > maxAge {
			h.Problem = fmt.Sprintf("topic %s is stored only up to %s, because the copy lags or a transaction is open", t.Name, ago(t.CompleteAt, now))
		}
	}
	if now.Sub(head.Time) > maxAge {
		h.Problem = "the last checkpoint was written " + ago(head.Time, now)
	}
	for _, i := range head.Incidents {
		if now.Sub(i.Time) < 24*time.Hour {
			h.Incidents = append(h.Incidents, table.Clean(i.Message))
		}
	}
}

func ago(t, now time.Time) string { return max(0, now.Sub(t)).Round(time.Second).String() + " ago" }

var errNotResponding = errors.New("the service is not responding")

// Stopped reports whether the service of a declared backup is down or hangs. Its checkpoints show that only minutes later. A
// service that reports a problem does not count, because that also happens during a leader election.
func (o Opened) Stopped(ctx context.Context) bool {
	return o.Declared != nil && errors.Is(CallService(ctx, o.Session, *o.Declared, http.MethodGet, "/healthy"), errNotResponding) && ctx.Err() == nil
}

// StoppedText describes the consequence of [Opened.Stopped].
func (o Opened) StoppedText() string {
	return fmt.Sprintf("the service of backup %s is not responding, and its last checkpoint is from %s (%s)", o.Declared.Name, restore.FormatTime(o.Newest.Time), ago(o.Newest.Time, time.Now()))
}

// CallService sends a request to a backup's service. It returns the body of an unsuccessful response as the error.
func CallService(ctx context.Context, s *opsconn.Session, b inventory.Backup, method, path string) error {
	ctx, cancel := timeout.Limit(ctx, queryTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, "http://"+b.MetricsAddress+path, nil)
	if err != nil {
		return err
	}
	response, err := (&http.Transport{DialContext: s.On(b.Machine).DialContext, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return fmt.Errorf("%w: %w", errNotResponding, err)
	}
	defer response.Body.Close()
	reason, err := io.ReadAll(io.LimitReader(response.Body, maxReasonBytes))
	if response.StatusCode != http.StatusOK {
		return errors.New(strings.TrimSpace(string(reason)))
	}
	return err
}

func (h Health) recency() string {
	switch {
	case len(h.Copying) > 0:
		return "first copy is running"
	case h.CompleteAt.IsZero():
		return "unknown"
	}
	return "up to " + ago(h.CompleteAt, time.Now())
}

// String summarizes the backups in one line.
func (s Status) String() string { return phrase.Count(len(s), "backup") }

// Table lists the backups.
func (s Status) Table(style table.Style) *table.Table {
	t := &table.Table{Style: style}
	t.Head("BACKUP", "MACHINE", "TOPICS", "SIZE", "STORED", "STATE")
	for _, h := range s {
		row, state := t.Row, "running"
		if h.Problem != "" {
			row, state = t.BadRow, h.Problem
		} else if n := len(h.Incidents); n > 0 {
			state += "; " + phrase.Count(n, "incident") + " in the last 24 hours"
		}
		row(h.Name, h.Machine, strconv.Itoa(h.Topics), table.Bytes(h.Bytes), h.recency(), state)
	}
	return t
}

// Unavailable lists the backups that have a problem.
func (s Status) Unavailable() (all []string) {
	for _, h := range s {
		if h.Problem != "" {
			all = append(all, "backup "+h.Name)
		}
	}
	return all
}
