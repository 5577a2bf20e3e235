// Package peers tests the connections between the machines of a Kafka cluster, for the gates and for ops verify.
//
// This package is not part of weir's public API.
package peers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"weir/provision/kafka"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote"
	"weir/provision/remote/address"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// Endpoint is a listener that other nodes connect to.
type Endpoint struct {
	ID               int32
	Machine, Address string
	Controller       bool
}

func (e Endpoint) String() string {
	role := "broker"
	if e.Controller {
		role = "controller"
	}
	return fmt.Sprintf("%s %d on %s at %s", role, e.ID, e.Machine, e.Address)
}

// Endpoints lists declared listeners, because the metadata omits a broker that is cut off.
type Endpoints []Endpoint

// Of returns the listeners during a change to a spec. Until a node restarts, it has the listeners of a previous spec. Departing
// machines are omitted, so that one which is cut off can be replaced.
func Of(s kafka.Spec, previous []kafka.Spec) Endpoints {
	all := declared(s)
	for _, was := range previous {
		all = append(all, declared(was).filter(func(e Endpoint) bool {
			return !slices.Contains(all, e) && slices.ContainsFunc(all, func(now Endpoint) bool { return now.Machine == e.Machine })
		})...)
	}
	return all
}

// declared returns the inter-broker and controller listeners of a spec. It omits the controllers during a migration from
// ZooKeeper, which share the brokers' machines.
func declared(s kafka.Spec) (all Endpoints) {
	s = s.WithDefaults()
	ports := s.Endpoints().Of(kafka.ForBrokers).Ports()
	for _, b := range s.Brokers {
		all = append(all, Endpoint{b.ID, b.Machine, address.WithPort(b.Address, ports[len(ports)-1]), false}) // the last is the one with TLS, if any
	}
	if s.HasDedicated() || s.Phase() == kafka.InKRaft {
		for _, c := range s.ExpectedVoters() {
			all = append(all, Endpoint{c.ID, c.Machine, s.ControllerAddress(c.Address), true})
		}
	}
	return all
}

func (all Endpoints) filter(keep func(Endpoint) bool) Endpoints {
	return slices.DeleteFunc(slices.Clone(all), func(e Endpoint) bool { return !keep(e) })
}

// Controllers returns the controller listeners, which are the only ones that a dedicated controller must reach.
func (all Endpoints) Controllers() Endpoints {
	return all.filter(func(e Endpoint) bool { return e.Controller })
}

// Without omits the listeners on the given machines.
func (all Endpoints) Without(machines ...string) Endpoints {
	return all.filter(func(e Endpoint) bool { return !slices.Contains(machines, e.Machine) })
}

