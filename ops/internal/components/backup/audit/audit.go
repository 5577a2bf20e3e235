// Package audit reads every object of a backup, and can compare its records with the cluster.
package audit

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/client"
	"weir/jobs/backup/restore"
	"weir/jobs/fetch"
)

const (
	// maxProblems is the number of problems after which a sequence is given up, because it could claim billions of objects.
	maxProblems = 100
	// maxRequests is the number of checkpoints that are read concurrently. sshd allows ten sessions by default.
	maxRequests = 8
)

// Request describes a verification.
type Request struct {
	Archive archive.Archive
	Head    *archive.Checkpoint
	// Newest is the number of the newest checkpoint, which is after Head if it is damaged.
	Newest int64
	// Topics holds regular expressions. If it is empty, the whole backup is read.
	Topics []string
	// Live is the cluster to compare with, or nil.
	Live *client.Client
	// StaleBefore is the time up to which a topic of that cluster must be stored.
	StaleBefore time.Time
	// NextHead waits for a newer checkpoint, and returns nil if no new one arrives. If it is nil, only Head is checked.
	NextHead func() (*archive.Checkpoint, error)
	Now      func() time.Time
	Progress func(text string)
}

// Result is the outcome of a verification.
type Result struct {
	// Intact is true if there is no problem, except for damage whose records have all been copied again.
	Intact bool `json:"intact"`
	// CompleteAt is the time up to which the verified topics are stored, except for those in their first copy.
	CompleteAt time.Time `json:"completeAt"`
	// Checkpoints is the number of checkpoints that were read.
	Checkpoints int64 `json:"checkpoints"`
	// Problems lists the damaged checkpoints, and the cluster's topics and deleted records that are missing from the backup.
	Problems []string `json:"problems,omitempty"`
	// Copying lists the topics whose first copy is running. Only their stored part was verified.
	Copying []string `json:"copying,omitempty"`
	Topics  []*Topic `json:"topics"`
}

// Topic is the result for one generation of a topic.
type Topic struct {
	Name       string `json:"name"`
	Generation int64  `json:"generation"`
	State      string `json:"state"`
	Segments   int64  `json:"segments"`
	// Records counts the stored records, and Compared the records that the cluster also has.
	Records  int64    `json:"records"`
	Compared int64    `json:"compared"`
	Problems []string `json:"problems,omitempty"`
	// Replaced is true if the generation is damaged, but a later one has all records of the damaged segments.
	Replaced bool `json:"replaced,omitempty"`
	// Unreported is a damaged segment that the service does not know about.
	Unreported *Segment `json:"-"`
}

// Segment identifies a segment.
type Segment struct {
	Sequence string
	Number   int64
}

// Run returns an error only if it cannot reach a result.
func (r Request) Run(ctx context.Context) (result Result, _ error) {
	selected, err := archive.Matcher(r.Topics)
	if len(r.Topics) == 0 {
		selected = func(string) bool { return true }
	}
	cluster := &client.Metadata{}
	if err == nil && r.Live != nil {
		cluster, err = r.checkCoverage(ctx, selected, &result)
	}
	if err == nil && len(r.Topics) == 0 {
		err = r.readCheckpoints(ctx, &result)
	}
	if err != nil {
		return result, err
	}
	result.Intact, result.Topics, result.CompleteAt = len(result.Problems) == 0, []*Topic{}, r.Head.Time
	for _, t := range r.Head.Topics {
		if !selected(t.Name) {
			continue
		}
		if t.State == archive.Active && !t.CompleteAt.IsZero() && t.CompleteAt.Before(result.CompleteAt) {
			result.CompleteAt = t.CompleteAt
		}
		one, err := r.readTopic(ctx, t, newComparison(r.Live, t, cluster.Topics[t.Name]))
		if err != nil {
			return result, fmt.Errorf("topic %s: %w", t.Name, err)
		}
		result.Topics, result.Intact = append(result.Topics, one), result.Intact && (len(one.Problems) == 0 || one.Replaced)
	}
	names := slices.Clone(result.Copying)
	for _, t := range result.Topics {
		names = append(names, t.Name)
	}
	if patterns := archive.Unmatched(r.Topics, names); len(patterns) > 0 && result.Intact {
		return result, fmt.Errorf("no topic in the backup matches %q", patterns)
	}
	return result, nil
}

