package status

import (
	"maps"
	"slices"
	"strings"

	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
)

// Topic is a topic that exists or is declared.
type Topic struct {
	Name string `json:"name"`
	// Declared is true if the topic is in the inventory. Exists is true if it exists in the cluster.
	Declared bool `json:"declared"`
	Exists   bool `json:"exists"`
	// Internal is true for Kafka's internal topics.
	Internal bool   `json:"internal"`
	Error    string `json:"error,omitempty"`
	// ReplicationFactor is the smallest number of replicas of any of the topic's partitions.
	ReplicationFactor int         `json:"replicationFactor"`
	UnderReplicated   int         `json:"underReplicated"`
	Leaderless        int         `json:"leaderless"`
	Partitions        []Partition `json:"partitions"`
	// MaxReplicas is set if some partitions have more replicas than ReplicationFactor.
	MaxReplicas int `json:"maxReplicas,omitempty"`
	// NeedsAllReplicas is true if, as declared, the topic rejects acks=all writes whenever one of its brokers
	// is down, and the stack file does not ask for that behavior.
	NeedsAllReplicas bool `json:"needsAllReplicas,omitempty"`
	// Observed holds the same partitions as Partitions, in the form that the gates and the checks evaluate.
	Observed []cluster.Partition `json:"-"`
}

// Partition describes one partition and its replicas.
type Partition struct {
	ID int32 `json:"id"`
	// Leader is the ID of the leader, or -1 if there is none.
	Leader   int32   `json:"leader"`
	Replicas []int32 `json:"replicas"`
	ISR      []int32 `json:"isr"`
	// Electable lists the brokers that are eligible to lead a leaderless partition. One of them must be
	// running, with its data intact, before the partition can have a leader again.
	Electable []int32 `json:"electable,omitempty"`
	// Offline lists the replicas whose broker or log directory is offline.
	Offline []int32 `json:"offline,omitempty"`
}

// markNeedsAllReplicas marks the declared topics, and __consumer_offsets, if they reject writes whenever one of
// their brokers is down. It does not fetch configs that were set manually; package verify does.
func markNeedsAllReplicas(c inventory.Cluster, topics []Topic) []Topic {
	declared := map[string]map[string]string{"__consumer_offsets": nil}
	for _, t := range c.Topics {
		declared[t.Name] = t.Config
	}
	for i, t := range topics {
		config, known := declared[t.Name]
		is := kafka.Topic{ReplicationFactor: int16(t.ReplicationFactor), Config: config}
		topics[i].NeedsAllReplicas = known && t.Exists && is.NeedsAll(kafka.VersionOrDefault(c.Kafka.Version), c.Kafka.MinInsyncReplicas) && !c.MeantToNeedAll(t.Name)
	}
	return topics
}

// topicsOf merges the declared topics with the topics of a view, and sorts them by name.
func topicsOf(declared []inventory.Topic, view cluster.View, electableKnown bool) []Topic {
	byName, partitions := map[string]Topic{}, view.ByTopic()
	for name, found := range view.Topics {
		t := Topic{Name: name, Exists: true, Internal: found.Internal, Partitions: []Partition{}, Observed: partitions[name]}
		if found.Err != nil {
			t.Error = found.Err.Error()
		}
		t.ReplicationFactor, t.UnderReplicated, t.Leaderless = cluster.Tally(t.Observed)
		t.MaxReplicas = cluster.MaxReplicas(t.Observed)
		for _, p := range t.Observed {
			one := Partition{ID: p.ID, Leader: p.Leader, Replicas: p.Replicas, ISR: slices.Clone(p.ISR), Offline: p.OfflineReplicas}
			if slices.Sort(one.ISR); p.Offline() && electableKnown {
				one.Electable = p.Electable()
			}
			t.Partitions = append(t.Partitions, one)
		}
		byName[name] = t
	}
	for _, d := range declared {
		t, ok := byName[d.Name]
		if !ok {
			t = Topic{Name: d.Name, Partitions: []Partition{}}
		}
		t.Declared = true
		byName[d.Name] = t
	}
	topics := slices.AppendSeq([]Topic{}, maps.Values(byName))
	slices.SortFunc(topics, func(a, b Topic) int { return strings.Compare(a.Name, b.Name) })
	return topics
}

// NeedElection returns the partitions that stay offline until an unclean election.
func (s Status) NeedElection() (all []cluster.Partition) {
	for _, t := range s.Topics {
		all = append(all, cluster.View{Partitions: t.Observed}.With(cluster.Partition.NeedsElection)...)
	}
	return all
}
