package popularity

import (
	"sync"
	"time"
)

// commitMemory is how long a slow commit is still reported after it completes. Its totals are published in that time.
const commitMemory = 15 * time.Second

// delays tracks the legitimate reasons why counted totals are not published yet. ops verify uses them to tell a
// calculator that is behind from one that is stuck. The zero value is ready, and it is safe for concurrent use.
type delays struct {
	mu sync.Mutex
	// commitStarted is zero if no commit is running.
	commitStarted time.Time
	// longest is the duration of the longest recent commit, which ended at longestEnded.
	longest        time.Duration
	longestEnded   time.Time
	publicationDue time.Time
}

// timeCommit records the start of a commit. The returned function records its end.
func (d *delays) timeCommit() (end func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.commitStarted = time.Now()
	return func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		took := time.Since(d.commitStarted)
		d.commitStarted = time.Time{}
		if took > d.longest || time.Since(d.longestEnded) > commitMemory {
			d.longest = took
			d.longestEnded = time.Now()
		}
	}
}

// commitSeconds returns the duration of the longest commit that is running or completed within commitMemory.
func (d *delays) commitSeconds() float64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	var longest time.Duration
	if time.Since(d.longestEnded) <= commitMemory {
		longest = d.longest
	}
	if !d.commitStarted.IsZero() {
		longest = max(longest, time.Since(d.commitStarted))
	}
	return longest.Seconds()
}

// holdPublications records that --snapshot-interval has started again. The publication follows at the first tick
// after the interval.
func (d *delays) holdPublications(s Settings) {
	if s.SnapshotInterval <= s.Interval {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.publicationDue = time.Now().Add(s.SnapshotInterval + s.Interval)
}

// publicationSeconds returns the time until the next publication is due, or 0 if --snapshot-interval does not delay it.
func (d *delays) publicationSeconds() float64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return max(0, time.Until(d.publicationDue).Seconds())
}
