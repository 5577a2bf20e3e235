package verify

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/inventory"
	"weir/provision/kafka/procedure/peers"
	"weir/provision/machine"
	"weir/provision/remote/parallel"
)

// endpoints returns the listeners that the nodes on a machine must reach.
func (c *checker) endpoints(from string) peers.Endpoints {
	all := c.Peers().Endpoints
	if _, broker := c.cluster.Kafka.Brokers[from]; broker {
		return all
	} else if c.hasNode(from) {
		return all.Controllers()
	}
	return nil
}

// checkConnections tests each direction of the connections between the nodes, and returns how many succeeded.
func (c *checker) checkConnections(ctx context.Context, r *recorder) int {
	links := slices.Concat(parallel.Map(c.cluster.Machines, func(m inventory.Machine) []peers.Link { return c.dialFrom(ctx, m.Name, r) })...)
	r.fail(c.evalLinks(links)...)
	return len(slices.DeleteFunc(links, func(l peers.Link) bool { return !l.Open }))
}

// evalLinks reports the broken connections, and the brokers that are down. The brokers check reports such a controller,
// whose port the inventory does not know during some procedures.
func (c *checker) evalLinks(links []peers.Link) (f []report.Finding) {
	broken := peers.Broken(links)
	expected := fmt.Sprintf("a connection within %.0f s", c.scaled(machine.ReachTimeout).Seconds())
	for _, l := range links {
		switch {
		case l.Open:
		case slices.Contains(broken, l):
			f = append(f, report.Finding{
				Kind: report.Disconnected, Machine: l.From, To: l.To.Machine,
				Found: fmt.Sprintf("%s cannot reach %s", l.From, l.To), Expected: expected, Next: peers.FirewallHint(l.From, l.To.Machine),
			})
		case l.From == l.To.Machine && !l.To.Controller:
			f = append(f, report.Finding{Machine: l.From, Found: "no machine can reach " + l.To.String(), Expected: expected, Next: kafkaLog(c.cluster, l.To.ID)})
		}
	}
	return f
}

// dialFrom connects from the named machine to each of its endpoints.
func (c *checker) dialFrom(ctx context.Context, name string, r *recorder) []peers.Link {
	links, err := c.endpoints(name).Dial(c.withFactor(ctx), c.Peers().On(name))
	if errors.Is(err, machine.ErrNoBash) {
		r.fail(report.Unsupported(name, "the connections to the other nodes", err.Error(), "install bash"))
	} else if err != nil {
		r.fail(c.unprobedMachines([]status.Machine{{Name: name, Err: err}})...)
	}
	return links
}
