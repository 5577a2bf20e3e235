package popularity

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"weir/jobs/kafkaclient"
	"weir/jobs/popularity/request"
	"weir/jobs/popularity/snapshotlog"
	"weir/jobs/popularity/store"
)

// A RefusalError explains why continuing would produce wrong totals and what the operator can do about it. The
// state is left unchanged.
type RefusalError struct {
	Reason, Hint string
}

func (e *RefusalError) Error() string { return e.Reason + "; " + e.Hint }

// startup opens a state, and reconciles it with the input topic, the snapshot topic and the group's offsets.
type startup struct {
	startFacts
	group group
	log   *slog.Logger
	open  func(ctx context.Context, replace bool) (store.Store, error)

	// state is nil while no store is open.
	state store.Store
	// ends holds the snapshot topic's offsets up to which the markers were read.
	ends snapshotlog.Offsets
	// last holds the topic's last records from just before the markers were read.
	last expectedRecords
	// publishFrom holds the markers that an older state must reach before it replaces the published totals.
	publishFrom snapshotlog.Markers
}

func (s *startup) snapshotLog() snapshotlog.Log {
	return snapshotlog.Log{Client: s.group.client, Topic: s.snapshots.Name}
}

// run prepares s.state for counting. The caller must call close, even after an error.
func (s *startup) run(ctx context.Context) error {
	if s.settings.FromSnapshots {
		return s.resume(ctx, true)
	}
	if s.settings.KeepTotals && s.settings.From != "" {
		return s.keepTotals(ctx)
	}
	if err := s.observe(ctx); err != nil {
		return err
	}
	return s.perform(ctx, planStart(s.startFacts))
}

// observe opens the store, and reads the facts.
func (s *startup) observe(ctx context.Context) (err error) {
	if err := s.reopen(ctx, s.settings.Rebuild); err != nil {
		return err
	}
	s.identity, s.found, err = s.state.Identity(ctx)
	if err != nil {
		return err
	}
	if err := s.readMarkers(ctx, !s.found && !s.settings.Rebuild); err != nil {
		return err
	}
	if !s.found || s.identity.Format != store.Format {
		return nil
	}
	return s.observePositions(ctx)
}

// observePositions reads the facts about an existing state.
func (s *startup) observePositions(ctx context.Context) (err error) {
	// Read the group's offsets before the stored positions. Other instances keep advancing both, so the
	// reverse order could look like a restore.
	s.mirrored = s.group.tryCommitted(ctx, s.input.Partitions)
	s.positions, err = s.state.Positions(ctx)
	if err != nil {
		return err
	}
	if s.needsMarkers() {
		if err := s.readMarkers(ctx, true); err != nil {
			return err
		}
	}
	if !s.mayContinue() {
		return nil
	}
	for partition, m := range s.markersAhead() {
		intact, err := s.isIntact(ctx, s.positions[partition], m)
		if err != nil {
			return err
		}
		s.cannotRecount = s.cannotRecount || !intact
	}
	return nil
}

func (s *startup) perform(ctx context.Context, plan startPlan) error {
	if plan.awaitOtherWriter {
		if err := s.checkNoOtherWriter(ctx); err != nil {
			return err
		}
	}
	s.publishFrom = plan.publishFrom
	switch plan.action {
	case actionContinue:
		return nil
	case actionBegin:
		return s.begin(ctx)
	case actionResume:
		return s.resume(ctx, s.found)
	case actionAfterTruncation:
		s.renewID()
		s.log.Info("republishing the state under a new id after a truncation", "id", s.identity.Published())
		return s.republish(ctx)
	case actionAfterRestore:
		const message = "the state was restored from a backup, or another calculator has published; " +
			"republishing it under a new id"
		s.renewID()
		s.log.Warn(message, "id", s.identity.Published())
		return s.republish(ctx)
	case actionRepublish:
		return s.republish(ctx)
	case actionFence:
		s.identity.Fenced = true
		if err := s.state.Begin(ctx, s.identity, nil); err != nil {
			return err
		}
	}
	return plan.refusal
}

// readMarkers reads the last markers. Unless they are required, counting does not wait for an unavailable snapshot topic.
func (s *startup) readMarkers(ctx context.Context, required bool) (err error) {
	limit := tryCommittedTimeout
	if required {
		limit = resumeTimeout
	}
	reading, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	s.last, err = lastRecords(reading, s.snapshotLog())
	if err == nil {
		s.markers, s.ends, err = s.snapshotLog().Markers(reading, s.input.Partitions)
	}
	if err == nil || required {
		return err
	}
	s.log.Warn("cannot compare the state with the published totals", "error", err)
	return ctx.Err()
}

