// Package restartgate provides the health gates and the restart order for rolling restarts of brokers and
// controllers.
//
// This package is not part of weir's public API.
package restartgate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet"
	"weir/provision/fleet/health"
	"weir/provision/fleet/rollout"
	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure/peers"
	"weir/provision/kafka/procedure/rebuild"
	"weir/provision/machine"
)

// Roll provides the [fleet.Gates] for changing brokers one at a time, or in batches. [New] returns one.
type Roll struct {
	Admin *cluster.Admin
	Mode  Mode
	// Brokers maps the machine names of all declared brokers to their IDs.
	Brokers map[string]int32
	// Controllers holds the IDs of the dedicated controllers, by machine, in the modes that have them.
	Controllers map[string]int32
	// BrokerOnly lists the machines whose brokers are not voters, although there are no dedicated controllers.
	BrokerOnly []string
	// Leaving holds the brokers that are being removed from the cluster, by machine.
	Leaving map[string]DepartingBroker
	// ReplacedInPlace lists the brokers' machines that a new virtual machine replaces under the same name or address.
	// Their brokers are stopped before the gates run, so only CheckDepartures needs them.
	ReplacedInPlace []string
	// AllowUnderReplicated lets a change proceed despite under-replicated partitions, as long as stopping the
	// broker does not put them at risk. It also lets a broker stop that is cut off from its peers.
	AllowUnderReplicated bool
	// Batching applies only to Order and [Dedicated.Order], so gates that have their own order restart each broker individually.
	Batching Batching
	// Disks holds the log directories of all brokers, including departing ones, by machine. A broker without an
	// entry is assumed to have its data.
	Disks      map[string]storage.Disk
	Inspection Inspection
	// OtherNodes holds the directories of further nodes that may be voters, by ID, as during a role change.
	OtherNodes map[int32]storage.Disk
	// Peers holds the connections that are tested before a node stops.
	Peers peers.Network
	// Rebuilds, if set, throttles the brokers that start without some of their replicas, until they have caught up.
	Rebuilds *rebuild.Supervisor
	// Formatting holds the format parameters of the nodes in Brokers or Controllers, in the modes that manage the quorum.
	storage.Formatting
	Settings
	Levels
	// AcceptDataLoss lists the topics for which the user has accepted losing the only replica.
	AcceptDataLoss []string
	// Stack is the stack name to use in suggested commands, if known.
	Stack string
	// Warn, if set, is called with disruptions that do not block the change.
	Warn func(machine string, findings health.Findings)
	// OnVoterChanged, if set, is called after a voter has joined or left the quorum.
	OnVoterChanged func(machine.Step)

	// stalled holds the leaders that must restart before their followers can rejoin the ISR.
	stalled map[int32]bool
	// lag finds the brokers that must restart before they can rejoin the ISR themselves.
	lag *lagMeter
	// partial is true if the change skips some machines, which may be down.
	partial bool
	// unskipped is Brokers with those machines.
	unskipped map[string]int32
}

// New returns the gates for the brokers of a cluster, as ops up and ops roll use them. They restart brokers and change no voter
// until the caller adds a declaration, beginning with Mode. k needs only the nodes and the limits on restarts and rebuilds.
func New(admin *cluster.Admin, k inventory.Kafka, disks map[string]storage.Disk, network peers.Network, warn func(machine string, f health.Findings)) Roll {
	r := Roll{Admin: admin, Brokers: k.Brokers, BrokerOnly: k.BrokerOnly, Batching: Batching{Max: k.MaxConcurrentRestarts}, Disks: disks, Peers: network, Warn: warn}
	r.lag = &lagMeter{}
	r.Rebuilds = &rebuild.Supervisor{
		Admin: admin, Throttle: k.RebuildThrottle, StandingRate: k.Throttles[adminapi.FollowerRate], Brokers: k.Brokers, Disks: disks,
		Warn: func(machine, text string) { warn(machine, health.Findings{{Subject: "rebuild", Found: text}}) },
	}
	if k.UsesTLS() {
		r.Inspection.Release = k.Home
	}
	if k.Controllers != nil {
		r.Mode, r.Controllers = FixedControllers, k.Controllers.Members
	}
	return r
}

