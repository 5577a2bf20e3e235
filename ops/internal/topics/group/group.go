// Package group inspects consumer groups: their members, their committed offsets and lag, and the effect of an
// offset reset.
//
// It queries each group's coordinator and the leader of each partition that the group consumes. If some brokers
// do not respond, it reports them and still returns the results from the others.
package group

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/IBM/sarama"

	"weir/ops/internal/connection"
	"weir/ops/internal/topics/topic"
	"weir/provision/kafka/cluster"
	"weir/provision/wire"
)

// ErrNoGroup is returned when the group does not exist.
var ErrNoGroup = errors.New("no such group")

// List holds a cluster's groups. Its JSON form is stable: fields are only ever added.
type List struct {
	Groups   []Summary `json:"groups"`
	Problems []string  `json:"problems,omitempty"`
}

// Summary is the list entry for one group.
type Summary struct {
	Name string `json:"name"`
	// State is the group state as reported by Kafka, such as Empty, Stable or PreparingRebalance.
	State string `json:"state"`
	// Type is the group type as reported by Kafka: "classic", "consumer", "share" or "streams".
	Type        string `json:"type,omitempty"`
	Coordinator int32  `json:"coordinator"`
}

// listVersion is the ListGroups version that includes group states (KIP-518) and types (KIP-848, Kafka 3.8).
const listVersion = 5

// ListAll lists the groups of all brokers, sorted by name.
func ListAll(ctx context.Context, s *connection.Session) (List, error) {
	view, err := s.View(ctx)
	if err != nil {
		return List{}, err
	}
	responses, failed := connection.QueryAll(ctx, s, view.Brokers, func(_ int32, b *sarama.Broker) (*sarama.ListGroupsResponse, error) {
		response, err := b.ListGroups(&sarama.ListGroupsRequest{Version: listVersion})
		if err == nil && response.Err != sarama.ErrNoError {
			err = response.Err
		}
		return response, err
	})
	list := List{Groups: []Summary{}}
	for id, response := range responses {
		for name := range response.Groups {
			list.Groups = append(list.Groups, Summary{Name: name, State: response.GroupsData[name].GroupState, Type: strings.ToLower(response.GroupsData[name].GroupType), Coordinator: id})
		}
	}
	slices.SortFunc(list.Groups, func(a, b Summary) int { return cmp.Compare(a.Name, b.Name) })
	for _, id := range slices.Sorted(maps.Keys(failed)) {
		list.Problems = append(list.Problems, fmt.Sprintf("cannot list the groups on broker %d: %v", id, failed[id]))
	}
	return list, nil
}

// Description describes one group in detail. Its JSON form is stable: fields are only ever added.
type Description struct {
	Name  string `json:"name"`
	State string `json:"state"`
	// Type is "share" or "streams". It is omitted for consumer groups.
	Type        string `json:"type,omitempty"`
	Protocol    string `json:"protocol,omitempty"`
	Coordinator int32  `json:"coordinator"`
	// Lag is the total lag over all partitions whose lag is known.
	Lag        int64       `json:"lag"`
	Members    []Member    `json:"members"`
	Partitions []Partition `json:"partitions"`
	Problems   []string    `json:"problems,omitempty"`

	view            cluster.View
	coordinatorAddr string // address of the coordinator
}

// Member is one consumer of a group.
type Member struct {
	ID       string `json:"id"`
	Client   string `json:"client"`
	Host     string `json:"host"`
	Assigned int    `json:"assigned"`
}

// Partition holds a group's offset and lag for one partition. Unknown values are -1.
type Partition struct {
	Topic     string `json:"topic"`
	ID        int32  `json:"id"`
	Committed int64  `json:"committed"`
	Latest    int64  `json:"latest"`
	Lag       int64  `json:"lag"`
	// Member is the client ID of the consumer to which the partition is assigned.
	Member string `json:"member,omitempty"`
	Error  string `json:"error,omitempty"`
}

// Live reports whether the group has members or is about to get some.
func (d Description) Live() bool {
	return len(d.Members) > 0 || d.State != "Empty" && d.State != "Dead"
}

// Describe describes one group. It returns ErrNoGroup if the group does not exist.
func Describe(ctx context.Context, s *connection.Session, name string) (Description, error) {
	view, err := s.View(ctx)
	if err != nil {
		return Description{}, err
	}
	coordinator, err := connection.QueryAny(ctx, s, view.Brokers, func(b *sarama.Broker) (*sarama.Broker, error) {
		return findCoordinator(b, name)
	})
	if err != nil {
		return Description{}, fmt.Errorf("find the coordinator of group %s: %w", name, err)
	}
	a, err := queryCoordinator(ctx, s, coordinator.Addr(), name)
	if err != nil {
		return Description{}, fmt.Errorf("group %s: request to the coordinator (broker %d) failed: %w", name, coordinator.ID(), err)
	}
	d := Description{
		Name: name, State: a.state, Type: a.kind, Protocol: a.protocol, Coordinator: coordinator.ID(),
		Members: []Member{}, view: view, coordinatorAddr: coordinator.Addr(),
	}
	if a.state == "Dead" && len(a.offsets) == 0 { // a reset can create the group
		return d, fmt.Errorf("group %s: %w; list the existing groups with `ops group list`", name, ErrNoGroup)
	}
	readers := d.addMembers(a.members)
	d.addPartitions(ctx, s, a.offsets, readers)
	return d, nil
}

