// Package web shows over HTTP which pages are popular: a page for people, and JSON for programs.
//
// A ranking is computed once an interval, however many clients ask. Popularities are exact decimals,
// and text for that reason. Up to 500 clients can listen to /v1/events; one that takes longer than
// five seconds for an event is dropped.
//
// # Access
//
// On --metrics-address, which by default is the machine's own, programs of the same machine are
// answered without a login. The name in a request must be the machine's own too, so that no web page
// can read it by a name that leads here. If other machines reach that address, it serves metrics alone.
//
// On --http-address, --http-access public answers everybody, and --http-access token those with a
// token: programs send "Authorization: Bearer TOKEN", people open a link that works once, within ten
// minutes, and sets a cookie for 30 days. The token is in --http-token-file, which the calculator
// creates, or in $WEIR_HTTP_TOKEN; instances with one token accept each other's cookies. The port
// speaks plain HTTP: put a proxy with TLS before it on a network that you do not trust.
//
// The path /embed is a bare list of names for a frame, on the sites that --embed-in names; the page
// itself can never be framed. Behind a token, only frames of the same site work, as browsers send no
// cookie to others.
package web

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"weir/jobs/behavior"
	"weir/jobs/popularity/store"
	"weir/jobs/popularity/view"
)

// MostPages limits the number of pages in an answer.
const MaxPages = 100

const (
	// timeout limits how long an answer may take: a commit that is under way comes first.
	timeout = 10 * time.Second
	// mostAtOnce limits how many requests are answered at a time; others are refused.
	maxConcurrent = 32
)

//go:embed openapi.json
var openAPISpec []byte

// ErrStarting says that there is nothing to rank yet.
var ErrStarting = errors.New("starting")

// Server answers requests.
type Server struct {
	Topic   string
	Version string
	Weights behavior.Weights
	Views   []view.View
	// Link makes the addresses of the pages.
	Link Link
	// Frames names the sites that may show /embed in a frame; see ParseFrames.
	Frames string
	// Interval is the time between new results.
	Interval time.Duration
	// Healthy returns nil, or what is wrong.
	Healthy func() error
	// Rank returns the MostPages first pages of a view.
	Rank func(ctx context.Context, v view.View) (Standing, error)
	// History returns the popularity of one page's visits, by minute.
	History func(ctx context.Context, page string) (store.History, error)
	// Login determines who has access from other machines; nil admits everybody.
	Login *Login
	once  sync.Once
	// busy has room for the requests that are under way.
	inFlight chan struct{}
	feeds    feeds
}

// Standing is a ranking, and how current it is.
type Standing struct {
	store.Ranking
	// AsOf is the time up to which all records are counted, except for Lag records; zero if
	// that is not known.
	AsOf time.Time
	Lag  int64
	// Stale tells that Kafka no longer reports whether there are new records.
	Stale bool
}

// Local serves programs and people of this machine, and makes links for others.
func (s *Server) Local() http.Handler {
	return onlyLocal(s.pages())
}

// Open returns the handler for other machines: it serves everybody, or with a login
// those whom it admits.
func (s *Server) Remote() http.Handler {
	if s.Login == nil {
		return s.pages()
	}
	return s.Login.guard(s.pages())
}

// pages serves the page, /v1/, /healthz and /readyz.
func (s *Server) pages() http.Handler {
	s.once.Do(func() {
		s.inFlight = make(chan struct{}, maxConcurrent)
		s.feeds.sem = make(chan struct{}, maxListeners)
	})
	mux := http.NewServeMux()
	mux.HandleFunc("GET /v1/events", s.events)
	mux.Handle("GET /v1/top", s.limited(s.top))
	mux.Handle("GET /v1/pages/history", s.limited(s.history))
	mux.HandleFunc("GET /v1/openapi.json", func(w http.ResponseWriter, _ *http.Request) { write(w, http.StatusOK, openAPISpec) })
	mux.HandleFunc("GET /v1/version", func(w http.ResponseWriter, _ *http.Request) { writeJSON(w, http.StatusOK, version{s.Version}) })
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { writeJSON(w, http.StatusOK, state{"ok"}) })
	mux.HandleFunc("GET /readyz", s.ready)
	if s.Login != nil {
		mux.Handle("POST /v1/links", s.links())
	} else {
		mux.HandleFunc("/v1/links", func(w http.ResponseWriter, _ *http.Request) {
			writeError(w, http.StatusNotFound, errors.New("the page is open to all, and needs no link"))
		})
	}
	mux.HandleFunc("GET /{$}", content("page.html", s.page(), pageCSP+"'none'"))
	mux.HandleFunc("GET /embed", asset("embed.html", pageCSP+cmp.Or(s.Frames, "'none'")))
	for name := range contentTypes {
		if !strings.HasSuffix(name, ".html") {
			mux.HandleFunc("GET /"+name, asset(name, assetCSP))
		}
	}
	return mux
}

// links makes links for those without a token, where one is wanted.
func (s *Server) links() http.Handler {
	protection := http.NewCrossOriginProtection()
	protection.SetDenyHandler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		writeError(w, http.StatusForbidden, errors.New("asked by another site's page"))
	}))
	return protection.Handler(http.HandlerFunc(s.Login.invite))
}

// onlyLocal refuses requests that were not sent to a name which always belongs to this machine.
func onlyLocal(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !local(r.Host) {
			writeError(w, http.StatusForbidden, fmt.Errorf("asked as %q: want localhost, or the address 127.0.0.1 or [::1]", r.Host))
			return
		}
		next.ServeHTTP(w, r)
	})
}

func local(hostPort string) bool {
	host, _, err := net.SplitHostPort(hostPort)
	if err != nil {
		host = hostPort
	}
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}

// limited refuses requests while too many are answered.
func (s *Server) limited(next http.HandlerFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case s.inFlight <- struct{}{}:
			defer func() { <-s.inFlight }()
			next(w, r)
		default:
			w.Header().Set("Retry-After", "1")
			writeError(w, http.StatusServiceUnavailable, fmt.Errorf("%d requests are under way, as many as there may be", maxConcurrent))
		}
	})
}
