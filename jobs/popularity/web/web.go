// Package web serves the popularity rankings over HTTP, as a web page and as a JSON API.
//
// A ranking is computed at most once per interval, regardless of the number of clients. Popularities are
// encoded as strings because they are exact decimals. Up to 500 clients can subscribe to /v1/events; a client
// that takes more than five seconds to receive an event is disconnected. Beyond that limit, the pages poll /v1/top.
//
// # Access
//
// On --metrics-address, which is a loopback address by default, local clients need no authentication. The Host
// header must be localhost or a loopback address, which prevents DNS rebinding attacks. If the address is
// reachable from other hosts, it only serves metrics.
//
// On --http-address, --http-access public allows anonymous access, and --http-access token requires a token.
// Programs send "Authorization: Bearer TOKEN". People open a single-use link, valid for ten minutes, that sets
// a cookie for 30 days. The token is read from $WEIR_HTTP_TOKEN or from --http-token-file, which the calculator
// creates if necessary. Instances with the same token accept each other's cookies. The port serves plain HTTP,
// so put a TLS-terminating proxy in front of it on untrusted networks.
//
// /embed is a minimal list of pages that the sites listed in --embed-in can show in a frame. The main page can
// never be framed. With token access, only same-site frames work, because browsers do not send the cookie from
// cross-site frames. With public access, the scripts of those sites may also read the API (CORS).
//
// /embed takes the parameters view (today by default), lang (en or zh) and theme (light or dark). The last two follow
// the browser by default.
//
// This package is not part of weir's public API.
package web

import (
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

// MaxPages is the maximum number of pages in a response.
const MaxPages = 100

const (
	// timeout limits the time to compute a response, which may have to wait for a commit in progress.
	timeout = 10 * time.Second
	// maxConcurrent is the maximum number of concurrent requests. Additional requests are rejected.
	maxConcurrent = 32
)

//go:embed openapi.json
var openAPISpec []byte

// ErrStarting means that the calculator has no results yet.
var ErrStarting = errors.New("starting")

// Server serves the web page and the JSON API.
type Server struct {
	Topic   string
	Version string
	Weights behavior.Weights
	Views   []view.View
	// Link builds the URLs of ranked pages.
	Link Link
	// Origins may embed /embed in a frame, and may read the API if access is public.
	Origins Origins
	// Interval is how often the results are refreshed.
	Interval time.Duration
	// Healthy returns an error if the calculator is unhealthy.
	Healthy func() error
	// Rank returns the top MaxPages pages of a view.
	Rank func(ctx context.Context, v view.View) (Standing, error)
	// History returns the per-minute popularity of a page.
	History func(ctx context.Context, page string) (store.History, error)
	// Login authenticates clients on other hosts. If it is nil, access is public.
	Login *Login
	once  sync.Once
	// inFlight is a semaphore that limits concurrent requests.
	inFlight chan struct{}
	feeds    feeds
}

// Standing is a ranking together with its freshness.
type Standing struct {
	store.Ranking
	// AsOf is the time up to which all but Lag records have been counted, or zero if it is unknown.
	AsOf time.Time
	Lag  int64
	// Stale is true if a partition leader has not reported its end offset recently.
	Stale bool
}

// Local returns the handler for local clients. It needs no authentication and can create sign-in links for
// other users.
func (s *Server) Local() http.Handler {
	return onlyLocal(s.pages())
}

// Remote returns the handler for other hosts. It requires authentication if s.Login is set.
func (s *Server) Remote() http.Handler {
	if s.Login == nil {
		return s.Origins.allowReads(s.pages())
	}
	return s.Login.guard(s.pages())
}

// pages returns the handler for the web page, /v1/, /healthz and /readyz.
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
			writeError(w, http.StatusNotFound, errors.New("no sign-in link is needed because the web page does not require authentication"))
		})
	}
	mux.HandleFunc("GET /{$}", content("page.html", s.page(), pageCSP+"'none'"))
	mux.HandleFunc("GET /embed", asset("embed.html", pageCSP+s.Origins.sources()))
	for name := range contentTypes {
		if !strings.HasSuffix(name, ".html") {
			mux.HandleFunc("GET /"+name, asset(name, assetCSP))
		}
	}
	return mux
}

// links returns the handler that creates sign-in links for users without the token. It rejects cross-origin
// requests.
func (s *Server) links() http.Handler {
	protection := http.NewCrossOriginProtection()
	protection.SetDenyHandler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		writeError(w, http.StatusForbidden, errors.New("cross-origin requests are not allowed"))
	}))
	return protection.Handler(http.HandlerFunc(s.Login.invite))
}

// onlyLocal rejects requests whose Host header is not localhost or a loopback address.
func onlyLocal(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !local(r.Host) {
			writeError(w, http.StatusForbidden, fmt.Errorf("invalid Host header %q: must be localhost, 127.0.0.1 or [::1]", r.Host))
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

// limited rejects requests with status 503 while maxConcurrent requests are in flight.
func (s *Server) limited(next http.HandlerFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case s.inFlight <- struct{}{}:
			defer func() { <-s.inFlight }()
			next(w, r)
		default:
			w.Header().Set("Retry-After", "1")
			writeError(w, http.StatusServiceUnavailable, fmt.Errorf("too many concurrent requests (limit %d)", maxConcurrent))
		}
	})
}
