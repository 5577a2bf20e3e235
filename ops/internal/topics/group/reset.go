package group

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/internal/connection"
	"weir/ops/internal/topics/topic"
	"weir/provision/hint"
	"weir/provision/kafka/cluster"
)

// Target specifies the position to reset a group to. Exactly one field must be set.
type Target struct {
	Earliest, Latest bool
	// Offset sets all partitions to the same offset. Shift moves each partition's offset by the given amount.
	Offset *int64
	Shift  *int64
	// Time selects the first record at or after the given time.
	Time *time.Time
}

// Validate returns an error if the target is invalid.
func (t Target) Validate() error {
	n := 0
	for _, set := range []bool{t.Earliest, t.Latest, t.Offset != nil, t.Shift != nil, t.Time != nil} {
		if set {
			n++
		}
	}
	if n != 1 {
		return errors.New("exactly one of --to-earliest, --to-latest, --to-offset, --to-time or --shift is required")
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
		offset = old + *t.Shift
	}
	if clamped := min(max(offset, b.earliest), b.latest); clamped != offset {
		return clamped, fmt.Sprintf("offset %d is out of range (earliest %d, latest %d)", offset, b.earliest, b.latest), nil
	}
	return offset, "", nil
}

// Plan returns the moves that a reset would make, for the given topics or, by default, for every partition with
// a committed offset. It fails if the offsets of any partition cannot be fetched.
func (d Description) Plan(ctx context.Context, s *connection.Session, t Target, topics []string) ([]Move, error) {
	old := map[topic.Partition]int64{}
	for _, p := range d.Partitions {
		old[topic.Partition{Topic: p.Topic, ID: p.ID}] = p.Committed
	}
	for _, name := range topics {
		if len(d.view.Of(name)) == 0 {
			return nil, d.view.NoTopic(name)
		}
	}
	chosen := d.view.With(func(p cluster.Partition) bool {
		_, committed := old[topic.Partition{Topic: p.Topic, ID: p.ID}]
		return slices.Contains(topics, p.Topic) || len(topics) == 0 && committed
	})
	if len(chosen) == 0 {
		return nil, hint.Wrap(errors.New("the group has no committed offsets"), "use --topic to select the topics to reset")
	}
	earliest, failed := topic.Offsets(ctx, s, d.view, chosen, topic.Earliest)
	latest, failedToo := topic.Offsets(ctx, s, d.view, chosen, topic.Latest)
	at := map[topic.Partition]int64{}
	var failedTime map[topic.Partition]error
	if t.Time != nil {
		at, failedTime = topic.Offsets(ctx, s, d.view, chosen, t.Time.UnixMilli())
	}
	var moves []Move
	for _, p := range chosen {
		key := topic.Partition{Topic: p.Topic, ID: p.ID}
		for _, f := range []map[topic.Partition]error{failed, failedToo, failedTime} {
			if f[key] != nil {
				return nil, fmt.Errorf("fetch the offsets of %s: %w", p, f[key])
			}
		}
		before, committed := old[key]
		if !committed {
			before = -1
		}
		to, note, err := t.to(before, bounds{earliest[key], latest[key], at[key]})
		if err != nil {
			return nil, fmt.Errorf("partition %s: %w", p, err)
		}
		moves = append(moves, Move{Topic: p.Topic, ID: p.ID, Old: before, New: to, Note: note})
	}
	return moves, nil
}

// Reset commits the new offsets. Kafka rejects the commit if a consumer has joined in the meantime.
func (d Description) Reset(ctx context.Context, s *connection.Session, moves []Move) error {
	request := sarama.NewOffsetCommitRequest(s.Config(), d.Name)
	for _, m := range moves {
		request.AddBlockWithLeaderEpoch(m.Topic, m.ID, m.New, noEpoch, 0, "")
	}
	resp, err := connection.Query(ctx, s, d.coordinatorAddr, func(b *sarama.Broker) (*sarama.OffsetCommitResponse, error) {
		return b.CommitOffset(request)
	})
	if err != nil {
		return fmt.Errorf("commit offsets for group %s: %w", d.Name, err)
	}
	var errs []error
	for _, m := range moves {
		code, found := resp.Errors[m.Topic][m.ID]
		switch {
		case !found:
			errs = append(errs, fmt.Errorf("%s-%d: the coordinator's response does not include this partition", m.Topic, m.ID))
		case code == sarama.ErrUnknownMemberId || code == sarama.ErrRebalanceInProgress:
			errs = append(errs, fmt.Errorf("%s-%d: a consumer joined the group during the reset: %w", m.Topic, m.ID, code))
		case code != sarama.ErrNoError:
			errs = append(errs, fmt.Errorf("%s-%d: %w", m.Topic, m.ID, code))
		}
	}
	return errors.Join(errs...)
}

// noEpoch means that the leader epoch of the preceding record is unknown.
const noEpoch = -1
