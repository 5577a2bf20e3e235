package mirror

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/connect/connector"
	"weir/provision/connect/lag"
	"weir/provision/fleet/rollout"
	"weir/provision/remote/timeout"
)

// Verification is the result of comparing a mirror's copies with their source.
type Verification struct {
	Name string `json:"name"`
	// Equal is true if Problems is empty and no topic differs.
	Equal bool `json:"equal"`
	// Problems lists the topics that the mirror does not copy, or that have a gap.
	Problems []string        `json:"problems"`
	Topics   []VerifiedTopic `json:"topics"`
	// Seconds is the time that reading and comparing took.
	Seconds float64 `json:"seconds"`
}

// VerifiedTopic describes the comparison of one topic.
type VerifiedTopic struct {
	Name string `json:"name"`
	// Compacted is true if only the last record of each key was compared.
	Compacted bool `json:"compacted"`
	// Blocked is true if Problems names the topic.
	Blocked bool `json:"blocked"`
	// Records and Bytes count the source's committed records that were compared, without compression.
	Records int64 `json:"records"`
	Bytes   int64 `json:"bytes"`
	// Resumed is true if the records that an earlier comparison found equal were skipped, and are not counted.
	Resumed bool `json:"resumed"`
	// Differences describes the first difference in each partition that has one.
	Differences []string `json:"differences"`
}

// Selection limits a verification.
type Selection struct {
	// Topics defaults to all of the mirror's topics, and Since to their beginning.
	Topics []string
	Since  time.Time
}

const (
	// catchUpTimeout limits the wait for the records that the source had at the start. Later, they count as missing.
	catchUpTimeout = 30 * time.Second
	// markerDelay allows for the copies' transaction markers, which may be written after the mirror's offsets are visible.
	markerDelay = time.Second
)

// Verify reads both sides of a mirror, and compares the records that the source had committed at the start.
func Verify(ctx context.Context, m connector.Mirror, c Clusters, only Selection, comparison *Comparison) (Verification, error) {
	v := Verification{Name: m.Name, Problems: []string{}, Topics: []VerifiedTopic{}}
	selected := m.TopicFilter()
	required, err := lag.Ranges(c.Source, func(name string) bool {
		return selected(name) && (len(only.Topics) == 0 || slices.Contains(only.Topics, name))
	})
	if err != nil {
		return v, err
	}
	for _, name := range only.Topics {
		if _, exists := required[lag.Partition{Topic: name}]; !exists {
			return v, fmt.Errorf("mirror %s selects no topic %q in its source", m.Name, name)
		}
	}
	o, err := observe(m, c)
	if err = errors.Join(err, comparison.invalidate(o)); err != nil {
		return v, err
	}
	copied, err := o.awaitCopies(ctx, c, required)
	if err != nil {
		return v, err
	}
	o, err = observe(m, c)
	if err = errors.Join(err, comparison.invalidate(o)); err != nil {
		return v, err
	}
	if o.copied = copied; len(only.Topics) > 0 {
		o = o.restrict(only.Topics)
	}
	for _, pattern := range unmatched(o.Topics, slices.Collect(maps.Keys(o.source.topics))) {
		v.Problems = append(v.Problems, "no topic that the mirror may describe in the source matches "+pattern)
	}
	v.Problems = append(v.Problems, o.problems()...)
	began := time.Now()
	v.Topics, err = comparison.topics(ctx, o, required, only.Since)
	v.Seconds = time.Since(began).Round(time.Millisecond).Seconds()
	v.Equal = err == nil && len(v.Problems) == 0 && !slices.ContainsFunc(v.Topics, func(t VerifiedTopic) bool { return len(t.Differences) > 0 })
	return v, err
}

// restrict returns the observation of some topics.
func (o observation) restrict(names []string) observation {
	o.Topics, o.source.topics, o.copies = nil, maps.Clone(o.source.topics), maps.Clone(o.copies)
	maps.DeleteFunc(o.source.topics, func(name string, _ topic) bool { return !slices.Contains(names, name) })
	maps.DeleteFunc(o.copies, func(name string, _ copyEntry) bool { return !slices.Contains(names, name) })
	return o
}

// awaitCopies gives the mirror time to copy the required ranges of the topics that are not blocked, and returns its offsets.
func (o observation) awaitCopies(ctx context.Context, c Clusters, required map[lag.Partition]lag.Range) (copied lag.Positions, failure error) {
	required = maps.Clone(required)
	maps.DeleteFunc(required, func(p lag.Partition, _ lag.Range) bool { return o.topicProblem(p.Topic) != "" })
	_ = rollout.Wait(ctx, timeout.Scaled(ctx, catchUpTimeout), func(context.Context) error { // the comparison reports any remaining lag
		offsets, err := c.Workers.Offsets(ctx, o.TopicsConnector())
		var lags map[string]int64
		if copied = lag.MirrorPositions(offsets); err == nil {
			lags, err = lag.ByTopic(c.Source, required, copied)
		}
		if failure = err; err != nil {
			return backoff.Permanent(err)
		} else if slices.ContainsFunc(slices.Collect(maps.Values(lags)), func(n int64) bool { return n > 0 }) {
			return errors.New("the mirror is lagging")
		}
		return nil
	}, nil)
	return copied, errors.Join(failure, timeout.Pause(ctx, markerDelay))
}
