package topic

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/IBM/sarama"

	"weir/ops/internal/connection"
	"weir/ops/internal/ui/table"
	"weir/provision/broker"
	"weir/provision/inventory"
	"weir/provision/kafka/cluster"
)

// List holds the topics of a cluster. Its JSON form is stable: fields are only ever added.
type List struct {
	Topics []Summary `json:"topics"`
	// Problems lists the brokers that could not be queried.
	Problems []string `json:"problems,omitempty"`
}

// Summary is the list entry for one topic.
type Summary struct {
	Name              string `json:"name"`
	Partitions        int    `json:"partitions"`
	ReplicationFactor int    `json:"replicationFactor"`
	UnderReplicated   int    `json:"underReplicated"`
	Leaderless        int    `json:"leaderless"`
	// Bytes is the total size of the replicas on the brokers that responded.
	Bytes    int64 `json:"bytes"`
	Internal bool  `json:"internal"`
	Declared bool  `json:"declared"`
}

// ListAll lists the topics, sorted by name. It includes Kafka's internal topics only if internal is true.
func ListAll(ctx context.Context, s *connection.Session, internal bool) (List, error) {
	view, err := s.View(ctx)
	if err != nil {
		return List{}, err
	}
	sizes, failed := Sizes(ctx, s, view.Brokers)
	list := List{Topics: summaries(view, sizes, s.Cluster.Topics), Problems: problems(s.Cluster, view, failed)}
	if !internal {
		list.Topics = slices.DeleteFunc(list.Topics, func(t Summary) bool { return t.Internal })
	}
	return list, nil
}

// Internal reports whether name is one of Kafka's internal topics.
func Internal(name string) bool { return strings.HasPrefix(name, "__") }

func summaries(view cluster.View, sizes map[int32]Disk, declared []inventory.Topic) []Summary {
	byName := map[string]*Summary{}
	for _, p := range view.Partitions {
		t := byName[p.Topic]
		if t == nil {
			t = &Summary{Name: p.Topic, Internal: Internal(p.Topic), ReplicationFactor: len(p.Replicas)}
			byName[p.Topic] = t
		}
		t.Partitions++
		t.ReplicationFactor = min(t.ReplicationFactor, len(p.Replicas))
		if p.UnderReplicated() {
			t.UnderReplicated++
		}
		if p.Offline() {
			t.Leaderless++
		}
		for _, disk := range sizes {
			t.Bytes += disk.Partitions[Partition{p.Topic, p.ID}].Bytes
		}
	}
	for _, d := range declared {
		if t := byName[d.Name]; t != nil {
			t.Declared = true
		}
	}
	all := []Summary{}
	for _, t := range byName {
		all = append(all, *t)
	}
	slices.SortFunc(all, func(a, b Summary) int { return cmp.Compare(a.Name, b.Name) })
	return all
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

// Partition identifies a partition.
type Partition struct {
	Topic string
	ID    int32
}

// Disk holds the replicas and log directories of one broker.
type Disk struct {
	// Partitions holds the broker's current replicas. Copies holds the future replicas that are being created
	// in another log directory to replace them.
	Partitions, FutureReplicas map[Partition]Replica
	// Dirs lists the broker's log directories.
	Dirs []Dir
}

// Replica is one broker's copy of a partition.
type Replica struct {
	// Dir is the log directory that holds the replica.
	Dir   string
	Bytes int64
	// Lag is the number of records by which the replica lags behind the high watermark.
	Lag int64
}

// Dir is a log directory. Its sizes are -1 for brokers before Kafka 3.3, which do not report them.
type Dir struct {
	Path        string `json:"path"`
	TotalBytes  int64  `json:"totalBytes"`
	UsableBytes int64  `json:"usableBytes"`
	Error       string `json:"error,omitempty"`
	// Cordoned is true if the directory accepts no new replicas. Only the planning of moves sets it.
	Cordoned bool `json:"-"`
}

// Sizes fetches the log directories and replica sizes of each broker.
func Sizes(ctx context.Context, s *connection.Session, brokers map[int32]string) (map[int32]Disk, map[int32]error) {
	return connection.QueryAll(ctx, s, brokers, func(_ int32, b *sarama.Broker) (Disk, error) {
		dirs, err := broker.LogDirs(b)
		return diskOf(dirs), err
	})
}

func diskOf(dirs []sarama.DescribeLogDirsResponseDirMetadata) Disk {
	disk := Disk{Partitions: map[Partition]Replica{}, FutureReplicas: map[Partition]Replica{}}
	for _, d := range dirs {
		dir := Dir{Path: d.Path, TotalBytes: d.TotalBytes, UsableBytes: d.UsableBytes}
		if d.ErrorCode != sarama.ErrNoError {
			dir.Error = d.ErrorCode.Error()
		}
		disk.Dirs = append(disk.Dirs, dir)
		for _, t := range d.Topics {
			for _, p := range t.Partitions {
				of := disk.Partitions
				if p.IsTemporary {
					of = disk.FutureReplicas
				}
				of[Partition{t.Topic, p.PartitionID}] = Replica{d.Path, p.Size, p.OffsetLag}
			}
		}
	}
	slices.SortFunc(disk.Dirs, func(a, b Dir) int { return cmp.Compare(a.Path, b.Path) })
	return disk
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
		add(one.Name, strconv.Itoa(one.Partitions), strconv.Itoa(one.ReplicationFactor), state, table.Bytes(one.Bytes), yesNo(one.Declared))
	}
	_, err := t.WriteTo(w)
	return err
}

func yesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}
