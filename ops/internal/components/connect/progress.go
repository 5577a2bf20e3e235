package connect

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/IBM/sarama"

	"weir/ops/internal/components/descriptor"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/connect/connector"
	"weir/provision/connect/lag"
	"weir/provision/connect/mirror"
	"weir/provision/connect/rest"
	"weir/provision/message/phrase"
)

// shownTopics limits the topics in a finding.
const shownTopics = 5

// reader is a connector whose input is Kafka topics: a sink, or the connector that copies a mirror's records. Its
// state is RUNNING even if it reads nothing, for example because an ACL is missing.
type reader struct {
	name      string
	input     sarama.Client
	selected  func(topic string) bool
	positions func([]rest.Offset) lag.Positions

	// first holds the positions at the start of the check, and waiting holds the topics that had unread records then
	// and in which the connector has not moved since.
	first   lag.Positions
	waiting map[string]int64
}

// checkProgress checks the offsets and the database connections of the running connectors. It returns the latest view.
func checkProgress(ctx context.Context, c descriptor.Checker, workers *rest.Client, v rest.View) rest.View {
	var readers []*reader
	for _, one := range v.Connectors {
		if one.Failure() != "" || slices.ContainsFunc(one.Instances(), func(i rest.Task) bool { return i.Moving() }) {
			continue // already reported
		}
		r, err := readerOf(ctx, c, workers, v, one)
		if r != nil {
			if connector.IsMirror(r.name) { // a sink's input is the session's client
				defer r.input.Close()
			}
			if err = r.start(ctx, c, workers); err == nil {
				readers = append(readers, r)
			}
		}
		if err != nil {
			c.Fail(finding(one.Name, "a readable input and offsets", "connector %s: %v", one.Name, err))
		}
	}
	sources := watchSources(v)
	c.Fail(c.Settle(ctx, progressGrace, func() []report.Finding {
		all := sources.poll(ctx, workers)
		for _, r := range readers {
			all = append(all, r.poll(ctx, workers)...)
		}
		return all
	})...)
	c.Fail(unmeasured(sources.view)...)
	return sources.view
}

// readerOf returns nil for a connector whose lag cannot be measured, and warns about what can be seen instead.
func readerOf(ctx context.Context, c descriptor.Checker, workers *rest.Client, v rest.View, one rest.Connector) (*reader, error) {
	switch {
	case one.State != rest.Running:
		c.Warn(fmt.Sprintf("connector %s is %s; resume it with `ops connector resume %[1]s`", one.Name, one.State))
		return nil, nil
	case connector.IsMirror(one.Name):
		return mirrorReader(ctx, c, workers, v, one.Name)
	case one.Type == "sink" && one.Config["consumer.override.auto.offset.reset"] != "latest":
		input, err := c.Session().Client(ctx)
		if err != nil {
			return nil, err
		}
		return &reader{name: one.Name, input: input, selected: connector.SinkFilter(one.Config), positions: lag.SinkPositions}, nil
	}
	offsets, err := workers.Offsets(ctx, one.Name)
	if err == nil && len(offsets) == 0 {
		c.Warn(fmt.Sprintf("connector %s has not committed an offset yet, so it may not be receiving any data", one.Name))
	}
	return nil, err
}

func mirrorReader(ctx context.Context, c descriptor.Checker, workers *rest.Client, v rest.View, name string) (*reader, error) {
	declared, err := ReadDeclarations(ctx, workers, v)
	for _, m := range declared.Mirrors() {
		if m.TopicsConnector() != name {
			continue
		}
		input, err := declared.OpenSource(ctx, m)
		if err != nil {
			return nil, err
		}
		checkCopies(ctx, c, m, mirror.Clusters{Source: input, Workers: workers})
		return &reader{name: name, input: input, selected: m.TopicFilter(), positions: lag.MirrorPositions}, nil
	}
	return nil, err
}

// checkCopies finds a mirror's topics that are blocked or have a gap, which may have no unread records.
func checkCopies(ctx context.Context, c descriptor.Checker, m connector.Mirror, clusters mirror.Clusters) {
	var faults []string
	var err error
	if clusters.Target, err = c.Session().Client(ctx); err == nil {
		faults, err = mirror.Faults(ctx, m, clusters)
	}
	if err != nil {
		faults = []string{err.Error()}
	}
	for _, fault := range faults[:min(shownTopics, len(faults))] {
		c.Fail(report.Finding{Found: "mirror " + m.Name + ": " + fault, Expected: "complete copies", Next: "`ops mirror status " + m.Name + "`"})
	}
}

func (r *reader) start(ctx context.Context, c descriptor.Checker, workers *rest.Client) error {
	offsets, err := workers.Offsets(ctx, r.name)
	if err != nil {
		return err
	}
	ranges, err := lag.Ranges(r.input, r.selected)
	if err != nil {
		return err
	}
	if len(ranges) == 0 {
		c.Warn(fmt.Sprintf("connector %s has no input: its topics do not exist, or it may not describe them", r.name))
	}
	r.first = r.positions(offsets)
	r.waiting, err = lag.ByTopic(r.input, ranges, r.first)
	maps.DeleteFunc(r.waiting, func(_ string, unread int64) bool { return unread == 0 })
	c.Note("%s: %s with unread records", r.name, phrase.Count(len(r.waiting), "topic"))
	return err
}

// poll returns a finding while there are topics in which the connector has not moved.
func (r *reader) poll(ctx context.Context, workers *rest.Client) []report.Finding {
	if len(r.waiting) == 0 {
		return nil
	}
	offsets, err := workers.Offsets(ctx, r.name)
	if err != nil {
		return []report.Finding{finding(r.name, "the committed offsets", "connector %s: %v", r.name, err)}
	}
	for p, position := range r.positions(offsets) {
		if position != r.first[p] {
			delete(r.waiting, p.Topic)
		}
	}
	var stuck []string
	for _, topic := range slices.Sorted(maps.Keys(r.waiting)) {
		stuck = append(stuck, fmt.Sprintf("%s (lag %d)", topic, r.waiting[topic]))
	}
	if len(stuck) == 0 {
		return nil
	}
	return []report.Finding{finding(r.name, "advancing offsets", "connector %s is RUNNING but commits no offsets for %s", r.name, phrase.JoinTruncated(stuck, shownTopics))}
}
