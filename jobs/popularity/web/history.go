package web

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"weir/jobs/behavior"
)

// historyResponse holds the per-minute popularity of a page.
type historyResponse struct {
	Page string `json:"page"`
	// From is the start of the first minute. The last minute is still in progress.
	From    time.Time `json:"from"`
	Minutes []string  `json:"minutes"`
}

func (s *Server) history(w http.ResponseWriter, r *http.Request) {
	q, err := parameters(r, "page")
	if len(q["page"]) > behavior.MaxPageBytes {
		err = fmt.Errorf("parameter page is too long: %d bytes, limit %d", len(q["page"]), behavior.MaxPageBytes)
	} else if err == nil && q["page"] == "" {
		err = errors.New("parameter page is required")
	}
	if err != nil {
		writeError(w, http.StatusBadRequest, err)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), timeout)
	defer cancel()
	h, err := s.History(ctx, q["page"])
	if err != nil {
		writeError(w, status(err), err)
		return
	}
	p := historyResponse{Page: q["page"], From: h.Spans[0].Width.Start(h.Spans[0].From)}
	for _, popularity := range h.Popularities {
		p.Minutes = append(p.Minutes, popularity.String())
	}
	writeJSON(w, http.StatusOK, p)
}
