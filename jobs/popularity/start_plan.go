package popularity

import (
	"fmt"
	"maps"
	"slices"

	"weir/jobs/kafkaclient"
	"weir/jobs/popularity/request"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/snapshotlog"
	"weir/jobs/popularity/store"
)

// startFacts holds everything from which the calculator decides how to start.
type startFacts struct {
	settings         Settings
	input, snapshots kafkaclient.Topic
	// markers holds the snapshot topic's last markers. It is nil if the topic could not be read.
	markers snapshotlog.Markers

	// found is true if the store has a state, which the following fields describe.
	found     bool
	identity  store.Identity
	positions map[int32]store.Position
	// mirrored holds the group's committed offsets, if they could be read.
	mirrored map[int32]int64
	// cannotRecount is true if records between the state and [startFacts.markersAhead] are gone.
	cannotRecount bool
}

type startAction string

const (
	actionRefuse startAction = "refuse"
	// actionFence also stores the fence, because the snapshot topic can lose the newer markers.
	actionFence    startAction = "fence"
	actionBegin    startAction = "begin without totals"
	actionResume   startAction = "resume from the published totals"
	actionContinue startAction = "continue"
	// The remaining actions publish all totals of the state again.
	actionRepublish       startAction = "republish"
	actionAfterTruncation startAction = "republish under a new id after a truncation"
	actionAfterRestore    startAction = "republish under a new id after a restore"
)

type startPlan struct {
	action startAction
	// awaitOtherWriter is true if another calculator may still be publishing, and must have stopped before the action.
	awaitOtherWriter bool
	// publishFrom holds the markers that an older state must reach before it replaces the published totals.
	publishFrom snapshotlog.Markers
	// refusal is a *RefusalError for actionRefuse and actionFence.
	refusal error
}

// planStart decides how the calculator starts.
func planStart(s startFacts) startPlan {
	if !s.found {
		return s.planWithoutState()
	}
	if s.isFenced() {
		return s.planFenced()
	}
	err := s.checkStateFits()
	if err == nil {
		return s.planWithState()
	}
	sameName := s.identity.Format == store.Format && s.identity.Topic == s.input.Name
	if sameName && s.markers.Of(s.input).State() > s.identity.Published() {
		// The input topic was recreated, and a later state has counted the new one.
		return startPlan{action: actionResume, awaitOtherWriter: true}
	}
	return startPlan{action: actionRefuse, refusal: err}
}

func (s startFacts) planWithoutState() startPlan {
	if s.settings.Rebuild {
		return startPlan{action: actionBegin}
	}
	if published := slices.Collect(maps.Values(s.markers.Of(s.input))); len(published) > 0 {
		cannotBeFenced := slices.ContainsFunc(published, func(m snapshot.Marker) bool { return m.Grammar == 0 })
		return startPlan{action: actionResume, awaitOtherWriter: cannotBeFenced}
	}
	if err := s.checkNoOtherTopic(); err != nil {
		return startPlan{action: actionRefuse, refusal: err}
	}
	return startPlan{action: actionBegin}
}

func (s startFacts) planFenced() startPlan {
	reason := "this calculator is fenced, because one with a newer state has published to topic " + s.snapshots.Name
	plan := startPlan{action: actionFence, refusal: &RefusalError{reason, request.FencedAdvice}}
	if s.identity.Fenced {
		plan.action = actionRefuse
	}
	return plan
}

// planWithState publishes all totals again if the input was truncated, or if the snapshot topic was recreated or holds
// totals that this state did not publish. If those include visits that this state can no longer count, they replace it.
func (s startFacts) planWithState() startPlan {
	plan := startPlan{action: actionContinue, awaitOtherWriter: s.overwritten(), publishFrom: s.markersAhead()}
	switch {
	case s.cannotRecount:
		plan.action = actionResume
		plan.publishFrom = nil
	case isRewound(s.positions, s.identity):
		plan.action = actionAfterTruncation
	case s.overwritten() || s.restored() || s.behindOwnMarker():
		plan.action = actionAfterRestore
	case s.identity.SnapshotTopicID != s.snapshots.ID || s.settings.KeepTotals:
		plan.action = actionRepublish
	}
	return plan
}

// mayContinue reports whether an existing state is neither fenced nor from another topic or format.
func (s startFacts) mayContinue() bool { return !s.isFenced() && s.checkStateFits() == nil }

// needsMarkers reports whether the start must wait for the snapshot topic, because a new ID replaces any published
// totals.
func (s startFacts) needsMarkers() bool {
	return s.markers == nil && s.mayContinue() && (isRewound(s.positions, s.identity) || s.restored())
}

// isFenced reports whether a newer state has published, and the operator has not requested this one.
func (s startFacts) isFenced() bool {
	requested := s.settings.TakeOver || s.settings.KeepTotals
	return !requested && (s.identity.Fenced || s.hasNewerWriter())
}

// hasNewerWriter reports whether the last markers include one that fences this state.
func (s startFacts) hasNewerWriter() bool {
	for _, m := range s.markers {
		if compareWriter(m.State, m.Writer, s.identity) > 0 {
			return true
		}
	}
	return false
}

// overwritten reports whether a calculator with another state has published since this one.
func (s startFacts) overwritten() bool {
	for partition, m := range s.markers {
		order := compareWriter(m.State, m.Writer, s.identity)
		if order > 0 || (order < 0 && s.positions[partition].Announced) {
			return true
		}
	}
	return s.identity.OverwrittenBy != "" || s.identity.Fenced
}

// restored reports whether the group's committed offsets are ahead of the stored positions, which means that
// the state was restored from a backup. Records whose totals were published after the backup may never be
// counted again, for example if the log has been truncated since.
func (s startFacts) restored() bool {
	for partition, position := range s.positions {
		if s.mirrored[partition] > position.Next {
			return true
		}
	}
	return false
}

// behindOwnMarker detects a restore even if the group's offsets have expired.
func (s startFacts) behindOwnMarker() bool {
	for partition, m := range s.markers {
		if compareWriter(m.State, m.Writer, s.identity) == 0 && isAhead(m, s.positions[partition]) {
			return true
		}
	}
	return false
}

// markersAhead returns the markers whose totals include more than the state's.
func (s startFacts) markersAhead() snapshotlog.Markers {
	ahead := snapshotlog.Markers{}
	for partition, m := range s.markers.Of(s.input) {
		rebuilt := s.identity.Writer == "" && m.State < s.identity.State // the operator has discarded these totals
		if !rebuilt && isAhead(m, s.positions[partition]) && slices.Contains(s.input.Partitions, partition) {
			ahead[partition] = m
		}
	}
	return ahead
}

// checkStateFits returns a *RefusalError if the state does not fit this program or the topic.
func (s startFacts) checkStateFits() error {
	if s.identity.Format != store.Format {
		return &RefusalError{
			fmt.Sprintf("unsupported state format %d (expected %d)", s.identity.Format, store.Format),
			"use the version that wrote the state, or " + request.RebuildAdvice,
		}
	}
	if err := checkSameTopic(s.identity, s.input); err != nil {
		return err
	}
	return checkPartitions(s.positions, s.input)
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
func (s startFacts) checkNoOtherTopic() error {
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
