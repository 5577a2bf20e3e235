// Package group looks at consumer groups for an operator: their members, how far they have
// read, and what a reset would change.
//
// It asks each group's coordinator, and the leader of each partition that the group reads. It
// names brokers that do not answer, and returns the answers of the others.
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

	"weir/ops/connect"
	"weir/ops/topics/topic"
	"weir/provision/kafka/cluster"
)

// ErrNoGroup says that no broker knows the group.
var ErrNoGroup = errors.New("there is no such group")

// List is a cluster's groups. Fields are only ever added.
type List struct {
	Groups   []Summary `json:"groups"`
	Problems []string  `json:"problems,omitempty"`
}

// Summary is one group.
type Summary struct {
	Name string `json:"name"`
	// State is Kafka's word: Empty, Stable, PreparingRebalance and so on.
	State string `json:"state"`
	// Type is Kafka's word: "classic", "consumer", "share" or "streams".
	Type        string `json:"type,omitempty"`
	Coordinator int32  `json:"coordinator"`
}

// listVersion tells the states of groups too (KIP-518), and their types (KIP-848, 3.8).
const listVersion = 5

// Look lists the groups of all brokers, sorted.
func ListAll(ctx context.Context, s *connect.Session) (List, error) {
	view, err := s.View(ctx)
	if err != nil {
		return List{}, err
	}
	responses, failed := connect.QueryAll(ctx, s, view.Brokers, func(_ int32, b *sarama.Broker) (*sarama.ListGroupsResponse, error) {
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
		list.Problems = append(list.Problems, fmt.Sprintf("broker %d does not list its groups (%v)", id, failed[id]))
	}
	return list, nil
}

// Description is all about one group. Fields are only ever added.
type Description struct {
	Name  string `json:"name"`
	State string `json:"state"`
	// Type is "share" or "streams" where it is no consumer group.
	Type        string `json:"type,omitempty"`
	Protocol    string `json:"protocol,omitempty"`
	Coordinator int32  `json:"coordinator"`
	// Lag is that of all partitions together, as far as it is known.
	Lag        int64       `json:"lag"`
	Members    []Member    `json:"members"`
	Partitions []Partition `json:"partitions"`
	Problems   []string    `json:"problems,omitempty"`

	view            cluster.View
	coordinatorAddr string // the coordinator's address
}

// Member is one consumer of a group.
type Member struct {
	ID       string `json:"id"`
	Client   string `json:"client"`
	Host     string `json:"host"`
	Assigned int    `json:"assigned"`
}

// Partition says how far a group has read one partition. Unknown numbers are -1.
type Partition struct {
	Topic     string `json:"topic"`
	ID        int32  `json:"id"`
	Committed int64  `json:"committed"`
	Latest    int64  `json:"latest"`
	Lag       int64  `json:"lag"`
	// Member is the client that reads it.
	Member string `json:"member,omitempty"`
	Error  string `json:"error,omitempty"`
}

// Live says that consumers are in the group, or about to be.
func (d Description) Live() bool {
	return len(d.Members) > 0 || d.State != "Empty" && d.State != "Dead"
}

// Describe looks at one group; where there is none the error is ErrNoGroup.
func Describe(ctx context.Context, s *connect.Session, name string) (Description, error) {
	view, err := s.View(ctx)
	if err != nil {
		return Description{}, err
	}
	coordinator, err := connect.QueryAny(ctx, s, view.Brokers, func(b *sarama.Broker) (*sarama.Broker, error) {
		return findCoordinator(b, name)
	})
	if err != nil {
		return Description{}, fmt.Errorf("group %s: no coordinator is known: %w", name, err)
	}
	a, err := queryCoordinator(ctx, s, coordinator.Addr(), name)
	if err != nil {
		return Description{}, fmt.Errorf("group %s: its coordinator, broker %d, does not answer: %w", name, coordinator.ID(), err)
	}
	if a.state == "Dead" && len(a.offsets) == 0 {
		return Description{}, fmt.Errorf("group %s: %w; ops group list shows which there are", name, ErrNoGroup)
	}
	d := Description{
		Name: name, State: a.state, Type: a.kind, Protocol: a.protocol, Coordinator: coordinator.ID(),
		Members: []Member{}, view: view, coordinatorAddr: coordinator.Addr(),
	}
	readers := d.addMembers(a.members)
	d.addPartitions(ctx, s, a.offsets, readers)
	return d, nil
}

// answer holds what a coordinator says of a group; kind is its type unless it is a consumer group.
type response struct {
	groupInfo
	kind    string
	offsets map[topic.Partition]position
}

// ask asks a coordinator for a group of any type.
func queryCoordinator(ctx context.Context, s *connect.Session, address, name string) (response, error) {
	a, err := connect.Query(ctx, s, address, func(b *sarama.Broker) (a response, err error) {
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
	// The request of that version asks for one group, and all of its partitions.
	response, err := b.FetchOffset(sarama.NewOffsetFetchRequest(sarama.V2_5_0_0, group, nil))
	if err == nil && response.Err != sarama.ErrNoError {
		err = response.Err
	}
	if err != nil {
		return nil, err
	}
	all := map[topic.Partition]position{}
	for name, partitions := range response.Blocks {
		for id, block := range partitions {
			if block.Err != sarama.ErrNoError {
				return nil, fmt.Errorf("partition %s-%d: %w", name, id, block.Err)
			}
			all[topic.Partition{Topic: name, ID: id}] = position{block.Offset, -1}
		}
	}
	return all, nil
}

// addMembers returns the client that reads each partition.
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

// lag counts the records that a group has yet to read, of those that are there; -1 where it has
// committed nothing. An offset beyond the end is told, as consumers do not go on from there.
func lag(of position, earliest, end int64) (n int64, problem string) {
	switch {
	case of.start < 0:
		return -1, ""
	case of.start > end:
		return -1, "the committed offset is beyond the end: consumers begin where auto.offset.reset says"
	case of.lag >= 0:
		return of.lag, ""
	}
	return end - max(of.start, earliest), ""
}

func (d *Description) addPartitions(ctx context.Context, s *connect.Session, offsets map[topic.Partition]position, readers map[topic.Partition]string) {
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
	earliest, _ := topic.Offsets(ctx, s, d.view, read, topic.Earliest) // where it is not known, all count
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
			d.Problems = append(d.Problems, fmt.Sprintf("the end offset of %s-%d is not known: %s", at.Topic, at.ID, p.Error))
		default:
			p.Error = "it is no longer there"
		}
		d.Partitions = append(d.Partitions, p)
	}
	slices.SortFunc(d.Partitions, func(a, b Partition) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.ID, b.ID))
	})
	slices.Sort(d.Problems)
}
