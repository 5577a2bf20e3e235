package opsconn

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math"
	"net/http"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"weir/provision/remote/timeout"
)

const (
	// metricsTimeout bounds a scrape. Metrics are served from memory, so it can be short.
	metricsTimeout = 3 * time.Second
	// metricsLimit is the maximum size of a metrics page in bytes. A job's page is about 20 KiB.
	metricsLimit = 4 << 20
)

// Metrics maps metric names to values. Counters, gauges and untyped metrics are summed over all labels.
// Summaries and histograms appear as name_sum and name_count. Non-finite values are omitted.
type Metrics map[string]float64

// Metrics scrapes a Prometheus endpoint on a machine. The address is host:port as seen from that machine.
func (s *Session) Metrics(ctx context.Context, machine, address string) (Metrics, error) {
	const path = "/metrics"
	code, body, err := s.Get(ctx, machine, address, path)
	if err != nil {
		return nil, err
	}
	page := "http://" + address + path
	if code != http.StatusOK {
		return nil, fmt.Errorf("machine %s: %s returned HTTP status %d, expected 200", machine, page, code)
	}
	metrics, err := ParseMetrics(bytes.NewReader(body))
	if err != nil {
		return nil, fmt.Errorf("machine %s: %s: %w", machine, page, err)
	}
	return metrics, nil
}

// Get requests a path from a metrics server on a machine. It follows no redirect, and truncates the body one byte after 4 MiB.
func (s *Session) Get(ctx context.Context, machine, address, path string) (code int, body []byte, err error) {
	ctx, cancel := timeout.Limit(ctx, metricsTimeout)
	defer cancel()
	conn, err := s.Machine(ctx, machine)
	if err != nil {
		return 0, nil, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+path, nil)
	if err != nil {
		return 0, nil, fmt.Errorf("machine %s: invalid metrics address %q: %w", machine, address, err)
	}
	req.Header.Set("Accept", "text/plain;version=0.0.4")
	client := &http.Client{
		Transport:     &http.Transport{DialContext: conn.DialContext, DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	resp, err := client.Do(req)
	if err != nil {
		return 0, nil, fmt.Errorf("machine %s: %w", machine, err)
	}
	defer resp.Body.Close()
	if body, err = io.ReadAll(io.LimitReader(resp.Body, metricsLimit+1)); err != nil {
		return 0, nil, fmt.Errorf("machine %s: %s: %w", machine, req.URL, err)
	}
	return resp.StatusCode, body, nil
}

// ParseMetrics parses up to 4 MiB of metrics in the Prometheus text format.
func ParseMetrics(r io.Reader) (Metrics, error) {
	limited := &io.LimitedReader{R: r, N: metricsLimit + 1}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(limited)
	if limited.N <= 0 {
		return nil, fmt.Errorf("metrics response exceeds %d bytes", metricsLimit)
	}
	if err != nil {
		return nil, err
	}
	metrics := Metrics{}
	for name, family := range families {
		for _, m := range family.GetMetric() {
			metrics.add(name, m)
		}
	}
	return metrics, nil
}

func (m Metrics) add(name string, one *dto.Metric) {
	sum := func(name string, v float64) {
		if total := m[name] + v; !math.IsNaN(total) && !math.IsInf(total, 0) {
			m[name] = total
		}
	}
	switch {
	case one.Counter != nil:
		sum(name, one.GetCounter().GetValue())
	case one.Gauge != nil:
		sum(name, one.GetGauge().GetValue())
	case one.Untyped != nil:
		sum(name, one.GetUntyped().GetValue())
	case one.Summary != nil:
		sum(name+"_sum", one.GetSummary().GetSampleSum())
		sum(name+"_count", float64(one.GetSummary().GetSampleCount()))
	case one.Histogram != nil:
		sum(name+"_sum", one.GetHistogram().GetSampleSum())
		sum(name+"_count", float64(one.GetHistogram().GetSampleCount()))
	}
}
