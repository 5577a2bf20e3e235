package status

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"weir/ops/internal/opsconn"
	"weir/provision/kafka"
	"weir/provision/kafka/client/registry"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/demotion"
	"weir/provision/kafka/procedure/migration"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// brokerTimeout bounds a query to one broker: connecting, API version negotiation and one request. A healthy
// broker completes each of these within milliseconds.
const brokerTimeout = 6 * time.Second

// Kafka is the state of the cluster as reported by its brokers.
type Kafka struct {
	// Version is the declared Kafka version.
	Version string `json:"version"`
	// ClusterID and Controller are what the first broker that answered said;
	// Controller is -1 if no active controller was found.
	ClusterID  string `json:"clusterId"`
	Controller int32  `json:"controller"`
	// Leaderless is true if brokers respond but the controller quorum has no leader.
	Leaderless bool `json:"leaderless,omitempty"`
	// LeaderUnknown is true if brokers respond and no active controller was found, but it may be among
	// the controllers that did not respond.
	LeaderUnknown bool `json:"leaderUnknown,omitempty"`
	// Brokers lists the declared brokers, sorted by ID. Undeclared lists brokers that are registered but not
	// declared.
	Brokers    []Broker     `json:"brokers"`
	Undeclared []Registered `json:"strangers,omitempty"`
	// Controllers lists the dedicated controllers, sorted by ID.
	Controllers []Controller `json:"controllers,omitempty"`
	// UndeclaredVoters lists the members of the quorum that the last finished change did not declare as controllers,
	// as during a role change. Their machine is empty if it is unknown.
	UndeclaredVoters []Controller `json:"undeclaredVoters,omitempty"`
	// Behind lists the feature levels that are lower than the installed version supports, as happens until an
	// upgrade is finalized.
	Behind []kafka.Level `json:"behind,omitempty"`
	// Demotions lists the brokers that are in maintenance or are being rebuilt.
	Demotions []demotion.State `json:"demotions,omitempty"`

	quorum opsconn.QuorumStatus
}

// Quorum returns the result of the search for the active controller. It is empty in ZooKeeper mode.
func (k Kafka) Quorum() opsconn.QuorumStatus { return k.quorum }

// Broker is the status of one declared broker.
type Broker struct {
	ID      int32  `json:"id"`
	Machine string `json:"machine"`
	Address string `json:"address"`
	// Answers is true if the broker responded at its declared address. Otherwise, Error gives the reason.
	Answers bool   `json:"answers"`
	Error   string `json:"error,omitempty"`
	// Registered is true if the broker is registered with the cluster. Advertised is its advertised address.
	Registered bool   `json:"registered"`
	Advertised string `json:"advertised,omitempty"`
	// Rack is the broker's rack (failure domain). It is empty if none is set.
	Rack string `json:"rack,omitempty"`
	// BrokerOnly is true if the cluster runs in combined mode, but this broker is not a controller.
	BrokerOnly bool `json:"brokerOnly,omitempty"`
	// ClusterID and Controller are the values that this broker reported, if it responded.
	ClusterID  string `json:"clusterId,omitempty"`
	Controller int32  `json:"controller"`
	// Leads and Follows count the partitions for which the broker is the leader or a follower. InSync counts
	// the partitions for which it is in the ISR.
	Leads   int `json:"leads"`
	Follows int `json:"follows"`
	InSync  int `json:"inSync"`
	// DataBytes is the total size of the broker's replicas, and DiskBytes is the capacity of its disks. Each is
	// 0 if the broker does not report it.
	DataBytes int64 `json:"dataBytes,omitempty"`
	DiskBytes int64 `json:"diskBytes,omitempty"`
	// FullInDays is the number of days until the broker's first disk fills up at the last day's growth rate. It
	// is 365 if that takes longer or never happens. It is omitted until monitoring has collected several hours
	// of data.
	FullInDays *float64 `json:"fullInDays,omitempty"`

	err error
}

// Err returns the error that Error describes, or nil if the broker responded.
func (b Broker) Err() error { return b.err }

// Registered is a registered broker that is not declared.
type Registered struct {
	ID      int32  `json:"id"`
	Address string `json:"address"`
}

// Unresponsive reports whether the broker with the given ID is declared and failed to respond.
func (k Kafka) Unresponsive(id int32) bool {
	return slices.ContainsFunc(k.Brokers, func(b Broker) bool { return b.ID == id && !b.Answers })
}