// response holds a group's description and offsets, as returned by its coordinator. kind is the group type, or
// empty for a consumer group.
type response struct {
	groupInfo
	kind    string
	offsets map[topic.Partition]position
}

// queryCoordinator fetches a group of any type from its coordinator.
func queryCoordinator(ctx context.Context, s *connection.Session, address, name string) (response, error) {
	a, err := connection.Query(ctx, s, address, func(b *sarama.Broker) (a response, err error) {
		if a.groupInfo, err = describe(b, name, s.Config().Version); err != nil {
			return a, err
		}
		if a.state == "Dead" && s.Config().Version.IsAtLeast(sarama.V4_0_0_0) {
			if a.kind, err = typeOf(b, name); err != nil {
				return a, err
			}
		}
		if a.kind != Share {
			a.offsets, err = committedOf(b, name)
		}
		return a, err
	})
	if err != nil {
		return a, err
	}
	switch a.kind {
	case Share:
		a.groupInfo, a.offsets, err = describeShare(ctx, s, address, name)
	case Streams:
		a.groupInfo, err = describeStreams(ctx, s, address, name)
	default:
		a.kind = ""
	}
	return a, err
}

func findCoordinator(b *sarama.Broker, group string) (*sarama.Broker, error) {
	response, err := b.FindCoordinator(&sarama.FindCoordinatorRequest{Version: 1, CoordinatorKey: group, CoordinatorType: sarama.CoordinatorGroup})
	switch {
	case err != nil:
		return nil, err
	case response.Err != sarama.ErrNoError:
		return nil, response.Err
	case response.Coordinator == nil:
		return nil, sarama.ErrConsumerCoordinatorNotAvailable
	}
	return response.Coordinator, nil
}

func committedOf(b *sarama.Broker, group string) (map[topic.Partition]position, error) {
	found, err := wire.Committed(b, sarama.V2_5_0_0, group)
	all := map[topic.Partition]position{}
	for p, offset := range found {
		all[p] = position{offset, -1}
	}
	return all, err
}

// addMembers adds the members to d and returns the client ID assigned to each partition.
func (d *Description) addMembers(members []reader) map[topic.Partition]string {
	readers := map[topic.Partition]string{}
	for _, m := range members {
		d.Members = append(d.Members, m.Member)
		for _, at := range m.reads {
			readers[at] = m.Client
		}
	}
	return readers
}

// lag returns the number of retained records that a group has yet to consume, or -1 if it has no committed
// offset. It reports an offset beyond the end as a problem, because consumers cannot resume from it.
func lag(of position, earliest, end int64) (n int64, problem string) {
	switch {
	case of.start < 0:
		return -1, ""
	case of.start > end:
		return -1, "the committed offset is beyond the log end offset; consumers will fall back to auto.offset.reset"
	case of.lag >= 0:
		return of.lag, ""
	}
	return end - max(of.start, earliest), ""
}

func (d *Description) addPartitions(ctx context.Context, s *connection.Session, offsets map[topic.Partition]position, readers map[topic.Partition]string) {
	for at := range readers {
		if _, committed := offsets[at]; !committed {
			offsets[at] = position{-1, -1}
		}
	}
	read := d.view.With(func(p cluster.Partition) bool {
		_, ok := offsets[topic.Partition{Topic: p.Topic, ID: p.ID}]
		return ok
	})
	latest, failed := topic.Offsets(ctx, s, d.view, read, topic.Latest)
	earliest, _ := topic.Offsets(ctx, s, d.view, read, topic.Earliest) // an unknown start offset is treated as 0
	d.Partitions = []Partition{}
	for at, offset := range offsets {
		p := Partition{Topic: at.Topic, ID: at.ID, Committed: offset.start, Latest: -1, Lag: -1, Member: readers[at]}
		end, known := latest[at]
		switch {
		case known:
			p.Latest = end
			p.Lag, p.Error = lag(offset, earliest[at], end)
			d.Lag += max(0, p.Lag)
		case failed[at] != nil:
			p.Error = failed[at].Error()
			d.Problems = append(d.Problems, fmt.Sprintf("cannot fetch the end offset of %s-%d: %s", at.Topic, at.ID, p.Error))
		default:
			p.Error = "partition no longer exists"
		}
		d.Partitions = append(d.Partitions, p)
	}
	slices.SortFunc(d.Partitions, func(a, b Partition) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.ID, b.ID))
	})
	slices.Sort(d.Problems)
}