// Nodes returns the brokers as storage nodes, for inspecting and formatting their metadata directories.
func (r Roll) Nodes() storage.Nodes {
	n := storage.Nodes{Admin: r.Admin, IDs: r.Brokers, Disks: r.Disks, Formatting: r.Formatting}
	if r.Mode != ManagedVoters {
		n.Formats = nil
	}
	return n
}

// ID returns the broker ID of a declared or departing machine.
func (r Roll) ID(machine string) (int32, bool) {
	if id, ok := r.Brokers[machine]; ok {
		return id, true
	}
	l, ok := r.Leaving[machine]
	return l.ID, ok
}

// has reports whether the machine has a declared or departing node.
func (r Roll) has(machine string) bool {
	_, has := r.ID(machine)
	return has
}

// Declares reports whether the machine has a declared broker, and so stays in the cluster.
func (r Roll) Declares(machine string) bool {
	_, ok := r.Brokers[machine]
	return ok
}

// Machines returns the machine names of the declared brokers, by ID.
func (r Roll) Machines() map[int32]string { return ByID(r.Brokers) }

// members returns the machine names of the nodes in Brokers that belong in the quorum, by ID.
func (r Roll) members() map[int32]string {
	all := r.Machines()
	maps.DeleteFunc(all, func(_ int32, machine string) bool { return slices.Contains(r.BrokerOnly, machine) })
	return all
}

// ByID inverts a map from machine names to node IDs.
func ByID(machines map[string]int32) map[int32]string {
	all := make(map[int32]string, len(machines))
	for machine, id := range machines {
		all[id] = machine
	}
	return all
}

// errNoBroker returns a permanent error, because an unknown machine is a mistake by the caller.
func errNoBroker(machine string) error {
	return backoff.Permanent(fmt.Errorf("machine %s has no broker", machine))
}

// view returns the cluster's state to a gate that waits for brokers.
func (r Roll) view(ctx context.Context) (cluster.View, error) {
	r.TrackCatchUp(ctx)
	v, err := r.Admin.View(ctx)
	if err == nil {
		r.Rebuilds.Notice(v)
	}
	return v, err
}

// check evaluates a new view. If that fails while a partition waits for its last known leader, the error calls for an election.
func (r Roll) check(ctx context.Context, evaluate func(cluster.View) error) error {
	v, err := r.view(ctx)
	if err != nil {
		return err
	}
	if err = evaluate(v); err != nil && len(awaitingLastLeader(v)) > 0 {
		return fleet.Needs(err, func(ctx context.Context) error { return r.electLastLeaders(ctx, v) })
	}
	return err
}

// awaitingLastLeader returns the offline partitions whose last known leader is back.
func awaitingLastLeader(v cluster.View) []cluster.Partition {
	return v.With(func(p cluster.Partition) bool {
		last, known := p.LastKnownLeader()
		_, registered := v.Brokers[last]
		return known && registered
	})
}

// electLastLeaders triggers an election for each offline partition whose last known leader is back. The controller would do
// so itself, but up to five minutes later (leader.imbalance.check.interval.seconds) and regardless of what that broker has
// on disk. If the broker has fewer records than another replica, the error is permanent.
func (r Roll) electLastLeaders(ctx context.Context, v cluster.View) error {
	waiting := awaitingLastLeader(v)
	if len(waiting) == 0 {
		return nil
	}
	held, _ := r.Admin.ReplicaLogs(ctx, waiting)
	storage.AddEpochs(ctx, r.NodeDisks(), held)
	elect := map[string][]int32{}
	for _, p := range waiting {
		copies := held[p.String()]
		if err := p.CheckLastLeader(copies, r.Brokers, r.losses().Option()); err != nil {
			return backoff.Permanent(err)
		}
		if _, responded := copies[p.LastKnownELR[0]]; responded {
			elect[p.Topic] = append(elect[p.Topic], p.ID)
		}
	}
	// A preferred election never chooses an out-of-sync replica, except for the last known leader.
	return r.Admin.Elect(ctx, elect)
}

// checkElections returns a permanent error if any of the partitions needs an unclean election, because waiting cannot help.
// That election is left to the operator.
func (r Roll) checkElections(partitions []cluster.Partition) error {
	stuck := cluster.View{Partitions: partitions}.With(cluster.Partition.NeedsElection)
	if len(stuck) == 0 {
		return nil
	}
	return backoff.Permanent(fmt.Errorf("partition %s is offline: %s; %s, run it, and try again",
		stuck[0], cluster.NoAutomaticElection, cluster.ElectionHint(stuck, r.losses().Option())))
}

