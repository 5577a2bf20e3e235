package popularity

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"weir/jobs/kafkaclient"
	"weir/jobs/popularity/request"
	"weir/jobs/popularity/snapshot"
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
	settings         Settings
	input, snapshots kafkaclient.Topic
	group            group
	log              *slog.Logger
	open             func(ctx context.Context, replace bool) (store.Store, error)

	// state is nil while no store is open.
	state    store.Store
	identity store.Identity
	// markers holds the snapshot topic's last markers before the offsets in ends. Both are nil if the topic could not be read.
	markers snapshotlog.Markers
	ends    snapshotlog.Offsets
	// last holds the topic's last records from just before the markers were read.
	last expectedRecords
	// publishFrom holds the markers that an older state must reach before it replaces the published totals.
	publishFrom snapshotlog.Markers
}

func (s *startup) snapshotLog() snapshotlog.Log {
	return snapshotlog.Log{Client: s.group.client, Topic: s.snapshots.Name}
}

// run prepares s.state for counting. The caller must call close, even after an error.
func (s *startup) run(ctx context.Context) (err error) {
	if s.settings.FromSnapshots {
		return s.resume(ctx, true)
	}
	if s.settings.KeepTotals && s.settings.From != "" {
		return s.keepTotals(ctx)
	}
	if err := s.reopen(ctx, s.settings.Rebuild); err != nil {
		return err
	}
	var found bool
	if s.identity, found, err = s.state.Identity(ctx); err != nil {
		return err
	}
	if err := s.readMarkers(ctx, !found && !s.settings.Rebuild); err != nil {
		return err
	}
	published := slices.Collect(maps.Values(s.markers.Of(s.input)))
	switch {
	case found:
		return s.reconcile(ctx)
	case s.settings.Rebuild:
		return s.begin(ctx)
	case len(published) == 0:
		if err := s.checkNoOtherTopic(); err != nil {
			return err
		}
		return s.begin(ctx)
	case slices.ContainsFunc(published, func(m snapshot.Marker) bool { return m.Grammar == 0 }): // older versions cannot be fenced
		if err := s.checkNoOtherWriter(ctx); err != nil {
			return err
		}
	}
	return s.resume(ctx, false)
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

// reconcile validates an existing state. All its totals are published again if the input was truncated, or if the
// snapshot topic was recreated or holds totals that this state did not publish.
// If those totals include visits that this state can no longer count, they replace it instead.
func (s *startup) reconcile(ctx context.Context) error {
	if err := s.checkNotFenced(ctx); err != nil {
		return err
	}
	// Read the group's offsets before the stored positions. Other instances keep advancing both, so the
	// reverse order could look like a restore.
	mirrored := s.group.tryCommitted(ctx, s.input.Partitions)
	positions, err := storedPositions(ctx, s.state, s.identity, s.input)
	if errors.As(err, new(*RefusalError)) && s.identity.Format == store.Format && s.identity.Topic == s.input.Name && s.markers.Of(s.input).State() > s.identity.Published() {
		// The input topic was recreated, and a later state has counted the new one.
		if err := s.checkNoOtherWriter(ctx); err != nil {
			return err
		}
		return s.resume(ctx, true)
	}
	if err != nil {
		return err
	}
	rewound := isRewound(positions, s.identity)
	if s.markers == nil && (rewound || restored(positions, mirrored)) { // a new ID replaces any published totals
		if err := s.readMarkers(ctx, true); err != nil {
			return err
		}
		if err := s.checkNotFenced(ctx); err != nil {
			return err
		}
	}
	overwritten := s.overwritten(positions)
	if overwritten {
		if err := s.checkNoOtherWriter(ctx); err != nil {
			return err
		}
	}
	switch gone, err := s.planCatchUp(ctx, positions); {
	case err != nil:
		return err
	case gone:
		return s.resume(ctx, true)
	case rewound:
		s.renewID()
		s.log.Info("republishing the state under a new id after a truncation", "id", s.identity.Published())
	case overwritten || restored(positions, mirrored) || s.behindOwnMarker(positions):
		s.renewID()
		s.log.Warn("the state was restored from a backup, or another calculator has published; republishing it under a new id", "id", s.identity.Published())
	case s.identity.SnapshotTopicID == s.snapshots.ID && !s.settings.KeepTotals:
		return nil
	}
	return s.republish(ctx, positions)
}

// renewID gives the state a published ID that is later than all known ones.
func (s *startup) renewID() {
	newest := max(s.markers.State(), s.identity.Published(), s.identity.OverwrittenBy)
	s.identity.PublishedAs = store.StateAfter(newest, time.Now())
}

// overwritten reports whether a calculator with another state has published since this one.
func (s *startup) overwritten(positions map[int32]store.Position) bool {
	for partition, m := range s.markers {
		if order := compareWriter(m.State, m.Writer, s.identity); order > 0 || order < 0 && positions[partition].Announced {
			return true
		}
	}
	return s.identity.OverwrittenBy != "" || s.identity.Fenced
}

// behindOwnMarker detects a restore even if the group's offsets have expired.
func (s *startup) behindOwnMarker(positions map[int32]store.Position) bool {
	for partition, m := range s.markers {
		if compareWriter(m.State, m.Writer, s.identity) == 0 && isAhead(m, positions[partition]) {
			return true
		}
	}
	return false
}

// planCatchUp sets s.publishFrom, and reports whether records between the state and the published totals are gone.
func (s *startup) planCatchUp(ctx context.Context, positions map[int32]store.Position) (gone bool, err error) {
	s.publishFrom = snapshotlog.Markers{}
	for partition, m := range s.markers.Of(s.input) {
		rebuilt := s.identity.Writer == "" && m.State < s.identity.State // the operator has discarded these totals
		if rebuilt || !isAhead(m, positions[partition]) || !slices.Contains(s.input.Partitions, partition) {
			continue
		}
		intact, err := s.isIntact(ctx, positions[partition], m)
		if err != nil {
			return false, err
		}
		s.publishFrom[partition] = m
		gone = gone || !intact
	}
	return gone, nil
}

// republish marks all totals as unpublished.
func (s *startup) republish(ctx context.Context, positions map[int32]store.Position) error {
	s.identity.SnapshotTopicID, s.identity.OverwrittenBy = s.snapshots.ID, ""
	s.identity.Fenced = false
	if err := markUnpublished(ctx, s.state, s.identity, positions); err != nil {
		return fmt.Errorf("write state identity: %w", err)
	}
	s.rewindGroup(ctx, positions)
	return nil
}

// rewindGroup commits the positions to the group. If that fails, the next start may detect a restore and republish everything.
func (s *startup) rewindGroup(ctx context.Context, positions map[int32]store.Position) {
	_ = s.group.mirror(ctx, positions)
}

// restored reports whether the group's committed offsets are ahead of the stored positions, which means that
// the state was restored from a backup. Records whose totals were published after the backup may never be
// counted again, for example if the log has been truncated since.
func restored(positions map[int32]store.Position, mirrored map[int32]int64) bool {
	for partition, position := range positions {
		if mirrored[partition] > position.Next {
			return true
		}
	}
	return false
}

// storedPositions returns the positions of an existing state, or a *RefusalError if it does not fit this program or the topic.
func storedPositions(ctx context.Context, s store.Store, identity store.Identity, topic kafkaclient.Topic) (map[int32]store.Position, error) {
	if identity.Format != store.Format {
		return nil, &RefusalError{
			fmt.Sprintf("unsupported state format %d (expected %d)", identity.Format, store.Format),
			"use the version that wrote the state, or " + request.RebuildAdvice,
		}
	}
	if err := checkSameTopic(identity, topic); err != nil {
		return nil, err
	}
	positions, err := s.Positions(ctx)
	if err != nil {
		return nil, err
	}
	return positions, checkPartitions(positions, topic)
}

// checkSameTopic returns a *RefusalError if the state belongs to a different topic. An ID is only compared if
// both sides know it.
func checkSameTopic(id store.Identity, topic kafkaclient.Topic) error {
	differ := func(a, b string) bool { return a != "" && b != "" && a != b }
	what := ""
	switch {
	case id.Topic != topic.Name:
		what = fmt.Sprintf("topic %s, not %s", id.Topic, topic.Name)
	case differ(id.ClusterID, topic.ClusterID):
		what = fmt.Sprintf("topic %s in cluster %s, but this is cluster %s", id.Topic, id.ClusterID, topic.ClusterID)
	case differ(id.TopicID, topic.ID):
		what = fmt.Sprintf("a deleted topic named %s (id %s); the current topic has id %s", id.Topic, id.TopicID, topic.ID)
	default:
		return nil
	}
	return &RefusalError{"the state belongs to " + what, request.ChoiceAdvice}
}

// checkNoOtherTopic returns a *RefusalError if a new state would erase the published totals of another input topic.
func (s *startup) checkNoOtherTopic() error {
	other, own := maps.Clone(s.markers), s.markers.Of(s.input)
	maps.DeleteFunc(other, func(partition int32, _ snapshot.Marker) bool {
		_, isOwn := own[partition]
		removed := len(own) > 0 && !slices.Contains(s.input.Partitions, partition)
		return isOwn || removed
	})
	if countedVisits(other) == 0 {
		return nil
	}
	const format = "the totals in topic %s belong to a deleted topic named %s, or to another topic"
	return &RefusalError{fmt.Sprintf(format, s.snapshots.Name, s.input.Name), request.ChoiceAdvice}
}

func countedVisits(markers snapshotlog.Markers) (n int64) {
	for _, m := range markers {
		n += m.Total.N
	}
	return n
}

// checkPartitions returns a *RefusalError if the state has counted a partition that the topic does not have.
func checkPartitions(positions map[int32]store.Position, topic kafkaclient.Topic) error {
	for _, partition := range slices.Sorted(maps.Keys(positions)) {
		if !slices.Contains(topic.Partitions, partition) {
			return &RefusalError{
				fmt.Sprintf("the state includes partition %d, which does not exist in topic %s", partition, topic.Name),
				request.ChoiceAdvice,
			}
		}
	}
	return nil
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
