// Package rolling holds the gates and the order for restarting brokers and controllers one by one.
package rolling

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

	"weir/provision/health"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/storage"
	"weir/provision/machine"
	"weir/provision/rollout"
)

// Roll holds the gates and the order for changing brokers one at a time.
type Roll struct {
	Admin *cluster.Admin
	// Brokers maps machine names to broker ids: all that the cluster should have.
	Brokers map[string]int32
	// Controllers has the ids of dedicated controllers, by machine; nil where brokers are the
	// controllers, or ZooKeeper has the metadata.
	Controllers map[string]int32
	// Leaving has the brokers that leave the cluster, by machine.
	Leaving map[string]Leaver
	// AllowUnderReplicated lets a change go on while partitions that the broker
	// does not endanger lack replicas.
	AllowUnderReplicated bool
	// Disks has the data directories of the brokers, by machine, of those that leave too. A
	// broker without an entry is expected to find its data.
	Disks map[string]storage.Disk
	// Formatting is for directories of nodes that keep the cluster's metadata: brokers where they
	// are controllers too.
	storage.Formatting
	Settings
	Levels
	// GivenUp are the topics whose only copies may be lost, as confirmed by the user.
	GivenUp []string
	// Stack is the stack's name for the commands in messages, where it is known.
	Stack string
	// Warn, when set, is called with what a change will disturb although it is allowed.
	Warn func(machine string, findings health.Findings)

	// naming has the formats of dedicated controllers, which tell whether the quorum is static.
	controllerFormats map[string]storage.Format
	// stalled are brokers that have to restart before replicas get in sync with them.
	stalled map[int32]bool
	// spares says that machines are left alone, which may be off.
	partial bool
}

// nodes returns the brokers as the nodes that keep the cluster's metadata.
func (r Roll) nodes() storage.Nodes {
	return storage.Nodes{Admin: r.Admin, IDs: r.Brokers, Disks: r.Disks, Formatting: r.Formatting}
}

// ID returns the broker id of a machine, of one that leaves too.
func (r Roll) ID(machine string) (int32, bool) {
	if id, ok := r.Brokers[machine]; ok {
		return id, true
	}
	l, ok := r.Leaving[machine]
	return l.ID, ok
}

// Declares reports whether the machine stays in the cluster.
func (r Roll) Declares(machine string) bool {
	_, ok := r.Brokers[machine]
	return ok
}

// Machines returns the machine names of the declared brokers, by id.
func (r Roll) Machines() map[int32]string { return ByID(r.Brokers) }

// voters returns the machines of the declared voters, by id.
func (r Roll) voters() map[int32]string {
	if r.Controllers != nil {
		return ByID(r.Controllers)
	}
	return r.Machines()
}

// ByID returns machine names by id.
func ByID(machines map[string]int32) map[int32]string {
	all := make(map[int32]string, len(machines))
	for machine, id := range machines {
		all[id] = machine
	}
	return all
}

// errNoBroker is the caller's mistake: no waiting makes it go away.
func errNoBroker(machine string) error {
	return backoff.Permanent(fmt.Errorf("machine %s has no broker", machine))
}

// combined says that the brokers are the controllers, too.
func (r Roll) combined() bool { return r.Formats != nil }

// viewLed returns the cluster's state, and has the last known leaders of partitions without a leader
// elected. The controller elects them by itself, but up to five minutes later
// (leader.imbalance.check.interval.seconds), and whatever they have on their disks: no waiting
// helps where that is less than others have.
func (r Roll) viewAndElect(ctx context.Context) (cluster.View, error) {
	v, err := r.Admin.View(ctx)
	if err != nil {
		return v, err
	}
	waiting := v.With(func(p cluster.Partition) bool {
		last, known := p.LastKnownLeader()
		_, registered := v.Brokers[last]
		return known && registered
	})
	if len(waiting) == 0 {
		return v, nil
	}
	held, _ := r.Admin.ReplicaLogs(ctx, waiting)
	elect := map[string][]int32{}
	for _, p := range waiting {
		copies := held[p.String()]
		if err := p.CheckLastLeader(copies, r.Brokers, r.losses().Option()); err != nil {
			return v, backoff.Permanent(err)
		}
		if _, responded := copies[p.LastKnownELR[0]]; responded {
			elect[p.Topic] = append(elect[p.Topic], p.ID)
		}
	}
	// A preferred election chooses no replica that is out of sync but the last known leader.
	return v, r.Admin.Elect(ctx, elect)
}