func (s *startup) reopen(ctx context.Context, replace bool) error {
	if err := s.close(ctx); err != nil {
		return err
	}
	state, err := s.open(ctx, replace)
	if err == nil {
		s.state = state
	}
	return err
}

func (s *startup) close(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()
	if s.state != nil {
		err, s.state = s.state.Close(ctx), nil
	}
	return err
}

func (s *startup) newIdentity() store.Identity {
	return store.Identity{
		Format: store.Format, State: store.StateAfter(max(s.markers.State(), s.identity.Published()), time.Now()),
		ClusterID: s.input.ClusterID, Topic: s.input.Name, TopicID: s.input.ID, SnapshotTopicID: s.snapshots.ID,
	}
}

// begin creates a state without totals.
func (s *startup) begin(ctx context.Context) error {
	positions, err := firstPositions(ctx, s.input, s.group, s.settings)
	if err != nil {
		return err
	}
	s.identity = s.newIdentity()
	return s.state.Begin(ctx, s.identity, positions)
}

// resume creates a state from the published totals. An existing state is replaced only after they have been proved.
func (s *startup) resume(ctx context.Context, replace bool) error {
	resumed, err := s.readPublished(ctx)
	if err != nil {
		return err
	}
	if err := s.install(ctx, resumed, replace); err != nil {
		return err
	}
	s.log.Info("resumed from the published totals", "topic", s.snapshots.Name, "id", s.identity.Published())
	return nil
}

// install writes a new state. replace must be true if the store has one, or is not open.
func (s *startup) install(ctx context.Context, resumed *resumedState, replace bool) error {
	if replace {
		if err := s.reopen(ctx, true); err != nil {
			return err
		}
	}
	positions := map[int32]store.Position{}
	for partition, one := range resumed.partitions {
		positions[partition] = one.position
	}
	s.rewindGroup(ctx, positions)
	if err := resumed.create(ctx, s.state); err != nil {
		return err
	}
	s.identity, s.publishFrom = resumed.identity, nil
	return nil
}

// renewID gives the state a published ID that is later than all known ones.
func (s *startup) renewID() {
	newest := max(s.markers.State(), s.identity.Published(), s.identity.OverwrittenBy)
	s.identity.PublishedAs = store.StateAfter(newest, time.Now())
}

// republish marks all totals as unpublished.
func (s *startup) republish(ctx context.Context) error {
	s.identity.SnapshotTopicID, s.identity.OverwrittenBy = s.snapshots.ID, ""
	s.identity.Fenced = false
	if err := markUnpublished(ctx, s.state, s.identity, s.positions); err != nil {
		return fmt.Errorf("write state identity: %w", err)
	}
	s.rewindGroup(ctx, s.positions)
	return nil
}

// rewindGroup commits the positions to the group. If that fails, the next start may detect a restore and republish everything.
func (s *startup) rewindGroup(ctx context.Context, positions map[int32]store.Position) {
	_ = s.group.mirror(ctx, positions)
}

// firstPositions returns the initial positions of a new state: those of Settings.From. Without a
// rebuild, it fails if the group has committed offsets, because they show that an earlier state was
// lost.
func firstPositions(
	ctx context.Context, topic kafkaclient.Topic, g group, s Settings,
) (map[int32]store.Position, error) {
	if !s.Rebuild {
		committed, err := g.committed(ctx, topic.Partitions)
		if err != nil {
			return nil, err
		}
		if len(committed) > 0 {
			return nil, lostStateError(g, committed)
		}
	}
	positions := map[int32]store.Position{}
	for _, partition := range topic.Partitions {
		start, err := offsetAt(ctx, g.client, topic.Name, partition, s.From)
		if err != nil {
			return nil, err
		}
		positions[partition] = store.Position{First: start, Next: start, Published: start}
	}
	return positions, nil
}

func lostStateError(g group, committed map[int32]int64) error {
	partition := slices.Min(slices.Collect(maps.Keys(committed)))
	return &RefusalError{
		fmt.Sprintf("the state is missing and no totals are published, but group %s has committed offsets for topic %s (partition %d, offset %d)",
			g.name, g.topic, partition, committed[partition]),
		request.RestoreAdvice,
	}
}
