package producer

import (
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"weir/jobs/behavior"
	"weir/jobs/producer/internal/send"
)

// Latencies are recorded in microseconds with three significant digits, and are capped at one hour.
const (
	latencyUnit   = time.Microsecond
	maxLatency    = int64(time.Hour / latencyUnit)
	latencyDigits = 3
)

func newLatencies() *hdrhistogram.Histogram {
	return hdrhistogram.New(1, maxLatency, latencyDigits)
}

// stats collects statistics about acknowledged messages.
type stats struct {
	partitions []*partitionStats
	meters     *metrics
}

// partitionStats holds the statistics of one partition.
type partitionStats struct {
	id int32

	mu        sync.Mutex
	start     time.Time // origin of all due times
	sums      sums
	latencies *hdrhistogram.Histogram
	recent    interval
	bytes     int64
	// first and last are the offsets of the first and last acknowledged message, or -1.
	first, last int64
	err         error // the first overflow error
}

// interval holds the statistics since the previous progress line.
type interval struct {
	messages, bytes   int64
	latency, maxDelay time.Duration // total and maximum latency
}

// newStats returns empty statistics for the given partitions. Per-page totals are only kept if pages is true.
func newStats(partitions []int32, pages bool, m *metrics) *stats {
	s := &stats{meters: m}
	for _, id := range partitions {
		s.partitions = append(s.partitions, &partitionStats{id: id, latencies: newLatencies(), sums: newSums(pages), first: -1, last: -1})
	}
	return s
}

// begin sets the origin of the messages' due times.
func (s *stats) begin(start time.Time) {
	for _, t := range s.partitions {
		t.mu.Lock()
		t.start = start
		t.mu.Unlock()
	}
}

// found counts a message that an earlier process of the run wrote.
func (s *stats) found(partition int, value []byte) {
	t := s.partitions[partition]
	t.mu.Lock()
	defer t.mu.Unlock()
	t.add(value)
}

// acknowledged records an acknowledged batch of the i-th partition.
func (s *stats) acknowledged(i int, b *send.Batch, now time.Time) {
	s.partitions[i].acknowledged(b, now)
	s.meters.recordAcked(b.Len(), b.Size(), now)
}

func (t *partitionStats) acknowledged(b *send.Batch, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.recordLatencies(b, now.Sub(t.start))
	t.bytes += int64(b.Size())
	t.recent.messages += int64(b.Len())
	t.recent.bytes += int64(b.Size())
	if offset := b.Offset(); offset >= 0 {
		if t.first < 0 {
			t.first = offset
		}
		t.last = offset + int64(b.Len()) - 1
	}
	if t.sums.pages == nil { // the values are only needed for per-page totals
		t.sums.messages += int64(b.Len())
		return
	}
	for i := range b.Len() {
		t.add(b.Value(i))
	}
}

// add counts a message by parsing its value, exactly as a calculator would.
func (t *partitionStats) add(value []byte) {
	if err := t.sums.add(value); err != nil && t.err == nil {
		t.err = err
	}
}

// recordLatencies records the latency of each message in b, grouping messages with the same due time.
func (t *partitionStats) recordLatencies(b *send.Batch, arrived time.Duration) {
	for i := 0; i < b.Len(); {
		due, n := b.Due(i), 1
		for i+n < b.Len() && b.Due(i+n) == due {
			n++
		}
		took := max(0, arrived-due)
		_ = t.latencies.RecordValues(min(int64(took/latencyUnit), maxLatency), int64(n)) // cannot fail, because the value is clamped
		t.recent.latency += took * time.Duration(n)
		t.recent.maxDelay = max(t.recent.maxDelay, took)
		i += n
	}
}

// interval returns the statistics since the previous call and resets them.
func (s *stats) interval() interval {
	var all interval
	for _, t := range s.partitions {
		t.mu.Lock()
		all.messages += t.recent.messages
		all.bytes += t.recent.bytes
		all.latency += t.recent.latency
		all.maxDelay = max(all.maxDelay, t.recent.maxDelay)
		t.recent = interval{}
		t.mu.Unlock()
	}
	return all
}

// latencies returns the merged latency histogram of all partitions.
func (s *stats) latencies() *hdrhistogram.Histogram {
	all := newLatencies()
	for _, t := range s.partitions {
		t.mu.Lock()
		all.Merge(t.latencies)
		t.mu.Unlock()
	}
	return all
}

// sums counts messages and, optionally, the exact totals of each page.
type sums struct {
	messages, bad int64
	pages         map[string]*behavior.Sums // nil if per-page totals are disabled
}

func newSums(pages bool) sums {
	if !pages {
		return sums{}
	}
	return sums{pages: map[string]*behavior.Sums{}}
}

func (s *sums) add(value []byte) error {
	s.messages++
	if s.pages == nil {
		return nil
	}
	m, err := behavior.Parse(value)
	if err != nil {
		s.bad++
		return nil
	}
	page := s.pages[string(m.Page)]
	if page == nil {
		page = &behavior.Sums{}
		s.pages[string(m.Page)] = page
	}
	return page.Add(behavior.SumsOf(m))
}
