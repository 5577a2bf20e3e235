package popularity

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"math/rand/v2"
	"sync"
	"time"

	"weir/jobs/fetch"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/snapshotlog"
	"weir/jobs/popularity/store"
)

// compareWriter compares the writer of a message with a state. The result is positive if that writer is newer.
func compareWriter(state, writer string, id store.Identity) int {
	return cmp.Or(cmp.Compare(state, id.Published()), cmp.Compare(writer, id.Writer))
}

// writerWatch detects the messages of a calculator that has another state. Such calculators share no store, so the snapshot topic
// decides which of them may publish: the one whose marker has the newest ID. It also detects that the topic has lost
// publications. It is safe for concurrent use.
type writerWatch struct {
	topic    snapshotlog.Log
	identity store.Identity
	// shared is the store if it tracks the owners of partitions, and otherwise nil.
	shared store.Owner
	// interval is the calculator's interval.
	interval time.Duration
	// blind is true if the topic could not be read at startup.
	blind bool
	// detected is closed once finding is set.
	detected chan struct{}
	finding  finding

	// seen holds the offset of the last marker with this state's published ID, for each input partition. It has its
	// own lock, because a poll can take long.
	seenMu sync.Mutex
	seen   map[int32]int64

	mu sync.Mutex
	// next is nil until the topic has been read once.
	next     snapshotlog.Offsets
	expected expectedRecords
	// polled is when the last successful poll began.
	polled time.Time
	// claimed holds the epoch of this state's last marker for each input partition.
	claimed map[int32]int64
	// pageKey and pageValue are the prefixes of the last decoded page that name its partition, and its state and epoch.
	pageKey, pageValue string
}

// finding is what a writerWatch has detected.
type finding struct {
	// other is the ID under which another calculator publishes, or "" if the topic has lost publications.
	other string
	// newer is true if that calculator has fenced this one.
	newer bool
}

func (s *startup) newWriterWatch() *writerWatch {
	w := &writerWatch{topic: s.snapshotLog(), identity: s.identity, next: s.ends, claimed: map[int32]int64{}, detected: make(chan struct{})}
	w.shared, _ = s.state.(store.Owner)
	w.interval = s.settings.Interval
	w.blind = s.ends == nil
	w.seen = map[int32]int64{}
	w.expected = expectedRecords{}
	maps.Copy(w.expected, s.last)
	for partition, m := range s.markers {
		w.see(&m)
		if compareWriter(m.State, m.Writer, s.identity) == 0 {
			w.claimed[partition] = m.Epoch
		}
	}
	return w
}

func (w *writerWatch) see(m *snapshot.Marker) {
	w.seenMu.Lock()
	defer w.seenMu.Unlock()
	if m.State == w.identity.Published() {
		w.seen[m.Partition] = m.NextOffset
	}
}

// observe processes the next marker. A predecessor with the same totals may publish until this state's first marker fences it.
func (w *writerWatch) observe(m *snapshot.Marker) {
	w.see(m)
	_, claimed := w.claimed[m.Partition]
	if order := compareWriter(m.State, m.Writer, w.identity); order == 0 {
		w.claimed[m.Partition], w.pageKey = m.Epoch, ""
	} else if order > 0 || claimed {
		w.detect(finding{other: m.State, newer: order > 0})
	}
}

// add processes the next record. A predecessor that cannot be fenced may overwrite pages, and be killed before its marker. Only the
// first of a writer's consecutive pages is decoded, because nearly all pages are this calculator's own.
func (w *writerWatch) add(r *fetch.Record) {
	if m := snapshotlog.MarkerOf(r).Marker; m != nil {
		w.observe(m)
	}
	key, _, isPage := bytes.Cut(r.Key, []byte("/"))
	value, _, _ := bytes.Cut(r.Value, []byte(`,"from":`))
	if !isPage || string(key) == w.pageKey && string(value) == w.pageValue {
		return
	}
	w.pageKey, w.pageValue = string(key), string(value)
	m, _ := snapshot.Decode(r.Key, r.Value)
	epoch, claimed := w.claimed[m.Partition]
	if claimed && m.Page != nil && cmp.Or(cmp.Compare(m.Page.State, w.identity.Published()), cmp.Compare(m.Page.Epoch, epoch)) < 0 {
		w.detect(finding{other: m.Page.State})
	}
}

func (w *writerWatch) detect(found finding) {
	if w.lost() == nil {
		w.finding = found
		close(w.detected)
	}
}

