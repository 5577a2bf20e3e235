package mirror

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"
	"golang.org/x/sync/errgroup"

	"weir/provision/connect/lag"
	"weir/provision/kafka/data/logcompare"
)

const (
	// concurrentPartitions bounds the memory, which is about 20 MB for each.
	concurrentPartitions = 3
	// attempts limits the restarts of a partition whose retention overtakes the comparison.
	attempts = 3
)

// Comparison compares the records of one or more mirrors, and remembers up to where each partition was equal.
type Comparison struct {
	mu       sync.Mutex
	report   func(Progress)
	progress Progress
	// compared is indexed by [observation.resumeKey].
	compared map[string]comparedPart
	// loaded is the path that was passed to Load.
	loaded string
}

// Progress counts the partitions of a comparison, and the uncompressed bytes that it has read from the source.
type Progress struct {
	Done, Total int
	Bytes       int64
}

// NewComparison returns a comparison that calls report after each fetch, from one goroutine at a time.
func NewComparison(report func(Progress)) *Comparison {
	return &Comparison{report: report, compared: map[string]comparedPart{}}
}

func (c *Comparison) advance(by Progress) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.progress = Progress{c.progress.Done + by.Done, c.progress.Total + by.Total, c.progress.Bytes + by.Bytes}
	c.report(c.progress)
}

// meteredLog reports its reads as progress.
type meteredLog struct {
	logcompare.Log
	comparison *Comparison
}

func (l meteredLog) Read(ctx context.Context, from, until int64) ([]logcompare.Record, int64, error) {
	records, next, err := l.Log.Read(ctx, from, until)
	var read Progress
	for i := range records {
		read.Bytes += int64(records[i].Size)
	}
	l.comparison.advance(read)
	return records, next, err
}

func (c *Comparison) metered(logs pair) pair {
	logs.source.Log = meteredLog{logs.source.Log, c}
	return logs
}

// topics compares the given partitions. The records after their ranges need not have been copied.
func (c *Comparison) topics(ctx context.Context, o observation, required map[lag.Partition]lag.Range, since time.Time) ([]VerifiedTopic, error) {
	partitions := slices.SortedFunc(maps.Keys(required), lag.Partition.Compare)
	results := make([]logcompare.Result, len(partitions))
	c.advance(Progress{Total: len(partitions)})
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(concurrentPartitions)
	for i, p := range partitions {
		group.Go(func() (err error) {
			results[i], err = c.partition(ctx, o, p, required[p].End, since)
			c.advance(Progress{Done: 1})
			return err
		})
	}
	topics, err := []VerifiedTopic{}, group.Wait()
	for i, p := range partitions {
		if i == 0 || p.Topic != partitions[i-1].Topic {
			topics = append(topics, VerifiedTopic{Name: p.Topic, Compacted: o.source.topics[p.Topic].settings.compacts(), Blocked: o.fault(p.Topic) != "", Differences: []string{}})
		}
		t, r := &topics[len(topics)-1], results[i]
		t.Records, t.Bytes, t.Resumed = t.Records+r.Records, t.Bytes+r.Bytes, t.Resumed || r.Resumed
		if difference := o.describe(p, r); difference != "" {
			t.Differences = append(t.Differences, difference)
		}
	}
	return topics, err
}

// partition starts again if retention has deleted records since the observation, which may be hours old.
func (c *Comparison) partition(ctx context.Context, o observation, p lag.Partition, required int64, since time.Time) (r logcompare.Result, err error) {
	marks := c.marks(o, p)
	for range attempts {
		var logs pair
		if logs, err = o.retainedPair(ctx, p); err != nil {
			break
		}
		if logs.Required, logs.Marks = required, marks; !since.IsZero() {
			logs.Since, logs.RetainedSince = max(logs.Since, since.UnixMilli()), 0
		}
		r, err = c.metered(logs).compare(ctx)
		if c.remember(o, p, r.Marks); !errors.Is(err, sarama.ErrOffsetOutOfRange) {
			break
		}
		var targetErr, sourceErr error
		same := func(name string) bool { return name == p.Topic }
		o.target.ranges, targetErr = lag.Ranges(o.target.client, same)
		o.source.ranges, sourceErr = lag.Ranges(o.source.client, same)
		if o.now = time.Now(); targetErr != nil || sourceErr != nil {
			return r, errors.Join(targetErr, sourceErr)
		}
	}
	return r, err
}