// Brokers queries all declared brokers concurrently. It returns a nil *Kafka if no Kafka is declared. The
// topics come from the controller's response if there is one, and otherwise from the first broker that
// responded.
func Brokers(ctx context.Context, s *opsconn.Session) (*Kafka, []Topic) {
	if s.Cluster.Kafka == nil {
		return nil, []Topic{}
	}
	var brokers []Broker
	for _, m := range s.Cluster.Machines {
		if id, ok := s.Cluster.Kafka.Brokers[m.Name]; ok {
			address, _ := s.BrokerAddress(m.Name)
			brokers = append(brokers, Broker{ID: id, Machine: m.Name, Address: address, Controller: -1, BrokerOnly: slices.Contains(s.Cluster.Kafka.BrokerOnly, m.Name)})
		}
	}
	slices.SortFunc(brokers, func(a, b Broker) int { return cmp.Compare(a.ID, b.ID) })
	searched := make(chan opsconn.QuorumStatus, 1)
	go func() { searched <- s.Quorum(ctx) }()
	responses, errs := parallel.Try(brokers, func(b Broker) (cluster.View, error) {
		ctx, cancel := timeout.Limit(ctx, brokerTimeout)
		defer cancel()
		return s.Metadata(ctx, b.Machine)
	})
	quorum := <-searched
	for i, err := range errs {
		if b := &brokers[i]; err != nil {
			b.Error, b.err = err.Error(), err
		} else if b.Answers = true; s.IsKRaft() {
			responses[i].Controller = quorum.Leader()
		}
	}
	k, view := kafkaOf(s.Cluster.Kafka.Version, brokers, responses, quorum)
	k.resolveController(ctx, s)
	if k.Err() == nil && s.ExpectsLeader() && quorum.Quorum == nil {
		k.Leaderless, k.LeaderUnknown = quorum.Leaderless, !quorum.Leaderless
	}
	for i, b := range k.Brokers {
		k.Brokers[i].Advertised = s.Cluster.Kafka.ForClients(b.Advertised)
	}
	k.Controllers, k.UndeclaredVoters = controllers(s.Cluster.Kafka.Controllers, quorum), undeclaredVoters(s.Cluster, quorum.Quorum)
	if errors.Join(errs...) == nil { // an unreachable broker may support lower feature levels
		k.Behind, _ = s.UpgradableFeatures(ctx)
	}
	ctx, cancel := timeout.Limit(ctx, brokerTimeout)
	defer cancel()
	view, _ = s.Read(ctx, view, cluster.EligibleLeaders, view.Brokers) // a failure leaves them unknown
	k.readDemotions(ctx, s, view)
	return k, markNeedsAllReplicas(s.Cluster, topicsOf(s.Cluster.Topics, view, view.Knows(cluster.EligibleLeaders)))
}

// resolveController corrects the controller ID if the brokers disagree, as they do after an interrupted
// migration: once a KRaft controller is active, brokers in ZooKeeper mode report an arbitrary broker as the
// controller.
func (k *Kafka) resolveController(ctx context.Context, s *opsconn.Session) {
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

// freshest returns the freshest metadata.
func freshest(brokers []Broker, responses []cluster.View, quorum opsconn.QuorumStatus) cluster.View {
	if i := freshestBroker(brokers, quorum); i >= 0 {
		return responses[i]
	}
	return cluster.View{Controller: -1}
}

// freshestBroker returns the index of the controller, otherwise of a broker that is in contact with the controller, otherwise
// of the first broker that has responded. It returns -1 if none has.
func freshestBroker(brokers []Broker, quorum opsconn.QuorumStatus) int {
	for _, fresh := range []func(Broker) bool{
		func(b Broker) bool { return b.Controller == b.ID }, func(b Broker) bool { return quorum.Current(b.ID) }, func(Broker) bool { return true },
	} {
		if i := slices.IndexFunc(brokers, func(b Broker) bool { return b.Answers && fresh(b) }); i >= 0 {
			return i
		}
	}
	return -1
}

// kafkaOf compares the declared brokers with the freshest of their responses, which it also returns.
func kafkaOf(version string, brokers []Broker, responses []cluster.View, quorum opsconn.QuorumStatus) (*Kafka, cluster.View) {
	for i := range brokers {
		if b := &brokers[i]; b.Answers {
			b.ClusterID, b.Controller = responses[i].ClusterID, responses[i].Controller
		}
	}
	view := freshest(brokers, responses, quorum)
	k := &Kafka{Version: version, ClusterID: view.ClusterID, Controller: view.Controller, Brokers: brokers, quorum: quorum}
	for i := range k.Brokers {
		b := &k.Brokers[i]
		b.Advertised, b.Registered = view.Brokers[b.ID]
		b.Rack = view.Racks[b.ID]
		b.countPartitions(view)
	}
	for _, id := range slices.Sorted(maps.Keys(view.Brokers)) {
		if k.Machine(id) == "" {
			k.Undeclared = append(k.Undeclared, Registered{ID: id, Address: view.Brokers[id]})
		}
	}
	return k, view
}

func (b *Broker) countPartitions(view cluster.View) {
	for _, p := range view.Partitions {
		switch {
		case p.Leader == b.ID:
			b.Leads++
		case slices.Contains(p.Replicas, b.ID):
			b.Follows++
		}
		if slices.Contains(p.ISR, b.ID) {
			b.InSync++
		}
	}
}

// Machine returns the machine of the broker with the given ID, or "" if the broker is not declared.
func (k *Kafka) Machine(id int32) string {
	for _, b := range k.Brokers {
		if b.ID == id {
			return b.Machine
		}
	}
	return ""
}

// Err returns nil if any broker responded, and otherwise an error that lists each failure.
func (k *Kafka) Err() error {
	var why []string
	for _, b := range k.Brokers {
		if b.Answers {
			return nil
		}
		why = append(why, b.Error)
	}
	return errors.New("no broker responded: " + strings.Join(why, "; "))
}
