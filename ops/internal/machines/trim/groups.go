package trim

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"time"

	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/group"
	"weir/ops/internal/topics/topic"
	"weir/ops/internal/ui/table"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka/cluster"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

const (
	// planGroupsTimeout limits the delay of a plan during an outage, when some coordinators may not respond.
	planGroupsTimeout = 10 * time.Second
	// loadGroupsTimeout allows the coordinators to load the committed offsets after they have started.
	loadGroupsTimeout = time.Minute
)

const skipsRecords = "a consumer with auto.offset.reset=latest, the default, then skips the kept records too"

// consumers describes the consumer groups, and the first offset of each partition of one topic.
type consumers struct {
	topic  string
	groups []group.Description
	first  map[int32]int64
}

// queryConsumers returns the groups that it could read, with an error if there may be others.
func queryConsumers(ctx context.Context, s *opsconn.Session, name string) (consumers, error) {
	c := consumers{topic: name, first: map[int32]int64{}}
	view, err := s.View(ctx)
	if err != nil {
		return c, err
	}
	// The brokers silently omit the groups of an offsets partition that has no leader, or whose leader is changing.
	partitions := view.With(func(p cluster.Partition) bool { return p.Topic == name || p.Topic == "__consumer_offsets" })
	first, failed := topic.Offsets(ctx, s, view, partitions, topic.Earliest)
	for _, p := range view.Of(name) {
		c.first[p.ID] = first[p.Key()]
	}
	var problems []string
	c.groups, problems, err = group.DescribeLag(ctx, s, nil)
	switch {
	case err != nil:
	case len(failed) > 0:
		err = fmt.Errorf("%s did not respond", phrase.Count(len(failed), "partition"))
	case len(problems) > 0:
		err = errors.New(table.Clean(problems[0]))
	}
	return c, err
}

// position counts the partitions on which a group has a committed offset, and those on which it is before the first offset. A share
// group has neither, because the brokers advance its position.
func (c consumers) position(g group.Description) (committed, behind int) {
	for _, p := range g.Partitions {
		if p.Topic == c.topic && p.Committed >= 0 && g.Type != group.Share {
			if committed++; p.Committed < c.first[p.ID] {
				behind++
			}
		}
	}
	return committed, behind
}

// GroupWarning describes the effect of the plan on the consumer groups, or is empty if it affects none.
func (p Plan) GroupWarning(ctx context.Context, s *opsconn.Session) string {
	ctx, cancel := timeout.Limit(ctx, planGroupsTimeout)
	defer cancel()
	c, err := queryConsumers(ctx, s, p.Topic)
	return p.groupWarning(c, err == nil)
}

func (p Plan) groupWarning(c consumers, complete bool) string {
	c.first = maps.Clone(c.first)
	for _, l := range p.losses() {
		if id, err := strconv.ParseInt(strings.TrimPrefix(l.partition, p.Topic+"-"), 10, 32); err == nil {
			c.first[int32(id)] = l.kept
		}
	}
	var names []string
	for _, g := range c.groups {
		if _, behind := c.position(g); behind > 0 {
			names = append(names, table.Clean(g.Name))
		}
	}
	var found string
	switch {
	case len(names) == 0 && complete:
		return ""
	case len(names) == 0:
		found = "the consumer groups cannot be read until the brokers run, and any of them may be behind the cut"
	case complete:
		found = "these consumer groups are behind the cut: " + strings.Join(names, ", ")
	default:
		found = "these consumer groups are behind the cut, and others may be that cannot be read until the brokers run: " + strings.Join(names, ", ")
	}
	return found + "; " + skipsRecords + "\n" + hint.Line("stop the consumers of topic "+p.Topic+" first; once the brokers run, this command prints the reset for each group that needs one")
}

// GroupResets returns a warning, with its command, for each group that is behind the start of a topic. If deleted is true, it also
// names the active groups, whose consumers may have skipped ahead already. It needs running brokers.
func GroupResets(ctx context.Context, s *opsconn.Session, name string, deleted bool) []string {
	var c consumers
	err := rollout.Wait(ctx, timeout.Scaled(ctx, loadGroupsTimeout), func(ctx context.Context) error {
		now, err := queryConsumers(ctx, s, name)
		if err == nil || len(now.groups) >= len(c.groups) {
			c = now
		}
		return err
	}, nil)
	warnings := c.resets(deleted)
	if err != nil {
		warnings = append(warnings, fmt.Sprintf("cannot check all consumer groups: %v\n%s", err, hint.Line("run the same command again before you start the consumers")))
	}
	return warnings
}

func (c consumers) resets(deleted bool) (warnings []string) {
	for _, g := range c.groups {
		shown, argument := g.Name, remote.Argument(g.Name, "GROUP")
		if argument == "GROUP" {
			shown = remote.QuoteText(shown)
		}
		// A shift moves only the offsets that are out of range, whereas --to-earliest rewinds every partition. With --topic, it
		// needs a committed offset on each partition.
		reset, only := "`ops group reset "+argument, " --topic "+c.topic
		switch committed, behind := c.position(g); {
		case behind > 0:
			if committed < len(c.first) {
				only = ""
			}
			warnings = append(warnings, fmt.Sprintf("group %s is behind the start of %s of topic %s; %s\n%s", shown, phrase.Count(behind, "partition"), c.topic, skipsRecords,
				hint.Line("while its consumers are stopped, move it to the first kept records with "+reset+only+" --shift=0`")))
		case committed > 0 && deleted && g.Live():
			warnings = append(warnings, fmt.Sprintf("group %s is active; if it was behind the cut, it may have skipped the kept records already\n%s", shown,
				hint.Line("to read all kept records again, stop its consumers and run "+reset+only+" --to-earliest`")))
		}
	}
	return warnings
}
