package policy

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/encryption"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/machine"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

// The methods in this file compare a running cluster with its declaration. They report failures as warnings, because
// a refresh must not fail while the cluster is down.

// unchanged returns the change from the declaration to itself.
func (c Change) unchanged() Change {
	c.Previous, c.Departures = []kafka.Declaration{c.Declaration}, nil
	return c
}

// running returns the brokers' gates for use outside of a change.
func (c Change) running() (restartgate.Roll, error) {
	roll, _, err := c.roll()
	if err == nil && c.Spec.HasDedicated() {
		roll = restartgate.NewDedicated(c.Spec, roll, nil).Roll
	}
	return roll, err
}

// Drift returns the dynamic configs, log levels and quorum roles of the running nodes that differ from the declared ones,
// by machine. It does not query the nodes on unreachable machines, and omits stopped ones.
func (c Change) Drift(ctx context.Context, unreachable []string) map[string][]machine.Difference {
	roll, err := c.running()
	if err != nil {
		c.Warn(err.Error())
		return nil
	}
	all := map[string][]machine.Difference{}
	var levels map[string][]machine.Difference
	var reading sync.WaitGroup
	reading.Go(func() { levels, err = roll.LogLevelDrift(ctx, unreachable) })
	maps.Copy(all, c.configDrift(ctx, roll, unreachable))
	reading.Wait()
	if err != nil {
		c.Warn(err.Error())
	}
	for _, found := range []map[string][]machine.Difference{levels, c.voterDrift(ctx, roll.Admin, unreachable), rebuildDrift(ctx, roll, unreachable)} {
		for name, differences := range found {
			all[name] = append(all[name], differences...)
		}
	}
	return all
}

// rebuildDrift reports the unfinished rebuilds. Otherwise, no update would run to end them.
func rebuildDrift(ctx context.Context, roll restartgate.Roll, unreachable []string) map[string][]machine.Difference {
	all := map[string][]machine.Difference{}
	for _, id := range roll.Rebuilds.Unfinished(ctx) {
		if name := roll.Machines()[id]; name != "" && !slices.Contains(unreachable, name) {
			all[name] = []machine.Difference{{Kind: "replicas", Target: "rebuild", Found: "unfinished", Expected: "finished, with its throttle removed"}}
		}
	}
	return all
}

func (c Change) configDrift(ctx context.Context, roll restartgate.Roll, unreachable []string) map[string][]machine.Difference {
	roll.Brokers = maps.Clone(roll.Brokers)
	maps.DeleteFunc(roll.Brokers, func(name string, _ int32) bool { return slices.Contains(unreachable, name) })
	if len(roll.Dynamic)+len(roll.Removed) == 0 || len(roll.Brokers) == 0 {
		return nil
	}
	ctx, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	found, err := roll.Drift(ctx, c.Spec)
	if _, unresponsive := errors.AsType[*cluster.UnreachableError](err); err != nil && !unresponsive {
		c.Warn(err.Error())
	}
	return found
}

// LevelsToRaise returns the feature levels that an update would raise. It is empty without the user's consent.
func (c Change) LevelsToRaise(ctx context.Context) []kafka.Level {
	if !c.raisesLevels() {
		return nil
	}
	roll, err := c.unchanged().running()
	if err != nil {
		c.Warn(err.Error())
		return nil
	}
	ctx, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	levels, err := roll.Raises(ctx)
	if err != nil {
		c.Warn(err.Error())
	}
	return levels
}

// maxListedClients limits how many anonymous clients a warning lists.
const maxListedClients = 5

// MayClosePorts reports whether the next update may close the unauthenticated ports of a cluster that is being secured.
// It warns about the clients that still use them.
func (c Change) MayClosePorts(ctx context.Context) bool {
	roll, err := c.unchanged().running()
	if err != nil {
		c.Warn(err.Error())
		return false
	}
	ctx, cancel := timeout.LimitTo(ctx, adminpool.DescribeTimeout, "no machine responded within")
	defer cancel()
	remaining, err := encryption.Encryption{Spec: c.Spec, Roll: roll, Machines: c.Machines}.UnauthenticatedClients(ctx)
	if err != nil {
		c.Warn(err.Error())
		return false
	}
	if len(remaining) == 0 || c.ForceClosePorts {
		return true
	}
	c.Warn("unauthenticated access is still enabled because clients without credentials may be connected: " + phrase.JoinTruncated(remaining, maxListedClients) + "; move them to the secured listeners and run `ops up` again, or disconnect them with `ops up --yes-disconnect-clients`")
	return false
}

// PortsAreClosed reports whether the brokers require authentication, whatever the declaration says. An update that removes
// kafka.security can end before it has changed a broker, and reverting it must not open the plaintext ports.
func (c Change) PortsAreClosed(ctx context.Context) (bool, error) {
	ctx, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	return encryption.PortsAreClosed(ctx, c.Spec, c.disks())
}
