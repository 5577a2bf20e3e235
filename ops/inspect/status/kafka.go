package status

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/connect"
	"weir/provision/kafka"
	"weir/provision/kafka/migration"
	"weir/provision/kafka/registry"
	"weir/provision/parallel"
	"weir/provision/timeout"
)

// brokerTimeout bounds asking one broker: connecting, agreeing on versions, and
// one question, each of which a broker that serves answers within milliseconds.
const brokerTimeout = 6 * time.Second

// Kafka is the brokers as they see each other.
type Kafka struct {
	// Version is the declared one.
	Version string `json:"version"`
	// ClusterID and Controller are what the first broker that answered said;
	// Controller is -1 if no active controller was found.
	ClusterID  string `json:"clusterId"`
	Controller int32  `json:"controller"`
	// Leaderless says that brokers answer, and that the controllers have no leader.
	Leaderless bool `json:"leaderless,omitempty"`
	// LeaderUnknown is true if brokers respond and no active controller was found, but it may be among
	// the controllers that did not respond.
	LeaderUnknown bool `json:"leaderUnknown,omitempty"`
	// Brokers are the declared ones, by id; Undeclared are registered ones that are not
	// declared.
	Brokers    []Broker     `json:"brokers"`
	Undeclared []Registered `json:"strangers,omitempty"`
	// Controllers lists dedicated controllers, by id.
	Controllers []Controller `json:"controllers,omitempty"`
	// Behind are feature levels below those of the software, as between an upgrade and its
	// end.
	Behind []kafka.Level `json:"behind,omitempty"`

	quorum connect.QuorumStatus
}

// Quorum returns the result of the search for the active controller. It is empty in ZooKeeper mode.
func (k Kafka) Quorum() connect.QuorumStatus { return k.quorum }

// Broker is one declared broker.
type Broker struct {
	ID      int32  `json:"id"`
	Machine string `json:"machine"`
	Address string `json:"address"`
	// Answers says that it answered at its declared address; Error says why not.
	Answers bool   `json:"answers"`
	Error   string `json:"error,omitempty"`
	// Registered says that the cluster lists it, at Advertised.
	Registered bool   `json:"registered"`
	Advertised string `json:"advertised,omitempty"`
	// Rack names the unit that fails as a whole with it; empty if it has none.
	Rack string `json:"rack,omitempty"`
	// Its own view, where it answered.
	ClusterID  string `json:"clusterId,omitempty"`
	Controller int32  `json:"controller"`
	// Leads and Follows count partitions; InSync those of both that are in sync.
	Leads   int `json:"leads"`
	Follows int `json:"follows"`
	InSync  int `json:"inSync"`
	// DataBytes is the size of its replicas, and DiskBytes that of its disks; 0 where it does not tell.
	DataBytes int64 `json:"dataBytes,omitempty"`
	DiskBytes int64 `json:"diskBytes,omitempty"`
	// FullInDays says when its first disk will be full, at the rate of the last day; 365 where that is later, or never. It is
	// missing where monitoring has not watched it for hours.
	FullInDays *float64 `json:"fullInDays,omitempty"`

	err error
}

// Err returns the error that Error describes, or nil if the broker answered.
func (b Broker) Err() error { return b.err }

// Registered is a registered broker that is not declared.
type Registered struct {
	ID      int32  `json:"id"`
	Address string `json:"address"`
}

// Silent says that a broker is declared and did not answer.
func (k Kafka) Unresponsive(id int32) bool {
	return slices.ContainsFunc(k.Brokers, func(b Broker) bool { return b.ID == id && !b.Answers })
}

// Brokers asks all declared brokers at once; it returns nil if none is declared. The topics are
// those that the controller reported, or else the first broker that answered.
func Brokers(ctx context.Context, s *connect.Session) (*Kafka, []Topic) {
	if s.Cluster.Kafka == nil {
		return nil, []Topic{}
	}
	var brokers []Broker
	for _, m := range s.Cluster.Machines {
		if id, ok := s.Cluster.Kafka.Brokers[m.Name]; ok {
			address, _ := s.BrokerAddress(m.Name)
			brokers = append(brokers, Broker{ID: id, Machine: m.Name, Address: address, Controller: -1})
		}
	}
	slices.SortFunc(brokers, func(a, b Broker) int { return cmp.Compare(a.ID, b.ID) })
	searched := make(chan connect.QuorumStatus, 1)
	go func() { searched <- s.Quorum(ctx) }()
	responses := make([]*sarama.MetadataResponse, len(brokers))
	type result struct {
		metadata *sarama.MetadataResponse
		err      error
	}
	for i, a := range parallel.Map(brokers, func(b Broker) (a result) {
		ctx, cancel := timeout.Limit(ctx, brokerTimeout)
		defer cancel()
		a.metadata, a.err = s.Metadata(ctx, b.Machine)
		return a
	}) {
		if responses[i] = a.metadata; a.err != nil {
			responses[i], brokers[i].Error, brokers[i].err = nil, a.err.Error(), a.err
		}
	}
	quorum := <-searched
	for _, a := range responses {
		if a != nil && s.IsKRaft() {
			a.ControllerID = quorum.Leader()
		}
	}
	k := kafkaOf(s.Cluster.Kafka.Version, brokers, responses, quorum)
	k.resolveController(ctx, s)
	if k.Err() == nil && s.ExpectsLeader() && quorum.Quorum == nil {
		k.Leaderless, k.LeaderUnknown = quorum.Leaderless, !quorum.Leaderless
	}
	for i, b := range k.Brokers {
		k.Brokers[i].Advertised = s.Cluster.Kafka.ForClients(b.Advertised)
	}
	k.Controllers = controllers(s.Cluster.Kafka.Controllers, quorum)
	if !slices.Contains(responses, nil) { // one that is away may be able to less
		k.Behind, _ = s.UpgradableFeatures(ctx)
	}
	topics := topicsOf(s.Cluster.Topics, freshest(brokers, responses, quorum))
	fillElectable(ctx, s, topics)
	return k, markNeedsAllReplicas(s.Cluster, topics)
}

