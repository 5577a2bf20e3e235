// Package drill restores a sample of a backup into temporary topics, compares it with its source, and measures the rate.
package drill

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"time"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/client"
	"weir/jobs/backup/restore"
	"weir/ops/internal/components/backup/audit"
)

// Request describes a drill.
type Request struct {
	Archive archive.Archive
	Head    *archive.Checkpoint
	// Damaged has an error for each checkpoint after Head.
	Damaged []error
	Client  *client.Client
	// Topics holds regular expressions. If it is empty, some topics are chosen at random.
	Topics []string
	// Bytes limits the sample of each topic, which has at least one segment.
	Bytes int64
	// StaleBefore is the time up to which a topic of this cluster must be stored.
	StaleBefore time.Time
	// NextHead waits for a newer checkpoint, and returns nil if no new one arrives.
	NextHead func() (*archive.Checkpoint, error)
	Now      func() time.Time
	Rand     *rand.Rand
	Progress func(text string)
}

// Result is the outcome of a drill.
type Result struct {
	// Passed is true if no sample has a problem.
	Passed bool `json:"passed"`
	// SameCluster is false if the backup is from another cluster, so that the samples were compared only with the backup.
	SameCluster bool      `json:"sameCluster"`
	Samples     []*Sample `json:"samples"`
	// BytesPerSecond covers downloading, writing and reading back.
	BytesPerSecond int64 `json:"bytesPerSecond"`
	// TotalBytes is the stored size of all topics that are being copied, and EstimatedSeconds the time to restore them.
	TotalBytes       int64   `json:"totalBytes"`
	EstimatedSeconds float64 `json:"estimatedSeconds"`
}

// Sample is the result for the newest records of one topic.
type Sample struct {
	Topic string `json:"topic"`
	// Records counts the records that were restored and read back, and Compared those that the source topic still has.
	Records  int64 `json:"records"`
	Compared int64 `json:"compared"`
	Bytes    int64 `json:"bytes"`
	// Seconds is the duration of the restore.
	Seconds  float64  `json:"seconds"`
	Problems []string `json:"problems,omitempty"`
	// transfer is the part of the duration that depends on the size.
	transfer time.Duration
}

// Run returns an error if it cannot reach a result, or cannot delete a temporary topic.
func (r Request) Run(ctx context.Context) (result Result, _ error) {
	ctx, cancel := context.WithTimeoutCause(ctx, maxDuration, fmt.Errorf("the drill took more than %v", maxDuration))
	defer cancel()
	cluster, err := r.Client.Metadata(ctx)
	if err != nil {
		return result, err
	}
	topics, err := r.choose()
	if err := errors.Join(err, r.deleteLeftovers(ctx, cluster)); err != nil {
		return result, err
	}
	result.Passed, result.SameCluster = true, cluster.ClusterID == r.Head.ClusterID
	losses, err := r.losses(ctx, topics, cluster)
	if err != nil {
		return result, err
	}
	for _, t := range topics {
		s := &Sample{Topic: t.Name}
		if err := r.drill(ctx, t, s, result.SameCluster); err != nil {
			return result, fmt.Errorf("topic %s: %w", t.Name, err)
		}
		s.Problems = append(slices.DeleteFunc(s.Problems, func(p string) bool { return slices.Contains(losses[t.Name], p) }), losses[t.Name]...)
		result.Samples, result.Passed = append(result.Samples, s), result.Passed && len(s.Problems) == 0
	}
	result.estimate(active(r.Head))
	return result, nil
}

// losses returns the topics' losses, which a sample of the newest records does not show.
func (r Request) losses(ctx context.Context, topics []*archive.Topic, cluster *client.Metadata) (map[string][]string, error) {
	check := audit.Request{Archive: r.Archive, Head: r.Head, Live: r.Client, NextHead: r.NextHead, Now: r.Now}
	var sources []*client.Topic
	for _, t := range topics {
		if source := cluster.Topics[t.Name]; source != nil && cluster.ClusterID == r.Head.ClusterID {
			sources = append(sources, source)
		}
	}
	losses, err := check.Uncopied(ctx, r.Head, sources...)
	for i := 0; err == nil && i < len(topics); i++ {
		var stored []string
		stored, err = check.Losses(ctx, topics[i])
		losses[topics[i].Name] = append(stored, losses[topics[i].Name]...)
	}
	return losses, err
}

func (r Request) drill(ctx context.Context, t *archive.Topic, s *Sample, compare bool) (err error) {
	if t, err = r.tail(ctx, t); err != nil {
		return err
	}
	head, target := *r.Head, r.temporaryName()
	head.Topics, s.Bytes = []*archive.Topic{t}, t.Bytes-t.ExpiredBytes
	err = r.restore(ctx, &head, target, s)
	if refusal, ok := errors.AsType[*restore.Refusal](err); ok {
		s.Problems, err, compare = []string{refusal.Cause}, nil, false
	}
	if err = errors.Join(err, r.delete(ctx, target)); err != nil || !compare {
		return err
	}
	return r.compare(ctx, &head, s)
}

// restore omits the groups, because committing their offsets would change them.
func (r Request) restore(ctx context.Context, head *archive.Checkpoint, target string, s *Sample) error {
	request := restore.Request{
		Archive: r.Archive, Head: head, Damaged: r.Damaged, Client: r.Client, Now: r.Now,
		Topics: []string{s.Topic}, Rename: map[string]string{s.Topic: target}, NoGroups: true,
	}
	began := r.Now()
	plan, err := request.Plan(ctx)
	if err != nil {
		return err
	}
	var prepared time.Time
	err = request.Run(ctx, plan, func(_ *restore.Topic, done float64) {
		if prepared.IsZero() {
			prepared = r.Now()
		}
		s.transfer = r.Now().Sub(prepared)
		r.Progress(fmt.Sprintf("restoring a sample of %s: %.0f%%", s.Topic, 100*done))
	})
	s.Records, s.Seconds = plan[0].Records, r.Now().Sub(began).Seconds()
	return err
}

// compare compares the source with the sample's segments, which the restore has compared with the temporary topic. Only the
// segments have the source's offsets, which tell a compacted record from a lost one.
func (r Request) compare(ctx context.Context, head *archive.Checkpoint, s *Sample) error {
	result, err := audit.Request{
		Archive: r.Archive, Head: head, Topics: []string{regexp.QuoteMeta(s.Topic)}, Live: r.Client, StaleBefore: r.StaleBefore, Progress: r.Progress,
	}.Run(ctx)
	s.Problems = result.Problems
	for _, t := range result.Topics {
		s.Compared, s.Problems = t.Compared, append(s.Problems, t.Problems...)
	}
	if s.Compared > s.Records {
		s.Problems = append(s.Problems, fmt.Sprintf("only %d of the source's %d records were restored", s.Records, s.Compared))
	}
	return err
}

// estimate adds the time for preparing each topic to the time for the bytes.
func (r *Result) estimate(all []*archive.Topic) {
	var bytes, transfer, overhead float64
	for _, s := range r.Samples {
		bytes, transfer, overhead = bytes+float64(s.Bytes), transfer+s.transfer.Seconds(), overhead+s.Seconds-s.transfer.Seconds()
	}
	for _, t := range all {
		r.TotalBytes += t.Bytes - t.ExpiredBytes
	}
	if r.Passed && bytes > 0 && transfer > 0 {
		r.BytesPerSecond = int64(bytes / transfer)
		r.EstimatedSeconds = transfer*float64(r.TotalBytes)/bytes + overhead*float64(len(all))/float64(len(r.Samples))
	}
}
