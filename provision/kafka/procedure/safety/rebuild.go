package safety

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
)

// errNoSource is the reason for keeping a replica that may have the last copy of some records.
var errNoSource = errors.New("too few of its other in-sync replicas are known to be intact")

type replica struct {
	partition string
	broker    int32
}

// defects indexes the replicas with a damaged file or a certain gap, and the brokers whose files are known.
type defects struct {
	damaged, gaps map[replica]bool
	scanned       map[int32]bool
}

func (f Facts) defects() defects {
	d := defects{map[replica]bool{}, map[replica]bool{}, map[int32]bool{}}
	for _, n := range f.Nodes {
		d.scanned[n.ID] = n.Unknown == nil
		for _, file := range n.Scan.Damage.With(storage.DamagedFile.NeedsRebuild) {
			d.damaged[replica{file.Log(), n.ID}] = true
		}
	}
	for _, g := range f.Gaps.Certain() {
		d.gaps[replica{g.Partition.String(), g.Broker}] = true
	}
	return d
}

func (d defects) has(p cluster.Partition, id int32) bool {
	r := replica{p.String(), id}
	return d.damaged[r] || d.gaps[r]
}

// intact returns the in-sync replicas that are known to have no defect, except for one broker's.
func (d defects) intact(p cluster.Partition, except int32) []int32 {
	return slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool {
		return id == except || !slices.Contains(p.ISR, id) || !d.scanned[id] || d.has(p, id)
	})
}

// ofSources objects to discarding a replica unless an intact one leads once the broker has stopped. A damaged replica's partition must
// also keep its minimum ISR. Otherwise, the replica could not be deleted, and the restart would hide the damage.
func (f Facts) ofSources(i Intent) (all []Objection) {
	if i.Action != Discard || len(i.Nodes) != 1 {
		return nil
	}
	n, _ := f.node(i.Nodes[0])
	d, discarded := f.defects(), byName(i.Partitions)
	for _, p := range f.View.Partitions {
		_, discards := discarded[p.String()]
		damaged, others := d.damaged[replica{p.String(), n.ID}], slices.DeleteFunc(slices.Clone(p.ISR), i.stops)
		switch {
		case !discards && damaged && i.Path == Rebuild:
			all = append(all, Objection{Check: Sources, Node: n, Partition: p, Cause: fmt.Errorf("the replica of %s on broker %d was damaged after the plan", p, n.ID)})
		case discards && (!slices.Contains(d.intact(p, n.ID), i.successor(p)) || damaged && len(others) < p.MinISR && f.serves(n)),
			i.Path == Rebuild && p.Leader == n.ID && d.damaged[replica{p.String(), i.successor(p)}]:
			all = append(all, Objection{Check: Sources, Node: n, Partition: p, Cause: fmt.Errorf("cannot rebuild %s on broker %d, because %w", p, n.ID, errNoSource)})
		}
	}
	return all
}

// RebuildPlan replaces the defective replicas of one broker.
type RebuildPlan struct {
	Intent
	// Handovers lists the partitions that need another leader first, which is in their Leader field.
	Handovers []cluster.Partition
	// Decision assumes that the handovers have happened.
	Decision Decision
}

// PlanRebuild returns the plan for a registered broker. It has no partitions if the broker has no defect.
func (f Facts) PlanRebuild(id int32) RebuildPlan {
	d, plan := f.defects(), RebuildPlan{Intent: Intent{Action: Discard, Path: Rebuild, Nodes: []int32{id}}}
	f.View.Partitions, f.Gaps = slices.Clone(f.View.Partitions), slices.Clone(f.Gaps)
	for at, p := range f.View.Partitions {
		if d.has(p, id) && f.View.Registered(id) {
			plan.Partitions = append(plan.Partitions, p)
		}
		if intact := d.intact(p, id); (d.has(p, id) || p.Leader == id) && d.has(p, plan.successor(p)) && len(intact) > 0 {
			p.Leader = intact[0]
			f.View.Partitions[at], plan.Handovers = p, append(plan.Handovers, p)
		}
	}
	handed := byName(plan.Handovers)
	for at, g := range f.Gaps {
		if p, moves := handed[g.Partition.String()]; moves {
			f.Gaps[at].Partition = p
		}
	}
	plan.Decision = Decide(f, plan.Intent)
	return plan
}

// DescribeDefects summarizes a broker's defective replicas.
func (f Facts) DescribeDefects(id int32) string {
	gaps := f.Gaps.Certain().With(func(g cluster.Gap) bool { return g.Broker == id })
	return strings.Trim(gaps.String()+"; "+f.Damage(id).With(storage.DamagedFile.NeedsRebuild).String(), "; ")
}

// Unscanned returns an error if the files of a serving node are unknown.
func (f Facts) Unscanned() error {
	d := Decision{facts: f, intent: Intent{Path: Rebuild}}
	d.Objections = slices.DeleteFunc(f.ofNodes(d.intent), func(o Objection) bool { return !o.Unknown || !f.serves(o.Node) })
	return d.Err()
}

// Sources returns the brokers that may lead each discarded partition when its replica is deleted, by name.
func (d Decision) Sources() map[string][]int32 {
	all, defects, current := map[string][]int32{}, d.facts.defects(), byName(d.facts.View.Partitions)
	for _, p := range d.intent.Partitions {
		all[p.String()] = defects.intact(current[p.String()], d.intent.Nodes[0])
	}
	return all
}
