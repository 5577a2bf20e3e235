package topic

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/cluster"
	"weir/provision/message/hint"
	"weir/provision/remote/timeout"
)

// deletionTimeout is how long a leader waits for its followers to advance their log start offsets.
const deletionTimeout = 30 * time.Second

// Deletion is a plan to delete a topic's oldest records. Its JSON form is stable: fields are only ever added.
type Deletion struct {
	Topic string `json:"topic"`
	// Records counts offsets, so it includes transaction markers and records that compaction has removed.
	Records    int64 `json:"records"`
	Partitions []Cut `json:"partitions"`
	// UnreadBy has, for each group that has not read all of these records, the number that it has not read.
	UnreadBy map[string]int64 `json:"unreadBy"`

	topicID [16]byte
}

// Cut deletes the offsets from Earliest up to, but not including, Before. Latest is the high watermark.
type Cut struct {
	ID       int32 `json:"id"`
	Earliest int64 `json:"earliest"`
	Before   int64 `json:"before"`
	Latest   int64 `json:"latest"`
}

// PlanDeletion plans to delete the records before a time or, if that is zero, before an offset. ids selects the partitions. It may be
// empty for all of them, except with an offset, which means something different in each partition.
func PlanDeletion(ctx context.Context, s *opsconn.Session, name string, ids []int32, offset int64, before time.Time) (d Deletion, _ error) {
	view, err := s.View(ctx)
	if err != nil {
		return d, err
	}
	partitions := view.Of(name)
	if len(partitions) == 0 {
		return d, view.NoTopic(name)
	}
	if i := slices.IndexFunc(ids, func(id int32) bool { return id < 0 || int(id) >= len(partitions) }); i >= 0 {
		return d, fmt.Errorf("topic %s has no partition %d", name, ids[i])
	} else if len(ids) == 0 && len(partitions) > 1 && before.IsZero() {
		return d, hint.Wrap(fmt.Errorf("topic %s has %d partitions, each with its own offsets", name, len(partitions)), "select them with --partition, or use --before-time")
	}
	partitions = slices.DeleteFunc(partitions, func(p cluster.Partition) bool { return len(ids) > 0 && !slices.Contains(ids, p.ID) })
	// The ends come first, because a partition without a newer record is cut at its end, and one may arrive at any time.
	logs, failed := view.Logs(ctx, s.Access().Config(ctx), partitions)
	var newer map[Partition]int64
	var noNewer map[Partition]error
	if !before.IsZero() {
		newer, noNewer = Offsets(ctx, s, view, partitions, max(0, before.UnixMilli())) // negative times have special meanings
	}
	if err := cmp.Or(rawrequest.JoinErrors(failed), rawrequest.JoinErrors(noNewer)); err != nil {
		return d, fmt.Errorf("cannot fetch the offsets: %w", err)
	}
	d = Deletion{Topic: name, UnreadBy: map[string]int64{}, topicID: partitions[0].TopicID}
	for _, p := range partitions {
		log, cut := logs[p.Key()], offset
		if first, byTime := newer[p.Key()]; byTime && first >= 0 {
			cut = min(first, log.Latest)
		} else if byTime {
			cut = log.Latest
		}
		if cut > log.Latest {
			return d, fmt.Errorf("offset %d is beyond the end of %s, which is %d", cut, p, log.Latest)
		} else if cut > log.Stable && cut > log.Earliest {
			return d, hint.Wrap(fmt.Errorf("%s has an open transaction at offset %d, and no read_committed consumer has read past it", p, log.Stable),
				"delete only the records before it, or wait until it has ended; see `ops transaction list`")
		}
		d.Partitions = append(d.Partitions, Cut{p.ID, log.Earliest, max(log.Earliest, cut), log.Latest})
		d.Records += max(0, cut-log.Earliest)
	}
	return d, nil
}

