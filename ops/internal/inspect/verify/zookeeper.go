package verify

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/inventory"
	"weir/provision/zookeeper"
)

const (
	// zookeeperLimit allows for two queries to unresponsive members (5 s each), and for reading the others' data.
	zookeeperLimit = 20 * time.Second
	// zookeeperSettle is the grace period for a leader election, which takes a second on idle machines.
	zookeeperSettle = 4 * time.Second
)

// checkZooKeeper passes if one member is the leader and all others are followers, each member has its own ID
// both in memory and in its myid file, and each runs with the declared ensemble. All members must serve the same znodes, and each must be
// able to restore them from its snapshot, transaction logs and epoch files.
func checkZooKeeper(ctx context.Context, c *checker, r *recorder) {
	r.setActivity("waiting for the ZooKeeper ensemble to respond")
	var z *status.ZooKeeper
	var data zookeeper.Inspection
	var states []status.Machine
	inspect := func() zookeeper.Inspection { return c.Ensemble().Inspect(ctx, z.Responses()) }
	r.fail(c.settle(ctx, zookeeperSettle, func(from time.Time) []report.Finding {
		var wg sync.WaitGroup
		wg.Go(func() { states, _ = c.states(ctx, from) })
		z = status.Ensemble(ctx, c.Session)
		f := evalEnsemble(c.cluster, *z)
		if len(f) == 0 && data == nil {
			data = c.zooKeeperData.get(inspect)
		}
		wg.Wait()
		return append(f, evalMyIDs(c.cluster, states)...)
	})...)
	r.fail(uncheckedMachines(states, "the myid file", func(machine string) bool { _, member := c.cluster.ZooKeeper.Members[machine]; return member })...)
	if data == nil || slices.ContainsFunc(data, lostSession) {
		data = c.zooKeeperData.get(inspect)
	}
	r.fail(evalMemberData(data)...)
	modes := map[string]int{}
	for i, m := range z.Members {
		r.addMachines(m.Machine)
		modes[m.Mode]++
		if m.Error == "" {
			c.anyResponded.Store(true)
			c.responders.machine(m.Machine)
			r.note("%s: %s, id %d, version %s, %d connections, %d znodes compared", m.Machine, m.Mode, m.RunningID, m.Version, m.Connections, data[i].Compared)
		}
	}
	if len(z.Members) == 1 {
		r.summarize("one member, %s", cmp.Or(z.Members[0].Mode, "not serving"))
		return
	}
	r.summarize("leader %s, %d of %d followers", cmp.Or(z.Leader, "none"), modes[zookeeper.Follower], len(z.Members)-1)
}

// evalEnsemble checks roles and IDs with the same logic that package zookeeper uses to gate changes. It
// compares each member's server list with the declared one, so that the member that differs is reported rather
// than its peers.
func evalEnsemble(c inventory.Cluster, z status.ZooKeeper) (f []report.Finding) {
	responses := z.Responses()
	var all []string
	for i, a := range responses {
		all = append(all, a.Member.Machine)
		if a.IsServing() {
			f = append(f, evalMembership(c, a)...)
		}
		responses[i].Status.Membership = nil
	}
	for _, h := range zookeeper.Check(responses) {
		machine, found := strings.TrimPrefix(h.Subject, "zookeeper on "), "ZooKeeper: "+h.Found
		next := "`ops status`"
		if m, err := c.Machine(machine); err == nil {
			next = report.LogOf(m, c.ZooKeeper.Unit)
		} else {
			machine = strings.Join(all, ", ")
		}
		f = append(f, report.Finding{Machine: machine, Found: found, Expected: cmp.Or(h.Expected, "the member to be serving requests"), Next: next})
	}
	return f
}

// evalMembership compares a member's server list with the declared ensemble, by ID and address. A member that
// started with a different list could form a separate quorum.
func evalMembership(c inventory.Cluster, a zookeeper.ProbeResult) []report.Finding {
	if len(a.Status.Membership) == 0 { // not reported before ZooKeeper 3.5 or by a standalone server
		return nil
	}
	runs := map[string]string{}
	for _, line := range a.Status.Membership {
		id, peer, _ := strings.Cut(strings.TrimPrefix(line, "server."), "=")
		runs[id] = hostOf(peer)
	}
	declared := map[string]string{}
	for machine, id := range c.ZooKeeper.Members {
		m, _ := c.Machine(machine)
		declared[strconv.Itoa(id)] = m.Address
	}
	if maps.Equal(runs, declared) {
		return nil
	}
	return []report.Finding{{
		Machine: a.Member.Machine, Found: "ZooKeeper is running with ensemble " + ensembleText(runs),
		Expected: "the declared ensemble " + ensembleText(declared), Next: report.Repair,
	}}
}

// hostOf extracts the address from "address:peerPort:electionPort", ignoring any suffix.
func hostOf(peer string) string {
	if rest, ok := strings.CutPrefix(peer, "["); ok {
		address, _, _ := strings.Cut(rest, "]")
		if ip := net.ParseIP(address); ip != nil {
			return ip.String()
		}
		return status.Sanitize(address)
	}
	address, _, _ := strings.Cut(peer, ":")
	return status.Sanitize(address)
}

func ensembleText(members map[string]string) string {
	var all []string
	for _, id := range slices.Sorted(maps.Keys(members)) {
		all = append(all, id+"="+members[id])
	}
	return strings.Join(all, " ")
}

// evalMyIDs checks each myid file, which determines the member's ID at its next start.
func evalMyIDs(c inventory.Cluster, states []status.Machine) (f []report.Finding) {
	for _, s := range states {
		id, ok := c.ZooKeeper.Members[s.Name]
		if ok && s.Err == nil && s.MyID != fmt.Sprint(id) {
			f = append(f, report.Finding{
				Machine: s.Name, Found: fmt.Sprintf("%s/myid contains %q", strings.TrimRight(c.ZooKeeper.DataDir, "/"), s.MyID),
				Expected: fmt.Sprint(id), Next: report.Repair,
			})
		}
	}
	return f
}
