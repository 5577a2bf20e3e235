package verify

import (
	"fmt"
	"slices"
	"sync"
	"time"
)

// tally compares sent and received messages by sequence number, starting at 0. It is safe for a reader that is
// shutting down to call add concurrently.
type tally struct {
	mu        sync.Mutex
	sent      int
	seen      map[int]int
	last      int
	reordered int
}

func newTally(sent int) *tally { return &tally{sent: sent, seen: map[int]int{}, last: -1} }

// add records a sequence number in arrival order. A repeated number counts as a duplicate, never as out of
// order.
func (t *tally) add(seq int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.seen[seq]++; t.seen[seq] > 1 {
		return
	}
	if seq < t.last {
		t.reordered++
	}
	t.last = max(t.last, seq)
}

// received returns the number of distinct sequence numbers received.
func (t *tally) received() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.seen)
}

// lost returns the number of sequence numbers that never arrived.
func (t *tally) lost() (n int) {
	for seq := range t.sent {
		if t.seen[seq] == 0 {
			n++
		}
	}
	return n
}

// duplicates returns the number of repeated arrivals.
func (t *tally) duplicates() (n int) {
	for _, times := range t.seen {
		n += times - 1
	}
	return n
}

func (t *tally) unexpected() (n int) {
	for seq := range t.seen {
		if seq < 0 || seq >= t.sent {
			n++
		}
	}
	return n
}

// mismatch describes any discrepancies. It returns "" if every message arrived exactly once and in order.
func (t *tally) mismatch() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	lost, duplicates, unexpected := t.lost(), t.duplicates(), t.unexpected()
	if lost == 0 && duplicates == 0 && unexpected == 0 && t.reordered == 0 {
		return ""
	}
	return fmt.Sprintf("%d messages sent: %d lost, %d duplicated, %d out of order, %d unexpected",
		t.sent, lost, duplicates, t.reordered, unexpected)
}

// latencies is a set of latency samples.
type latencies []time.Duration

// percentile returns the nearest-rank percentile for p from 0 to 100: the smallest sample that is at least as
// large as p percent of the samples. It returns 0 if there are no samples.
func (l latencies) percentile(p int) time.Duration {
	if len(l) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(l))
	rank := (p*len(sorted) + 99) / 100
	return sorted[max(rank, 1)-1]
}

// String formats p50, p95, p99 and the maximum in milliseconds.
func (l latencies) String() string {
	ms := func(p int) float64 { return float64(l.percentile(p).Microseconds()) / 1000 }
	return fmt.Sprintf("p50 %.1f ms, p95 %.1f ms, p99 %.1f ms, max %.1f ms", ms(50), ms(95), ms(99), ms(100))
}