// Deletion returns the records that are deleted together with the topic. problems names the partitions that it omits.
func (d Description) Deletion() (all Deletion, problems []string) {
	all = Deletion{Topic: d.Name, UnreadBy: map[string]int64{}}
	for _, p := range d.Partitions {
		if p.Earliest < 0 || p.Latest < 0 {
			problems = append(problems, fmt.Sprintf("the offsets of partition %d are unknown", p.ID))
			continue
		}
		all.Partitions = append(all.Partitions, Cut{p.ID, p.Earliest, p.Latest, p.Latest})
		all.Records += p.Latest - p.Earliest
	}
	return all, problems
}

// Unread returns the number of deleted offsets in a partition that are at or after a committed offset.
func (d Deletion) Unread(partition int32, committed int64) int64 {
	if i := slices.IndexFunc(d.Partitions, func(c Cut) bool { return c.ID == partition }); i >= 0 {
		return max(0, d.Partitions[i].Before-max(committed, d.Partitions[i].Earliest))
	}
	return 0
}

// Apply deletes the records, unless the topic has been recreated since the plan. The error names each partition that failed.
func (d Deletion) Apply(ctx context.Context, s *opsconn.Session) error {
	view, err := s.View(ctx)
	if err != nil {
		return err
	}
	partitions := view.Of(d.Topic)
	if len(partitions) <= int(d.Partitions[len(d.Partitions)-1].ID) || partitions[0].TopicID != d.topicID {
		return fmt.Errorf("no changes were made: topic %s was deleted or recreated in the meantime", d.Topic)
	}
	leaders, cuts, failed := map[int32]string{}, map[int32]map[int32]int64{}, map[Partition]error{}
	for _, c := range d.Partitions {
		if p := partitions[c.ID]; !view.Registered(p.Leader) {
			return fmt.Errorf("no changes were made: %s has no leader", p)
		} else if c.Before > c.Earliest {
			if leaders[p.Leader] = view.Brokers[p.Leader]; cuts[p.Leader] == nil {
				cuts[p.Leader] = map[int32]int64{}
			}
			cuts[p.Leader][c.ID] = c.Before
		}
	}
	access := s.Access()
	access.Answer += deletionTimeout
	responses, errs := adminapi.QueryAll(ctx, access.Config(ctx), leaders, func(id int32, b *sarama.Broker) (*sarama.DeleteRecordsResponse, error) {
		return b.DeleteRecords(&sarama.DeleteRecordsRequest{Version: 1, Timeout: timeout.Scaled(ctx, deletionTimeout),
			Topics: map[string]*sarama.DeleteRecordsRequestTopic{d.Topic: {PartitionOffsets: cuts[id]}}})
	})
	for leader, offsets := range cuts {
		for id := range offsets {
			if err := cmp.Or(errs[leader], d.result(responses[leader], id)); err != nil {
				failed[partitions[id].Key()] = err
			}
		}
	}
	return hint.Wrap(rawrequest.JoinErrors(failed), "other records may have been deleted; check the offsets with `ops topic describe %s`", d.Topic)
}

func (d Deletion) result(r *sarama.DeleteRecordsResponse, id int32) error {
	if r == nil || r.Topics[d.Topic] == nil || r.Topics[d.Topic].Partitions[id] == nil {
		return sarama.ErrIncompleteResponse
	}
	switch code := r.Topics[d.Topic].Partitions[id].Err; code {
	case sarama.ErrPolicyViolation:
		return errors.New("records can be deleted only if the topic's cleanup.policy includes delete")
	default:
		return adminapi.ResponseError(code, nil)
	}
}

// Write writes the plan as human-readable text.
func (d Deletion) Write(w io.Writer, style table.Style) error {
	t := &table.Table{Style: style}
	t.Head("PARTITION", "OFFSETS", "AFTERWARDS", "DELETED")
	for _, c := range d.Partitions {
		t.Row(fmt.Sprint(c.ID), fmt.Sprintf("%d to %d", c.Earliest, c.Latest), fmt.Sprintf("%d to %d", c.Before, c.Latest), fmt.Sprint(c.Before-c.Earliest))
	}
	_, err := t.WriteTo(w)
	return err
}
