package hdfs

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/fleet"
	"weir/provision/fleet/health"
	"weir/provision/fleet/progress"
	"weir/provision/fleet/rollout"
	"weir/provision/machine/jvm"
	"weir/provision/message/phrase"
	"weir/provision/remote"
)

// Machine runs scripts on a machine and opens connections from it.
type Machine interface {
	remote.Runner
	remote.Dialer
}

// FileSystem is the [fleet.Guard] of a running file system. It queries the NameNode before and after each
// restart.
type FileSystem struct {
	Spec
	// On returns the machine with the given name.
	On func(machine string) Machine
	// Leaving lists the machines that are no longer declared.
	Leaving []jvm.Node
	// PreviousDataDirs lists the previously declared data directories.
	PreviousDataDirs []string

	fleet.Defaults
}

// NewFileSystem returns the guard for a change to a spec. previous is ordered newest first, and on connects to a
// declared or leaving machine.
func NewFileSystem(s Spec, previous []Spec, leaving map[string]fleet.DepartingMachine, on func(machine string) remote.Connection) FileSystem {
	f := FileSystem{Spec: s, On: func(machine string) Machine { return on(machine) }}
	for _, before := range previous {
		f.PreviousDataDirs = append(f.PreviousDataDirs, before.Layout.DataDirs()...)
		for _, n := range append([]jvm.Node{before.NameNode}, before.DataNodes...) {
			_, leaves := leaving[n.Machine]
			if leaves && !slices.ContainsFunc(f.Leaving, func(newer jvm.Node) bool { return newer.Machine == n.Machine }) {
				f.Leaving = append(f.Leaving, n)
			}
		}
	}
	return f
}

// Conditions describes the gates for display in a plan.
func (f FileSystem) Conditions() rollout.Conditions {
	return rollout.Conditions{
		Before:  "all other DataNodes are live and no block has its only replica on this machine",
		After:   "the DataNode has sent its block report and HDFS is writable",
		Healthy: "all DataNodes are live and no blocks are missing",
	}
}

// Actions keeps the NameNode's directories and its list of DataNodes up to date, and creates Spark's directory.
func (f FileSystem) Actions() fleet.Actions {
	excludes := fleet.OnCluster("decommission undeclared DataNodes", f.syncExcludes)
	healthy := fleet.Around{Before: []fleet.Action{excludes}, After: []fleet.Action{fleet.OnCluster("create Spark's directory", f.makeDirectories)}}
	a := fleet.Actions{BeforeStart: []fleet.Action{{Text: "format a new file system", Do: f.Prepare}}, Joined: healthy, Healthy: healthy}
	a.CanStop.After = []fleet.Action{fleet.OnMachine("create the NameNode's directories on new disks", f.Release)}
	if len(f.Leaving) > 0 {
		a.CanStop.Before = fleet.Only(f.leaves, excludes)
	}
	return a
}

// View queries the NameNode. A gate that calls it waits for as long as blocks are being reported or replicated.
func (f FileSystem) View(ctx context.Context) (View, error) {
	progress.Track(ctx, "HDFS", f.measure)
	return f.Ask(ctx, f.On(f.NameNode.Machine))
}

// Order restarts machines with unhealthy servers first, because the health gates may wait for them. Departing
// machines go last, after the NameNode, which may need the new replication factor first.
func (f FileSystem) Order(ctx context.Context, pending []string) ([]rollout.Turn, error) {
	v, viewErr := f.View(ctx)
	stay := slices.DeleteFunc(slices.Clone(pending), f.leaves)
	turns := rollout.Arrange(stay, func(machine string) (rollout.Priority, string) {
		switch {
		case machine == f.NameNode.Machine && viewErr != nil:
			return rollout.First, "NameNode is unreachable"
		case machine == f.NameNode.Machine:
			return rollout.Last, "runs the NameNode"
		case viewErr == nil && !f.live(v, machine):
			return rollout.First, "DataNode is not live"
		}
		return rollout.Between, ""
	})
	for _, machine := range pending {
		if f.leaves(machine) {
			turns = append(turns, rollout.Turn{Machine: machine, Why: "removed after its blocks are re-replicated"})
		}
	}
	return turns, nil
}

func (f FileSystem) live(v View, machine string) bool {
	i := slices.IndexFunc(f.DataNodes, func(s jvm.Node) bool { return s.Machine == machine })
	return i >= 0 && v.DataNodes[f.DataNodes[i].Address].Live()
}

// CanStop returns nil if the other DataNodes have all of the machine's blocks, if its servers are already down,
// or if the restart would bring back missing replicas.
func (f FileSystem) CanStop(ctx context.Context, machine string) error {
	v, err := f.View(ctx)
	switch {
	case remote.Refused(err) && machine == f.NameNode.Machine:
		return nil
	case err != nil && machine == f.NameNode.Machine:
		return fmt.Errorf("%w; if the NameNode is hung, stop it as root on %s: systemctl stop %s", err, machine, NameNodeUnit)
	case err != nil:
		return err
	case f.leaves(machine):
		return f.checkDecommissioned(v, machine)
	case machine != f.NameNode.Machine && !f.live(v, machine):
		return nil
	}
	if v.incomplete() || v.Last > 0 {
		if back, err := f.restartRestoresBlocks(ctx, func(on string) bool { return on == machine }); back || err != nil {
			return err
		}
	}
	if err := f.Judge(v, machine).Err(); err != nil {
		return f.explainMissing(ctx, v, err)
	}
	return f.mayEmpty(ctx, machine)
}

