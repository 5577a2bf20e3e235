package producer

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"weir/jobs/producer/internal/send"
)

// metrics holds the producer's Prometheus metrics.
type metrics struct {
	registry *prometheus.Registry
	sent     prometheus.Counter
	acked    prometheus.Counter
	bytes    prometheus.Counter
	batches  prometheus.Counter
	lastAck  prometheus.Gauge
}

func newMetrics() *metrics {
	counter := func(name, help string) prometheus.Counter {
		return prometheus.NewCounter(prometheus.CounterOpts{Name: name, Help: help})
	}
	m := &metrics{
		registry: prometheus.NewRegistry(),
		sent:     counter("weir_producer_messages_sent_total", "Number of messages submitted for sending."),
		acked:    counter("weir_producer_messages_acknowledged_total", "Number of messages acknowledged by the cluster."),
		bytes:    counter("weir_producer_bytes_acknowledged_total", "Total size in bytes of acknowledged records, before compression."),
		batches:  counter("weir_producer_batches_acknowledged_total", "Number of batches acknowledged by the cluster."),
		lastAck: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "weir_producer_last_acknowledgement_timestamp_seconds",
			Help: "Unix timestamp of the last acknowledgement, or 0 if there has been none.",
		}),
	}
	m.registry.MustRegister(m.sent, m.acked, m.bytes, m.batches, m.lastAck)
	return m
}

func (m *metrics) recordSent(messages int) { m.sent.Add(float64(messages)) }

func (m *metrics) recordAcked(messages, bytes int, now time.Time) {
	m.acked.Add(float64(messages))
	m.bytes.Add(float64(bytes))
	m.batches.Inc()
	m.lastAck.Set(float64(now.UnixMilli()) / 1e3)
}

// watch registers the metrics that are computed at scrape time.
func (m *metrics) watch(writers []*send.Writer, s *stats) {
	m.registry.MustRegister(
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "weir_producer_batches_resent_total",
			Help: "Number of batches resent with the same sequence number after a failure.",
		}, func() float64 { return float64(resent(writers)) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "weir_producer_oldest_unacknowledged_seconds",
			Help: "Age in seconds of the oldest unacknowledged message, or 0 if there is none.",
		}, func() float64 { return longestWait(writers, time.Now()).Seconds() }),
		latencyCollector{s, prometheus.NewDesc("weir_producer_latency_seconds",
			"Latency in seconds from a message's scheduled send time to its acknowledgement, since the producer started.", nil, nil)},
	)
}

// latencyCollector exposes the latency histogram as a Prometheus summary.
type latencyCollector struct {
	score *stats
	desc  *prometheus.Desc
}

func (c latencyCollector) Describe(out chan<- *prometheus.Desc) { out <- c.desc }

func (c latencyCollector) Collect(out chan<- prometheus.Metric) {
	h := c.score.latencies()
	seconds := func(units float64) float64 { return units * latencyUnit.Seconds() }
	quantiles := map[float64]float64{}
	for _, q := range []float64{0.5, 0.9, 0.95, 0.99, 0.999} {
		quantiles[q] = seconds(float64(h.ValueAtQuantile(100 * q)))
	}
	n := h.TotalCount()
	out <- prometheus.MustNewConstSummary(c.desc, uint64(n), seconds(h.Mean()*float64(n)), quantiles)
}

func resent(writers []*send.Writer) (batches int64) {
	for _, w := range writers {
		batches += w.Resent()
	}
	return batches
}

// longestWait returns how long the oldest unacknowledged message has been waiting.
func longestWait(writers []*send.Writer, now time.Time) (wait time.Duration) {
	for _, w := range writers {
		if since, ok := w.Waiting(); ok {
			wait = max(wait, now.Sub(since))
		}
	}
	return wait
}
