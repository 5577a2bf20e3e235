package recount

import (
	"time"

	"weir/jobs/popularity/snapshot"
)

const (
	// slowCommit is the duration from which commits can delay the snapshots for a whole watch. It is the default
	// interval.
	slowCommit = 2 * time.Second
	// hungCommit is the duration from which a commit is no longer taken for progress. Commits of an import have taken
	// a minute on a busy database.
	hungCommit = 5 * time.Minute
)

// Delays holds a calculator's own account of why its totals are not published yet.
type Delays struct {
	// Commit is the duration of the longest commit that is running or has just ended.
	Commit time.Duration
	// NextPublication is the time until --snapshot-interval permits a publication.
	NextPublication time.Duration
}

// SlowCommit reports whether a commit explains why the snapshots do not advance.
func (d Delays) SlowCommit() bool { return d.Commit >= slowCommit && d.Commit < hungCommit }

// activity holds the signs of progress that the snapshot topic has between two markers.
type activity struct {
	// counted holds the offsets of the latest ranking, which is published in every interval. countedFirst holds those
	// of the latest ranking that existed when the watch started.
	counted, countedFirst map[int32]int64
	// publishing is true if pages have arrived during the watch, and their marker has not followed yet.
	publishing bool
}

func (w *Watch) observe(m snapshot.Message) {
	switch {
	case m.Top != nil && m.Top.Topic == w.Job.Topic:
		w.activity.counted = m.Top.Offsets
	case m.Page != nil:
		w.activity.publishing = w.first != nil
	case m.Marker != nil:
		w.activity.publishing = false
	}
}

// delayed reports whether a partition's snapshots are late for a reason that passes without intervention.
func (w *Watch) delayed(p int32) bool {
	if w.Delays.SlowCommit() {
		return true
	}
	counted := w.activity.counted[p]
	first, seen := w.activity.countedFirst[p]
	counting := counted >= w.Input.End[p] || (seen && counted > first)
	return counting && w.awaitsPublication()
}

func (w *Watch) awaitsPublication() bool {
	return w.activity.publishing || w.Delays.NextPublication > 0
}

// Lag is the number of records that existed when the watch started, but are missing from the published totals.
type Lag struct {
	// Uncounted records are missing from the latest ranking too. Unpublished records are counted.
	Uncounted, Unpublished int64
}

// Lag returns how far the checked totals are behind the input topic, including partitions that have no totals yet.
func (w *Watch) Lag() Lag {
	var lag Lag
	for p, end := range w.Input.End {
		published := min(max(w.Input.Start[p], w.checked[p]), end)
		counted := min(max(published, w.activity.counted[p]), end)
		lag.Uncounted += end - counted
		lag.Unpublished += counted - published
	}
	return lag
}
