package exporter

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/throughput"
	"weir/provision/wire"
)

type partition = wire.Partition

// groups returns the committed offsets of all consumer groups, active or not.
func (w *watcher) groups(alive []*broker) throughput.Commits {
	all := throughput.Commits{}
	for _, theirs := range queryAll(w, alive, func(_ *broker, conn *sarama.Broker) (throughput.Commits, error) { return groupsOf(conn, w.config) }) {
		maps.Copy(all, theirs)
	}
	return all
}

// lags computes the lag of the groups. It fetches the end offsets from the partition leaders.
func (w *watcher) lags(now time.Time, alive []*broker, metadata *sarama.MetadataResponse, groups throughput.Commits) (all []Lag) {
	read := map[partition]bool{}
	for _, offsets := range groups {
		for p := range offsets {
			read[p] = true
		}
	}
	starts, newest := w.offsets(alive, metadata, read)
	w.recordEndOffsets(now, newest)
	w.pruneNext(newest)
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	for name, offsets := range groups {
		topics := map[string]*Lag{}
		for p, offset := range offsets {
			end, known := newest[p]
			if !known {
				continue // the partition was deleted or has no leader
			}
			lag := topics[p.Topic]
			if lag == nil {
				lag = &Lag{Group: name, Topic: p.Topic}
				topics[p.Topic] = lag
			}
			offset = max(offset, starts[p]) // records deleted by retention do not count as lag
			records, age := w.unread(ctx, now, offsetRange{p, offset, end})
			lag.Records += records
			lag.OldestAge = max(lag.OldestAge, age)
		}
		for _, lag := range topics {
			all = append(all, *lag)
		}
	}
	slices.SortFunc(all, func(a, b Lag) int { return slices.Compare([]string{a.Group, a.Topic}, []string{b.Group, b.Topic}) })
	return all
}

// groupsOf returns the committed offsets of all groups that a broker coordinates. For an active group, it only
// includes the currently assigned topics.
func groupsOf(b *sarama.Broker, config *sarama.Config) (throughput.Commits, error) {
	groups, err := throughput.Committed(b, config.Version)
	if err != nil {
		return nil, err
	}
	return groups, dropUnassigned(b, groups)
}

// dropUnassigned removes the topics that an active group no longer consumes, because Kafka retains their
// offsets.
func dropUnassigned(b *sarama.Broker, groups throughput.Commits) error {
	if len(groups) == 0 {
		return nil
	}
	request := &sarama.DescribeGroupsRequest{}
	for name := range groups {
		request.Groups = append(request.Groups, name)
	}
	resp, err := b.DescribeGroups(request)
	if err != nil {
		return err
	}
	for _, g := range resp.Groups {
		reads := map[string]bool{}
		for _, m := range g.Members {
			if assigned, err := m.GetMemberAssignment(); err == nil && assigned != nil {
				for topic := range assigned.Topics {
					reads[topic] = true
				}
			}
		}
		if len(reads) == 0 {
			continue // the group is inactive, or its assignment is unknown
		}
		for p := range groups[g.GroupId] {
			if !reads[p.Topic] {
				delete(groups[g.GroupId], p)
			}
		}
	}
	return nil
}

// offsets fetches the log start and end offsets of the given partitions from their leaders.
func (w *watcher) offsets(alive []*broker, metadata *sarama.MetadataResponse, read map[partition]bool) (starts, ends map[partition]int64) {
	ledBy := map[int32][]partition{}
	for _, t := range metadata.Topics {
		for _, p := range t.Partitions {
			if at := (partition{Topic: t.Name, ID: p.ID}); read[at] {
				ledBy[p.Leader] = append(ledBy[p.Leader], at)
			}
		}
	}
	starts, ends = map[partition]int64{}, map[partition]int64{}
	for when, into := range map[int64]map[partition]int64{sarama.OffsetOldest: starts, sarama.OffsetNewest: ends} {
		for _, found := range queryAll(w, alive, func(b *broker, conn *sarama.Broker) (found map[partition]int64, err error) {
			if len(ledBy[b.id]) > 0 {
				found, _, err = wire.Offsets(conn, sarama.NewOffsetRequest(w.config.Version), ledBy[b.id], when)
			}
			return found, err
		}) {
			maps.Copy(into, found)
		}
	}
	return starts, ends
}
