package verify

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"weir/ops/internal/inspect/verify/observe"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/address"
	"weir/provision/inventory"
	"weir/provision/parallel"
	"weir/provision/remote"
)

// endpoint is a listener that other nodes connect to.
type endpoint struct {
	id               int32
	machine, address string
	controller       bool
}

func (e endpoint) String() string {
	role := "broker"
	if e.controller {
		role = "controller"
	}
	return fmt.Sprintf("%s %d on %s at %s", role, e.id, e.machine, e.address)
}

// link is the result of one attempt to connect from a machine.
type link struct {
	from string
	to   endpoint
	open bool
}

// endpoints returns the listeners that the nodes on a machine must reach. They come from the inventory, because the
// metadata omits a broker that is cut off.
func (c *checker) endpoints(from string) (all []endpoint) {
	k := c.cluster.Kafka
	if _, broker := k.Brokers[from]; broker {
		for _, name := range brokerMachines(c.cluster) {
			all = append(all, endpoint{k.Brokers[name], name, k.AmongBrokers(address.WithPort(c.machine(name).Address, k.Port)), false})
		}
	}
	if c.hasNode(from) && c.ExpectsLeader() {
		machines, port := c.Voters()
		ids := k.Voters()
		for _, name := range machines {
			all = append(all, endpoint{ids[name], name, address.WithPort(c.machine(name).Address, port), true})
		}
	}
	return all
}

// checkConnections tests each direction of the connections between the nodes, and returns how many succeeded.
func (c *checker) checkConnections(ctx context.Context, r *recorder) int {
	links := slices.Concat(parallel.Map(c.cluster.Machines, func(m inventory.Machine) []link { return c.dialFrom(ctx, m.Name, r) })...)
	r.fail(c.evalLinks(links)...)
	return len(slices.DeleteFunc(links, func(l link) bool { return !l.open }))
}

// evalLinks reports the broken connections. A listener that not even its own machine reaches is down rather than cut off.
// The brokers check reports such a controller, whose port the inventory does not know during some procedures.
func (c *checker) evalLinks(links []link) (f []report.Finding) {
	listening := map[endpoint]bool{}
	for _, l := range links {
		listening[l.to] = listening[l.to] || l.open
	}
	expected := fmt.Sprintf("a connection within %.0f s", c.scaled(connectLimit).Seconds())
	for _, l := range links {
		switch {
		case l.open:
		case listening[l.to]:
			f = append(f, report.Finding{
				Kind: report.Disconnected, Machine: l.from, To: l.to.machine,
				Found: fmt.Sprintf("%s cannot reach %s", l.from, l.to), Expected: expected, Next: firewallHint(l.from, l.to.machine),
			})
		case l.from == l.to.machine && !l.to.controller:
			f = append(f, report.Finding{Machine: l.from, Found: "no machine can reach " + l.to.String(), Expected: expected, Next: kafkaLog(c.cluster, l.to.id)})
		}
	}
	return f
}

// firewallCommand succeeds whichever of its tools a machine has.
const firewallCommand = "iptables-save; nft list ruleset; ip route; true"

func firewallHint(machines ...string) string {
	names := strings.Join(slices.Compact(slices.Sorted(slices.Values(machines))), ",")
	return "check the firewalls and routes with " + report.SSHTo(inventory.Machine{Name: names}, firewallCommand)
}

// dialFrom connects from the named machine to each of its endpoints.
func (c *checker) dialFrom(ctx context.Context, name string, r *recorder) (links []link) {
	var addresses []string
	for _, e := range c.endpoints(name) {
		addresses, links = append(addresses, e.address), append(links, link{from: name, to: e})
	}
	if len(links) == 0 {
		return nil
	}
	ctx, cancel := c.bounded(ctx, remoteConnectLimit, "no response within")
	defer cancel()
	result, err := c.Run(ctx, name, remote.Script{Step: "connect", Text: connectScript(addresses, c.scaled(connectLimit)), Limit: observe.MaxOutputBytes})
	if err != nil {
		r.fail(c.unprobedMachines([]observe.State{{Machine: name, Err: err}})...)
		return nil
	}
	lines := strings.Split(strings.TrimSpace(string(result.Stdout)), "\n")
	if lines[0] != "tried" {
		r.fail(report.Unsupported(name, "the connections to the other nodes", "bash is not installed", "install bash"))
		return nil
	}
	for i, l := range links {
		links[i].open = slices.Contains(lines, l.to.address)
	}
	return links
}

// connectScript returns a script that tries all addresses concurrently and prints the reachable ones. It uses
// bash's /dev/tcp because no other network client is installed on every machine.
func connectScript(addresses []string, limit time.Duration) string {
	return "export LC_ALL=C\ncommand -v bash >/dev/null || exit 0\necho tried\n" +
		fmt.Sprintf("timeout %.0f", limit.Seconds()) + ` bash -c '
try() {
  host=${1%:*} host=${host#[} host=${host%]}
  { : <"/dev/tcp/$host/${1##*:}"; } 2>/dev/null && printf "%s\n" "$1"
}
for a do try "$a" & done
wait' bash ` + remote.QuoteAll(addresses...) + " || true\n"
}
