package status

import (
	"cmp"
	"slices"
	"strings"

	"github.com/IBM/sarama"

	"weir/provision/inventory"
	"weir/provision/kafka"
)

// Topic is a topic that exists or is declared.
type Topic struct {
	Name string `json:"name"`
	// Declared says that the inventory lists it; Exists that the cluster does.
	Declared bool `json:"declared"`
	Exists   bool `json:"exists"`
	// Internal says that Kafka made it for itself.
	Internal bool   `json:"internal"`
	Error    string `json:"error,omitempty"`
	// ReplicationFactor is the smallest of its partitions.
	ReplicationFactor int         `json:"replicationFactor"`
	UnderReplicated   int         `json:"underReplicated"`
	Leaderless        int         `json:"leaderless"`
	Partitions        []Partition `json:"partitions"`
	// NeedsAllReplicas says that the topic as it is declared refuses writes with acks=all
	// while one of its brokers is away, and that the stack file does not want it so.
	NeedsAllReplicas bool `json:"needsAllReplicas,omitempty"`
}

// Partition is one partition and who keeps it.
type Partition struct {
	ID int32 `json:"id"`
	// Leader is -1 where there is none.
	Leader   int32   `json:"leader"`
	Replicas []int32 `json:"replicas"`
	ISR      []int32 `json:"isr"`
	// Electable are the brokers of which one must run, with its data, before a partition without
	// a leader has one again.
	Electable []int32 `json:"electable,omitempty"`
	// Offline are replicas whose broker, or whose disk, is gone.
	Offline []int32 `json:"offline,omitempty"`
}

// Missing returns the replicas that are not in sync, in the order of Replicas.
func (p Partition) Missing() []int32 {
	var missing []int32
	for _, r := range p.Replicas {
		if !slices.Contains(p.ISR, r) {
			missing = append(missing, r)
		}
	}
	return missing
}

// judgeNeedsAll marks the declared topics, and the one of offsets, which refuse writes while one
// of their brokers is away. What was set by hand is not asked for: see package verify.
func markNeedsAllReplicas(c inventory.Cluster, topics []Topic) []Topic {
	declared := map[string]map[string]string{"__consumer_offsets": nil}
	for _, t := range c.Topics {
		declared[t.Name] = t.Config
	}
	for i, t := range topics {
		config, known := declared[t.Name]
		is := kafka.Topic{ReplicationFactor: int16(t.ReplicationFactor), Config: config}
		topics[i].NeedsAllReplicas = known && t.Exists && !c.MeantToNeedAll(t.Name) && is.NeedsAll(kafka.Assume(c.Kafka.Version), c.Kafka.MinInsyncReplicas)
	}
	return topics
}

// topicsOf joins what is declared with what a broker said, by name; a nil view
// knows no topic.
func topicsOf(declared []inventory.Topic, view *sarama.MetadataResponse) []Topic {
	byName := map[string]Topic{}
	if view != nil {
		for _, t := range view.Topics {
			byName[t.Name] = topicOf(t)
		}
	}
	for _, d := range declared {
		t, ok := byName[d.Name]
		if !ok {
			t = Topic{Name: d.Name, Partitions: []Partition{}}
		}
		t.Declared = true
		byName[d.Name] = t
	}
	topics := make([]Topic, 0, len(byName))
	for _, t := range byName {
		topics = append(topics, t)
	}
	slices.SortFunc(topics, func(a, b Topic) int { return strings.Compare(a.Name, b.Name) })
	return topics
}

func topicOf(m *sarama.TopicMetadata) Topic {
	t := Topic{Name: m.Name, Exists: true, Internal: m.IsInternal, Partitions: []Partition{}}
	if m.Err != sarama.ErrNoError && m.Err != sarama.ErrLeaderNotAvailable {
		t.Error = m.Err.Error()
	}
	for i, p := range m.Partitions {
		one := Partition{ID: p.ID, Leader: p.Leader, Replicas: p.Replicas, ISR: slices.Clone(p.Isr), Offline: p.OfflineReplicas}
		slices.Sort(one.ISR)
		t.Partitions = append(t.Partitions, one)
		if i == 0 || len(p.Replicas) < t.ReplicationFactor {
			t.ReplicationFactor = len(p.Replicas)
		}
		if p.Leader < 0 {
			t.Leaderless++
		}
		if len(one.Missing()) > 0 {
			t.UnderReplicated++
		}
	}
	slices.SortFunc(t.Partitions, func(a, b Partition) int { return cmp.Compare(a.ID, b.ID) })
	return t
}
