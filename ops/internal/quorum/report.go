package quorum

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"weir/ops/internal/ui/table"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/recovery"
	"weir/provision/kafka/procedure/remedy"
	"weir/provision/message/phrase"
)

// describe returns the plan as text: the nodes, the partitions at risk, and the steps.
func describe(p *recovery.Plan, style table.Style) string {
	var out strings.Builder
	nodes := table.Table{Style: style}
	nodes.Head("NODE", "STATE", "METADATA")
	for _, n := range p.Nodes {
		switch {
		case !n.Lost:
			nodes.Row(n.String(), "survivor", fmt.Sprintf("epoch %d, offset %d", n.Log.Epoch, n.Log.EndOffset))
		case n.Unreachable != nil:
			nodes.BadRow(n.String(), "lost", "unknown (unreachable; do not bring this machine back with its old disk)")
		default:
			nodes.BadRow(n.String(), "lost", "none")
		}
	}
	_, _ = nodes.WriteTo(&out) // a strings.Builder never fails
	describeRisk(&out, p, style)
	out.WriteString("\nSteps:")
	for i, step := range steps(p) {
		fmt.Fprintf(&out, "\n  %d. %s", i+1, step)
	}
	return out.String()
}

func describeRisk(out *strings.Builder, p *recovery.Plan, style table.Style) {
	atRisk := p.AtRisk()
	fmt.Fprintf(out, "\n%d of %s at risk according to the metadata of %s.\n", len(atRisk), phrase.Count(p.Partitions(), "partition"), p.Source)
	rows := table.Table{Style: style, Indent: "  "}
	for _, d := range atRisk {
		risk := "no surviving replica: all records will be lost"
		switch {
		case len(d.Surviving) > 0:
			risk = "the surviving replicas " + cluster.IDs(d.Surviving) + " were not in the ISR: the latest records may be lost"
		case len(d.CopyOn) > 0:
			risk = "the only copies are on " + strings.Join(d.CopyOn, ", ")
		}
		rows.BadRow(d.String(), risk)
	}
	_, _ = rows.WriteTo(out) // a strings.Builder never fails
	out.WriteString("This metadata may be out of date. Anything that existed only on the lost machines is also lost.\n")
}

func steps(p *recovery.Plan) []string {
	var all []string
	if p.Phase != recovery.Abandon && p.Phase != recovery.ElectGivenUp {
		for _, n := range p.Obsolete() {
			all = append(all, fmt.Sprintf("stop %s, which is no longer part of the cluster", n))
		}
	}
	switch p.Phase {
	case recovery.RestoreQuorum:
		all = append(all, "back up the metadata on every surviving node, and stop the lost nodes")
		if p.Seed != p.Source {
			all = append(all, fmt.Sprintf("copy the metadata log of %s to %s", p.Source, p.Seed))
		}
		if p.NeedsInstall() {
			return append(all, fmt.Sprintf("make %s the only voter", p.Seed), "defer installing and starting the lost nodes to the next `ops up`")
		}
		all = append(all, fmt.Sprintf("restart %s as the only voter", p.Seed), "elect a surviving replica as leader for every partition that has one")
	case recovery.Abandon:
		return []string{"remove the checkpoint of the interrupted recovery, because a majority of the voters have the metadata again"}
	case recovery.ElectGivenUp:
		return []string{"elect leaders for the offline partitions whose replicas were all on the lost machines, and wait for the replicas to catch up"}
	case recovery.ElectLeaders:
		all = append(all, fmt.Sprintf("resume the interrupted recovery, in which %s is the only voter", p.Seed), "elect a surviving replica as leader for every partition that has one")
	default:
		all = append(all, "keep the current voter set, because a majority of the voters survived")
	}
	rejoin := "add the controllers as voters, and wait for the replicas to catch up"
	if slices.ContainsFunc(p.Nodes, func(n *recovery.NodeState) bool { return n.Lost && !slices.Contains(p.Remaining(), n) }) {
		rejoin = "format and start the lost nodes, " + rejoin
	}
	all = append(all, rejoin)
	for _, n := range p.Remaining() {
		all = append(all, fmt.Sprintf("defer %s to the next `ops up`: %v", n, n.CanRejoin()))
	}
	return all
}

// summarize returns the result of a successful run and the next step.
func summarize(p *recovery.Plan, cluster string, took time.Duration) string {
	if p.Phase == recovery.Abandon {
		return fmt.Sprintf("cluster %s: abandoned the interrupted recovery; the voters are unchanged\nnext: to start the stopped nodes, run `ops repair`", cluster)
	}
	if p.NeedsInstall() {
		return fmt.Sprintf("cluster %s: restored the metadata to %s\nnext: to install and start the controllers, run `ops up`", cluster, p.Seed)
	}
	text := fmt.Sprintf("cluster %s: the quorum was recovered in %s\n", cluster, table.Seconds(took.Seconds()))
	if len(p.Remaining()) > 0 {
		return text + "next: repair or replace the remaining machines (" + remedy.RecoveryManual + "), then run `ops up`"
	}
	return text + "next: restart your clients (" + remedy.RecoveryManual + "), then run `ops verify`"
}
