// Package group shows consumer, share and streams groups, explains why they make no progress, and changes their offsets.
//
// Package groups reads them. If some brokers do not respond, this package reports them and still returns the other results.
package group

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"
	"golang.org/x/sync/errgroup"

	"weir/jobs/groups"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/topic"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/cluster"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

// ErrNoGroup is returned when the group does not exist.
var ErrNoGroup = errors.New("no such group")

// Share is the Type of a share group.
const Share = groups.Share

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

// ListAll lists the groups of all brokers, sorted by name.
func ListAll(ctx context.Context, s *opsconn.Session) (List, error) {
	view, err := s.View(ctx)
	if err != nil {
		return List{}, err
	}
	all, failed := s.Groups(ctx, view).List(ctx)
	list := List{Groups: []Summary{}, Problems: brokerProblems(failed)}
	for _, g := range all {
		list.Groups = append(list.Groups, Summary{g.Name, g.State, g.Type, g.Coordinator})
	}
	return list, nil
}

func brokerProblems(failed map[int32]error) (problems []string) {
	for _, id := range slices.Sorted(maps.Keys(failed)) {
		problems = append(problems, fmt.Sprintf("cannot list the groups on broker %d: %v", id, failed[id]))
	}
	return problems
}

// Description describes one group in detail. Its JSON form is stable: fields are only ever added.
type Description struct {
	Name  string `json:"name"`
	State string `json:"state"`
	// Type is "share" or "streams". It is omitted for consumer groups.
	Type        string `json:"type,omitempty"`
	Protocol    string `json:"protocol,omitempty"`
	Coordinator int32  `json:"coordinator"`
	// Lag is the total lag over all partitions whose lag is known, except the unsubscribed ones.
	Lag        int64       `json:"lag"`
	Members    []Member    `json:"members"`
	Partitions []Partition `json:"partitions"`
	// Causes explains why the group makes no progress. Only `ops group describe` and `ops describe group` set it.
	Causes   []Cause  `json:"causes,omitempty"`
	Problems []string `json:"problems,omitempty"`

	view    cluster.View
	cluster groups.Cluster
	group   groups.Group
}

// Member is one consumer of a group.
type Member struct {
	ID     string `json:"id"`
	Client string `json:"client"`
	Host   string `json:"host"`
	// Assigned is the number of assigned partitions.
	Assigned int `json:"assigned"`
}

// Partition holds a group's offset and lag for one partition. Unknown values are -1.
type Partition struct {
	Topic     string `json:"topic"`
	ID        int32  `json:"id"`
	Committed int64  `json:"committed"`
	// Latest is the high watermark.
	Latest int64 `json:"latest"`
	// LastStable is the last stable offset. It is omitted unless an open transaction holds it back.
	LastStable *int64 `json:"lastStable,omitempty"`
	// Lag is the number of retained offsets that the group has not consumed. Without a committed offset, that is all of them.
	Lag int64 `json:"lag"`
	// Expired is the number of offsets that were deleted before the group consumed them.
	Expired int64 `json:"expired,omitempty"`
	// Member is the client ID of the consumer to which the partition is assigned.
	Member string `json:"member,omitempty"`
	// Unsubscribed is true if the group has members and none subscribes to the topic.
	Unsubscribed bool   `json:"unsubscribed,omitempty"`
	Error        string `json:"error,omitempty"`
}

// Live reports whether the group has members or is about to get some.
func (d Description) Live() bool {
	return len(d.Members) > 0 || d.State != "Empty" && d.State != groups.Dead
}

// Describe describes one group. If the group does not exist, it returns ErrNoGroup and a description that can be reset.
func Describe(ctx context.Context, s *opsconn.Session, name string) (Description, error) {
	view, err := s.View(ctx)
	if err != nil {
		return Description{}, err
	}
	c := s.Groups(ctx, view)
	g, err := readWhenLoaded(ctx, s, c, name)
	if err != nil {
		return Description{}, withPermission(fmt.Errorf("group %s: %w", name, err), "Describe", name)
	}
	one := []groups.Group{g}
	view, c = addLag(ctx, s, view, one)
	d := describe(one[0], view, c)
	if !g.Exists() {
		return d, fmt.Errorf("group %s: %w; list the existing groups with `ops group list`", name, ErrNoGroup)
	}
	return d, nil
}

// addLag completes the groups' partitions, and returns the view and the reader that have the current leaders.
func addLag(ctx context.Context, s *opsconn.Session, view cluster.View, all []groups.Group) (cluster.View, groups.Cluster) {
	wanted := map[rawrequest.Partition]bool{}
	for _, g := range all {
		for _, p := range g.Partitions {
			wanted[p.Partition] = true
		}
	}
	view, logs, failed := topic.Logs(ctx, s, view, func(p cluster.Partition) bool { return wanted[p.Key()] })
	groups.AddLag(all, logs, failed)
	return view, s.Groups(ctx, view)
}

const (
	// coordinatorTimeout allows Kafka to create and load __consumer_offsets, which the first request for a coordinator triggers.
	coordinatorTimeout = 15 * time.Second
	retryInterval      = 250 * time.Millisecond
)

