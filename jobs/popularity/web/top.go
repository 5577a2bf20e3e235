package web

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"weir/jobs/behavior"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/store"
	"weir/jobs/popularity/view"
)

// defaultPages is the number of pages returned if the request does not specify n.
const defaultPages = 10

// Top is the JSON response with the most popular pages. Popularities are encoded as strings because they are
// exact decimals.
type Top struct {
	View    string `json:"view"`
	Topic   string `json:"topic"`
	Weights string `json:"weights"`
	// Now is the time of the response on the calculator's clock.
	Now time.Time `json:"now,omitzero"`
	// Latest is the latest event time, or null if no event has been counted.
	Latest *time.Time `json:"latest"`
	// AsOf, Stale and Lag describe how current the ranking is; see Standing.
	AsOf  *time.Time `json:"asOf"`
	Stale bool       `json:"stale"`
	Lag   int64      `json:"lag"`
	// Rejected is the number of invalid records.
	Rejected int64 `json:"rejected,omitempty"`
	// Incomplete is true if the view may omit visits that had expired when the calculator resumed from its snapshot topic.
	Incomplete bool `json:"incomplete,omitempty"`
	// Break is the latest break in the input. It is omitted after 24 hours.
	Break *snapshot.Break `json:"break,omitempty"`
	// Offsets maps each partition to the first offset that has not been counted.
	Offsets map[int32]int64 `json:"offsets"`
	Pages   []Page          `json:"pages"`
}

// Page is a ranked page with its popularity and the contributions of its clicks, minutes and likes.
type Page struct {
	Page string `json:"page"`
	// URL is the address of the page. It is omitted unless --page-link is set.
	URL        string `json:"url,omitempty"`
	Popularity string `json:"popularity"`
	Clicks     string `json:"clicks"`
	Stay       string `json:"stay"`
	Likes      string `json:"likes"`
	// Counts is omitted from the rankings of a Spark job.
	Counts *store.Counts `json:"counts,omitempty"`
}

func (s *Server) top(w http.ResponseWriter, r *http.Request) {
	v, n, err := s.parseTopQuery(r)
	if err != nil {
		writeError(w, http.StatusBadRequest, err)
		return
	}
	a, err := s.rank(r.Context(), v, n)
	if err != nil {
		writeError(w, status(err), err)
		return
	}
	writeJSON(w, http.StatusOK, a)
}

// rank builds the response with the n most popular pages of a view.
func (s *Server) rank(ctx context.Context, v view.View, n int) (Top, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	standing, err := s.Rank(ctx, v)
	if err != nil {
		return Top{}, err
	}
	now := time.Now().UTC().Truncate(time.Millisecond)
	kept := standing.Kept
	a := Top{
		View: v.Name, Topic: s.Topic, Weights: s.Weights.String(),
		Now: now, Latest: optionalTime(time.UnixMilli(kept.Latest)), AsOf: optionalTime(standing.AsOf),
		Stale: standing.Stale, Lag: standing.Lag, Rejected: kept.Rejected, Incomplete: v.Incomplete(kept, now),
		Offsets: standing.Offsets, Pages: []Page{},
	}
	if b := kept.Break; now.Before(b.WarnsUntil()) {
		a.Break = &b
	}
	for _, p := range standing.Pages[:min(n, len(standing.Pages))] {
		text := func(p behavior.Popularity) string { return p.Shifted(v.Digits) }
		page := Page{
			Page: p.Page, URL: s.Link.to(p.Page),
			Popularity: text(p.Popularity), Clicks: text(p.Clicks), Stay: text(p.Stay), Likes: text(p.Likes),
		}
		if v.Name != view.OnSpark {
			page.Counts = &p.Counts
		}
		a.Pages = append(a.Pages, page)
	}
	return a, nil
}

// optionalTime converts t to UTC with millisecond precision for a response. It returns nil if t is unset.
func optionalTime(t time.Time) *time.Time {
	if t.Unix() <= 0 {
		return nil
	}
	t = t.UTC().Truncate(time.Millisecond)
	return &t
}

// parseTopQuery returns the requested view and number of pages.
func (s *Server) parseTopQuery(r *http.Request) (v view.View, n int, err error) {
	q, err := parameters(r, "view", "n")
	if err != nil {
		return v, 0, err
	}
	n = defaultPages
	if text, present := q["n"]; present {
		if n, err = strconv.Atoi(text); err != nil || n < 1 || n > MaxPages {
			return v, 0, fmt.Errorf("invalid parameter n=%q: must be between 1 and %d", text, MaxPages)
		}
	}
	v, err = s.view(q)
	return v, n, err
}

// view returns the requested view, defaulting to the all-time view.
func (s *Server) view(q map[string]string) (view.View, error) {
	wanted, present := q["view"]
	var names []string
	for _, v := range s.Views {
		if !present || v.Name == wanted {
			return v, nil
		}
		names = append(names, v.Name)
	}
	return view.View{}, fmt.Errorf("unknown view %q; available views: %q", wanted, names)
}
