package groups

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka/client/rawrequest"
)

// Kafka's names for the group types, other than "classic".
const (
	// Consumer groups use the rebalance protocol of Kafka 4 (KIP-848).
	Consumer = "consumer"
	// Share groups let several consumers read the same partition (KIP-932).
	Share = "share"
	// Streams groups use the dedicated Kafka Streams rebalance protocol (KIP-1071).
	Streams = "streams"
)

// Dead is the state of a group that does not exist.
const Dead = "Dead"

// Group is a group as its coordinator describes it.
type Group struct {
	Name, State string
	// Type is empty before Kafka 3.8, which has only classic groups.
	Type        string
	Coordinator int32
	// Protocol is the name of the assignor.
	Protocol string
	// Standalone is true if no member has ever joined, as when consumers assign partitions to themselves.
	Standalone bool
	// Members is sorted by ID. It is unknown if MembersErr is set.
	Members    []Member
	MembersErr error
	// Subscribed holds the members' topics. It is nil if there are no members, or if a subscription is unknown because a
	// classic group is rebalancing.
	Subscribed map[string]bool
	// Partitions lists, in order, the partitions with a committed offset, and all others of the topics that the group consumes.
	Partitions []Partition
	// Err is set if the coordinator rejected a request for this group.
	Err error
}

// Exists reports whether the coordinator knows the group.
func (g Group) Exists() bool { return g.State != Dead || len(g.Partitions) > 0 }

// List returns the name, state, type and coordinator of all groups, sorted by name, and the errors by broker.
func (c Cluster) List(ctx context.Context) ([]Group, map[int32]error) {
	return c.onEach(ctx, list)
}

func list(id int32, b *conn) (all []Group, _ error) {
	response, err := call[*kmsg.ListGroupsResponse](b, kmsg.NewPtrListGroupsRequest(), 5)
	if err != nil {
		return nil, err
	}
	for _, g := range response.Groups {
		all = append(all, Group{Name: g.Group, State: g.GroupState, Type: strings.ToLower(g.GroupType), Coordinator: id})
	}
	return all, ErrorOf(response.ErrorCode)
}

// sorted also removes duplicates, because two brokers can list a group while its coordinator moves.
func sorted(all []Group) []Group {
	byName := map[string]Group{}
	for _, g := range all {
		if other, found := byName[g.Name]; !found || other.Err != nil {
			byName[g.Name] = g
		}
	}
	return slices.SortedFunc(maps.Values(byName), func(a, b Group) int { return cmp.Compare(a.Name, b.Name) })
}

// ReadAll returns the members and committed offsets of all groups, sorted by name, and the errors by broker.
// [AddLag] completes the partitions.
func (c Cluster) ReadAll(ctx context.Context) ([]Group, map[int32]error) {
	all, failed := c.onEach(ctx, func(id int32, b *conn) ([]Group, error) {
		listed, err := list(id, b)
		if err != nil {
			return nil, err
		}
		return listed, c.read(b, listed)
	})
	return slices.DeleteFunc(all, func(g Group) bool { return g.Err == nil && !g.Exists() }), failed
}

// Read is like [Cluster.ReadAll] for one group, which need not exist. It also returns the group's Err.
func (c Cluster) Read(ctx context.Context, coordinator int32, name string) (Group, error) {
	one := []Group{{Name: name, Coordinator: coordinator}}
	err := c.withConn(ctx, coordinator, func(b *conn) error {
		listed, err := list(coordinator, b) // only the list has the type
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(listed, func(g Group) bool { return g.Name == name }); i >= 0 {
			one[0] = listed[i]
		}
		return c.read(b, one)
	})
	return one[0], cmp.Or(err, one[0].Err)
}

// batchSize is the number of groups in a request. It limits how long one request occupies the coordinator.
const batchSize = 100

// batch holds groups of one type, by name.
type batch map[string]*Group

func (b batch) names() []string { return slices.Sorted(maps.Keys(b)) }

// get returns a throwaway value for a group that was not requested.
func (b batch) get(name string) *Group { return cmp.Or(b[name], &Group{}) }

// read completes the listed groups of one coordinator.
func (c Cluster) read(b *conn, listed []Group) error {
	byType := map[string][]*Group{}
	for i, g := range listed {
		byType[g.Type] = append(byType[g.Type], &listed[i])
	}
	for kind, all := range byType {
		describe, offsets := describeClassic, committedOffsets
		switch kind {
		case Consumer:
			describe = describeConsumer
		case Share:
			describe, offsets = describeShare, shareOffsets
		case Streams:
			describe = describeStreams
		}
		for chunk := range slices.Chunk(all, batchSize) {
			groups := batch{}
			for _, g := range chunk {
				groups[g.Name], g.Err = g, sarama.ErrIncompleteResponse // until it is described
			}
			if err := describe(b, groups); err != nil {
				return err
			}
			if err := offsets(b, groups); err != nil {
				return err
			}
			for _, g := range chunk {
				c.complete(g)
			}
		}
	}
	return nil
}

// described records the result of a describe request.
func (g *Group) described(code int16, state, protocol string) {
	switch g.Err = ErrorOf(code); {
	case g.Err == nil:
		g.State, g.Protocol = state, protocol
	case errors.Is(g.Err, sarama.ErrGroupIDNotFound):
		g.State, g.Err = Dead, nil
	case errors.Is(g.Err, sarama.ErrTopicAuthorizationFailed): // the offsets of the permitted topics are still available
		g.MembersErr, g.Err = g.Err, nil
	}
}

// complete adds the partitions that have no committed offset, and each partition's member.
func (c Cluster) complete(g *Group) {
	slices.SortFunc(g.Members, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
	g.Subscribed = subscriptions(g.Members)
	owners, committed, consumed := map[rawrequest.Partition]*Member{}, map[rawrequest.Partition]bool{}, map[string]bool{}
	for i := range g.Members {
		m := &g.Members[i]
		if g.Type == Streams { // the topics of a task can differ in their number of partitions
			m.Partitions = slices.DeleteFunc(m.Partitions, func(p rawrequest.Partition) bool { return !c.has(p) })
		}
		for _, p := range m.Partitions {
			owners[p], consumed[p.Topic] = cmp.Or(owners[p], m), true
		}
	}
	maps.Copy(consumed, g.Subscribed)
	for _, p := range g.Partitions {
		if committed[p.Partition] = true; g.Subscribed == nil {
			consumed[p.Topic] = true
		}
	}
	for topic := range consumed {
		for _, p := range c.PartitionsOf(topic) {
			if !committed[p] {
				g.Partitions = append(g.Partitions, newPartition(p, Unknown, Unknown))
			}
		}
	}
	for i := range g.Partitions {
		p := &g.Partitions[i]
		p.Member, p.Unsubscribed = owners[p.Partition], !consumed[p.Topic]
	}
	slices.SortFunc(g.Partitions, func(a, b Partition) int { return a.Compare(b.Partition) })
}
