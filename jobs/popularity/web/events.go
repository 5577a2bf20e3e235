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
	// mostListeners limits how many clients may listen for events; each costs some 30 KB.
	maxListeners = 500
	// slowest limits how long a client may take for an event before it is dropped. Events do
	// not queue up: a slow client gets the latest one next.
	writeTimeout = 5 * time.Second
)

// events sends a client the popular pages whenever there is a new result.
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
		writeError(w, http.StatusServiceUnavailable, fmt.Errorf("%d clients are listening, as many as there may be", maxListeners))
		return
	}
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("X-Accel-Buffering", "no") // nginx would keep events back
	f := s.feeds.join(v.Name, func(ctx context.Context) []byte { return s.event(ctx, v) }, s.eventInterval())
	defer s.feeds.leave(v.Name)
	streamEvents(r.Context(), w, f)
}

// tell sends a feed's events until the client is gone, or too slow.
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

// The limits for the time between two events to a client, even without a new result:
// clients treat more than a few seconds of silence as a lost connection.
const (
	minEventInterval = time.Second
	maxEventInterval = 5 * time.Second
)

func (s *Server) eventInterval() time.Duration {
	return min(max(s.Interval, minEventInterval), maxEventInterval)
}

// event returns the most popular pages of a view, or the reason why they are not known, in the
// form of an event stream.
func (s *Server) event(ctx context.Context, v view.View) []byte {
	kind := "top"
	top, err := s.rank(ctx, v, defaultPages)
	payload := any(top)
	if err != nil {
		kind, payload = "problem", errorEvent{status(err), err.Error()}
	}
	text, err := json.Marshal(payload) // one line, as it must be
	if err != nil {
		return nil
	}
	return fmt.Appendf(nil, "event: %s\ndata: %s\n\n", kind, text)
}

// trouble holds the reason why there is no ranking.
type errorEvent struct {
	Code  int    `json:"code"`
	Error string `json:"error"`
}
