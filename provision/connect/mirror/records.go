package mirror

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"weir/provision/connect/lag"
	"weir/provision/logcompare"
)

const (
	// sampleRecords is the number of records that must match at the start of a partition, and at a group's offset.
	sampleRecords = 10
	// sampleBytes and groupBytes limit the bytes that one check reads from each log, so that it takes about as long for any topic.
	sampleBytes, groupBytes = 8 << 20, 64 << 20
	// concurrentSamples hides the latency of a distant source.
	concurrentSamples = 8
)

// pair is a partition in both clusters, with the differences that their settings explain.
type pair struct {
	source, copied logcompare.Range
	logcompare.Options
}

func (o observation) pair(p lag.Partition) pair {
	seed, source, target := maphash.MakeSeed(), o.source.ranges[p], o.target.ranges[p]
	there, here := o.source.topics[p.Topic].settings, o.target.topics[p.Topic].settings
	options := logcompare.Options{
		Compacted: there.compacts(), Required: source.End, Shared: o.shared(p.Topic), IgnoreTime: here.value("message.timestamp.type") == "LogAppendTime",
	}
	if target.Start > 0 { // the copy may have deleted what the source is about to delete
		if age := there.retention("retention.ms"); age != unlimited {
			options.Since = max(0, o.now.UnixMilli()-age)
		}
		options.TrimmedBySize = there.retention("retention.bytes") != unlimited && here.retention("retention.bytes") >= there.retention("retention.bytes")
	}
	return pair{
		logcompare.Range{Log: lag.NewLog(o.source.client, p, seed), Start: source.Start, End: source.End},
		logcompare.Range{Log: lag.NewLog(o.target.client, p, seed), Start: target.Start, End: target.End}, options,
	}
}

func (c pair) compare(ctx context.Context) (logcompare.Result, error) {
	return logcompare.Compare(ctx, c.source, c.copied, c.Options)
}

// checkRecords compares the first and last records of each partition, and the records that each group reads next.
func (s *Status) checkRecords(ctx context.Context, o observation, unread []groupOffset) error {
	if o.Config["transforms"] != "" {
		s.block("the mirror has transforms, so its copies cannot be compared with the source")
		return nil
	}
	var mu sync.Mutex
	var problems []string
	checks, ctx := errgroup.WithContext(ctx)
	checks.SetLimit(concurrentSamples)
	run := func(check func() (string, error)) {
		checks.Go(func() error {
			problem, err := check()
			mu.Lock()
			defer mu.Unlock()
			if problem != "" {
				problems = append(problems, problem)
			}
			return err
		})
	}
	for _, p := range slices.SortedFunc(maps.Keys(o.source.ranges), lag.Partition.Compare) {
		run(func() (string, error) { return o.checkEnds(ctx, p) })
	}
	for _, g := range unread {
		run(func() (string, error) { return o.checkGroup(ctx, g) })
	}
	err := checks.Wait()
	s.blockEach(problems)
	return err
}

// checkEnds finds a copy that has lost its oldest records or is about to, and one that does not end like the source.
// A sample that is undecided blocks nothing, because the topic ids and the gaps have been checked.
func (o observation) checkEnds(ctx context.Context, p lag.Partition) (string, error) {
	head := o.pair(p)
	if problem, err := o.checkRetention(ctx, p, head.source); problem != "" || err != nil {
		return problem, err
	}
	head.Sample, head.Budget, head.Shared = sampleRecords, sampleBytes, true
	r, err := head.compare(ctx)
	if r.Missing == nil && decided(err) == nil {
		r, err = o.compareLast(ctx, p)
	}
	return o.describe(p, r), decided(err)
}

// decided ignores the error of a sample that reached its limit.
func decided(err error) error {
	if errors.Is(err, logcompare.ErrUndecided) {
		return nil
	}
	return err
}

// compareLast checks that the copy ends with the last record that was copied. Earlier duplicates lose nothing.
func (o observation) compareLast(ctx context.Context, p lag.Partition) (logcompare.Result, error) {
	c := o.pair(p)
	compacted := c.Compacted // compaction removes a log's last record only if it is a tombstone
	c.Budget, c.Compacted, c.source.Start = sampleBytes, false, max(c.source.Start, o.copied[p]-1)
	r, err := c.compare(ctx)
	if compacted && r.Missing != nil && r.Missing.Tombstone {
		r.Missing = nil
	}
	for err == nil && r.Extra != nil && r.Extra.Offset > c.copied.Start {
		c.copied.Start = r.Extra.Offset
		again, err := c.compare(ctx)
		if again.Missing != nil {
			break
		}
		if r = again; err != nil {
			return r, err
		}
	}
	return r, err
}

// checkRetention finds a copy that may delete records which the source keeps.
func (o observation) checkRetention(ctx context.Context, p lag.Partition, source logcompare.Range) (string, error) {
	const key = "retention.ms"
	there, here := o.source.topics[p.Topic].settings, o.target.topics[p.Topic].settings
	if here.retention(key) >= there.retention(key) {
		return "", nil
	}
	oldest, err := source.First(ctx)
	if oldest == nil || o.now.UnixMilli()-oldest.Time < here.retention(key) {
		return "", err
	}
	return fmt.Sprintf("topic %s has %s=%d in this cluster, so it deletes records that the source keeps; raise it", p.Topic, key, here.retention(key)), nil
}

// describe returns the difference in a result, or "".
func (o observation) describe(p lag.Partition, r logcompare.Result) string {
	switch {
	case r.Missing != nil:
		return fmt.Sprintf("the record at offset %d of %s in the source is missing from the copy; %s", r.Missing.Offset, p, o.recopyHint(p.Topic))
	case r.Extra != nil:
		return fmt.Sprintf("the record at offset %d of %s in this cluster is a duplicate, or was not written by the mirror (docs/mirrors.md#one-writer-per-topic)", r.Extra.Offset, p)
	}
	return ""
}

// checkGroup checks that the records which a group would read next in the source follow its offset in this cluster.
// MirrorMaker never moves an offset backwards, so a group stays ahead if it has run here, or was rewound in the source.
func (o observation) checkGroup(ctx context.Context, g groupOffset) (string, error) {
	c := o.pair(g.Partition)
	if g.target <= c.copied.Start {
		return "", nil
	}
	c.source.Start, c.copied.Start = max(c.source.Start, g.source), g.target
	c.Sample, c.Budget, c.Shared, c.Since, c.TrimmedBySize = sampleRecords, groupBytes, true, 0, false
	switch r, err := c.compare(ctx); {
	case errors.Is(err, logcompare.ErrUndecided):
		return fmt.Sprintf("the record that %s reads next in %s was not found near its offset in this cluster; let the group catch up in the source", g.group, g.Partition), nil
	case r.Missing != nil:
		return fmt.Sprintf("offsets of %s in this cluster are ahead of the source in %s, so it would skip records; run %s", g.group, g.Topic, resetHint(g.group, g.Topic)), nil
	default:
		return "", err
	}
}
