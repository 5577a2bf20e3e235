package popularity

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"weir/jobs/popularity/request"
)

// metrics holds the calculator's Prometheus metrics.
type metrics struct {
	registry *prometheus.Registry
	records  prometheus.Counter
	bad      *prometheus.CounterVec
	commit   prometheus.Histogram
	lag      *prometheus.GaugeVec
	next     *prometheus.GaugeVec
	pages    prometheus.Gauge
	buckets  *prometheus.GaugeVec
	future   prometheus.Counter
	waiting  prometheus.Gauge
	failures *prometheus.CounterVec
	ready    prometheus.Gauge
	delays   delays
}

func newMetrics() *metrics {
	gauge := func(name, help string) prometheus.Gauge {
		return prometheus.NewGauge(prometheus.GaugeOpts{Name: name, Help: help})
	}
	byPartition := func(name, help string) *prometheus.GaugeVec {
		return prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, []string{"partition"})
	}
	m := &metrics{
		registry: prometheus.NewRegistry(),
		records: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "weir_popularity_records_total", Help: "Number of records counted and committed, including invalid records."}),
		bad: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "weir_popularity_bad_records_total", Help: "Number of invalid records, by reason."}, []string{"reason"}),
		commit: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "weir_popularity_commit_duration_seconds", Help: "Time taken to commit counted records to the state, in seconds.",
			Buckets: prometheus.ExponentialBuckets(0.001, 2, 14)}),
		lag:   byPartition("weir_popularity_lag_records", "Number of records in the partition that have not been committed to the state yet."),
		next:  byPartition("weir_popularity_next_offset", "First offset that has not been committed to the state."),
		pages: gauge("weir_popularity_pages", "Number of distinct pages counted."),
		buckets: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "weir_popularity_bucket_sums", Help: "Number of per-page totals held in event-time buckets, by bucket width."}, []string{"width"}),
		future: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "weir_popularity_future_records_total", Help: "Number of records with a timestamp more than an hour in the future, which count only toward the all-time totals."}),
		waiting: gauge("weir_popularity_dead_letters_waiting", "Number of dead letters waiting to be sent to the dead-letter topic."),
		failures: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "weir_popularity_delivery_failures_total", Help: "Number of failed delivery attempts, by output type."}, []string{"what"}),
		ready: gauge("weir_popularity_ready", "Whether the state has been loaded and the first commit has completed (1) or not (0)."),
	}
	m.registry.MustRegister(m.records, m.bad, m.commit, m.lag, m.next, m.pages, m.buckets, m.future, m.waiting, m.failures, m.ready)
	m.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: request.CommitMetric,
		Help: "Duration of the longest commit that is running or completed in the last 15 seconds.",
	}, m.delays.commitSeconds))
	m.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: request.PublicationMetric,
		Help: "Time until the next publication of changed pages is due, or 0 if --snapshot-interval does not delay it.",
	}, m.delays.publicationSeconds))
	return m
}

// committed records the results of a commit.
func (m *metrics) committed(done Committed, l *Ledger) {
	m.records.Add(float64(done.Records))
	for reason, n := range done.Bad {
		m.bad.WithLabelValues(string(reason)).Add(float64(n))
	}
	m.future.Add(float64(done.Future))
	m.pages.Set(float64(l.Pages()))
	for width, sums := range l.Buckets() {
		m.buckets.WithLabelValues(width.String()).Set(float64(sums))
	}
	m.waiting.Set(float64(l.waiting.Load()))
	m.ready.Set(1)
}

// partition updates the offset and lag of a partition. highWater is 0 if it is unknown.
func (m *metrics) partition(id int32, next, highWater int64) {
	name := strconv.Itoa(int(id))
	m.next.WithLabelValues(name).Set(float64(next))
	m.lag.WithLabelValues(name).Set(float64(max(highWater-next, 0)))
}

// forget deletes the metrics of a partition that this instance no longer owns.
func (m *metrics) forget(id int32) {
	name := strconv.Itoa(int(id))
	m.next.DeleteLabelValues(name)
	m.lag.DeleteLabelValues(name)
}