// askElectable fills in the brokers that can lead the partitions without a leader. If no broker
// reports them, they stay unknown.
func fillElectable(ctx context.Context, s *connect.Session, topics []Topic) {
	if !slices.ContainsFunc(topics, func(t Topic) bool { return t.Leaderless > 0 }) {
		return
	}
	ctx, cancel := timeout.Limit(ctx, brokerTimeout)
	defer cancel()
	view, err := s.View(ctx)
	if err != nil {
		return
	}
	for _, t := range topics {
		for i := range t.Partitions {
			for _, p := range view.Of(t.Name) {
				if p.ID == t.Partitions[i].ID && p.Offline() {
					t.Partitions[i].Electable = p.Electable()
				}
			}
		}
	}
}

// succeed corrects the controller if brokers name different ones, as in an interrupted
// migration: once a KRaft controller leads, brokers in ZooKeeper mode name any broker.
func (k *Kafka) resolveController(ctx context.Context, s *connect.Session) {
	differ := func(b Broker) bool { return b.Answers && b.Controller != k.Controller }
	if s.Cluster.ZooKeeper == nil || s.IsKRaft() || !slices.ContainsFunc(k.Brokers, differ) {
		return
	}
	ensemble := registry.Registry{ZooKeeper: s.Cluster.ZooKeeperConnect(), Chroot: s.Cluster.Kafka.Chroot, Dialer: s}
	id, known := migration.Successor(ctx, ensemble)
	if !known {
		return
	}
	k.Controller = id
	for i, b := range k.Brokers {
		if b.Answers {
			k.Brokers[i].Controller = id
		}
	}
}

// best returns the freshest metadata: from the controller, otherwise from a broker that is in contact
// with the controller, otherwise from the first broker.
func freshest(brokers []Broker, responses []*sarama.MetadataResponse, quorum connect.QuorumStatus) *sarama.MetadataResponse {
	var first, current *sarama.MetadataResponse
	for i, a := range responses {
		if a == nil {
			continue
		}
		if a.ControllerID == brokers[i].ID {
			return a
		}
		if quorum.Current(brokers[i].ID) {
			current = cmp.Or(current, a)
		}
		first = cmp.Or(first, a)
	}
	return cmp.Or(current, first)
}

func kafkaOf(version string, brokers []Broker, responses []*sarama.MetadataResponse, quorum connect.QuorumStatus) *Kafka {
	k := &Kafka{Version: version, Controller: -1, Brokers: brokers, quorum: quorum}
	for i, a := range responses {
		if a == nil {
			continue
		}
		b := &k.Brokers[i]
		b.Answers, b.ClusterID, b.Controller = true, clusterID(a), a.ControllerID
	}
	view := freshest(brokers, responses, quorum)
	if view == nil {
		return k
	}
	k.ClusterID, k.Controller = clusterID(view), view.ControllerID
	registered, racks := map[int32]string{}, map[int32]string{}
	for _, b := range view.Brokers {
		registered[b.ID()], racks[b.ID()] = b.Addr(), b.Rack()
	}
	for i := range k.Brokers {
		b := &k.Brokers[i]
		b.Advertised, b.Registered = registered[b.ID]
		b.Rack = racks[b.ID]
		delete(registered, b.ID)
		b.countPartitions(view)
	}
	for _, id := range slices.Sorted(maps.Keys(registered)) {
		k.Undeclared = append(k.Undeclared, Registered{ID: id, Address: registered[id]})
	}
	return k
}

func (b *Broker) countPartitions(view *sarama.MetadataResponse) {
	for _, t := range view.Topics {
		for _, p := range t.Partitions {
			switch {
			case p.Leader == b.ID:
				b.Leads++
			case slices.Contains(p.Replicas, b.ID):
				b.Follows++
			}
			if slices.Contains(p.Isr, b.ID) {
				b.InSync++
			}
		}
	}
}

func clusterID(a *sarama.MetadataResponse) string {
	if a.ClusterID == nil {
		return ""
	}
	return *a.ClusterID
}

// Machine names the machine of a broker id, or "" where it is not declared.
func (k *Kafka) Machine(id int32) string {
	for _, b := range k.Brokers {
		if b.ID == id {
			return b.Machine
		}
	}
	return ""
}

// Err returns the reasons why no broker answered, or nil if one did.
func (k *Kafka) Err() error {
	var why []string
	for _, b := range k.Brokers {
		if b.Answers {
			return nil
		}
		why = append(why, b.Error)
	}
	return errors.New("no broker answered: " + strings.Join(why, "; "))
}
