package policy

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"weir/provision/fleet"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/expiry"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure/receipt/probe"
)

// Guarded is the guard for a change, with the canary and the notes that accompany it.
type Guarded struct {
	// Startup is not nil if the cluster has to be started first. The other fields are then empty, so ask again afterwards.
	Startup *Startup
	Guard   fleet.Guard
	// Confirmed, if not nil, checks that the operator has confirmed any irreversible step. It must pass before the change is applied.
	Confirmed func(context.Context) error
	// IfNew, if not nil, is the reason why the declaration cannot be applied to new machines.
	IfNew error
	// Probe sends canary traffic to the cluster during the change. It is nil if the cluster cannot be probed.
	Probe *probe.Probe
	// Expiries lists the records that the change expires.
	Expiries []expiry.Expiry

	// emptied lists the machines whose brokers will lose all their current log directories.
	emptied []string
	// newVoters describes the nodes that join the quorum of a running cluster.
	newVoters []string
}

// Notes returns the harm that a plan can do, and its other remarks. Either can be empty. It may query the cluster.
func (g Guarded) Notes(ctx context.Context, order fleet.Order) (harm, remarks string) {
	return g.notes(order, g.view(ctx, order))
}

// notes describes which brokers lose their log directories, which nodes
// become voters, and the canary's traffic during the change. v is the current state of the cluster.
func (g Guarded) notes(order fleet.Order, v cluster.View) (harm, remarks string) {
	var all []string
	if len(order.OneByOne) > 0 && len(g.emptied) > 0 {
		harm = "the brokers on " + strings.Join(g.emptied, ", ") + " will restart with different log directories and replicate any missing data from the other brokers"
	}
	if len(g.newVoters) > 0 {
		all = append(all, "new voters in the controller quorum: "+strings.Join(g.newVoters, ", "))
	}
	var machines []string
	for _, t := range order.OneByOne {
		machines = append(machines, t.Machine)
	}
	if order.Unknown == "" && g.Probe != nil && g.Probe.Begins(v, machines) {
		all = append(all, probe.Describe(len(g.Probe.Brokers)))
	}
	return harm, strings.Join(all, "; ")
}

// view returns the current state of the cluster. The view has no brokers if the query is unnecessary or fails.
func (g Guarded) view(ctx context.Context, order fleet.Order) (v cluster.View) {
	if len(order.OneByOne) > 0 && order.Unknown == "" && g.Probe != nil && !g.Probe.Disabled {
		v, _ = g.Probe.Admin.View(ctx)
	}
	return v
}

// emptied returns the machines whose brokers will lose all their current log directories.
func emptied(disks map[string]storage.Disk) (names []string) {
	for name, d := range disks {
		if len(d.PreviousDirs) > 0 && !slices.ContainsFunc(d.PreviousDirs, func(dir string) bool { return slices.Contains(d.Dirs(), dir) }) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// newVoters describes the voters that the last finished change did not declare. previous is ordered newest first.
func newVoters(spec kafka.Spec, previous []kafka.Spec) (nodes []string) {
	if len(previous) == 0 || previous[len(previous)-1].Phase() <= kafka.Migrated { // a migration has its own steps
		return nil
	}
	before := previous[len(previous)-1].ExpectedVoters()
	for _, c := range spec.ExpectedVoters() {
		if !slices.ContainsFunc(before, func(old kafka.Controller) bool { return old.ID == c.ID }) {
			nodes = append(nodes, fmt.Sprintf("node %d on %s", c.ID, c.Machine))
		}
	}
	return nodes
}
