package topic

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"

	"github.com/IBM/sarama"

	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/internaltopic"
)

// List holds the topics of a cluster. Its JSON form is stable: fields are only ever added.
type List struct {
	Topics []Summary `json:"topics"`
	// Problems lists the brokers that could not be queried.
	Problems []string `json:"problems,omitempty"`
	// Unknown lists the details that are unavailable with --client-config, and why.
	Unknown []string `json:"unknown,omitempty"`
}

// Summary is the list entry for one topic.
type Summary struct {
	Name              string `json:"name"`
	Partitions        int    `json:"partitions"`
	ReplicationFactor int    `json:"replicationFactor"`
	// MaxReplicas is set if some partitions have more replicas than ReplicationFactor.
	MaxReplicas     int `json:"maxReplicas,omitempty"`
	UnderReplicated int `json:"underReplicated"`
	Leaderless      int `json:"leaderless"`
	// Bytes is the total size of the replicas on the brokers that responded, or -1 if the client may not read it.
	Bytes    int64 `json:"bytes"`
	Internal bool  `json:"internal"`
	// Declared is true if the stack file declares the topic. It is null with --client-config.
	Declared *bool `json:"declared"`
}

// ListAll lists the topics, sorted by name. It includes Kafka's internal topics only if internal is true.
func ListAll(ctx context.Context, s *opsconn.Session, internal bool) (List, error) {
	view, err := s.View(ctx)
	if err != nil {
		return List{}, err
	}
	sizes, failed, unknown := permittedSizes(ctx, s, view)
	list := List{Topics: summaries(view, sizes, s.Cluster.Topics), Problems: problems(s.Cluster, view, failed), Unknown: unknown}
	if s.IsClient() {
		list.Unknown = append(list.Unknown, "topics without the permission Describe", unknownDeclarations)
		for i := range list.Topics {
			list.Topics[i].Declared = nil
		}
	}
	if !internal {
		list.Topics = slices.DeleteFunc(list.Topics, func(t Summary) bool { return t.Internal })
	}
	return list, nil
}

func summaries(view cluster.View, sizes map[int32]Disk, declared []inventory.Topic) []Summary {
	all, byTopic := []Summary{}, view.ByTopic()
	for _, name := range view.TopicNames() {
		t := Summary{Name: name, Internal: internaltopic.Reserved(name), Partitions: len(byTopic[name]), MaxReplicas: cluster.MaxReplicas(byTopic[name])}
		t.Declared = new(slices.ContainsFunc(declared, func(d inventory.Topic) bool { return d.Name == name }))
		t.ReplicationFactor, t.UnderReplicated, t.Leaderless = cluster.Tally(byTopic[name])
		for _, p := range byTopic[name] {
			t.Bytes = max(-1, t.Bytes+sizeOf(p, sizes))
		}
		all = append(all, t)
	}
	return all
}

const unknownDeclarations = "declarations (requires the stack)"

// permittedSizes is like [Sizes], but returns nil and a reason if a client may not read them. Before Kafka 3.2, a denied request
// has no error and no directories.
func permittedSizes(ctx context.Context, s *opsconn.Session, view cluster.View) (_ map[int32]Disk, failed map[int32]error, unknown []string) {
	sizes, failed := Sizes(ctx, s, view.Brokers)
	for id := range view.Brokers {
		if s.IsClient() && (opsconn.IsDenied(failed[id]) || failed[id] == nil && len(sizes[id].Dirs) == 0) {
			return nil, nil, []string{"sizes (requires Describe on the cluster)"}
		}
	}
	return sizes, failed, nil
}

// sizeOf returns the size of all replicas of a partition, or -1 if sizes is nil.
func sizeOf(p cluster.Partition, sizes map[int32]Disk) (bytes int64) {
	if sizes == nil {
		return -1
	}
	for _, disk := range sizes {
		bytes += disk.Partitions[p.Key()].Bytes
	}
	return bytes
}

// problems describes the brokers that did not respond, and the declared brokers that could not be queried
// because they are not registered.
func problems(c inventory.Cluster, view cluster.View, failed map[int32]error) []string {
	var all []string
	for _, id := range slices.Sorted(maps.Keys(failed)) {
		all = append(all, fmt.Sprintf("cannot query broker %d: %v", id, failed[id]))
	}
	for _, machine := range slices.Sorted(maps.Keys(c.Kafka.Brokers)) {
		id := c.Kafka.Brokers[machine]
		if _, registered := view.Brokers[id]; !registered {
			all = append(all, fmt.Sprintf("broker %d on %s is not registered", id, machine))
		}
	}
	return all
}

// The types that identify a partition and describe the log directories of a broker.
type (
	Partition = rawrequest.Partition
	Disk      = adminapi.Disk
	Replica   = adminapi.Replica
	Dir       = adminapi.Dir
)

// Sizes fetches the log directories and replica sizes of each broker.
func Sizes(ctx context.Context, s *opsconn.Session, brokers map[int32]string) (map[int32]Disk, map[int32]error) {
	return opsconn.QueryAll(ctx, s, brokers, func(_ int32, b *sarama.Broker) (Disk, error) { return adminapi.ReadDisk(b) })
}

// WriteList writes topics as a table.
func WriteList(w io.Writer, list List, style table.Style) error {
	if len(list.Topics) == 0 {
		_, err := fmt.Fprintln(w, "no topics found")
		return err
	}
	t := table.Table{Style: style}
	t.Head("TOPIC", "PARTITIONS", "REPLICAS", "UNDER-REPLICATED", "SIZE", "DECLARED")
	for _, one := range list.Topics {
		add, state := t.Row, strconv.Itoa(one.UnderReplicated)
		if one.Leaderless > 0 {
			state += fmt.Sprintf(", %d without a leader", one.Leaderless)
		}
		if one.UnderReplicated+one.Leaderless > 0 {
			add = t.BadRow
		}
		add(one.Name, strconv.Itoa(one.Partitions), cluster.ReplicaRange(one.ReplicationFactor, one.MaxReplicas), state, size(one.Bytes), yesNo(one.Declared))
	}
	_, err := t.WriteTo(w)
	return err
}

func size(bytes int64) string {
	if bytes < 0 {
		return "-"
	}
	return table.Bytes(bytes)
}

func yesNo(b *bool) string {
	if b == nil {
		return "-"
	} else if *b {
		return "yes"
	}
	return "no"
}
