package fetch

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"github.com/IBM/sarama"

	"weir/jobs/kafkaclient"
)

// ErrReplaced is returned if the topic is not the one that was read before. Its records may be copies of earlier
// ones, so no offset is provably new.
var ErrReplaced = errors.New("the topic was deleted and created again")

// Break describes a chunk without records that moves the position, because the log has lost records.
// No record from the chunk's Next on has been read before. Next can be less than the chunk's From.
type Break struct {
	// Truncated is true if records that were read are gone, and false if unread records have expired.
	Truncated bool
	// Intact is the offset before which the log is known to be as it was read. The records from there to the
	// chunk's Next are skipped. After a truncation, some of those may have been read.
	Intact int64
}

// Check compares a position with the log. It returns the chunk with which [Reader.Run] would cross a break, or a
// chunk without a Break if the log is intact.
func Check(ctx context.Context, client sarama.Client, pos Position) (Chunk, error) {
	r := NewReader(client, pos, slog.New(slog.DiscardHandler))
	r.crosses = true
	defer r.disconnect()
	for {
		chunk, err := r.next(ctx)
		if err != nil || r.checked {
			return chunk, err
		}
	}
}

// checkLog returns the result of a fetch, or a chunk with a Break if the log has changed. It compares the log with
// the trail once for each connection, because only a restart or an election can truncate a leader's log.
func (r *Reader) checkLog(ctx context.Context, chunk Chunk, gone *OffsetError) (Chunk, error) {
	if gone == nil && (r.checked || r.stable == unknownStable) { // a throttled response says nothing about the log
		return chunk, nil
	}
	if err := r.checkTopic(); err != nil {
		return Chunk{}, err
	}
	start, err := r.client.GetOffset(r.pos.Topic, r.pos.Partition, sarama.OffsetOldest)
	if err != nil {
		return Chunk{}, err
	}
	newFrom := r.pos.Next
	switch {
	case gone == nil:
	case !gone.Diverged && r.pos.Next < start:
		return r.cross(&Break{Intact: r.pos.Next}, start, noEpoch, Trail{}), nil
	case gone.LogEnd < r.pos.Next && r.leaderIsOutdated():
		return Chunk{}, fmt.Errorf("the leader's epoch %d is outdated, and its log ends at %d", r.epoch, gone.LogEnd)
	case gone.epochEnded:
		newFrom = gone.LogEnd
	default:
		newFrom = min(newFrom, gone.LogEnd)
	}
	found, err := r.compare(ctx, start, newFrom)
	if err != nil {
		return Chunk{}, err
	}
	epoch := int32(noEpoch)
	if gone != nil && gone.epochEnded {
		// If a replica with the lost records leads again, it reports where the epochs before this one end.
		epoch = r.epoch
	}
	switch {
	case newFrom != r.pos.Next || found.changed:
	case gone == nil:
		r.checked = true
		return chunk, nil
	default: // the leader only does not know the epoch
		r.pos.LeaderEpoch = epoch
		return Chunk{From: newFrom, Next: newFrom}, nil
	}
	// Records of an older epoch can be ones that were read before an earlier truncation.
	olderEpoch := gone != nil && gone.olderEpoch
	if found.changed && !olderEpoch {
		newFrom = found.firstChanged
	}
	return r.locate(ctx, found, min(start, newFrom), newFrom, epoch)
}

// leaderIsOutdated reports whether the connection may lead to a former leader, whose short log proves no loss. If every
// broker confirms its lower epoch, the cluster's metadata was recovered from an older copy instead.
func (r *Reader) leaderIsOutdated() bool {
	if r.epoch == noEpoch || r.epoch >= r.pos.LeaderEpoch {
		return false
	}
	leader, agreed := kafkaclient.AgreedLeader(r.client, r.pos.Topic, r.pos.Partition)
	return !agreed || leader.Epoch != r.epoch
}

// checkTopic asks the leader for the topic's ID.
func (r *Reader) checkTopic() error {
	if r.pos.TopicID == "" {
		return nil
	}
	leader, err := r.client.Leader(r.pos.Topic, r.pos.Partition)
	if err != nil {
		return err
	}
	topic, err := kafkaclient.DescribeOn(leader, r.client.Config().Version, r.pos.Topic)
	if err == nil && topic.ID != "" && topic.ID != r.pos.TopicID {
		return ErrReplaced
	}
	return err
}

// comparison is the result of comparing a trail with the log.
type comparison struct {
	// matching ends with the last sample that the log still has. It is empty if no sample matches.
	matching Trail
	// changed is true if the log has another record at a sample's offset, and firstChanged is the lowest such offset.
	// A log changes only at its end, so all records from there on were appended later.
	changed      bool
	firstChanged int64
}

// compare looks up the samples between two offsets, from the last one down to the first that matches. A record that
// compaction has removed proves nothing.
func (r *Reader) compare(ctx context.Context, start, end int64) (found comparison, _ error) {
	for _, s := range slices.Backward(r.pos.Trail.before(end).samples) {
		if s.Offset < start {
			break
		}
		matches := false
		err := r.scan(ctx, s.Offset, s.Offset+1, func(record *Record) bool {
			matches = SampleOf(record) == s
			if !matches {
				found.changed = true
				found.firstChanged = s.Offset
			}
			return false
		})
		if err != nil {
			return comparison{}, err
		}
		if matches {
			found.matching = r.pos.Trail.before(s.Offset + 1)
			break
		}
	}
	return found, nil
}

// locate returns the break of a truncated log whose records from newFrom on are new. The first record that is later
// than every read record can prove a lower offset.
func (r *Reader) locate(ctx context.Context, found comparison, start, newFrom int64, epoch int32) (Chunk, error) {
	trail := found.matching
	if len(trail.samples) == 0 && r.pos.TopicID == "" { // brokers before Kafka 2.8 cannot rule it out
		return Chunk{}, ErrReplaced
	}
	if len(trail.samples) == 0 {
		return r.cross(&Break{Truncated: true, Intact: start}, newFrom, epoch, trail), nil
	}
	last := trail.samples[len(trail.samples)-1]
	intact := last.Offset + 1
	err := r.scan(ctx, intact, newFrom, func(record *Record) bool {
		if record.Time > trail.latest {
			newFrom = record.Offset
			return false
		}
		last = SampleOf(record)
		return true
	})
	if err != nil {
		return Chunk{}, err
	}
	return r.cross(&Break{Truncated: true, Intact: intact}, newFrom, epoch, trail.with(last)), nil
}

func (r *Reader) cross(b *Break, next int64, epoch int32, trail Trail) Chunk {
	r.checked = true
	return Chunk{From: r.pos.Next, Next: next, LeaderEpoch: epoch, Trail: trail, Break: b, memory: new(buffer)}
}

// scan visits the records in [from, until) on the current connection, until visit returns false.
func (r *Reader) scan(ctx context.Context, from, until int64, visit func(*Record) bool) error {
	saved := r.pos
	defer func() { r.pos = saved }()
	r.pos.Next = from
	r.pos.LeaderEpoch = noEpoch
	for more := true; more && r.pos.Next < until; {
		chunk, err := r.fetch(ctx)
		if err != nil {
			return err
		}
		records := chunk.Records()
		for more && records.Next() && records.Record.Offset < until {
			more = visit(&records.Record)
		}
		chunk.Release()
		if chunk.Next == chunk.From && r.stable >= until { // compaction has removed the rest
			return nil
		}
		if records.Err() != nil {
			return records.Err()
		}
		r.pos.Next = chunk.Next
	}
	return nil
}