// CheckReach fails where some machine gets no answer from these addresses, host:port, at
// which its servers are to reach others; what describes the addresses in the error.
func (r Roll) CheckReach(ctx context.Context, addresses []string, what string) error {
	names := slices.Sorted(maps.Keys(r.Brokers))
	errs := make([]error, len(names))
	var wg sync.WaitGroup
	for i, name := range names {
		wg.Go(func() {
			blocked, err := machine.Unreachable(ctx, r.Disks[name].Machine, addresses)
			if errs[i] = err; err == nil && len(blocked) > 0 {
				_, port, _ := net.SplitHostPort(blocked[0])
				errs[i] = fmt.Errorf("machine %s gets no answer from %s, %s: open port %s between the machines", name, strings.Join(blocked, ", "), what, port)
			}
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

// IgnoreStalled returns the gates without the findings that stalled brokers cause. They are
// for changes that restart all brokers: only a restart helps these.
func (r Roll) IgnoreStalled(ctx context.Context) (Roll, error) {
	v, err := r.Admin.View(ctx)
	if err == nil {
		r.stalled, err = r.Admin.StalledLeaders(ctx, v)
	}
	return r, err
}

// Order returns pending as it should change: brokers that are not registered
// first, as changing a sound one before would make things worse; the active
// controller last, as fewer elections follow. It is asked again before each
// change, because the controller moves. Between these, one rack follows another: a change
// that stops half way has disturbed as few as can be.
func (r Roll) Order(ctx context.Context, pending []string) ([]rollout.Turn, error) {
	v, err := r.Admin.View(ctx)
	if err != nil {
		return nil, err
	}
	return r.OrderBy(v, pending, "its broker is the controller", nil)
}

// OrderBy is Order by a view. The machine with the view's controller is the last, for the reason
// given. Where controllers run beside the brokers, those for which follows is false go first.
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
	lastRack := func(machine string) int { // the rack of the controller, which is the last
		if rack(machine) == v.Racks[v.Controller] {
			return 1
		}
		return 0
	}
	up := func(machine string) int { // no other can be missed while a broker is away
		id, _ := r.ID(machine)
		if _, registered := v.Brokers[id]; registered {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(known, func(a, b string) int {
		return cmp.Or(cmp.Compare(up(a), up(b)), cmp.Compare(lastRack(a), lastRack(b)), strings.Compare(rack(a), rack(b)))
	})
	return rollout.Arrange(known, func(machine string) (rollout.Place, string) {
		id, _ := r.ID(machine)
		switch _, registered := v.Brokers[id]; {
		case !r.Declares(machine):
			return rollout.First, "it leaves"
		case !registered:
			return rollout.First, "its broker is not registered"
		case follows != nil && !follows(machine):
			return rollout.First, "its controller does not follow"
		case id == v.Controller:
			return rollout.Last, last
		}
		return rollout.Between, ""
	}), nil
}

// StalledFirst puts a stalled broker before the others.
func (r Roll) StalledFirst(turns []rollout.Turn) []rollout.Turn {
	for i, t := range turns {
		if id, ok := r.Brokers[t.Machine]; ok && r.stalled[id] {
			t.Why, t.First = "it keeps replicas out of sync until it restarts", true
			return slices.Insert(slices.Delete(turns, i, i+1), 0, t)
		}
	}
	return turns
}
