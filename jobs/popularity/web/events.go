package web

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"weir/jobs/popularity/view"
)

const (
	// maxListeners is the maximum number of event stream clients. Each uses about 30 KB.
	maxListeners = 500
	// writeTimeout is how long a client may take to receive an event before it is disconnected. Events are not
	// queued; a slow client skips to the latest one.
	writeTimeout = 5 * time.Second
)

// events streams the ranking to a client as server-sent events.
func (s *Server) events(w http.ResponseWriter, r *http.Request) {
	q, err := parameters(r, "view")
	if err != nil {
		writeError(w, http.StatusBadRequest, err)
		return
	}
	v, err := s.view(q)
	if err != nil {
		writeError(w, http.StatusBadRequest, err)
		return
	}
	select {
	case s.feeds.sem <- struct{}{}:
		defer func() { <-s.feeds.sem }()
	default:
		w.Header().Set("Retry-After", "10")
		writeError(w, http.StatusServiceUnavailable, fmt.Errorf("too many event stream clients (limit %d)", maxListeners))
		return
	}
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("X-Accel-Buffering", "no") // disable response buffering in nginx
	f := s.feeds.join(v.Name, func(ctx context.Context) []byte { return s.event(ctx, v) }, s.eventInterval())
	defer s.feeds.leave(v.Name)
	streamEvents(r.Context(), w, f)
}

// streamEvents writes a feed's events until the client disconnects or is too slow.
func streamEvents(ctx context.Context, w http.ResponseWriter, f *feed) {
	client := http.NewResponseController(w)
	for {
		event, next := f.latest()
		if event != nil {
			if err := client.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil && !errors.Is(err, http.ErrNotSupported) {
				return
			}
			if _, err := w.Write(event); err != nil || client.Flush() != nil {
				return
			}
		}
		select {
		case <-next:
		case <-ctx.Done():
			return
		}
	}
}

// Bounds on the interval between events. Events are sent even without a new result, because clients treat a gap
// of more than a few seconds as a lost connection.
const (
	minEventInterval = time.Second
	maxEventInterval = 5 * time.Second
)

func (s *Server) eventInterval() time.Duration {
	return min(max(s.Interval, minEventInterval), maxEventInterval)
}

// event returns a server-sent event with the ranking of a view, or with the error that prevented it.
func (s *Server) event(ctx context.Context, v view.View) []byte {
	kind := "top"
	top, err := s.rank(ctx, v, defaultPages)
	payload := any(top)
	if err != nil {
		kind, payload = "problem", errorEvent{status(err), err.Error()}
	}
	text, err := json.Marshal(payload) // always a single line, as the data field requires
	if err != nil {
		return nil
	}
	return fmt.Appendf(nil, "event: %s\ndata: %s\n\n", kind, text)
}

// errorEvent is the payload of an event that reports why no ranking is available.
type errorEvent struct {
	Code  int    `json:"code"`
	Error string `json:"error"`
}
