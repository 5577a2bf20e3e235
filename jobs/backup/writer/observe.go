package writer

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/client"
)

// maxGaps is the number of a generation's gaps above which a partition's last gap is extended instead.
const maxGaps = 100

// inherited lists the settings that are stored even if they come from the brokers, because another cluster may differ.
var inherited = []string{"cleanup.policy", "retention.ms", "retention.bytes", "message.timestamp.type", "max.message.bytes", "delete.retention.ms"}

// observation holds what the cluster reported about the topics, by their names.
type observation struct {
	at time.Time
	// groups is nil if a coordinator did not respond.
	groups           map[string][]archive.GroupOffset
	commitsFrom      int64
	start, end, high map[string][]client.Offset
	settings         map[string]client.Settings
}

func (w *Writer) refresh(ctx context.Context) error {
	w.refreshedAt = w.Now()
	m, err := w.Client.Metadata(ctx)
	if err != nil {
		return err
	} else if m.ClusterID != w.state.ClusterID {
		return fmt.Errorf("the brokers belong to another cluster, %q", m.ClusterID)
	}
	w.metadata = m
	return nil
}

func (w *Writer) covers(topic string) bool { return topic == archive.OffsetsTopic || w.matches(topic) }

// observe updates the generations from the cluster. An error from Kafka only sets w.problem, so that the buffered batches are
// stored even if the cluster is gone.
func (w *Writer) observe(ctx context.Context) error {
	o := observation{at: w.now()}
	w.Client.SwitchBroker()
	if w.problem = w.refresh(ctx); w.problem != nil {
		return nil
	}
	var topics []*client.Topic
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(w.metadata.Topics)), func(name string) bool { return !w.covers(name) || !archive.ValidName(name) })
	for _, name := range names {
		topics = append(topics, w.metadata.Topics[name])
	}
	if commits := w.state.In(archive.Active, archive.OffsetsTopic); commits != nil {
		o.commitsFrom = commits.NextSegment
	}
	// The commit log starts before the groups' offsets are read, and the other logs end afterwards.
	commitsEnd := w.Client.Offsets(ctx, client.LastStable, slices.DeleteFunc(slices.Clone(topics), func(t *client.Topic) bool { return t.Name != archive.OffsetsTopic })...)
	o.groups, w.problem = w.groupOffsets(ctx, topics)
	o.settings = w.Client.Settings(ctx, names...)
	o.start, o.end = w.Client.Offsets(ctx, client.LogStart, topics...), w.Client.Offsets(ctx, client.LastStable, topics...)
	o.high = w.Client.Offsets(ctx, client.HighWatermark, topics...)
	maps.Copy(o.end, commitsEnd)
	if err := w.refresh(ctx); err != nil { // those requests go by name, so a topic may have been recreated in between
		w.problem = err
		return nil
	}
	w.endMissing(ctx)
	for _, source := range topics {
		if current := w.metadata.Topics[source.Name]; current != nil && current.ID() == source.ID() {
			if err := w.track(ctx, source, o); err != nil {
				return err
			}
		}
	}
	w.state.Patterns, w.state.Exclude = w.Patterns, w.Exclude
	return nil
}

// groupOffsets also queries the known groups, because no broker lists a group while its coordinator moves.
func (w *Writer) groupOffsets(ctx context.Context, topics []*client.Topic) (map[string][]archive.GroupOffset, error) {
	groups, err := w.Client.Groups(ctx, w.metadata)
	if err != nil {
		return nil, err
	}
	for _, t := range w.live() {
		for _, o := range t.Groups {
			groups[o.Group] = true
		}
	}
	maps.DeleteFunc(groups, func(name string, _ bool) bool { return strings.HasPrefix(name, archive.RestoreGroupPrefix) })
	names := slices.Sorted(maps.Keys(groups))
	if slices.Contains(w.Patterns, ".*") { // the service may describe every topic, and this request does not grow with their partitions
		return w.Client.Committed(ctx, names...)
	}
	return w.Client.CommittedIn(ctx, slices.DeleteFunc(slices.Clone(topics), func(t *client.Topic) bool { return t.Name == archive.OffsetsTopic }), names...)
}

// endMissing ends the generations whose topics are gone. A list of all topics also omits the unauthorized ones, so it requests
// each by name.
func (w *Writer) endMissing(ctx context.Context) {
	for _, t := range w.live() {
		if !w.covers(t.Name) {
			w.end(t, archive.Excluded)
		} else if w.source(t) == nil {
			m, err := w.Client.Metadata(ctx, t.Name)
			if err == nil {
				err = m.Errors[t.Name]
			}
			if err != nil {
				w.problem = cmp.Or(w.problem, fmt.Errorf("describe topic %s: %w", t.Name, err))
			} else if found := m.Topics[t.Name]; found == nil || found.ID() != t.ID {
				w.end(t, archive.Deleted)
			}
		}
	}
}

