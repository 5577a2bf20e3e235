package safety

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure/quorum"
	"weir/provision/kafka/procedure/remedy"
	"weir/provision/machine"
	"weir/provision/machine/mount"
	"weir/provision/message/hint"
	"weir/provision/remote"
)

const repair = "`ops repair`"

// remedy returns the next step for an objection, or "" if its cause has one.
func (f Facts) remedy(o Objection, i Intent) string {
	switch o.Check {
	case ZooKeeper:
		return ""
	case Scanned:
		next := "restore weir's access to " + o.Node.Machine + ", which `ops doctor` checks"
		if i.Action != ChangeLeaders && (i.Path == Roll || i.Path == Update || i.Path == Outage) {
			next += "; to accept that its node can crash, pass --allow-unscanned " + remote.Quote(o.Node.Machine)
		}
		if i.Path == Update {
			next += " (WEIR_ALLOW_UNSCANNED for the Pulumi CLI)"
		}
		return next
	case KeyStores:
		return "fix the keystore or truststore reported by `ops verify --only keystores`"
	case Gaps:
		return f.GapRemedy(o.Node.ID)
	case Sources:
		return fmt.Sprintf("keep the broker on %s running, because a restart can lose records of %s, and see %s", o.Node.Machine, o.Partition, storage.DamageManual)
	}
	return f.Remedies(o.Node)(o.File)
}

// GapRemedy returns the next step for a broker whose replicas have gaps.
func (f Facts) GapRemedy(id int32) string {
	return f.rebuildRemedy(id, hint.DirectRepair+" before Kafka elects that replica ("+cluster.GapManual+")")
}

// rebuildRemedy returns advice to rebuild a broker's replicas, or the step without which ops repair would refuse that.
func (f Facts) rebuildRemedy(id int32, advice string) string {
	d := f.PlanRebuild(id).Decision
	if d.Verdict() == Proceed {
		return advice
	}
	switch o := d.Objections[0]; o.Check {
	case Gaps: // the repair rebuilds that broker first
		return advice
	case Sources:
		return f.remedy(o, d.intent)
	case Installation: // the update that restores it would refuse to restart the broker
		if slices.ContainsFunc(o.Node.Scan.Damage, storage.DamagedFile.NeedsRebuild) {
			return f.manualRebuild(o.Node)
		}
		return repair
	default:
		return fmt.Sprintf("first apply the fix that `ops doctor` shows for %s, then run %s before the broker restarts", cmp.Or(o.Node.Machine, "ZooKeeper"), hint.DirectRepair)
	}
}

// Remedies returns a function that gives the next step for each of a node's damaged files.
func (f Facts) Remedies(n Node) func(storage.DamagedFile) string {
	rebuild := sync.OnceValue(func() string {
		return f.rebuildRemedy(n.ID, hint.DirectRepair+" before the broker restarts ("+storage.DamageManual+")")
	})
	return func(d storage.DamagedFile) string {
		file, user := remote.Quote(d.File()), remote.Quote(d.User)
		switch {
		case d.Kind == storage.BadInstallation:
			return repair
		case d.IsJava():
			return d.JavaRemedy
		case d.RenamedTo != "":
			return n.run("mv -T " + remote.QuoteAll(path.Join(d.Dir, d.RenamedTo), d.File()))
		case d.Kind == storage.ForeignDirectory:
			return n.run(moveAside(d.File()))
		case d.Kind == storage.BadOwner:
			return n.run(fmt.Sprintf("find -H %s ! -user %s ! -name %s ! -name %s -exec chown -h %[2]s: {} +", remote.Quote(d.Dir), user, machine.LostFound, mount.ReserveFile))
		case d.Kind == storage.BadMode:
			return n.run("chmod -R u+rwX " + remote.Quote(d.Dir+"/"))
		case d.Kind == storage.ReadOnly:
			return "make it writable again; to find the cause, run " +
				n.run(fmt.Sprintf("findmnt -T %s; lsattr -d %[1]s", file))
		case d.Kind == storage.BadIdentity && f.identity(n, d.Dir) != nil:
			return n.run(fmt.Sprintf(`printf "%%s\n" %s >%s && chown %s: %[2]s`, remote.QuoteAll(f.identity(n, d.Dir)...), file, user))
		case d.Kind == storage.EmptyFile && (d.OfMetadata() || f.replicated(n.ID, d.Log())):
			return n.run("find " + file + " -empty -delete")
		case d.Kind == storage.BadCheckpoint:
			return n.run(fmt.Sprintf("truncate -s 0 %s && chown %s: %[1]s", file, user))
		case d.NeedsRebuild() && strings.HasSuffix(d.Path, "index") && !f.replicated(n.ID, d.Log()): // Kafka rebuilds both indexes if that one is missing
			return n.run(n.stop()+" && rm -f "+remote.Quote(strings.TrimSuffix(d.File(), path.Ext(d.Path))+".index")) + ", then run " + repair
		case d.NeedsRebuild() && (!f.Version.Features.Has(kafka.AdminProtocol) || !f.View.Registered(n.ID)):
			return f.manualRebuild(n)
		case d.NeedsRebuild():
			return rebuild()
		case d.Kind == storage.NoMetadataLog && f.spares(n.ID):
			return n.run(n.stop()) + ", then run " + repair
		case d.OfMetadata() && f.spares(n.ID):
			return n.setAside(d)
		case d.OfMetadata() && f.View.Follows(n.ID):
			return remedy.For(remedy.KeepController, n.Machine).String()
		}
		return keepRunning
	}
}