func (all Endpoints) machines() (names []string) {
	for _, e := range all {
		names = append(names, e.Machine)
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// Link is the result of one attempt to connect from a machine.
type Link struct {
	From string
	To   Endpoint
	Open bool
}

// dialTimeout bounds the test from one machine, including the SSH connection to it.
const dialTimeout = 8 * time.Second

// Dial connects from a machine to each listener. It returns [machine.ErrNoBash] if the machine has no tool for that.
func (all Endpoints) Dial(ctx context.Context, from remote.Runner) (links []Link, err error) {
	ctx, cancel := timeout.Limit(ctx, dialTimeout)
	defer cancel()
	var addresses []string
	for _, e := range all {
		addresses = append(addresses, e.Address)
	}
	accepted, err := machine.Reach(ctx, from, addresses)
	if err != nil {
		return nil, err
	}
	for _, e := range all {
		links = append(links, Link{from.Machine(), e, accepted[e.Address]})
	}
	return links, nil
}

// Broken returns the failed links to listeners that another link has reached. A listener that no machine reaches, not even
// its own, is down rather than cut off.
func Broken(links []Link) []Link {
	listening := map[Endpoint]bool{}
	for _, l := range links {
		listening[l.To] = listening[l.To] || l.Open
	}
	return slices.DeleteFunc(slices.Clone(links), func(l Link) bool { return l.Open || !listening[l.To] })
}

// firewallCommand succeeds whichever of its tools a machine has.
const firewallCommand = "iptables-save; nft list ruleset; ip route; true"

// FirewallHint returns the next step for broken connections between the given machines.
func FirewallHint(machines ...string) string {
	names := strings.Join(slices.Compact(slices.Sorted(slices.Values(machines))), ",")
	return "check the firewalls and routes with `ops exec --machine " + remote.Quote(names) + " --root -- " + remote.Quote(firewallCommand) + "`"
}

// Network is a cluster's listeners and their machines. The zero value has no connections to check.
type Network struct {
	Endpoints Endpoints
	// On returns a declared or departing machine.
	On func(machine string) remote.Runner
	// Discarded names a machine that is about to be deleted. Its connections are not tested, because it may be down.
	Discarded string
}

// CheckStop tests the connections that the stop of a machine's node depends on. own is an error if the machine cannot reach
// a running peer: a controlled shutdown then hangs, and the node cannot rejoin. It is also an error if a peer cannot reach the
// node, whose partitions would stall once it leads them again. voters is an error if the machine has a voter, and the other
// voters cannot reach each other to elect a leader.
func (n Network) CheckStop(ctx context.Context, name string) (own, voters error) {
	if len(n.Endpoints) == 0 {
		return nil, nil
	}
	links, errs := n.dial(ctx, n.targets(name))
	if err := errs[name]; err != nil && !errors.Is(err, machine.ErrNoBash) {
		return fmt.Errorf("testing the connections of %s: %w", name, err), nil
	}
	failed := map[string]Endpoints{}
	for _, l := range links {
		if at := l.To.Machine; !l.Open && errs[at] == nil && !slices.Contains(failed[at], l.To) {
			failed[at] = append(failed[at], l.To)
		}
	}
	local, _ := n.dial(ctx, failed) // a machine that does not respond is down, which the other gates detect
	broken := Broken(append(links, local...))
	outbound := explain(broken, func(l Link) bool { return l.From == name })
	inbound := explain(broken, func(l Link) bool { return l.To.Machine == name })
	return cmp.Or(outbound, inbound), explain(broken, func(l Link) bool { return l.From != name && l.To.Machine != name && l.From != l.To.Machine })
}

// targets returns the listeners that each machine must reach before a machine's node stops.
func (n Network) targets(name string) map[string]Endpoints {
	targets, peers := map[string]Endpoints{}, n.Endpoints.Without(name)
	own := n.Endpoints.filter(func(e Endpoint) bool { return e.Machine == name })
	if name != n.Discarded {
		for _, e := range peers.Controllers() {
			targets[e.Machine] = own.Controllers()
		}
		for _, e := range peers.filter(func(e Endpoint) bool { return !e.Controller }) {
			targets[e.Machine] = own
		}
		targets[name] = peers
	}
	if voters := peers.Controllers(); len(own.Controllers()) > 0 {
		for _, machine := range voters.machines() {
			targets[machine] = slices.Concat(targets[machine], voters.Without(machine))
		}
	}
	return targets
}

// dial connects from each machine to its targets, and returns the errors by machine.
func (n Network) dial(ctx context.Context, targets map[string]Endpoints) (links []Link, errs map[string]error) {
	type result struct {
		links []Link
		err   error
	}
	names, errs := slices.Sorted(maps.Keys(targets)), map[string]error{}
	for i, r := range parallel.Map(names, func(name string) (r result) {
		r.links, r.err = targets[name].Dial(ctx, n.On(name))
		return r
	}) {
		links, errs[names[i]] = append(links, r.links...), r.err
	}
	return links, errs
}

// explain returns an error that names the peers of the first machine with a selected link, or nil if there is none.
func explain(broken []Link, selected func(Link) bool) error {
	i := slices.IndexFunc(broken, selected)
	if i < 0 {
		return nil
	}
	var peers []string
	for _, l := range broken {
		if l.From == broken[i].From {
			peers = append(peers, l.To.String())
		}
	}
	return hint.Wrap(fmt.Errorf("%s cannot reach %s", broken[i].From, phrase.List(peers)), "%s", FirewallHint(broken[i].From, broken[i].To.Machine))
}