func (w *Writer) end(t *archive.Topic, state archive.State) {
	if t.State == archive.Recopying {
		state = archive.Abandoned
	}
	t.State = state
	w.Log.Info("a generation has ended", "topic", t.Name, "generation", t.Generation, "state", state)
}

// track updates the generations of a topic, and starts one if needed.
func (w *Writer) track(ctx context.Context, source *client.Topic, o observation) error {
	active, err := w.active(ctx, source)
	if err != nil || active != nil && active.ID != source.ID() {
		return err
	}
	recopy := w.state.In(archive.Recopying, source.Name)
	for _, t := range []*archive.Topic{active, recopy} {
		if t != nil {
			w.update(t, source, o)
			w.resolveRejections(t, o)
		}
	}
	if recopy != nil && recopy.Live() && (recopy.Damaged || len(recopy.LostTombstones) > 0 || active == nil || !active.Live()) {
		w.end(recopy, archive.Abandoned)
	}
	switch {
	case active == nil:
		w.start(source, o, archive.Active, slices.Equal(w.state.Patterns, w.Patterns) && slices.Equal(w.state.Exclude, w.Exclude))
	case !active.Live():
		w.start(source, o, archive.Active, false)
	case recopy == nil && len(active.LostTombstones) > 0:
		w.incident("topic %s was not copied for longer than its delete.retention.ms, so it is copied again; until then, it cannot be restored without deleted keys returning", active.Name)
		w.start(source, o, archive.Recopying, false)
	case recopy == nil && w.needsRecopy(active):
		w.start(source, o, archive.Recopying, false)
	}
	return nil
}

// active returns the active generation of a topic, or nil. It continues one that was excluded, or that only seemed deleted
// because of stale metadata.
func (w *Writer) active(ctx context.Context, source *client.Topic) (*archive.Topic, error) {
	if t := w.state.In(archive.Active, source.Name); t != nil {
		return t, nil
	}
	for _, t := range w.state.Topics {
		if t.Name == source.Name && t.ID == source.ID() && (t.State == archive.Deleted || t.State == archive.Excluded) {
			t.State = archive.Active
			return t, w.adoptSegments(ctx, t)
		}
	}
	return nil, nil
}

// needsRecopy is also true for an old generation of a compacted topic. A fresh copy lets the overwritten values expire with the
// old one, and leaves the compaction to Kafka.
func (w *Writer) needsRecopy(t *archive.Topic) bool {
	return t.Name != archive.OffsetsTopic && (t.Damaged || t.Compacted() && w.Keep > 0 && w.Now().Sub(t.Since) > w.Keep && !t.CompleteAt.IsZero())
}

// start adds a generation. If the backup has covered the topic since its creation, the records before its log start are a gap.
func (w *Writer) start(source *client.Topic, o observation, state archive.State, covered bool) {
	t := &archive.Topic{Name: source.Name, ID: source.ID(), Generation: w.state.Number + 1, State: state, Since: o.at}
	t.SeenAt, t.CommitsFrom = o.at, o.commitsFrom
	w.update(t, source, o)
	if !covered {
		if copy(t.First, t.Start); t.Name == archive.OffsetsTopic && o.groups != nil {
			copy(t.First, t.End)
		}
		copy(t.Next, t.First)
		for p, start := range o.start[t.Name] {
			if cmp.Or(start.Err, o.end[t.Name][p].Err) != nil {
				t.First[p] = archive.UnknownOffset
			}
		}
	}
	w.resolveRejections(t, o)
	w.state.Topics = append(w.state.Topics, t)
	w.Log.Info("copying a topic", "topic", t.Name, "generation", t.Generation, "partitions", len(t.Next))
}

// promote replaces each active generation whose second copy has caught up with it.
func (w *Writer) promote() {
	for _, t := range w.live() {
		if t.State != archive.Recopying || t.Damaged || len(t.LostTombstones) > 0 || t.CompleteAt.IsZero() {
			continue
		}
		if old := w.state.In(archive.Active, t.Name); old != nil && t.Reached(old.Next) {
			w.end(old, archive.Superseded)
			t.State, t.Since = archive.Active, old.SeenAt
		}
	}
}

