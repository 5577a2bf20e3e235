package policy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet"
	"weir/provision/fleet/departure"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure"
	"weir/provision/kafka/procedure/internal/roles"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/machine/unit"
	"weir/provision/message/phrase"
	"weir/provision/remote"
)

// CheckDeclaredReplacements refuses to replace a broker's machine in a run that also begins a procedure that the table
// does not allow with it. It needs no addresses, so it can refuse a preview before the old machine is deleted. After an
// unfinished change it refuses nothing, because only the running nodes show which procedures remain.
func CheckDeclaredReplacements(now kafka.Declaration, previous []kafka.Declaration, departures departure.List) error {
	replaces := slices.ContainsFunc(departures, func(d departure.Departure) bool { return replacesBroker(previous, d) })
	if len(previous) != 1 || !replaces {
		return nil
	}
	for _, kind := range procedure.Between(procedure.DeclaredLayout(now), procedure.DeclaredLayout(previous[0])) {
		if err := procedure.Check(kind, procedure.Replacement); err != nil {
			return err
		}
	}
	return nil
}

// replacesBroker reports whether a departure is the replacement of a broker's machine that is subject to checks.
func replacesBroker(previous []kafka.Declaration, d departure.Departure) bool {
	_, hasBroker := brokerOn(previous[d.Declared].Spec, d.Machine)
	return d.Replaced && !d.Confirmed && hasBroker
}

func brokerOn(s kafka.Spec, machine string) (id int32, found bool) {
	for _, b := range s.Brokers {
		if b.Machine == machine {
			return b.ID, true
		}
	}
	return 0, false
}

// replacedInPlace returns the value for [restartgate.Roll.ReplacedInPlace]. It omits the machines that are being repaired: those
// whose broker is down, and those that an unfinished update has already begun to replace.
func (c Change) replacedInPlace(ctx context.Context, roll restartgate.Roll) (machines []string) {
	for _, d := range c.Departures {
		id, _ := brokerOn(c.Previous[d.Declared].Spec, d.Machine)
		if d.InPlace && replacesBroker(c.Previous, d) && d.Declared == 0 && roll.Admin.PingBroker(ctx, id) == nil {
			machines = append(machines, d.Machine)
		}
	}
	return machines
}

// markDown returns the departing brokers, with Down set for those whose replacement is a repair. It asks the machines,
// because Kafka lists a lost broker until its session expires. [restartgate.Roll.MayLeave] refuses a broker that stays
// registered although its machine is unreachable.
func markDown(ctx context.Context, roll restartgate.Roll) map[string]restartgate.DepartingBroker {
	leaving := maps.Clone(roll.Leaving)
	for _, name := range slices.Sorted(maps.Keys(leaving)) {
		if l := leaving[name]; l.Replaced {
			is, err := unit.Inspect(ctx, roll.Disks[name].Machine, kafka.Unit)
			_, unreachable := errors.AsType[*remote.ConnectError](err)
			l.Down = unreachable || err == nil && !is.Runs()
			leaving[name] = l
		}
	}
	return leaving
}

// checkReplacedInPlace returns the refusal that planning the steps would return later. By then, the broker would
// already have been removed from the old machine.
func checkReplacedInPlace(ctx context.Context, declared fleet.Guard, change roles.Change) error {
	if len(change.Roll.ReplacedInPlace) == 0 {
		return nil
	}
	_, err := (&reassigning{Guard: declared, change: change, absent: change.Roll.ReplacedInPlace}).Steps(ctx)
	if _, refused := errors.AsType[*backoff.PermanentError](err); refused {
		return departure.Refusal(err, "keep the old machine until the other change has finished")
	}
	return nil
}

// SpareGate returns a gate that passes once the declared cluster can lose a machine together with its data. The machine
// may be down. The gate's error is a *backoff.PermanentError if waiting cannot help.
func (c Change) SpareGate(ctx context.Context, machine string) (func(context.Context) error, error) {
	c = c.unchanged()
	roll, choose, err := c.roll()
	if err != nil {
		return nil, err
	}
	roll.Peers.Discarded = machine
	g, err := c.guard(ctx, roll, choose)
	if err != nil {
		return nil, err
	}
	delete(roll.Disks, machine) // the machine will not restart, so its data need not be found
	return func(ctx context.Context) error {
		v, err := roll.Admin.View(ctx)
		if err != nil {
			return err
		}
		for _, id := range nodesOn(c.Spec, machine) {
			if err := canLoseData(v, id); err != nil {
				return err
			}
		}
		return fleet.CheckStop(ctx, g.Guard, machine)
	}, nil
}

// nodesOn returns the IDs of a machine's broker and dedicated controller.
func nodesOn(s kafka.Spec, machine string) (ids []int32) {
	if id, hasBroker := brokerOn(s, machine); hasBroker {
		ids = append(ids, id)
	}
	for _, c := range s.Controllers {
		if c.Machine == machine {
			ids = append(ids, c.ID)
		}
	}
	return ids
}

// maxListedPartitions limits how many partitions a refusal lists.
const maxListedPartitions = 5

// canLoseData returns an error if a node has the only in-sync replica of a partition, or a vote that the quorum
// needs. A restart gate only warns about these, because the data comes back after a restart.
func canLoseData(v cluster.View, id int32) error {
	var only []string
	var unreplicated bool
	for _, partition := range v.Partitions {
		if slices.Equal(partition.Electable(), []int32{id}) && !partition.OfReceipt() {
			only, unreplicated = append(only, partition.String()), unreplicated || len(partition.Replicas) == 1
		}
	}
	if len(only) > 0 {
		err := fmt.Errorf("broker %d has the only in-sync replica of %s", id, phrase.JoinTruncated(only, maxListedPartitions))
		if unreplicated { // no other replica can catch up
			return backoff.Permanent(err)
		}
		return err
	}
	if v.Votes(id) && len(v.Quorum.Voters) < 3 {
		return backoff.Permanent(fmt.Errorf("the quorum has %s, so it would have no majority without node %d", phrase.Count(len(v.Quorum.Voters), "voter"), id))
	}
	return nil
}

// markNeverCreated sets NeverCreated for the departing nodes. An update can be killed before it refuses to add a node, and
// reverting that must not be refused in turn.
func (c Change) markNeverCreated(ctx context.Context, leaving map[string]restartgate.DepartingBroker, disk func(machine string) storage.Disk) {
	for _, name := range slices.Sorted(maps.Keys(leaving)) {
		_, applied := c.Previous[len(c.Previous)-1].Hosts[name]
		if l := leaving[name]; !applied && !l.Replaced && usesOnlyKRaft(c.Spec) {
			dir, err := disk(name).Observe(ctx, l.ID)
			l.NeverCreated = err == nil && !dir.Formatted && !dir.Installed
			leaving[name] = l
		}
	}
}
