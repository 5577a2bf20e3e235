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
	// readTimeout prevents a client that sends nothing from holding a connection open.
	readTimeout = 5 * time.Second
	// writeTimeout does the same for a client that reads nothing. It includes the time to generate the
	// response.
	writeTimeout = 30 * time.Second
	// idleTimeout is longer than the Prometheus scrape interval, which is typically one minute.
	idleTimeout = 2 * time.Minute
	maxHeader   = 16 << 10
)

// HTTPServer is a job's HTTP server. One created by Serve exposes /metrics for Prometheus, and /healthy, which
// returns 200 "ok" or 503 with the reason.
type HTTPServer struct {
	listener net.Listener
	server   *http.Server
	mux      *http.ServeMux
}

// Serve starts a metrics and health server on host:port. Port 0 picks a free port. healthy returns an error if
// the job is unhealthy, and must be safe to call at any time.
func Serve(address string, metrics prometheus.Gatherer, healthy func() error, log *slog.Logger) (*HTTPServer, error) {
	srv, err := Listen(address, log)
	if err != nil {
		return nil, fmt.Errorf("serve metrics: %w; choose a different --metrics-address", err)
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

// Listen starts a server with no handlers, and with timeouts and a header size limit to protect against
// misbehaving clients.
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
			log.Error("HTTP server stopped unexpectedly", "address", srv.Address(), "error", err)
		}
	}()
	return srv, nil
}

// Handle registers a handler. It may be called while the server is running.
func (p *HTTPServer) Handle(pattern string, h http.Handler) { p.mux.Handle(pattern, h) }

// Address returns the host:port on which the server listens.
func (p *HTTPServer) Address() string { return p.listener.Addr().String() }

// Close stops the server immediately.
func (p *HTTPServer) Close() error { return p.server.Close() }