const keepRunning = "do not restart the node, and see " + storage.DamageManual

func (f Facts) manualRebuild(n Node) string {
	if slices.ContainsFunc(n.Scan.Damage, func(d storage.DamagedFile) bool { return d.NeedsRebuild() && !f.replicated(n.ID, d.Log()) }) {
		return keepRunning
	}
	var logs []string // all at once, because the evidence is gone after the stop
	for _, d := range n.Scan.Damage.With(storage.DamagedFile.NeedsRebuild) {
		logs = append(logs, moveAside(path.Join(d.Dir, d.Log())))
	}
	return n.run(n.stop()+" && "+strings.Join(logs, " && ")) + ", then run " + repair
}

func (n Node) run(command string) string {
	return "`ops exec --machine " + remote.Quote(n.Machine) + " --root -- " + remote.Quote(command) + "`"
}

func (n Node) stop() string { return "systemctl stop " + remote.Quote(n.unit()) }

func (n Node) setAside(d storage.DamagedFile) string {
	return n.run(n.stop()+" && "+moveAside(path.Join(d.Dir, d.Log()))) + ", then run " + repair
}

func moveAside(dir string) string {
	return fmt.Sprintf(`mkdir -p %s && if [ -e %s ]; then mv %[2]s "$(mktemp -d -p %[1]s)"; fi`, machine.AsideDir, remote.Quote(dir))
}

// spares reports whether a node may discard its metadata log. The damaged voters do not count, because the operator may apply all fixes together.
func (f Facts) spares(id int32) bool {
	var s quorum.State
	for _, n := range f.Nodes {
		s.Nodes = append(s.Nodes, quorum.Node{ID: n.ID, BadLog: n.Scan.Damage.With(storage.DamagedFile.OfMetadata).String()})
	}
	return f.View.Quorum != nil && Described(s, f.View).IntactWithout(id)
}

// replicated reports whether a partition has an intact in-sync replica on another broker.
func (f Facts) replicated(id int32, partition string) bool {
	return slices.ContainsFunc(f.View.Partitions, func(p cluster.Partition) bool {
		return strings.HasPrefix(partition, p.Topic) && p.String() == partition && !p.Offline() && len(f.defects().intact(p, id)) > 0
	})
}

// identity returns the lines of meta.properties for the metadata directory of a node that follows the quorum's leader, or for a
// broker that is registered in ZooKeeper. Otherwise, it returns nil, because nothing proves whose data the directory has.
func (f Facts) identity(n Node, dir string) []string {
	clusterID := "cluster.id=" + remote.Plain(f.View.ClusterID)
	if !n.Scan.KRaft && f.View.ClusterID != "" && f.View.Registered(n.ID) {
		return []string{"version=0", clusterID, fmt.Sprint("broker.id=", n.ID)}
	}
	if f.View.Quorum == nil || dir != n.Disk.Dir || f.View.ClusterID == "" {
		return nil
	}
	s := Described(quorum.State{}, f.View)
	for _, replica := range slices.Concat(s.Voters, s.Observers) {
		if replica.ID == n.ID && replica.CaughtUp && replica.Directory != "" {
			return []string{"version=1", clusterID, fmt.Sprint("node.id=", n.ID), "directory.id=" + replica.Directory}
		}
	}
	return nil
}