// readWhenLoaded reads a group, and retries while its coordinator is being created, moved or loaded.
func readWhenLoaded(ctx context.Context, s *opsconn.Session, c groups.Cluster, name string) (g groups.Group, _ error) {
	for deadline := time.Now().Add(timeout.Scaled(ctx, coordinatorTimeout)); ; {
		id, err := opsconn.QueryAny(ctx, s, c.Brokers, func(b *sarama.Broker) (int32, error) { return findCoordinator(b, name) })
		if err != nil {
			err = fmt.Errorf("find the coordinator: %w", err)
		} else if g, err = c.Read(ctx, id, name); err != nil {
			err = fmt.Errorf("request to the coordinator (broker %d) failed: %w", id, err)
		}
		if !errors.Is(err, sarama.ErrConsumerCoordinatorNotAvailable) && !errors.Is(err, sarama.ErrNotCoordinatorForConsumer) && !errors.Is(err, sarama.ErrOffsetsLoadInProgress) {
			return g, err
		}
		if time.Now().After(deadline) || timeout.Pause(ctx, retryInterval) != nil {
			return g, hint.Wrap(err, "its partition of __consumer_offsets may be offline; the cluster's operator can check with `ops status`")
		}
	}
}

func findCoordinator(b *sarama.Broker, group string) (int32, error) {
	response, err := b.FindCoordinator(&sarama.FindCoordinatorRequest{Version: 1, CoordinatorKey: group, CoordinatorType: sarama.CoordinatorGroup})
	switch {
	case err != nil:
		return 0, err
	case response.Err != sarama.ErrNoError:
		return 0, response.Err
	case response.Coordinator == nil:
		return 0, sarama.ErrConsumerCoordinatorNotAvailable
	}
	return response.Coordinator.ID(), nil
}

// withPermission names the missing permission if err is a denial. operation is the one that the request needs on the group.
func withPermission(err error, operation, name string) error {
	switch {
	case errors.Is(err, sarama.ErrGroupAuthorizationFailed):
		return fmt.Errorf("%w; %w", err, adminapi.MissingPermission("group "+name, operation))
	case errors.Is(err, sarama.ErrTopicAuthorizationFailed):
		return fmt.Errorf("%w; %w", err, adminapi.MissingPermission("the selected topics", "Read"))
	}
	return err
}

// DescribeLag describes the named groups, or all groups if names is empty. problems lists the details that
// could not be fetched. It returns an error if a named group does not exist.
func DescribeLag(ctx context.Context, s *opsconn.Session, names []string) (all []Description, problems []string, err error) {
	if len(names) == 0 {
		return describeAll(ctx, s)
	}
	all = make([]Description, len(names))
	var reading errgroup.Group
	reading.SetLimit(maxConcurrent)
	for i, name := range names {
		reading.Go(func() (err error) {
			all[i], err = Describe(ctx, s, name)
			return err
		})
	}
	if err := reading.Wait(); err != nil {
		return nil, nil, err
	}
	for _, d := range all {
		problems = append(problems, d.Problems...)
	}
	return all, problems, nil
}

// maxConcurrent limits the operations that run at once, because each opens new connections.
const maxConcurrent = 8

func describeAll(ctx context.Context, s *opsconn.Session) (all []Description, problems []string, err error) {
	view, err := s.View(ctx)
	if err != nil {
		return nil, nil, err
	}
	c := s.Groups(ctx, view)
	found, failed := c.ReadAll(ctx)
	view, c = addLag(ctx, s, view, found)
	all = []Description{}
	for _, g := range found {
		if g.Err != nil {
			problems = append(problems, fmt.Sprintf("group %s: %v", g.Name, g.Err))
			continue
		}
		d := describe(g, view, c)
		all, problems = append(all, d), append(problems, d.Problems...)
	}
	if offline := view.With(func(p cluster.Partition) bool { return p.Topic == "__consumer_offsets" && p.Offline() }); len(offline) > 0 {
		problems = append(problems, "cannot list the groups of "+phrase.Count(len(offline), "offline partition")+" of __consumer_offsets")
	}
	slices.Sort(problems) // groups share partitions
	return all, append(brokerProblems(failed), slices.Compact(problems)...), nil
}

func describe(g groups.Group, view cluster.View, c groups.Cluster) Description {
	d := Description{
		Name: g.Name, State: g.State, Protocol: g.Protocol, Coordinator: g.Coordinator,
		Members: []Member{}, Partitions: make([]Partition, 0, len(g.Partitions)), view: view, cluster: c, group: g,
	}
	if g.Type == groups.Share || g.Type == groups.Streams {
		d.Type = g.Type
	}
	if g.MembersErr != nil {
		d.Problems = append(d.Problems, fmt.Sprintf("the members of group %s are unknown; this needs the Describe permission on all of its topics", g.Name))
	}
	for _, m := range g.Members {
		d.Members = append(d.Members, Member{m.ID, m.Client, m.Host, len(m.Partitions)})
	}
	for _, p := range g.Partitions {
		d.Partitions = append(d.Partitions, partitionOf(p))
		if !p.Unsubscribed {
			d.Lag += max(0, p.Lag)
		}
		if p.Latest < 0 && !errors.Is(p.Err, groups.ErrDeleted) {
			d.Problems = append(d.Problems, fmt.Sprintf("cannot fetch the end offset of %s: %v", p.Partition, p.Err))
		}
	}
	return d
}

func partitionOf(p groups.Partition) Partition {
	shown := Partition{Topic: p.Topic, ID: p.ID, Committed: p.Committed, Latest: p.Latest, Lag: p.Lag, Expired: p.Expired, Unsubscribed: p.Unsubscribed}
	if p.Blocked() {
		shown.LastStable = new(p.Stable)
	}
	if p.Member != nil {
		shown.Member = cmp.Or(p.Member.Client, p.Member.ID)
	}
	if p.Err != nil {
		shown.Error = p.Err.Error()
	}
	return shown
}
