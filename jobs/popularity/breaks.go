package popularity

import (
	"context"
	"fmt"
	"io"
	"time"

	"weir/jobs/fetch"
	"weir/jobs/popularity/request"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/store"
)

// errRewound restarts the engine after a truncation has been committed. The startup then gives the state a new ID.
var errRewound = &store.LostError{Reason: "the input was truncated, so all totals must be published under a new id"}

// breakOf returns the break that a chunk crosses.
func breakOf(partition int32, chunk fetch.Chunk, now time.Time) snapshot.Break {
	b := snapshot.Break{
		Kind: snapshot.Expired, Partition: partition, Time: now.UnixMilli(),
		From: chunk.Break.Intact, Until: chunk.Next, Unprovable: max(0, chunk.From-chunk.Break.Intact),
	}
	if chunk.Break.Truncated {
		b.Kind = snapshot.Truncated
	}
	return b
}

// readPosition returns the position from which to consume a partition.
func readPosition(topic, topicID string, partition int32, p store.Position) fetch.Position {
	at := fetch.Position{
		Topic: topic, TopicID: topicID, Partition: partition,
		Next: p.Next, LeaderEpoch: p.LeaderEpoch, Trail: fetch.ParseTrail(p.Trail),
	}
	if p.Next == p.First && p.Breaks == nil { // no record has been consumed yet
		at.LeaderEpoch = -1
	}
	return at
}

// isAhead reports whether published totals are later than a position. Offsets are comparable only between breaks.
func isAhead(m snapshot.Marker, p store.Position) bool {
	if m.Breaks.Len() != p.Breaks.Len() {
		return m.Breaks.Len() > p.Breaks.Len()
	}
	return m.NextOffset > p.Next
}

// isRewound reports whether any partition was truncated under the state's current ID.
func isRewound(positions map[int32]store.Position, id store.Identity) bool {
	for _, p := range positions {
		if p.RewoundUnder == id.Published() {
			return true
		}
	}
	return false
}

// reportBreaks logs the breaks of a commit, and returns errRewound if the totals need a new ID.
func (e *engine) reportBreaks(done Committed) error {
	for _, b := range done.Breaks {
		e.log.Warn("break in the input; the totals are kept", "topic", e.settings.Topic, "break", b.String())
	}
	positions := e.positions()
	var all []snapshot.Break
	for _, partition := range e.ledger.Partitions() {
		all = append(all, positions[partition].Breaks.All()...)
	}
	e.breaks.Store(&all)
	if isRewound(positions, e.ledger.identity) {
		return errRewound
	}
	return nil
}

// writeBreaks writes one line for each break that is still a warning.
func (e *engine) writeBreaks(w io.Writer, now time.Time) {
	all := e.breaks.Load()
	if all == nil {
		return
	}
	for _, b := range *all {
		if now.Before(b.WarnsUntil()) {
			fmt.Fprintln(w, b.Warning())
		}
	}
}

// isIntact reports whether the input still has every record between a position and a later marker.
func (s *startup) isIntact(ctx context.Context, p store.Position, m snapshot.Marker) (bool, error) {
	if m.Breaks.Len() != p.Breaks.Len() {
		return false, nil
	}
	in, err := s.inputLog(ctx, m.Partition)
	if err != nil || p.Next < in.start {
		return false, err
	}
	chunk, err := in.check(positionOf(m))
	return chunk.Break == nil, err
}

// replacedError is the refusal after fetch.ErrReplaced.
func replacedError(topic string) error {
	return &RefusalError{"the totals belong to a deleted topic named " + topic, request.ChoiceAdvice}
}
