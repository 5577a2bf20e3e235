package mirror

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/IBM/sarama"

	"weir/provision/connect/connector"
	"weir/provision/connect/lag"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/message/phrase"
	"weir/provision/remote"
)

// position holds a group's committed offsets in one partition of both clusters.
type position struct {
	lag.Partition
	source, target int64
}

// resetHint returns the command that makes a group's offsets safe. MirrorMaker then moves them forward again as far
// as it can translate them.
func resetHint(group, topic string) string {
	return fmt.Sprintf("`ops group reset %s --topic %s --to-earliest`", remote.Quote(group), topic)
}

// readGroups lists the selected groups as listGroups does, and stores the offsets of the consumer groups.
func (s *side) readGroups(selected func(string) bool) (active map[string]bool, shareGroups []string, err error) {
	if active, shareGroups, err = listGroups(s.client, selected); err != nil {
		return nil, nil, err
	}
	s.groups = map[string]lag.Positions{}
	for name := range active {
		if s.groups[name], err = committed(s.client, name, s.ranges); err != nil {
			return nil, nil, err
		}
	}
	return active, shareGroups, nil
}

// addGroups adds the selected groups that have members in the source, or offsets in the mirrored topics of either
// cluster. before holds their earlier offsets in the source. It sets the groups' offsets and o.unread in o.
func (s *Status) addGroups(o *observation, before map[string]lag.Positions) error {
	if len(o.Groups) == 0 {
		return nil
	}
	active, shareGroups, err := o.source.readGroups(o.GroupFilter())
	if err != nil {
		return fmt.Errorf("inspect the source: %w", err)
	}
	if _, _, err := o.target.readGroups(o.GroupFilter()); err != nil {
		return err
	}
	s.blockOn(unmatched(o.Groups, slices.AppendSeq(slices.Clone(shareGroups), maps.Keys(active))), "no group that the mirror may describe in the source matches %s")
	s.blockOn(shareGroups, "MirrorMaker cannot translate the state of the share groups %s; let them finish, and exclude them (docs/mirrors.md#groups)")
	skipped, err := o.skippedGroups()
	if err != nil {
		return fmt.Errorf("inspect the source: %w", err)
	}
	s.blockOn(skipped, "the default exclusions skip the groups %s, which read mirrored topics; "+
		"set groups.exclude in the mirror's config to translate or to omit their offsets (docs/mirrors.md#groups)")
	names := slices.AppendSeq(slices.Collect(maps.Keys(o.source.groups)), maps.Keys(o.target.groups))
	slices.Sort(names)
	var problems []string
	o.unread = map[position][]string{}
	for _, name := range slices.Compact(names) {
		there, here := o.source.groups[name], o.target.groups[name]
		next := o.nextOffsets(there, here)
		sourceLags, sourceErr := lags(o.source.client, o.source.ranges, next)
		targetLags, targetErr := lags(o.target.client, o.target.ranges, here)
		if err := errors.Join(sourceErr, targetErr); err != nil {
			return err
		}
		untranslated, found := o.checkOffsets(name, next, here)
		running := active[name] || !maps.Equal(before[name], there)
		if problems = append(problems, found...); len(next) > 0 || running {
			s.Groups = append(s.Groups, Group{Name: name, Active: running, SourceLag: sum(sourceLags), TargetLag: sum(targetLags), Untranslated: untranslated})
		}
		for p, n := range sourceLags {
			if offset, translated := here[p]; translated && n > 0 {
				at := position{p, next[p], offset}
				o.unread[at] = append(o.unread[at], name)
			}
		}
	}
	s.blockEach(problems)
	return nil
}

