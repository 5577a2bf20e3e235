package mirror

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"weir/provision/connect/connector"
	"weir/provision/connect/lag"
	"weir/provision/connect/rest"
)

// recopyHint names the section of the manual first, because the command deletes the copy.
func (o observation) recopyHint(name string) string {
	return fmt.Sprintf("see docs/mirrors.md#repair-a-copy, and then run `ops mirror recopy %s %s`", o.Name, name)
}

// checkTopics blocks the cutover for each topic whose copy cannot be complete, whatever its lag is.
func (s *Status) checkTopics(o observation) {
	s.blockOn(unmatched(o.Topics, slices.Collect(maps.Keys(o.source.topics))), "no topic that the mirror may describe in the source matches %s")
	s.blockOn(o.skipped(), "the default exclusions skip %s in the source; "+
		"set topics.exclude in the mirror's config to copy or to omit them (docs/mirrors.md#skipped-topics)")
	s.blockEach(o.problems())
	s.blockEach(o.settingProblems())
}

// skipped returns the sorted topics that the user may expect in this cluster, but that the mirror ignores.
func (o observation) skipped() (names []string) {
	isSkipped := o.SkippedByDefault()
	for _, name := range o.source.others {
		if isSkipped(name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// problems describes the topics that the mirror does not copy, or has not copied in full.
func (o observation) problems() []string {
	all := o.faults()
	for name, c := range o.copies {
		if _, exists := o.source.topics[name]; !exists && c.TargetID != "" && c.TargetID == o.target.topics[name].id {
			all = append(all, fmt.Sprintf("topic %s was deleted in the source, or the mirror may no longer describe it; remove it from the mirror's topics, or delete its copy", name))
		}
	}
	for name := range o.source.topics {
		if (o.copies[name].TargetID == "" || o.source.topics[name].partitions > o.target.topics[name].partitions) && o.topicProblem(name) == "" {
			all = append(all, fmt.Sprintf("the mirror has not started to copy all partitions of %s yet", name))
		}
	}
	slices.Sort(all)
	return all
}

// faults describes the source's topics whose copies stay incomplete until someone intervenes.
func (o observation) faults() (all []string) {
	for _, name := range slices.Sorted(maps.Keys(o.source.topics)) {
		if problem := o.fault(name); problem != "" {
			all = append(all, problem)
		}
	}
	return all
}

func (o observation) fault(name string) string {
	if problem := o.topicProblem(name); problem != "" || o.copies[name].TargetID == "" {
		return problem
	}
	return o.partitionProblem(name)
}

// validOffsets returns the mirror's offsets without the ones that refer to a deleted topic in either cluster.
func (o observation) validOffsets() lag.Positions {
	valid := maps.Clone(o.copied)
	maps.DeleteFunc(valid, func(p lag.Partition, _ int64) bool {
		c := o.copies[p.Topic]
		return c.TargetID != "" && (c.TargetID != o.target.topics[p.Topic].id || c.SourceID != "" && c.SourceID != o.source.topics[p.Topic].id)
	})
	return valid
}

// Faults describes a mirror's topics that are blocked or have a gap. It reads no records of these topics.
func Faults(ctx context.Context, m connector.Mirror, c Clusters) ([]string, error) {
	o, err := observeWithOffsets(ctx, m, c)
	if err != nil {
		return nil, err
	}
	return o.faults(), nil
}

// topicProblem compares the topic's ids with the registry itself, because the mirror may not have noticed a change yet.
func (o observation) topicProblem(name string) string {
	c, source := o.copies[name], o.source.topics[name]
	target, exists := o.target.topics[name]
	claimed := c.TargetID != ""
	switch {
	case claimed && c.SourceID != "" && c.SourceID != source.id:
		return fmt.Sprintf("topic %s was recreated in the source; %s", name, o.recopyHint(name))
	case !exists && (claimed || o.hasOffsets(name)):
		return fmt.Sprintf("the copy of %s was deleted; %s", name, o.recopyHint(name))
	case claimed && c.TargetID != target.id:
		return fmt.Sprintf("the copy of %s was deleted and created again; %s", name, o.recopyHint(name))
	case c.Problem != "":
		return fmt.Sprintf("topic %s is not copied: %s (docs/mirrors.md#blocked-topics)", name, rest.Summarize(c.Problem))
	case exists && source.partitions != target.partitions && !(c.Managed && source.partitions > target.partitions):
		return fmt.Sprintf("topic %s has %d partitions in the source and %d in this cluster", name, source.partitions, target.partitions)
	case !claimed:
		return ""
	case source.settings == nil:
		return fmt.Sprintf("the settings of %s in the source are unknown; allow DescribeConfigs for the mirror's user", name)
	case target.settings.compacts() && !source.settings.compacts():
		return fmt.Sprintf("topic %s has cleanup.policy=%s in this cluster, so it drops records that the source keeps", name, target.settings.value("cleanup.policy"))
	}
	return ""
}

func (o observation) partitionProblem(name string) string {
	for id := range int32(o.source.topics[name].partitions) {
		p := lag.Partition{Topic: name, ID: id}
		source, target := o.source.ranges[p], o.target.ranges[p]
		switch passed := max(o.copied[p], o.copies[name].Passed[id]); {
		case passed > source.High:
			return fmt.Sprintf("the mirror is at offset %d in %s, but the source's log ends at %d; %s", passed, p, source.High, o.recopyHint(name))
		case passed < source.Start && target.End > target.Start:
			return fmt.Sprintf("the source deleted the offsets %d to %d of %s before they were copied (docs/mirrors.md#gaps)", passed, source.Start-1, p)
		case target.Start < o.gaps[p].CopyEnd:
			return fmt.Sprintf("the copy of %s has a gap, because the source deleted the offsets %d to %d before they were copied; to keep the copy as it is, run `ops mirror accept-gap %s %s`",
				p, o.gaps[p].From, o.gaps[p].To-1, o.Name, name)
		}
	}
	return ""
}

func (o observation) hasOffsets(name string) bool {
	for id := range int32(o.source.topics[name].partitions) {
		if o.copied[lag.Partition{Topic: name, ID: id}] > 0 {
			return true
		}
	}
	return false
}