// poll reads the new records. It ignores errors if the topic was never readable, because publishing needs only write access.
func (w *writerWatch) poll(ctx context.Context) (err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	limit := resumeTimeout
	if w.next == nil {
		limit = tryCommittedTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	started := time.Now()
	var truncated bool
	w.next, truncated, err = w.expected.readAndCompare(ctx, w.topic, w.next, w.add)
	if truncated {
		w.detect(finding{})
	}
	if err == nil {
		w.polled = started
	}
	if w.next == nil {
		return nil
	}
	return err
}

// minOutage is less than a broker takes to restart.
const minOutage = 3 * time.Second

// checkBeforePublishing polls unless it has just done so. A marker that followed lost publications would hide their
// loss from the next start.
func (w *writerWatch) checkBeforePublishing(ctx context.Context) error {
	w.mu.Lock()
	due := w.next != nil && time.Since(w.polled) > min(minOutage, w.pollInterval())
	w.mu.Unlock()
	var err error
	if due {
		err = w.poll(ctx)
	}
	return cmp.Or(w.lost(), err)
}

func (w *writerWatch) pollInterval() time.Duration {
	const intervals = 5
	return min(watchInterval, intervals*w.interval)
}

// lost returns a *store.LostError if another writer or a loss of publications was detected.
func (w *writerWatch) lost() error {
	select {
	case <-w.detected:
		if w.finding.other == "" {
			return &store.LostError{Reason: "topic " + w.topic.Topic + " has lost publications, so all totals must be published again"}
		}
		return &store.LostError{Reason: "another calculator has published to topic " + w.topic.Topic}
	default:
		return nil
	}
}

// Owns implements store.Owner.
func (w *writerWatch) Owns(ctx context.Context, partition int32) error {
	err := w.poll(ctx)
	if err = cmp.Or(w.lost(), err); err != nil || w.shared == nil {
		return err
	}
	return w.shared.Owns(ctx, partition)
}

// run polls the topic until it detects another writer or ctx is done.
func (w *writerWatch) run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-w.detected:
			return w.lost()
		case <-time.After(w.pollInterval()):
			_ = w.poll(ctx) // the next poll reads the same records again
		}
	}
}

// record stores a detection, because this state's later markers can hide the other writer's from the next start.
func (w *writerWatch) record(ctx context.Context, state store.Store) error {
	if w.lost() == nil {
		return nil
	}
	id, _, err := state.Identity(ctx)
	if err != nil || id != w.identity { // another instance has already changed the shared state
		return err
	}
	if w.finding.other == "" {
		positions, err := state.Positions(ctx)
		if err != nil {
			return err
		}
		return markUnpublished(ctx, state, id, positions)
	}
	id.OverwrittenBy = w.finding.other
	id.Fenced = w.finding.newer
	return state.Begin(ctx, id, nil)
}

const (
	// writerMargin allows for a slow commit or a restart of a running calculator.
	writerMargin = 4 * time.Second
	// maxWriterWait limits the wait if the interval is long. A writer that it misses is detected by its next marker.
	maxWriterWait = time.Minute
)

// checkNoOtherWriter returns a *RefusalError if a calculator with another state publishes a ranking within two
// intervals. The jitter decides between two that wait for each other.
func (s *startup) checkNoOtherWriter(ctx context.Context) error {
	wait := min(2*s.settings.Interval+writerMargin, maxWriterWait) + rand.N(writerMargin/2)
	s.log.Info("checking that the previous calculator has stopped", "wait", wait.Round(time.Second))
	from, err := s.snapshotLog().Ends(ctx)
	if err != nil {
		return err
	}
	select {
	case <-time.After(wait):
	case <-ctx.Done():
		return ctx.Err()
	}
	if id, _, err := s.state.Identity(ctx); err != nil || id != s.identity {
		return cmp.Or[error](err, &store.LostError{Reason: "another instance changed the state concurrently"})
	}
	ctx, cancel := context.WithTimeout(ctx, resumeTimeout)
	defer cancel()
	running := false
	_, err = s.snapshotLog().Read(ctx, from, func(r *fetch.Record) {
		if string(r.Key) == snapshot.TopKey {
			m, _ := snapshot.Decode(r.Key, r.Value)
			running = running || m.Top != nil && compareWriter(m.Top.State, m.Top.Writer, s.identity) != 0
		}
	})
	if running {
		return &RefusalError{"another calculator is publishing to topic " + s.snapshots.Name, "stop the one that is no longer needed, such as the job's service on its previous machine"}
	}
	return err
}