// skippedGroups returns the sorted groups that have offsets in the mirrored topics of the source, and that the mirror
// ignores although the user has not excluded them.
func (o observation) skippedGroups() (names []string, err error) {
	source := o.source // a copy, because readGroups replaces its groups
	if _, _, err := source.readGroups(o.GroupSkippedByDefault()); err != nil {
		return nil, err
	}
	for name, offsets := range source.groups {
		if len(offsets) > 0 {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names, nil
}

// nextOffsets returns a group's offsets in the source, and adds the start of each mirrored partition in which only this
// cluster has an offset. The group has read nothing there, so it must not skip anything here.
func (o observation) nextOffsets(there, here lag.Positions) lag.Positions {
	next := lag.Positions{}
	for p := range here {
		if r, mirrored := o.source.ranges[p]; mirrored && here[p] >= o.target.ranges[p].Start {
			next[p] = r.Start
		}
	}
	maps.Copy(next, there)
	return next
}

// unmatched returns the patterns that match no name. Brokers omit the topics and groups that a user may not describe.
func unmatched(patterns, names []string) []string {
	return slices.DeleteFunc(slices.Clone(patterns), func(pattern string) bool {
		return slices.ContainsFunc(names, connector.Matcher(pattern))
	})
}

// checkOffsets finds the partitions in which a group would fall back to auto.offset.reset only in this cluster.
func (o observation) checkOffsets(group string, there, here lag.Positions) (untranslated int, problems []string) {
	missing, outside := map[string][]string{}, map[string][]string{}
	for _, p := range slices.SortedFunc(maps.Keys(there), lag.Partition.Compare) {
		offset, translated := here[p]
		switch source, target := o.source.ranges[p], o.target.ranges[p]; {
		case there[p] > source.High:
			problems = append(problems, fmt.Sprintf("group %s has offset %d in %s in the source, where the log ends at %d; reset it there", group, there[p], p, source.High))
		case o.copies[p.Topic].TargetID == "" || o.topicProblem(p.Topic) != "": // a reset would not help, and the topic may be a local one
			if !translated {
				untranslated++
			}
		case !translated && there[p] >= source.Start:
			untranslated, missing[p.Topic] = untranslated+1, append(missing[p.Topic], p.String())
		case translated && (offset > target.High || offset < target.Start && there[p] >= source.Start):
			outside[p.Topic] = append(outside[p.Topic], p.String())
		}
	}
	for topic, partitions := range missing {
		problems = append(problems, fmt.Sprintf("offsets of %s have not been translated in %s; if the partition is empty or this persists, run %s",
			group, phrase.JoinTruncated(partitions, shownTopics), resetHint(group, topic)))
	}
	for topic, partitions := range outside {
		problems = append(problems, fmt.Sprintf("offsets of %s in this cluster are outside the log of %s; run %s",
			group, phrase.JoinTruncated(partitions, shownTopics), resetHint(group, topic)))
	}
	return untranslated, problems
}

// listGroups reports for each selected consumer group whether it has members, and lists the selected share groups.
func listGroups(client sarama.Client, selected func(string) bool) (active map[string]bool, shareGroups []string, _ error) {
	if err := checkCoordinators(client); err != nil {
		return nil, nil, err
	}
	active = map[string]bool{}
	for _, known := range client.Brokers() {
		b, err := client.Broker(known.ID())
		if err != nil {
			return nil, nil, err
		}
		response, err := b.ListGroups(&sarama.ListGroupsRequest{Version: 4})
		if err == nil && response.Err != sarama.ErrNoError {
			err = response.Err
		}
		if err != nil {
			return nil, nil, fmt.Errorf("list the groups on %s: %w", b.Addr(), err)
		}
		for name, protocol := range response.Groups {
			if !selected(name) {
				continue
			}
			if protocol == "share" {
				shareGroups = append(shareGroups, name)
				continue
			}
			state, err := stateOf(b, name, response.GroupsData[name].GroupState)
			if err != nil {
				return nil, nil, err
			}
			// Connect workers and Schema Registry use their groups only for coordination.
			active[name] = state != "Empty" && state != "Dead" && protocol != "connect" && protocol != "sr"
		}
	}
	slices.Sort(shareGroups)
	return active, shareGroups, nil
}

// checkCoordinators fails if a partition of the offsets topic is offline, because no broker lists its groups. A user who may not
// describe that topic cannot notice this.
func checkCoordinators(client sarama.Client) error {
	response, err := metadata(client)
	if err != nil {
		return err
	}
	for _, t := range response.Topics {
		if t.Name == "__consumer_offsets" && slices.ContainsFunc(t.Partitions, func(p *sarama.PartitionMetadata) bool { return p.Leader < 0 }) {
			return fmt.Errorf("cannot list all groups, because a partition of %s has no leader", t.Name)
		}
	}
	return nil
}

// stateOf returns the listed state of a group. Brokers before Kafka 2.6 list none, and are queried for it.
func stateOf(coordinator *sarama.Broker, group, listed string) (string, error) {
	if listed != "" {
		return listed, nil
	}
	response, err := coordinator.DescribeGroups(&sarama.DescribeGroupsRequest{Groups: []string{group}})
	if err == nil && len(response.Groups) != 1 {
		err = sarama.ErrIncompleteResponse
	}
	if err != nil {
		return "", fmt.Errorf("describe group %s: %w", group, err)
	}
	return response.Groups[0].State, nil
}

// committed returns a group's offsets in the given partitions.
func committed(client sarama.Client, group string, partitions map[lag.Partition]lag.Range) (lag.Positions, error) {
	coordinator, err := client.Coordinator(group)
	if err != nil {
		return nil, fmt.Errorf("find the coordinator of group %s: %w", group, err)
	}
	found, err := rawrequest.Committed(coordinator, sarama.V2_1_0_0, group)
	if err != nil {
		return nil, fmt.Errorf("fetch the offsets of group %s: %w", group, err)
	}
	maps.DeleteFunc(found, func(p lag.Partition, offset int64) bool { _, wanted := partitions[p]; return !wanted || offset < 0 })
	return found, nil
}

// lags returns the lag in each partition that has a position.
func lags(client sarama.Client, ranges map[lag.Partition]lag.Range, at lag.Positions) (_ map[lag.Partition]int64, err error) {
	all := map[lag.Partition]int64{}
	for p, position := range at {
		if all[p], err = lag.Of(client, p, ranges[p], position); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func sum(lags map[lag.Partition]int64) (total int64) {
	for _, n := range lags {
		total += n
	}
	return total
}
