package program

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

const (
	// readTimeout keeps a client that sends nothing from holding a connection.
	readTimeout = 5 * time.Second
	// writeTimeout does the same for one that reads nothing; making an answer is part of it.
	writeTimeout = 30 * time.Second
	// idleTimeout is longer than the time between two requests of a Prometheus server,
	// mostly a minute.
	idleTimeout = 2 * time.Minute
	maxHeader   = 16 << 10
)

// Page serves HTTP: that of Serve /metrics (Prometheus) and /healthy (200 "ok", or 503 and why).
type HTTPServer struct {
	listener net.Listener
	server   *http.Server
	mux      *http.ServeMux
}

// Serve starts the page on host:port; port 0 takes a free one. healthy returns
// nil or what is wrong, and must be safe to call at any time.
func Serve(address string, metrics prometheus.Gatherer, healthy func() error, log *slog.Logger) (*HTTPServer, error) {
	srv, err := Listen(address, log)
	if err != nil {
		return nil, fmt.Errorf("serve metrics: %w; choose another --metrics-address", err)
	}
	srv.Handle("GET /metrics", promhttp.HandlerFor(metrics, promhttp.HandlerOpts{}))
	srv.Handle("GET /healthy", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if err := healthy(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ok")
	}))
	return srv, nil
}

// Listen starts a page that has nothing yet, with limits for slow and greedy clients.
func Listen(address string, log *slog.Logger) (*HTTPServer, error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	mux := http.NewServeMux()
	srv := &HTTPServer{listener, &http.Server{
		Handler: mux, ReadHeaderTimeout: readTimeout, WriteTimeout: writeTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: maxHeader,
	}, mux}
	go func() {
		if err := srv.server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			log.Error("a page stopped", "address", srv.Address(), "error", err)
		}
	}()
	return srv, nil
}

// Handle serves something more. It may be called at any time.
func (p *HTTPServer) Handle(pattern string, h http.Handler) { p.mux.Handle(pattern, h) }

// Address returns the address at which the page is served, host:port.
func (p *HTTPServer) Address() string { return p.listener.Addr().String() }

// Close stops serving at once.
func (p *HTTPServer) Close() error { return p.server.Close() }