// Release creates the NameNode's directories on new disks. This is harmless if the NameNode is merely
// unresponsive, because a running NameNode already has all of its directories.
func (f FileSystem) Release(ctx context.Context, machine string) error {
	if machine != f.NameNode.Machine {
		return nil
	}
	return f.makeNameDirs(ctx)
}

// CheckRejoined returns nil once a machine's servers are working again. It tolerates missing replicas that
// restarting another machine will bring back.
func (f FileSystem) CheckRejoined(ctx context.Context, machine string) error {
	for _, d := range f.DataNodes {
		if d.Machine == machine {
			if err := checkBlockReport(ctx, f.On(machine), d); err != nil {
				return err
			}
		}
	}
	v, err := f.View(ctx)
	if err != nil {
		return err
	}
	if v.incomplete() || v.Last > 0 {
		if back, err := f.restartRestoresBlocks(ctx, func(on string) bool { return on != machine }); back || err != nil {
			return err
		}
	}
	return f.explainMissing(ctx, v, f.Judge(v, "").Err())
}

// Joined is the same as Healthy.
func (f FileSystem) Joined(ctx context.Context) error { return f.Healthy(ctx) }

// Healthy returns nil once the file system is healthy and has re-replicated the blocks from removed directories.
func (f FileSystem) Healthy(ctx context.Context) error {
	v, err := f.View(ctx)
	if err == nil {
		err = f.explainMissing(ctx, v, f.Judge(v, "").Err())
	}
	if err == nil && f.dropped() {
		err = f.checkReplicated(ctx, "")
	}
	return err
}

// CheckHealth returns nil if all DataNodes are live and every block would survive the loss of one.
func (f FileSystem) CheckHealth(ctx context.Context) error {
	v, err := f.View(ctx)
	if err != nil {
		return err
	}
	return f.Judge(v, "").Err()
}

// Judge lists the conditions that put blocks at risk or prevent writes. It ignores the DataNode on the
// machine named by except.
func (s Spec) Judge(v View, except string) health.Findings {
	var found health.Findings
	const subject = "file system"
	if v.SafeMode != "" {
		found.Add(subject, "a writable file system", "%s", v.SafeMode)
	}
	for _, d := range s.DataNodes {
		if node, registered := v.DataNodes[d.Address]; d.Machine != except && !node.Live() {
			found.Add("DataNode on "+d.Machine, "live", "%s", describe(node, registered))
		}
	}
	if v.Missing > 0 {
		found.Add(subject, "at least one replica of every block", "%d of %d blocks are missing", v.Missing, v.Blocks)
	}
	if v.Last > 0 && len(s.DataNodes) > 1 {
		found.Add(subject, "at least two replicas", "%s with only one replica", phrase.Count(int(v.Last), "block"))
	}
	return found
}

// describe explains why a DataNode is not live.
func describe(d Node, registered bool) string {
	switch {
	case !registered:
		return "not registered"
	case d.State != inService:
		return "state " + d.State
	}
	return fmt.Sprintf("no heartbeat for %.0f s", d.Silent)
}

func (f FileSystem) leaves(machine string) bool {
	return slices.ContainsFunc(f.Leaving, func(s jvm.Node) bool { return s.Machine == machine })
}

// checkDecommissioned returns nil once a departing DataNode's blocks have been replicated to the others.
func (f FileSystem) checkDecommissioned(v View, machine string) error {
	for _, s := range f.Leaving {
		if node, registered := v.DataNodes[s.Address]; s.Machine == machine && registered && node.State != decommissioned {
			return fmt.Errorf("the DataNode on %s is still being decommissioned (state: %s)", machine, node.State)
		}
	}
	return nil
}

// syncExcludes decommissions registered DataNodes that are not declared, and recommissions declared ones. The
// NameNode then re-replicates the blocks of decommissioned DataNodes, even dead ones.
func (f FileSystem) syncExcludes(ctx context.Context) error {
	v, err := f.View(ctx)
	if err != nil {
		return err
	}
	var leaving []string
	settled := true
	for _, address := range slices.Sorted(maps.Keys(v.DataNodes)) {
		declared := slices.ContainsFunc(f.DataNodes, func(s jvm.Node) bool { return s.Address == address })
		if !declared {
			leaving = append(leaving, address)
		}
		settled = settled && declared == (v.DataNodes[address].State == inService)
	}
	if settled {
		return nil
	}
	text := "printf '%s' " + remote.Quote(strings.Join(append(leaving, ""), "\n")) + " >" + remote.Quote(f.leavingFile()) + "\n"
	if _, err := f.On(f.NameNode.Machine).Run(ctx, remote.Script{Step: "write the DataNode exclude file", Text: text, Root: true}); err != nil {
		return err
	}
	return f.hdfs(ctx, "refresh the NameNode's list of DataNodes", "dfsadmin", "-refreshNodes")
}