func grow(t *archive.Topic, partitions int) {
	if partitions > len(t.Next) && t.CompleteAt.After(t.ObservedAt) { // the new partitions can have had records since then
		t.CompleteAt = t.ObservedAt
	}
	for _, offsets := range []*[]int64{&t.First, &t.Next, &t.Start, &t.End} {
		*offsets = append(*offsets, make([]int64, max(0, partitions-len(*offsets)))...)
	}
	for len(t.Epochs) < partitions {
		t.Epochs = append(t.Epochs, -1)
	}
}

// update applies the successful parts of an observation.
func (w *Writer) update(t *archive.Topic, source *client.Topic, o observation) {
	grow(t, len(source.Leaders))
	t.ReplicationFactor = source.Replicas
	s := o.settings[t.Name]
	updateSettings(t, s)
	var highWatermarks []int64
	var failed error
	for p, start := range o.start[t.Name] {
		end, high := o.end[t.Name][p], o.high[t.Name][p]
		highWatermarks = append(highWatermarks, max(high.Offset, t.Next[p])) // Kafka can have lost copied records
		if err := cmp.Or(start.Err, end.Err, high.Err); err != nil {
			failed = err
		} else {
			t.Start[p], t.End[p] = start.Offset, max(t.End[p], end.Offset)
		}
	}
	if failed == nil {
		t.ObservedAt, t.HighWatermarks = o.at, highWatermarks
	}
	if failed == nil && o.groups != nil { // Kafka removes the offsets of a deleted topic, whose leaders would have failed
		t.Groups, t.CommitsFrom = o.groups[t.Name], o.commitsFrom
	}
	if err := cmp.Or(failed, s.Err); err != nil {
		w.problem = cmp.Or(w.problem, fmt.Errorf("describe topic %s: %w", t.Name, err))
	}
}

func updateSettings(t *archive.Topic, s client.Settings) {
	if s.Err != nil {
		return
	}
	t.Settings, t.Inherited = s.Own, map[string]string{}
	for _, name := range inherited {
		if _, own := s.Own[name]; !own && s.Effective[name] != "" {
			t.Inherited[name] = s.Effective[name]
		}
	}
}

// resolveRejections skips the records that Kafka has deleted. If a leader rejects an offset for another reason, its log was
// truncated, and the generation ends.
func (w *Writer) resolveRejections(t *archive.Topic, o observation) {
	for p, start := range o.start[t.Name] {
		rejected := &w.buffer(t).partitions[p].rejected
		if t.First[p] == archive.UnknownOffset && start.Err == nil {
			if t.First[p] = 0; t.Next[p] == 0 {
				t.First[p], t.Next[p], *rejected = start.Offset, start.Offset, false
			}
		}
		switch {
		case start.Err != nil || start.Offset <= t.Next[p] && !*rejected:
			continue
		case t.Name == archive.OffsetsTopic: // the checkpoints still have the groups' offsets
			t.Next[p], t.End[p] = max(start.Offset, o.end[t.Name][p].Offset), max(start.Offset, o.end[t.Name][p].Offset)
		case start.Offset > t.Next[p]:
			w.addGap(t, archive.Gap{Partition: int32(p), From: t.Next[p], Until: start.Offset, WrittenAfter: w.buffer(t).partitions[p].completeAt})
			t.Next[p] = start.Offset
		default:
			w.incident("Kafka has lost records of %s-%d before offset %d; generation %d keeps them, and the topic is copied again", t.Name, p, t.Next[p], t.Generation)
			w.end(t, archive.Truncated)
			return
		}
		t.Epochs[p], *rejected = -1, false
	}
}

func (w *Writer) addGap(t *archive.Topic, gap archive.Gap) {
	if t.State == archive.Recopying { // the active generation has those records, or reports the gap
		t.First[gap.Partition] = gap.Until
		return
	}
	w.reportGap(t, gap)
	t.Gaps = mergeGap(t.Gaps, gap)
}

func mergeGap(gaps []archive.Gap, gap archive.Gap) []archive.Gap {
	for i, last := range slices.Backward(gaps) {
		if last.Partition == gap.Partition && (last.Until >= gap.From || len(gaps) >= maxGaps) {
			gaps[i].Until, gaps[i].HighWatermark = max(last.Until, gap.Until), max(last.HighWatermark, gap.HighWatermark)
			return gaps
		}
	}
	return append(gaps, gap)
}

func (w *Writer) reportGap(t *archive.Topic, gap archive.Gap) {
	w.incident("topic %s: Kafka deleted %s before they were copied%s", t.Name, gap, archive.GapAdvice(t.Name))
}
