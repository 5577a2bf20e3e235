package rebuild

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/throttle"
	"weir/provision/kafka/procedure"
)

// replica is an entry of a topic's throttled followers.
type replica struct{ partition, broker int32 }

// list is the part of a topic's throttled followers that belongs to rebuilds, such as "2147483647:0,0:3,1:3".
type list struct {
	// rate follows the marker. Earlier versions kept the value of [adminapi.RebuildRate] there; otherwise it is 0.
	rate     int64
	replicas []replica
}

func parseList(text string) (l list) {
	entries := strings.Split(strings.ReplaceAll(text, " ", ""), ",")
	l.rate, _ = strconv.ParseInt(strings.TrimPrefix(entries[0], adminapi.RebuildMarker), 10, 32)
	for _, entry := range entries[1:] {
		var r replica
		if _, err := fmt.Sscanf(entry, "%d:%d", &r.partition, &r.broker); err == nil {
			l.replicas = append(l.replicas, r)
		}
	}
	return l
}

func (l list) String() string {
	entries := []string{fmt.Sprint(adminapi.RebuildMarker, l.rate)}
	for _, r := range l.replicas {
		entries = append(entries, fmt.Sprint(r.partition, ":", r.broker))
	}
	return strings.Join(entries, ",")
}

// record holds the rebuilds' part of the throttled followers, by topic.
type record map[string]string

func recordOf(v cluster.View) record {
	r := record{}
	for name, t := range v.Topics {
		r.add(name, t.ThrottledFollowers)
	}
	return r
}

func (r record) add(topic, followers string) {
	if _, ours := adminapi.SplitReplicas(followers); ours != "" {
		r[topic] = ours
	}
}

// brokers returns the sorted IDs of the brokers that are throttled or demoted for a rebuild.
func (r record) brokers(demotions []cluster.Demotion) (ids []int32) {
	for _, text := range r {
		for _, one := range parseList(text).replicas {
			ids = append(ids, one.broker)
		}
	}
	for _, d := range demotions {
		if d.Kind == cluster.Rebuild {
			ids = append(ids, d.Broker)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// legacyRate returns the rate that an earlier version has set, in MiB/s, or 0.
func (r record) legacyRate() (rate int64) {
	for _, text := range r {
		rate = max(rate, parseList(text).rate)
	}
	return rate
}

// lists returns the parsed record.
func (r record) lists() map[string]list {
	all := map[string]list{}
	for topic, text := range r {
		all[topic] = parseList(text)
	}
	return all
}

// changes returns the throttles that turn the record into the given lists. A list without replicas is removed.
func (r record) changes(lists map[string]list) (set, remove []throttle.Throttle) {
	for _, topic := range slices.Sorted(maps.Keys(lists)) {
		t := throttle.Throttle{Topic: topic, Name: adminapi.FollowerReplicas, Value: r[topic]}
		if l := lists[topic]; len(l.replicas) == 0 {
			remove = append(remove, t)
		} else if t.Value = l.String(); t.Value != r[topic] {
			set = append(set, t)
		}
	}
	return set, remove
}

// unfinished returns the brokers that are throttled or demoted for a rebuild, according to a view from a [cluster.Admin].
func unfinished(v cluster.View) []int32 { return recordOf(v).brokers(v.Demotions) }

// Query asks one broker for the unfinished rebuilds. topics must list all topics.
func Query(b *sarama.Broker, topics []string) (found procedure.Rebuilds, err error) {
	queries := []adminapi.ConfigQuery{{Subject: adminapi.AllBrokers()}}
	for _, name := range topics {
		queries = append(queries, adminapi.ConfigQuery{Subject: adminapi.Topic(name), Names: []string{adminapi.FollowerReplicas}})
	}
	results, err := adminapi.Settings(b, queries...)
	if err != nil {
		return found, err
	}
	r := record{}
	for _, topic := range results[1:] {
		if !errors.Is(topic.Err, sarama.ErrUnknownTopicOrPartition) && topic.Err != nil {
			return found, topic.Err
		}
		r.add(topic.Subject.Name, topic.Overrides()[adminapi.FollowerReplicas])
	}
	if found.Brokers = r.brokers(cluster.DemotionsOf(results[0].Records)); len(r) > 0 || results[0].Records[adminapi.RebuildRate] != "" {
		found.Rate, _ = strconv.ParseInt(results[0].Overrides()[adminapi.FollowerRate], 10, 64)
	}
	return found, nil
}
