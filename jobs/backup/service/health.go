package service

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"weir/jobs/backup/writer"
	"weir/jobs/internal/program"
)

// The limits for the segments that are reported as damaged. The port has no authentication, so a report only causes a read.
const (
	maxSuspects         = 1000
	checksPerCheckpoint = 4
)

// health connects the writer with the HTTP server.
type health struct {
	log      *slog.Logger
	status   atomic.Pointer[writer.Status]
	suspects chan suspect
}

type suspect struct {
	sequence string
	number   int64
}

func newHealth(log *slog.Logger) *health {
	h := &health{log: log, suspects: make(chan suspect, maxSuspects)}
	h.status.Store(&writer.Status{Problem: errors.New("the service has not written a checkpoint yet")})
	return h
}

// update logs only changes of the problem.
func (h *health) update(s writer.Status) {
	switch was := h.status.Swap(&s); {
	case fmt.Sprint(was.Problem) == fmt.Sprint(s.Problem):
	case s.Problem == nil:
		h.log.Info("the backup is running")
	default:
		h.log.Error("the backup is failing; retrying", "error", s.Problem)
	}
}

func (h *health) fail(err error) {
	s := *h.status.Load()
	s.Problem = err
	h.update(s)
}

func (h *health) serve(s settings) (*program.HTTPServer, error) {
	server, err := program.Serve(s.metricsAddress, h.metrics(s), func() error { return h.status.Load().Problem }, h.log)
	if err == nil {
		server.Handle("POST /check", http.HandlerFunc(h.addSuspect))
	}
	return server, err
}

func (h *health) metrics(s settings) prometheus.Gatherer {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	gauge := func(name, help string, value func(*writer.Status) int64) {
		o := prometheus.GaugeOpts{Name: "weir_backup_" + name, Help: help, ConstLabels: prometheus.Labels{"backup": s.name}}
		registry.MustRegister(prometheus.NewGaugeFunc(o, func() float64 { return float64(max(0, value(h.status.Load()))) }))
	}
	gauge("complete_timestamp_seconds", "Time up to which all records are stored, or 0 if it is unknown.", func(s *writer.Status) int64 { return s.CompleteAt.Unix() })
	gauge("incident_timestamp_seconds", "Time of the last gap, truncation or damaged object, or 0.", func(s *writer.Status) int64 { return s.IncidentAt.Unix() })
	gauge("topics", "Number of topics that are being copied.", func(s *writer.Status) int64 { return s.Topics })
	gauge("stored_bytes", "Size of the stored batches that have not expired.", func(s *writer.Status) int64 { return s.Bytes })
	gauge("interval_seconds", "Time between checkpoints.", func(*writer.Status) int64 { return int64(s.interval / time.Second) })
	gauge("failing", "1 if the last checkpoint failed or was incomplete.", func(s *writer.Status) int64 {
		if s.Problem != nil {
			return 1
		}
		return 0
	})
	return registry
}

func (h *health) addSuspect(w http.ResponseWriter, r *http.Request) {
	n, err := strconv.ParseInt(r.URL.Query().Get("number"), 10, 64)
	if err != nil {
		http.Error(w, "invalid segment number", http.StatusBadRequest)
		return
	}
	select {
	case h.suspects <- suspect{r.URL.Query().Get("sequence"), n}:
	default:
		http.Error(w, "too many checks are pending", http.StatusTooManyRequests)
	}
}

func (h *health) checkSuspects(ctx context.Context, w *writer.Writer) {
	for range min(len(h.suspects), checksPerCheckpoint) {
		s := <-h.suspects
		if err := w.Check(ctx, s.sequence, s.number); err != nil {
			h.log.Warn("cannot check a segment", "error", err)
		}
	}
}
