package procedure

import (
	"maps"
	"slices"

	"weir/provision/inventory"
	"weir/provision/kafka"
)

// Layout holds the parts of a Kafka declaration that only a procedure can change.
type Layout struct {
	// Version is empty if it is unknown.
	Version string
	// KRaft and ZooKeeper are both true in dual-write mode.
	KRaft, ZooKeeper bool
	// Brokers and Voters map machines to node IDs. Voters is empty while the cluster uses ZooKeeper.
	Brokers, Voters map[string]int32
	// Instances maps machines to the IDs of their virtual machines, where those are known.
	Instances map[string]string
	// Dedicated is true if the voters are dedicated controllers.
	Dedicated           bool
	TLS, Authentication bool
}

// LayoutOf returns the layout of a cluster that has Kafka.
func LayoutOf(c inventory.Cluster) Layout {
	k := c.Kafka
	l := Layout{Version: k.Version, KRaft: kafka.Mode(k.Mode) == kafka.KRaft, Brokers: k.Brokers, TLS: k.TLS != nil, Authentication: k.Closed()}
	if l.ZooKeeper = !l.KRaft || c.ZooKeeper != nil; !l.ZooKeeper {
		l.Voters, l.Dedicated = k.Voters(), k.Controllers != nil
	}
	for _, m := range c.Machines {
		l.setInstance(m.Name, m.Host.InstanceID)
	}
	return l
}

// DeclaredLayout returns the layout of a declaration, whose addresses may be unknown.
func DeclaredLayout(d kafka.Declaration) Layout {
	s := d.Spec
	l := Layout{
		Version: s.Version, KRaft: s.Mode == kafka.KRaft, ZooKeeper: s.Mode != kafka.KRaft || len(s.ZooKeeper) > 0, Dedicated: len(s.Controllers) > 0,
		Brokers: map[string]int32{}, Voters: map[string]int32{}, TLS: s.TLS != nil, Authentication: s.Security != nil,
	}
	for _, b := range s.Brokers {
		l.Brokers[b.Machine] = b.ID
		l.setInstance(b.Machine, d.Hosts[b.Machine].InstanceID)
	}
	for _, v := range s.ExpectedVoters() {
		if !l.ZooKeeper {
			l.Voters[v.Machine] = v.ID
		}
	}
	return l
}

func (l *Layout) setInstance(machine, id string) {
	if id == "" {
		return
	}
	if l.Instances == nil {
		l.Instances = map[string]string{}
	}
	l.Instances[machine] = id
}

// Between returns the procedures that lead from any of the earlier layouts to the target, in the order in which
// they run.
func Between(target Layout, earlier ...Layout) (all []Kind) {
	for _, kind := range []Kind{RoleChange, VoterChange, Migration, TLSSwitch, AuthenticationSwitch, Replacement, Expansion, Upgrade, Removal} {
		if slices.ContainsFunc(earlier, func(from Layout) bool { return target.needs(kind, from) }) {
			all = append(all, kind)
		}
	}
	return all
}

// needs reports whether reaching l from another layout takes a procedure.
func (l Layout) needs(kind Kind, from Layout) bool {
	onlyKRaft := !l.ZooKeeper && !from.ZooKeeper
	switch kind {
	case RoleChange:
		return onlyKRaft && l.Dedicated != from.Dedicated
	case VoterChange:
		return onlyKRaft && !l.Dedicated && !from.Dedicated && slices.ContainsFunc(ids(l.Brokers), func(id int32) bool {
			return has(from.Brokers, id) && has(l.Voters, id) != has(from.Voters, id)
		})
	case Migration:
		return l.KRaft != from.KRaft || l.ZooKeeper != from.ZooKeeper
	case TLSSwitch:
		return l.TLS != from.TLS
	case AuthenticationSwitch:
		return l.Authentication != from.Authentication
	case Replacement:
		return len(l.replacements(from)) > 0
	case Expansion:
		return len(onlyIn(l.Brokers, from.Brokers)) > 0
	case Upgrade:
		return l.Version != from.Version && l.Version != "" && from.Version != ""
	case Removal:
		return len(onlyIn(from.Brokers, l.Brokers)) > 0
	}
	return false
}

// replacements returns the machines that take over the ID of another machine's broker, under a new name or the same.
func (l Layout) replacements(from Layout) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(l.Brokers)), func(machine string) bool {
		if _, existed := from.Brokers[machine]; existed {
			was, now := from.Instances[machine], l.Instances[machine]
			return was == "" || now == "" || was == now
		}
		return !has(from.Brokers, l.Brokers[machine])
	})
}

// onlyIn returns the sorted machines of the nodes whose IDs are not in others.
func onlyIn(nodes, others map[string]int32) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(nodes)), func(machine string) bool { return has(others, nodes[machine]) })
}

func ids(nodes map[string]int32) []int32 { return slices.Sorted(maps.Values(nodes)) }

func has(nodes map[string]int32, id int32) bool { return slices.Contains(ids(nodes), id) }

// Leaving returns the IDs of the brokers that any earlier layout has and l does not, by machine. It returns none if implicit IDs have
// shifted, because the missing ID then belongs to a machine that stays.
func (l Layout) Leaving(earlier ...Layout) map[string]int32 {
	leaving := map[string]int32{}
	for _, from := range earlier {
		for machine, id := range from.Brokers {
			if now, stays := l.Brokers[machine]; stays && now != id {
				return nil
			}
			if !has(l.Brokers, id) {
				leaving[machine] = id
			}
		}
	}
	return leaving
}
