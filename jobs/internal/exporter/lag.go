package exporter

import (
	"context"
	"maps"
	"net"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/groups"
	"weir/jobs/kafkaclient"
	"weir/provision/kafka/client/rawrequest"
)

type partition = rawrequest.Partition

// groupPartition identifies a group's position in a partition.
type groupPartition struct {
	group string
	partition
}

// groups returns all groups that the reachable brokers coordinate, active or not.
func (w *watcher) groups(alive []*broker, metadata *sarama.MetadataResponse) []groups.Group {
	if !w.config.Version.IsAtLeast(sarama.V0_11_0_0) {
		return nil
	}
	c := groups.Cluster{
		Brokers: map[int32]string{}, Topics: map[string]int32{}, ClientID: w.config.ClientID, Timeout: requestTimeout,
		Dial: func(_ context.Context, address string) (net.Conn, error) { return kafkaclient.Dial(address, w.config) },
	}
	for i, b := range alive {
		if b.id >= 0 {
			c.Brokers[b.id] = b.Is
		} else { // its groups can be read without its ID
			c.Brokers[int32(-1-i)] = b.Is
		}
	}
	for _, t := range metadata.Topics {
		c.Topics[t.Name] = int32(len(t.Partitions))
	}
	ctx, cancel := context.WithTimeout(context.Background(), maxPollTime)
	defer cancel()
	all, _ := c.ReadAll(ctx) // weir_broker_up reports a broker that does not respond
	return all
}

// logs returns the offsets of the partitions whose leaders respond.
func (w *watcher) logs(alive []*broker, led map[int32][]partition) map[partition]rawrequest.Log {
	if w.settings.Version.IsLegacy() {
		return nil
	}
	all := map[partition]rawrequest.Log{}
	for _, logs := range queryAll(w, alive, func(b *broker, conn *sarama.Broker) (map[partition]rawrequest.Log, error) {
		logs, _, err := rawrequest.Logs(conn, w.config.Version, led[b.id])
		return logs, err
	}) {
		maps.Copy(all, logs)
	}
	return all
}

// lags sums up the lag of each group by topic, in order, and estimates its age.
func (w *watcher) lags(now time.Time, found []groups.Group) (all []Lag) {
	newest := map[partition]int64{}
	for _, g := range found {
		for _, p := range g.Partitions {
			if p.Latest >= 0 {
				newest[p.Partition] = p.Latest
			}
		}
	}
	w.recordEndOffsets(now, newest)
	w.pruneNext(newest)
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	assignedAt := map[groupPartition]int64{}
	for _, g := range found {
		for _, p := range g.Partitions {
			if g.Err != nil || p.Latest < 0 || p.Unsubscribed || p.Topic == kafkaclient.CheckTopic {
				continue
			}
			if last := len(all) - 1; last < 0 || all[last].Group != g.Name || all[last].Topic != p.Topic {
				all = append(all, Lag{Group: g.Name, Topic: p.Topic})
			}
			from := p.Position()
			if key := (groupPartition{g.Name, p.Partition}); p.Committed < 0 && p.Member != nil {
				// A consumer that starts at the end may commit nothing until a record arrives, so older records have no age.
				end, seen := w.assignedAt[key]
				if !seen {
					end = p.Latest
				}
				assignedAt[key], from = end, max(from, end)
			}
			if p.Lag > 0 {
				markers, age := w.unread(ctx, now, offsetRange{p.Partition, from, p.Latest})
				lag := &all[len(all)-1]
				lag.Records, lag.OldestAge = lag.Records+max(0, p.Lag-markers), max(lag.OldestAge, age)
			}
		}
	}
	w.assignedAt = assignedAt
	return all
}