// CheckReach returns an error if any machine cannot reach one of the given host:port addresses. what describes
// the addresses in the error message.
func (r Roll) CheckReach(ctx context.Context, addresses []string, what string) error {
	names := slices.Sorted(maps.Keys(r.Brokers))
	errs := make([]error, len(names))
	var wg sync.WaitGroup
	for i, name := range names {
		wg.Go(func() {
			blocked, err := machine.Unreachable(ctx, r.Disks[name].Machine, addresses)
			if errs[i] = err; err == nil && len(blocked) > 0 {
				_, port, _ := net.SplitHostPort(blocked[0])
				errs[i] = fmt.Errorf("machine %s cannot reach %[3]s at %[2]s; open port %[4]s between the machines", name, strings.Join(blocked, ", "), what, port)
			}
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

// IgnoreStalled returns a copy of the gates that ignores problems caused by stalled leaders. Use it only for
// changes that restart all brokers, because only a restart fixes a stalled leader.
func (r Roll) IgnoreStalled(ctx context.Context) (Roll, error) {
	v, err := r.Admin.View(ctx)
	if err == nil {
		r.stalled, err = r.Admin.StalledLeaders(ctx, v)
	}
	return r, err
}

// Order returns the pending machines in restart order. Unregistered brokers go first, because stopping a
// healthy one would make matters worse. The active controller goes last, to minimize elections. The rest go
// rack by rack, so that an interrupted change affects as few racks as possible. Order is called again before
// each batch, because the controller can move and the assignment can change.
func (r Roll) Order(ctx context.Context, pending []string) ([]rollout.Turn, error) {
	r.TrackCatchUp(ctx)
	v, err := r.Admin.View(ctx)
	if err != nil {
		return nil, err
	}
	turns, err := r.OrderBy(v, pending, "its broker is the active controller", nil)
	return r.inBatches(v, turns), err
}

// OrderBy is like Order, but works on a given view and forms no batches. The machine of the view's controller goes last, with last
// as the reason. If follows is not nil, machines whose co-located controller is not caught up go first.
func (r Roll) OrderBy(v cluster.View, pending []string, last string, follows func(machine string) bool) ([]rollout.Turn, error) {
	known := slices.DeleteFunc(slices.Sorted(slices.Values(pending)), func(m string) bool {
		_, ok := r.ID(m)
		return !ok
	})
	if len(known) == 0 {
		return nil, backoff.Permanent(fmt.Errorf("none of the machines %s has a broker", strings.Join(pending, ", ")))
	}
	rack := func(machine string) string {
		id, _ := r.ID(machine)
		return v.Racks[id]
	}
	lastRack := func(machine string) int { // the controller's rack goes last
		if rack(machine) == v.Racks[v.Controller] {
			return 1
		}
		return 0
	}
	up := func(machine string) int { // no other broker can be stopped while one is down
		id, _ := r.ID(machine)
		if _, registered := v.Brokers[id]; registered {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(known, func(a, b string) int {
		return cmp.Or(cmp.Compare(up(a), up(b)), cmp.Compare(lastRack(a), lastRack(b)), strings.Compare(rack(a), rack(b)))
	})
	turns := rollout.Arrange(known, func(machine string) (rollout.Priority, string) {
		id, _ := r.ID(machine)
		switch _, registered := v.Brokers[id]; {
		case !r.Declares(machine):
			return rollout.First, "it is being removed"
		case !registered:
			return rollout.First, "its broker is not registered"
		case r.needsRestart(v, id):
			return rollout.First, "its broker is out of sync and makes no progress"
		case follows != nil && !follows(machine):
			return rollout.First, "its controller is not caught up"
		case id == v.Controller:
			return rollout.Last, last
		}
		return rollout.Between, ""
	})
	for i, t := range turns {
		turns[i].Down = up(t.Machine) == 0
	}
	return turns, nil
}

// StalledFirst moves a stalled leader to the front of the restart order.
func (r Roll) StalledFirst(turns []rollout.Turn) []rollout.Turn {
	for i, t := range turns {
		if id, ok := r.Brokers[t.Machine]; ok && r.stalled[id] {
			t.Why, t.First = "its broker is keeping followers out of the ISR and needs a restart", true
			return slices.Insert(slices.Delete(turns, i, i+1), 0, t)
		}
	}
	return turns
}
