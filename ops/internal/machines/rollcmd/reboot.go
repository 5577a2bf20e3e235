package rollcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cenkalti/backoff/v5"

	"weir/ops/internal/components"
	"weir/ops/internal/opsconn"
	"weir/provision/component/catalog"
	"weir/provision/fleet"
	"weir/provision/fleet/departure"
	"weir/provision/fleet/health"
	"weir/provision/fleet/rollout"
	"weir/provision/inventory"
	"weir/provision/machine"
	"weir/provision/machine/unit"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
)

// Machines is the component name for a rolling reboot of whole machines.
const Machines = "machines"

// chooseMachines returns the machines to reboot.
func chooseMachines(s *opsconn.Session, only []string) (map[string][]string, error) {
	all := machines(s)
	slices.Sort(all)
	if len(only) == 0 {
		return map[string][]string{Machines: all}, nil
	}
	var chosen []string
	for _, word := range only {
		name := word
		if !slices.Contains(all, word) && s.Cluster.Kafka != nil {
			name, _, _ = find(s, word)
		}
		if !slices.Contains(all, name) {
			return nil, fmt.Errorf("%q is not a machine name or a broker id; available machines: %s", word, strings.Join(all, ", "))
		}
		chosen = append(chosen, name)
	}
	slices.Sort(chosen)
	return map[string][]string{Machines: slices.Compact(chosen)}, nil
}

// inspectBoots fetches the current boot ID of several machines concurrently.
func inspectBoots(ctx context.Context, s *opsconn.Session, names []string) map[string]observation {
	seen := map[string]observation{}
	for i, obs := range parallel.Map(names, func(name string) observation {
		boot, err := machine.ReadBoot(ctx, runner{s, name})
		if err != nil {
			return observation{err: err}
		}
		return observation{Process: Process{Invocation: boot.ID, Active: "active", Sub: "running"}, required: boot.Required}
	}) {
		seen[names[i]] = obs
	}
	return seen
}

// starter returns a function that starts a container machine again if rebooting it has stopped the container.
func (o Options) starter(s *opsconn.Session) func(ctx context.Context, name string) error {
	return func(ctx context.Context, name string) error {
		m, err := s.Cluster.Machine(name)
		if err != nil || !m.Host.Container {
			return err
		}
		return o.StartContainer(ctx, s.Cluster.Name, name)
	}
}

// reboots is the guard for a rolling reboot. It applies the gates of every server on the machine.
type reboots struct {
	session *opsconn.Session
	chosen  []string
	// servers holds the gates of each component, with the brokers last.
	servers []componentGuard
}

// componentGuard is a component's guard and the machines that run its servers.
type componentGuard struct {
	fleet.Restarter
	component string
	machines  []string
}

func (s componentGuard) runsOn(machine string) bool { return slices.Contains(s.machines, machine) }

func guardReboots(s *opsconn.Session, brokers *Brokers, chosen []string) reboots {
	r := reboots{session: s, chosen: chosen}
	add := func(component string, g fleet.Restarter, machines ...string) {
		r.servers = append(r.servers, componentGuard{g, component, machines})
	}
	c := s.Cluster
	for _, one := range slices.Backward(components.Restartable()) {
		if !one.Declared(c) {
			continue
		}
		for _, g := range one.Restart.Groups {
			var all []string
			for _, service := range g.Services {
				all = append(all, members(s, service)...)
			}
			add(one.Name, g.Guard(s), all...)
		}
	}
	if c.ZooKeeper != nil {
		add(ZooKeeper, Members(s), members(s, ZooKeeper)...)
	}
	if brokers != nil {
		if c.Kafka.Controllers != nil {
			add(Controllers, brokers.controllers(), members(s, Controllers)...)
		}
		rebooting := *brokers
		rebooting.Batching.Excluded = unbatchedReboots(c)
		add(Kafka, &rebooting, members(s, Kafka)...)
	}
	return r
}

// unbatchedReboots returns the reason for each machine that must not reboot in a batch. Only the brokers' gates allow for several
// missing servers, and a jump host would cut the connections to the rest of its batch.
func unbatchedReboots(c inventory.Cluster) map[string]string {
	reasons := map[string]string{}
	for _, m := range c.Machines {
		if slices.ContainsFunc(c.Machines, func(other inventory.Machine) bool { return other.Name != m.Name && jumpsThrough(other.Host, m) }) {
			reasons[m.Name] = "it is a jump host"
		}
		for _, service := range slices.Backward(catalog.Services(c, m.Name)) {
			if service.Name != inventory.KafkaService && service.Name != inventory.MachineMetrics {
				reasons[m.Name] = "it also runs " + service.Unit
			}
		}
	}
	return reasons
}

// jumpsThrough reports whether one of a host's jump hosts has an address of the machine.
func jumpsThrough(h remote.Host, m inventory.Machine) bool {
	if h.Jump == nil {
		return false
	}
	return h.Jump.Address == m.Address || departure.SameAddress(*h.Jump, m.Host) || jumpsThrough(*h.Jump, m)
}

// on returns the components that have a server on the machine.
func (r reboots) on(machine string) []componentGuard {
	return slices.DeleteFunc(slices.Clone(r.servers), func(s componentGuard) bool { return !s.runsOn(machine) })
}

