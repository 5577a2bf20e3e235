package verify

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure/quorum"
	"weir/provision/kafka/procedure/remedy"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/machine"
	"weir/provision/machine/mount"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
)

// checkFiles reports the files that would stop a node, or cost it records, at its next restart.
func checkFiles(ctx context.Context, c *checker, r *recorder) {
	states, _ := c.states(ctx, time.Time{})
	nodes := slices.DeleteFunc(c.Nodes(), func(n opsconn.Node) bool { // other findings cover these
		return !slices.ContainsFunc(states, func(m status.Machine) bool { return m.Name == n.Machine && m.Err == nil && len(m.WrongMounts) == 0 })
	})
	found, errs := parallel.Try(nodes, func(n opsconn.Node) (storage.Damage, error) { return n.Disk.Damage(ctx) })
	metadata, err := c.queryBrokers(ctx, time.Time{})
	if err != nil { // checkBrokers reports it
		return
	}
	repairs := fileRepairs{clusterMetadata: metadata, view: cluster.View{Quorum: metadata.kafka.Quorum().Quorum}}
	repairs.zooKeeperMode, repairs.manual = c.cluster.ZooKeeper != nil && !c.IsKRaft(), c.Registry() != nil
	for i, n := range nodes {
		repairs.nodes = append(repairs.nodes, quorum.Node{ID: n.ID, BadLog: found[i].With(storage.DamagedFile.OfMetadata).String()})
	}
	for i, n := range nodes {
		if errors.Is(errs[i], storage.ErrNoJournal) {
			r.fail(report.Unsupported(n.Machine, "for corrupt segments", errs[i].Error(), "find the cause with "+report.SSHTo(inventory.Machine{Name: n.Machine}, "journalctl -n 1")))
		} else if errs[i] != nil {
			r.fail(report.Unchecked(n.Machine, "the node's files", errs[i]))
		}
		r.fail(repairs.findings(n, found[i])...)
	}
}

// fileRepairs holds the facts that decide which repair of a damaged file is safe.
type fileRepairs struct {
	clusterMetadata
	// view has only the quorum.
	view          cluster.View
	nodes         []quorum.Node
	zooKeeperMode bool
	// manual is true if the brokers do not support the requests with which ops repair rebuilds a replica.
	manual bool
}

// findings returns one finding for the files that have the same repair.
func (r fileRepairs) findings(n opsconn.Node, all storage.Damage) (f []report.Finding) {
	if r.view.Follows(n.ID) && slices.ContainsFunc(all, func(d storage.DamagedFile) bool { return d.Kind == storage.NoMetadataLog }) {
		return nil // checkControllerData reports it
	}
	for _, same := range table.Group(all, func(d storage.DamagedFile) string { return r.next(n, d) }) {
		f = append(f, report.Finding{
			Kind: report.DamagedFile, Machine: n.Machine, Found: storage.Damage(same).String(), Expected: "intact files for the next start of " + n.Disk.Unit,
			Next: r.next(n, same[0]), Cause: true, Persistent: true,
		})
	}
	return f
}

func (r fileRepairs) next(n opsconn.Node, d storage.DamagedFile) string {
	run := func(command string) string { return report.SSHTo(inventory.Machine{Name: n.Machine}, command) }
	setAside := run(fmt.Sprintf(`systemctl stop %s && mkdir -p %s && if [ -e %s ]; then mv %[3]s "$(mktemp -d -p %[2]s)"; fi`,
		remote.Quote(n.Disk.Unit), machine.AsideDir, remote.Quote(path.Join(d.Dir, d.Log())))) + ", then run " + report.Repair
	switch {
	case d.Kind == storage.BadInstallation:
		return report.Repair
	case d.Kind == storage.BadOwner:
		return run(fmt.Sprintf("find -H %s ! -user %s ! -name %s ! -name %s -exec chown -h %[2]s: {} +", remote.Quote(d.Dir), remote.Quote(d.User), machine.LostFound, mount.ReserveFile))
	case d.Kind == storage.BadIdentity && r.identity(n, d.Dir) != nil:
		return run(fmt.Sprintf(`printf "%%s\n" %s >%s && chown %s: %[2]s`, remote.QuoteAll(r.identity(n, d.Dir)...), remote.Quote(d.File()), remote.Quote(d.User)))
	case d.Kind == storage.EmptyFile && (d.OfMetadata() || r.replicated(n.ID, d.Log())):
		return run("find " + remote.Quote(d.File()) + " -empty -delete")
	case d.Kind == storage.BadCheckpoint:
		return run(fmt.Sprintf("truncate -s 0 %s && chown %s: %[1]s", remote.Quote(d.File()), remote.Quote(d.User)))
	case d.NeedsRebuild() && r.replicated(n.ID, d.Log()) && r.manual:
		return setAside
	case d.NeedsRebuild() && r.replicated(n.ID, d.Log()):
		return hint.DirectRepair + " before the broker restarts (" + storage.DamageManual + ")"
	case d.Kind == storage.NoMetadataLog && r.spares(n.ID):
		return run("systemctl stop "+remote.Quote(n.Disk.Unit)) + ", then run " + report.Repair
	case d.OfMetadata() && r.spares(n.ID):
		return setAside
	case d.OfMetadata() && r.view.Follows(n.ID):
		return remedy.For(remedy.KeepController, n.Machine).String()
	}
	return "do not restart the node, and see " + storage.DamageManual
}

// spares reports whether a node may discard its metadata log. The damaged voters do not count, because the operator may apply all fixes together.
func (r fileRepairs) spares(id int32) bool {
	return r.view.Quorum != nil && restartgate.Described(quorum.State{Nodes: r.nodes}, r.view).IntactWithout(id)
}

// replicated reports whether a partition has an in-sync replica on another broker.
func (r fileRepairs) replicated(id int32, partition string) bool {
	return slices.ContainsFunc(r.topics, func(t status.Topic) bool {
		return strings.HasPrefix(partition, t.Name) && slices.ContainsFunc(t.Observed, func(p cluster.Partition) bool {
			return p.String() == partition && !p.Offline() && slices.ContainsFunc(p.ISR, func(other int32) bool { return other != id })
		})
	})
}

// identity returns the lines of meta.properties for the metadata directory of a node that follows the quorum's leader, or for a
// broker that is registered in ZooKeeper. Otherwise, it returns nil, because nothing proves whose data the directory has.
func (r fileRepairs) identity(n opsconn.Node, dir string) []string {
	if r.zooKeeperMode && r.kafka.ClusterID != "" && registered(*r.kafka, n.ID) {
		return []string{"version=0", "cluster.id=" + remote.Plain(r.kafka.ClusterID), fmt.Sprint("broker.id=", n.ID)}
	}
	if r.view.Quorum == nil || dir != n.Disk.Dir || r.kafka.ClusterID == "" {
		return nil
	}
	s := restartgate.Described(quorum.State{}, r.view)
	for _, replica := range slices.Concat(s.Voters, s.Observers) {
		if replica.ID == n.ID && replica.CaughtUp && replica.Directory != "" {
			return []string{"version=1", "cluster.id=" + remote.Plain(r.kafka.ClusterID), fmt.Sprint("node.id=", n.ID), "directory.id=" + replica.Directory}
		}
	}
	return nil
}
