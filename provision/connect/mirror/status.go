package mirror

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/connect/connector"
	"weir/provision/connect/lag"
	"weir/provision/connect/rest"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

// Status describes the progress of one mirror.
type Status struct {
	Name   string `json:"name"`
	Source string `json:"source"`
	// Safe is true if all records were compared, and clients can move to this cluster without skipping one. Otherwise,
	// Blockers lists the reasons.
	Safe     bool     `json:"safeToCutOver"`
	Blockers []string `json:"blockers"`
	// CaughtUp is true if nothing blocks the cutover, apart from the comparison of the records.
	CaughtUp bool `json:"caughtUp"`
	// Error explains why the lag is unknown, or why the comparison did not finish.
	Error  string  `json:"error,omitempty"`
	Topics []Topic `json:"topics"`
	Groups []Group `json:"groups"`
}

// Topic describes a mirrored topic.
type Topic struct {
	Name       string `json:"name"`
	Partitions int    `json:"partitions"`
	// Lag is the number of offsets in the source that have not been copied yet.
	Lag int64 `json:"lag"`
	// Active is true if the topic received records in the source while the status was collected, or has an open
	// transaction there.
	Active bool `json:"active"`
}

// Group describes a consumer group whose offsets are translated.
type Group struct {
	Name string `json:"name"`
	// Active is true if the group has members in the source, or moved its offsets there while the status was collected.
	Active bool `json:"active"`
	// SourceLag and TargetLag are the group's lag in the mirrored topics of each cluster. After a cutover, the group
	// reads about their difference a second time.
	SourceLag int64 `json:"sourceLag"`
	TargetLag int64 `json:"targetLag"`
	// Untranslated is the number of partitions for which the group has an offset only in the source.
	Untranslated int `json:"untranslatedPartitions"`
}

const (
	// quietPeriod is how long the source's topics must receive nothing before their producers count as stopped.
	quietPeriod = 3 * time.Second
	// commitPeriod replaces it if a group has unread records. It exceeds the default of auto.commit.interval.ms, because
	// a consumer that assigns its own partitions is visible only by its commits.
	commitPeriod = 6 * time.Second
)

// Clusters gives access to both ends of a mirror, and to the workers in between.
type Clusters struct {
	Source, Target sarama.Client
	Workers        *rest.Client
}

// NewStatus returns the status of a mirror before its clusters have been queried.
func NewStatus(m connector.Mirror, v rest.View) Status {
	s := Status{Name: m.Name, Source: m.From.Bootstrap, Blockers: []string{}, Topics: []Topic{}, Groups: []Group{}}
	for _, name := range (connector.Set{Mirrors: []connector.Mirror{m}}).Names() {
		switch c, exists := v.Connector(name); {
		case !exists:
			s.block("connector %s does not exist", name)
		case c.Failure() != "":
			s.block("connector %s has failed: %s", name, c.Failure())
		case c.State == rest.Stopped:
			s.block("connector %s is %s; repeat an interrupted recopy or reset, or run `ops connector resume %[1]s`", name, c.State)
		case c.State != rest.Running:
			s.block("connector %s is %s; run `ops connector resume %[1]s`", name, c.State)
		case !slices.Contains([]string{connector.TopicsClass, connector.GroupsClass}, c.Config[rest.ClassKey]):
			s.block("connector %s does not track topic ids or gaps yet; run `ops up`", name)
		}
	}
	return s
}

// Fail records that the clusters could not be queried.
func (s *Status) Fail(err error) {
	s.Error, s.Safe = err.Error(), false
	if s.CaughtUp {
		s.block("the comparison did not finish: %v", err)
	} else {
		s.block("the lag is unknown: %v", err)
	}
}

func (s *Status) block(format string, args ...any) {
	s.Blockers = append(s.Blockers, fmt.Sprintf(format, args...))
}

// watch returns the source's ranges and committed offsets, after waiting long enough for a running client to move them.
func watch(ctx context.Context, m connector.Mirror, source sarama.Client) (before side, err error) {
	before.client = source
	if before.ranges, err = lag.Ranges(source, m.TopicFilter()); err != nil {
		return before, err
	}
	if len(m.Groups) > 0 {
		if _, _, err = before.readGroups(m.GroupFilter()); err != nil {
			return before, fmt.Errorf("inspect the source: %w", err)
		}
	}
	return before, timeout.Pause(ctx, before.watchPeriod())
}

func (s side) watchPeriod() time.Duration {
	for _, offsets := range s.groups {
		for p, offset := range offsets {
			if offset < s.ranges[p].End {
				return commitPeriod
			}
		}
	}
	return quietPeriod
}

// inspect runs the checks that compare no records. Clients count as active if they have moved the source's offsets
// since before. If before is empty, inspect watches the source first.
func (s *Status) inspect(ctx context.Context, m connector.Mirror, c Clusters, before side) (o observation, _ error) {
	// The offsets come first: records that arrive later must count as lag, and the copies must be visible.
	offsets, err := c.Workers.Offsets(ctx, m.TopicsConnector())
	if err == nil && before.ranges == nil {
		before, err = watch(ctx, m, c.Source)
	}
	if err != nil {
		return o, err
	}
	if o, err = observe(m, c); err != nil {
		return o, err
	}
	o.copied = lag.MirrorPositions(offsets)
	lags, err := lag.ByTopic(c.Source, o.source.ranges, o.validOffsets())
	if err != nil {
		return o, err
	}
	s.addTopics(before.ranges, o.source.ranges, lags)
	s.checkTopics(o)
	if err = s.addGroups(&o, before.groups); err == nil {
		s.decide()
	}
	return o, err
}

func (s *Status) addTopics(before, now map[lag.Partition]lag.Range, lags map[string]int64) {
	topics := map[string]Topic{}
	for p, r := range now {
		t := topics[p.Topic]
		topics[p.Topic] = Topic{Name: p.Topic, Partitions: t.Partitions + 1, Lag: lags[p.Topic], Active: t.Active || r.High != before[p].High || r.High > r.End}
	}
	for _, name := range slices.Sorted(maps.Keys(topics)) {
		s.Topics = append(s.Topics, topics[name])
	}
}

// blockEach adds a reason for each of the first few items, and counts the others.
func (s *Status) blockEach(reasons []string) {
	const shown = 10
	slices.Sort(reasons)
	reasons = slices.Compact(reasons)
	s.Blockers = append(s.Blockers, reasons[:min(shown, len(reasons))]...)
	if len(reasons) > shown {
		s.block("%d more problems of this kind are not shown", len(reasons)-shown)
	}
}

func (s *Status) blockOn(names []string, format string) {
	if len(names) > 0 {
		s.block(format, phrase.JoinTruncated(names, shownTopics))
	}
}

func (s *Status) decide() {
	var lagging, written, active []string
	for _, t := range s.Topics {
		if t.Active {
			written = append(written, t.Name)
		}
		if t.Lag > 0 {
			lagging = append(lagging, t.Name)
		}
	}
	for _, g := range s.Groups {
		if g.Active {
			active = append(active, g.Name)
		}
	}
	s.blockOn(written, "producers are still writing to %s in the source, or have left a transaction open")
	s.blockOn(lagging, "records of %s have not been copied yet")
	s.blockOn(active, "consumers of %s are still running in the source")
	s.CaughtUp = len(s.Blockers) == 0
}
