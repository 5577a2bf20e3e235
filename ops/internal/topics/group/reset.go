package group

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"weir/jobs/groups"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/topic"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/cluster"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// Target specifies the position to reset a group to. Exactly one field must be set.
type Target struct {
	Earliest, Latest bool
	// Offset sets all partitions to the same offset. Shift moves each partition's offset by the given amount.
	Offset *int64
	Shift  *int64
	// Time selects the first record at or after the given time.
	Time *time.Time
	// Saved has the offsets from a file.
	Saved map[rawrequest.Partition]int64
}

// Validate returns an error if the target is invalid.
func (t Target) Validate() error {
	n := 0
	for _, set := range []bool{t.Earliest, t.Latest, t.Offset != nil, t.Shift != nil, t.Time != nil, t.Saved != nil} {
		if set {
			n++
		}
	}
	if n != 1 {
		return errors.New("exactly one of --to-earliest, --to-latest, --to-offset, --to-time, --shift or --from-file is required")
	}
	if t.Offset != nil && *t.Offset < 0 {
		return fmt.Errorf("invalid offset %d: must not be negative", *t.Offset)
	}
	return nil
}

// Move describes how a reset changes the offset of one partition.
type Move struct {
	Topic string `json:"topic"`
	ID    int32  `json:"id"`
	// Old is the previously committed offset, or -1 if the group had not committed one.
	Old int64 `json:"old"`
	New int64 `json:"new"`
	// Reprocessed and Skipped are the numbers of retained offsets that the group will consume again, or never. Without a
	// committed offset, Skipped counts from the start of the log.
	Reprocessed int64 `json:"reprocessed,omitempty"`
	Skipped     int64 `json:"skipped,omitempty"`
	// Note explains why the new offset differs from the requested one.
	Note string `json:"note,omitempty"`
}

// bounds holds a partition's readable offset range. at is the offset for the target time, or -1.
type bounds struct{ earliest, latest, at int64 }

// to returns the new offset for a partition. old is the committed offset, or -1 if nothing was committed.
func (t Target) to(old int64, b bounds) (offset int64, note string, err error) {
	switch {
	case t.Earliest:
		return b.earliest, "", nil
	case t.Latest:
		return b.latest, "", nil
	case t.Time != nil && b.at < 0:
		return b.latest, "no records at or after that time; using the latest offset", nil
	case t.Time != nil:
		return b.at, "", nil
	case t.Offset != nil:
		offset = *t.Offset
	case old < 0:
		return 0, "", errors.New("there is no committed offset to shift")
	default:
		offset = old + min(*t.Shift, math.MaxInt64-old)
	}
	if clamped := min(max(offset, b.earliest), b.latest); clamped != offset {
		return clamped, fmt.Sprintf("offset %d is out of range (earliest %d, latest %d)", offset, b.earliest, b.latest), nil
	}
	return offset, "", nil
}

// Plan returns the moves that a reset would make. By default, it covers all partitions of the group's topics, or of the saved
// offsets. A shift leaves the partitions without a committed offset unchanged, and returns their names. Plan fails if the
// offsets of any partition cannot be fetched.
func (d Description) Plan(ctx context.Context, session *opsconn.Session, t Target, s Selection) (moves []Move, unchanged []string, err error) {
	chosen, err := d.choose(t, s)
	if err != nil {
		return nil, nil, err
	}
	partitions := d.view.With(func(p cluster.Partition) bool {
		_, found := slices.BinarySearchFunc(chosen, p.Key(), rawrequest.Partition.Compare)
		return found
	})
	logs, failed := d.view.Logs(ctx, session.Access().Config(ctx), partitions)
	var at map[rawrequest.Partition]int64
	if len(failed) == 0 && t.Time != nil {
		at, failed = topic.Offsets(ctx, session, d.view, partitions, max(0, t.Time.UnixMilli())) // negative times have special meanings
	}
	if err := rawrequest.JoinErrors(failed); err != nil {
		return nil, nil, fmt.Errorf("fetch the offsets: %w", err)
	}
	for _, p := range chosen {
		m, log := Move{Topic: p.Topic, ID: p.ID, Old: d.offset(p)}, logs[p]
		if t.Saved != nil {
			t.Offset = new(t.Saved[p])
		}
		if t.Shift != nil && m.Old < 0 && s[p.Topic] == nil {
			unchanged = append(unchanged, p.String())
			continue
		}
		if m.New, m.Note, err = t.to(m.Old, bounds{log.Earliest, log.Latest, at[p]}); err != nil {
			return nil, nil, fmt.Errorf("partition %s: %w", p, err)
		}
		from := min(max(m.Old, log.Earliest), log.Latest)
		m.Reprocessed, m.Skipped = max(0, from-m.New), max(0, m.New-from)
		moves = append(moves, m)
	}
	if len(moves) == 0 {
		return nil, nil, errors.New("there is no committed offset to shift")
	}
	return moves, unchanged, nil
}

// choose returns the partitions of a reset, in order.
func (d Description) choose(t Target, s Selection) (chosen []rawrequest.Partition, _ error) {
	if err := d.check(s); err != nil {
		return nil, err
	}
	switch {
	case t.Saved != nil:
		chosen = slices.SortedFunc(maps.Keys(t.Saved), rawrequest.Partition.Compare)
	case len(s) > 0:
		for _, topic := range slices.Sorted(maps.Keys(s)) {
			chosen = append(chosen, d.cluster.PartitionsOf(topic)...)
		}
	default:
		for _, p := range d.group.Partitions {
			if !errors.Is(p.Err, groups.ErrDeleted) {
				chosen = append(chosen, p.Partition)
			}
		}
	}
	chosen = slices.DeleteFunc(chosen, func(p rawrequest.Partition) bool { return !s.has(p) })
	switch {
	case len(chosen) == 0 && t.Saved != nil:
		return nil, errors.New("the file has no offsets for the selected partitions")
	case len(chosen) == 0:
		return nil, hint.Wrap(errors.New("the group has no committed offsets"), "use --topic to select the topics to reset")
	}
	return chosen, d.check(byTopic(chosen, func(p rawrequest.Partition) (string, int32) { return p.Topic, p.ID }))
}

// offset returns the group's committed offset for a partition, or -1.
func (d Description) offset(p rawrequest.Partition) int64 { return find(d.group, p).Committed }

// find returns a group's position in a partition, which has no committed offset if the group does not consume the partition.
func find(g groups.Group, p rawrequest.Partition) groups.Partition {
	i, found := slices.BinarySearchFunc(g.Partitions, p, func(a groups.Partition, b rawrequest.Partition) int { return a.Compare(b) })
	if !found {
		return groups.Partition{Committed: groups.Unknown}
	}
	return g.Partitions[i]
}

// Effect describes the records that the moves skip and reprocess, as in "skips 1 record and reprocesses 0".
func Effect(moves []Move) string {
	var skipped, reprocessed int64
	for _, m := range moves {
		skipped, reprocessed = skipped+m.Skipped, reprocessed+m.Reprocessed
	}
	return fmt.Sprintf("skips %s and reprocesses %d", phrase.Count(skipped, "record"), reprocessed)
}