// Conditions combines the gate descriptions of all components.
func (r reboots) Conditions() rollout.Conditions {
	var before, after, healthy []string
	var leaders string
	for _, s := range r.servers {
		c := s.Conditions()
		before, after, healthy = append(before, c.Before), append(after, c.After), append(healthy, c.Healthy)
		leaders = cmp.Or(c.Leaders, leaders)
	}
	join := func(all []string) string { return strings.Join(slices.Compact(all), "; ") }
	return rollout.Conditions{
		Before:  join(before),
		After:   join(append([]string{"the machine has booted and all of its weir services are running"}, after...)),
		Healthy: join(append(healthy, "all weir services are running")),
		Leaders: leaders,
	}
}

// Actions combines the actions of all components. Each applies to the machines that run its servers.
func (r reboots) Actions() (all fleet.Actions) {
	for _, s := range r.servers {
		a := s.Actions()
		all.CanStop, all.Rejoined = all.CanStop.Then(a.CanStop.Only(s.runsOn)), all.Rejoined.Then(a.Rejoined.Only(s.runsOn))
		all.Healthy = all.Healthy.Then(a.Healthy)
		if a.RestoreLeaders != nil {
			all.RestoreLeaders = a.RestoreLeaders
		}
	}
	return all
}

// Order follows the brokers' order and batches, because the position of the controller matters most. Machines without a
// broker come earlier. Machines with a failed server come first of all, because the gates of the others wait
// for them.
func (r reboots) Order(ctx context.Context, pending []string) ([]rollout.Turn, error) {
	var first, turns []rollout.Turn
	left := slices.Sorted(slices.Values(pending))
	for _, s := range slices.Backward(r.servers) {
		mine := slices.DeleteFunc(slices.Clone(left), func(m string) bool { return !slices.Contains(s.machines, m) })
		if len(mine) == 0 {
			continue
		}
		ordered, err := s.Order(ctx, mine)
		if err != nil && s.component == Kafka {
			return nil, err
		}
		if err != nil { // the component's gate reports the problem later
			continue
		}
		turns = append(ordered, turns...)
		left = slices.DeleteFunc(left, func(m string) bool { return slices.Contains(mine, m) })
	}
	for _, m := range left {
		turns = slices.Insert(turns, 0, rollout.Turn{Machine: m})
	}
	turns = slices.DeleteFunc(turns, func(t rollout.Turn) bool {
		if t.First {
			first = append(first, t)
		}
		return t.First
	})
	return append(first, turns...), nil
}

// CanStop returns nil once the cluster can tolerate stopping all servers on the machine.
func (r reboots) CanStop(ctx context.Context, machine string) error {
	for _, s := range r.on(machine) {
		if err := s.CanStop(ctx, machine); err != nil {
			return err
		}
	}
	return nil
}

// CheckData checks the data of all servers on the machines.
func (r reboots) CheckData(ctx context.Context, machines []string) error {
	for _, s := range r.servers {
		own := slices.DeleteFunc(slices.Clone(machines), func(name string) bool { return !s.runsOn(name) })
		if len(own) == 0 {
			continue
		}
		if err := s.CheckData(ctx, own); err != nil {
			return err
		}
	}
	return nil
}

// CheckRejoined returns nil once all services on the machine are running and its servers have rejoined the cluster.
func (r reboots) CheckRejoined(ctx context.Context, machine string) error {
	if err := r.servicesRunning(ctx, machine); err != nil {
		return err
	}
	for _, s := range r.on(machine) {
		if err := s.CheckRejoined(ctx, machine); err != nil {
			return err
		}
	}
	return nil
}

// servicesRunning returns nil if all weir services that start at boot are running on the machine.
func (r reboots) servicesRunning(ctx context.Context, machine string) error {
	on := runner{r.session, machine}
	down, err := unit.Down(ctx, on)
	if err != nil || len(down) == 0 {
		return err
	}
	for _, name := range down {
		if p, err := unit.Inspect(ctx, on, name); err == nil && p.FailureReason() != "" {
			return backoff.Permanent(fmt.Errorf("%s failed to start: %s", name, p.FailureReason()))
		}
	}
	var found health.Findings
	found.Add("machine "+machine, "all services to be running", "%s not running", strings.Join(down, ", "))
	return found.Err()
}

// Healthy returns nil if all components are healthy and all services are running on the selected machines.
func (r reboots) Healthy(ctx context.Context) error {
	for _, s := range r.servers {
		if err := s.Healthy(ctx); err != nil {
			return err
		}
	}
	return parallel.Each(r.chosen, func(machine string) error { return r.servicesRunning(ctx, machine) })
}

// skipUnneeded returns the pending machines whose updates require a reboot, and records the others in Spared.
func (p *Part) skipUnneeded(pending []string, seen map[string]observation) (left []string, err error) {
	for _, m := range pending {
		switch {
		case seen[m].err == nil && seen[m].required == "no":
			p.Spared = append(p.Spared, m)
		case seen[m].err == nil && seen[m].required != "yes":
			err = errors.Join(err, fmt.Errorf("cannot determine whether machine %s needs a reboot; install needs-restarting on it, or omit --if-required", m))
		default:
			left = append(left, m)
		}
	}
	return left, err
}