func (r Request) readCheckpoints(ctx context.Context, result *Result) error {
	g, failed := errgroup.WithContext(ctx)
	g.SetLimit(maxRequests)
	var mu sync.Mutex
	for n := r.Head.Oldest; n <= r.Newest && failed.Err() == nil; n++ {
		r.Progress(fmt.Sprintf("reading the checkpoints: %d%%", 100*(n-r.Head.Oldest)/(r.Newest+1-r.Head.Oldest)))
		g.Go(func() error {
			_, err := r.Archive.Checkpoint(failed, n)
			mu.Lock()
			defer mu.Unlock()
			if result.Checkpoints++; archive.IsDamaged(err) && len(result.Problems) < maxProblems {
				result.Problems, err = append(result.Problems, err.Error()), nil
			}
			return err
		})
	}
	err := g.Wait()
	if slices.Sort(result.Problems); archive.IsDamaged(err) {
		return nil
	}
	return errors.Join(err, context.Cause(ctx))
}

func (r Request) readTopic(ctx context.Context, t *archive.Topic, live *comparison) (*Topic, error) {
	result := &Topic{Name: t.Name, Generation: t.Generation, State: string(t.State)}
	var decoder fetch.Decoder
	firstDamaged := t.NextSegment
	for s, err := range r.Archive.Segments(ctx, t, t.FirstSegment, t.NextSegment) {
		r.Progress(fmt.Sprintf("reading %s: %d%%", t.Name, 100*result.Segments/(t.NextSegment-t.FirstSegment)))
		if result.Segments++; err == nil {
			err = result.decode(&decoder, t, s)
		}
		if err == nil {
			err = live.compare(ctx, s, result)
		}
		if archive.IsDamaged(err) {
			result.Problems, live, firstDamaged = append(result.Problems, err.Error()), nil, min(firstDamaged, s.Number)
			if known := t.DamagedSegment; !t.Damaged || known == nil || *known > firstDamaged || *known < t.FirstSegment {
				result.Unreported = &Segment{t.Sequence(), firstDamaged}
			}
		} else if err != nil {
			return nil, err
		}
		if len(result.Problems) >= maxProblems {
			return result, nil
		}
	}
	if firstDamaged < t.NextSegment {
		replaced, err := r.replaced(ctx, t, firstDamaged)
		if result.Replaced = replaced && len(r.gaps(t)) == 0; err != nil {
			return nil, err
		} else if !replaced && t.Damaged && t.State == archive.Superseded {
			result.Problems = append(result.Problems, "the second copy does not have the records that Kafka had deleted or compacted by then, so a restore to a time before "+restore.FormatTime(t.SeenAt)+" can be refused")
		}
	}
	result.Problems = append(result.Problems, r.gaps(t)...)
	if len(t.LostTombstones) > 0 && t.State != archive.Superseded && t.State != archive.Abandoned {
		result.Problems = append(result.Problems, "tombstones can have expired before they were copied, and the topic has not been copied again")
	}
	// The offsets after the last segment must not have committed records.
	return result, live.compare(ctx, &archive.Segment{Progress: t.Progress, Batches: make([][]byte, len(t.Next))}, result)
}

func (result *Topic) decode(decoder *fetch.Decoder, t *archive.Topic, s *archive.Segment) error {
	for p, batches := range s.Batches {
		previous := int64(-1)
		if err := decoder.Each(batches, func(r *fetch.Record, _ int16) error {
			if r.Offset <= previous || r.Offset >= s.Next[p] {
				return fmt.Errorf("offset %d of partition %d is out of order", r.Offset, p)
			}
			previous, result.Records = r.Offset, result.Records+1
			return nil
		}); err != nil {
			return &archive.DamagedError{Key: archive.Key(t.Sequence(), s.Number), Cause: err}
		}
	}
	return nil
}
