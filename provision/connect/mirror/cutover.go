package mirror

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"
	"golang.org/x/sync/errgroup"

	"weir/provision/connect/connector"
	"weir/provision/connect/lag"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka/data/logcompare"
	"weir/provision/remote/timeout"
)

const (
	// maxRounds limits how often the partitions that changed during a comparison are compared again.
	maxRounds = 4
	// reconnectTimeout limits the retries after a comparison, during which brokers may have closed idle connections.
	reconnectTimeout = 30 * time.Second
)

// Cutover decides whether clients can move to a mirror's copies. It remembers its comparisons, so a second call
// of [Cutover.Check] reads only the changed partitions.
type Cutover struct {
	Mirror connector.Mirror
	// Status is the result of the last check.
	Status Status

	initial    Status
	comparison *Comparison
	// inspected holds the source's ranges and committed offsets at the last inspection.
	inspected side
	// equal holds the state in which each partition was equal, and complete the positions that skip no record.
	equal    map[lag.Partition]partitionState
	complete map[position]bool
}

// partitionState holds everything that invalidates the comparison of a partition when it changes.
type partitionState struct {
	identity
	sourceEnd, copyStart, copyEnd int64
}

func (o observation) state(p lag.Partition) partitionState {
	s := partitionState{o.identity(p), o.source.ranges[p].End, o.target.ranges[p].Start, o.target.ranges[p].High}
	if s.Shared { // other producers may keep writing
		s.copyEnd = 0
	}
	return s
}

// NewCutover starts from the result of [NewStatus]. If comparison is nil, the mirror is at most caught up.
func NewCutover(m connector.Mirror, initial Status, comparison *Comparison) *Cutover {
	return &Cutover{Mirror: m, Status: initial, initial: initial, comparison: comparison, equal: map[lag.Partition]partitionState{}, complete: map[position]bool{}}
}

// Check updates the status. It compares the records once nothing else blocks the cutover. The first call takes at
// least three seconds.
func (c *Cutover) Check(ctx context.Context, clusters Clusters) error {
	return c.check(ctx, func() (o observation, err error) {
		inspect := func(context.Context) error {
			c.Status = c.initial
			o, err = c.Status.inspect(ctx, c.Mirror, clusters, c.inspected)
			return err
		}
		if c.inspected.ranges == nil {
			err = inspect(ctx)
		} else {
			err = rollout.Wait(ctx, timeout.Scaled(ctx, reconnectTimeout), inspect, nil)
		}
		c.inspected = o.source
		return o, err
	})
}

// check alternates between inspecting and comparing, because a comparison can take hours. The cutover is safe once an
// inspection finds nothing that has not been compared.
func (c *Cutover) check(ctx context.Context, inspect func() (observation, error)) error {
	for round := 0; ; round++ {
		o, err := inspect()
		if c.comparison != nil {
			err = errors.Join(err, c.comparison.invalidate(o))
		}
		if err != nil || !c.Status.CaughtUp {
			return err
		}
		if c.checkComparable(o); len(c.Status.Blockers) > 0 {
			return nil
		}
		partitions, positions := c.pending(o)
		if c.Status.Safe = len(partitions)+len(positions) == 0; c.Status.Safe {
			return nil
		} else if round == maxRounds {
			c.Status.block("the copies or the groups' offsets kept changing during the comparison; try again")
			return nil
		}
		if err := c.comparePartitions(ctx, o, partitions); err != nil || len(c.Status.Blockers) > 0 {
			return err
		}
		if err := c.comparePositions(ctx, o, positions); err != nil || len(c.Status.Blockers) > 0 {
			return err
		}
	}
}

func (c *Cutover) checkComparable(o observation) {
	if c.comparison == nil {
		c.Status.block("the records were not compared")
		return
	} else if o.Config["transforms"] != "" {
		c.Status.block("the mirror has transforms, so its copies cannot be compared with the source")
	}
	var open []string
	for _, p := range slices.SortedFunc(maps.Keys(o.source.ranges), lag.Partition.Compare) {
		if r := o.target.ranges[p]; r.End < r.High && !o.shared(p.Topic) {
			open = append(open, p.String())
		}
	}
	c.Status.blockOn(open, "a transaction is still open in the copy of %s")
}

// pending returns the partitions and positions that have not been compared in their current state.
func (c *Cutover) pending(o observation) (map[lag.Partition]lag.Range, []position) {
	partitions := maps.Clone(o.source.ranges)
	maps.DeleteFunc(partitions, func(p lag.Partition, _ lag.Range) bool { return c.equal[p] == o.state(p) })
	maps.DeleteFunc(c.complete, func(at position, _ bool) bool { return c.equal[at.Partition].identity != o.identity(at.Partition) })
	return partitions, slices.DeleteFunc(slices.Collect(maps.Keys(o.unread)), func(at position) bool {
		return c.complete[at] || at.target <= o.target.ranges[at.Partition].Start
	})
}

func (c *Cutover) comparePartitions(ctx context.Context, o observation, partitions map[lag.Partition]lag.Range) error {
	topics, err := c.comparison.topics(ctx, o, partitions, time.Time{})
	var differences []string
	for _, t := range topics {
		differences = append(differences, t.Differences...)
	}
	if c.Status.blockEach(differences); err == nil && len(differences) == 0 {
		for p := range partitions {
			c.equal[p] = o.state(p)
		}
	}
	return err
}

// comparePositions checks that all records which a group has not read in the source follow its offset in this cluster.
func (c *Cutover) comparePositions(ctx context.Context, o observation, positions []position) error {
	results, errs := make([]logcompare.Result, len(positions)), make([]error, len(positions))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(concurrentPartitions)
	for i, at := range positions {
		group.Go(func() error {
			unread := o.pair(at.Partition)
			unread.source.Start, unread.copied.Start = max(unread.source.Start, at.source), at.target
			unread.Shared, unread.NeedsTombstones = true, true
			if results[i], errs[i] = c.comparison.metered(unread).compare(ctx); errors.Is(errs[i], sarama.ErrOffsetOutOfRange) {
				return nil // the next round has the new start of the log
			}
			return errs[i]
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	var problems []string
	for i, at := range positions {
		skipped := results[i].Missing
		if c.complete[at] = errs[i] == nil && skipped == nil; skipped != nil {
			problems = append(problems, o.describeSkipped(at, skipped)...)
		}
	}
	c.Status.blockEach(problems)
	return nil
}

// describeSkipped names the groups that would skip a record. MirrorMaker never moves an offset backwards, so a group
// stays ahead if it has run here, or was rewound in the source. A reset cannot restore a tombstone that the copy has dropped.
func (o observation) describeSkipped(at position, skipped *logcompare.Record) (problems []string) {
	for _, group := range o.unread[at] {
		problem := fmt.Sprintf("offsets of %s in this cluster are ahead of the source in %s, so it would skip records; run %s", group, at.Topic, resetHint(group, at.Topic))
		if _, inSource := o.source.groups[group][at.Partition]; !inSource {
			problem = fmt.Sprintf("offsets of %s in this cluster are ahead of the source in %s, which it has not read there, so it would skip records; "+
				"add it to groups.exclude if it belongs to this cluster, or run %s", group, at.Topic, resetHint(group, at.Topic))
		}
		if skipped.Tombstone && o.source.topics[at.Topic].settings.compacts() {
			problem = fmt.Sprintf("group %s would skip the tombstone at offset %d of %s in the source; let the group catch up there", group, skipped.Offset, at.Partition)
		}
		problems = append(problems, problem)
	}
	return problems
}
