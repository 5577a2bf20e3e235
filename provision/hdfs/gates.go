package hdfs

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/fleet"
	"weir/provision/health"
	"weir/provision/jvm"
	"weir/provision/remote"
	"weir/provision/rollout"
)

// Machine runs scripts on a machine and dials from it.
type Machine interface {
	remote.Runner
	remote.Dialer
}

// FileSystem guards the restarts of a running file system. It asks the NameNode before and after
// each.
type FileSystem struct {
	Spec
	// On returns the machine of that name.
	On func(machine string) Machine
	// Leaving lists machines that are no longer declared.
	Leaving []jvm.Node
	// Former lists the data directories that were declared before.
	Former []string
}

// Guard lists what is asked of the file system when its servers change, and what is done.
func (f FileSystem) Guard() fleet.Guard {
	return fleet.Guard{
		MayStart: f.MayStart, Prepare: f.Prepare,
		Order: f.Order, Before: f.CanStop, Release: f.release, After: f.CheckRejoined, Healthy: f.Healthy,
		Conditions: rollout.Conditions{
			Before:  "all other DataNodes are live, and no block depends on this one alone",
			After:   "its DataNode has reported its blocks, and the file system can be written",
			Healthy: "all DataNodes are live, and every block can be read",
		},
	}
}

// View queries the NameNode.
func (f FileSystem) View(ctx context.Context) (View, error) {
	return f.Ask(ctx, f.On(f.NameNode.Machine))
}

// Order puts machines first whose servers do not work, because gates may wait for them. Machines
// that leave come last, after the NameNode: it may need the new number of copies first.
func (f FileSystem) Order(ctx context.Context, pending []string) ([]rollout.Turn, error) {
	v, viewErr := f.View(ctx)
	stay := slices.DeleteFunc(slices.Clone(pending), f.leaves)
	turns := rollout.Arrange(stay, func(machine string) (rollout.Place, string) {
		switch {
		case machine == f.NameNode.Machine && viewErr != nil:
			return rollout.First, "its NameNode does not answer"
		case machine == f.NameNode.Machine:
			return rollout.Last, "it has the NameNode"
		case viewErr == nil && !f.live(v, machine):
			return rollout.First, "its DataNode is not live"
		}
		return rollout.Between, ""
	})
	for _, machine := range pending {
		if f.leaves(machine) {
			turns = append(turns, rollout.Turn{Machine: machine, Why: "it leaves, once its blocks are copied"})
		}
	}
	return turns, nil
}

func (f FileSystem) live(v View, machine string) bool {
	i := slices.IndexFunc(f.DataNodes, func(s jvm.Node) bool { return s.Machine == machine })
	return i >= 0 && v.DataNodes[f.DataNodes[i].Address].Live()
}

// Before returns nil if the other DataNodes have all blocks of a machine, if its servers do not run anyway, or
// if blocks lack copies that the restart brings back.
func (f FileSystem) CanStop(ctx context.Context, machine string) error {
	v, err := f.View(ctx)
	switch {
	case remote.Refused(err) && machine == f.NameNode.Machine:
		return nil
	case err != nil && machine == f.NameNode.Machine:
		return fmt.Errorf("%w; if it hangs, stop it, as root on %s: systemctl stop %s", err, machine, NameNodeUnit)
	case err != nil:
		return err
	case f.leaves(machine):
		return f.checkDecommissioned(ctx, v, machine)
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

// release makes the directories that the NameNode of a machine lacks on new disks. One that has not answered in time may
// run; it has all its directories then.
func (f FileSystem) release(ctx context.Context, machine string) error {
	if machine != f.NameNode.Machine {
		return nil
	}
	return f.makeNameDirs(ctx)
}

// After returns nil once a machine's servers work again. Blocks may lack copies that other machines bring back.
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

// Healthy returns nil once the file system is sound and uses the declared DataNodes, and has all copies
// again of blocks in directories that are no longer declared. It creates Spark's directory.
func (f FileSystem) Healthy(ctx context.Context) error {
	v, err := f.View(ctx)
	if err == nil {
		err = f.syncExcludes(ctx, v)
	}
	if err == nil {
		err = f.explainMissing(ctx, v, f.Judge(v, "").Err())
	}
	if err == nil && f.dropped() {
		err = f.checkReplicated(ctx, "")
	}
	if err != nil {
		return err
	}
	return f.makeDirectories(ctx)
}

// Sound returns nil if all DataNodes are live and every block would survive the loss of one.
func (f FileSystem) CheckHealth(ctx context.Context) error {
	v, err := f.View(ctx)
	if err != nil {
		return err
	}
	return f.Judge(v, "").Err()
}

// Judge lists what endangers blocks or prevents writes. It ignores the DataNode on the machine
// except.
func (s Spec) Judge(v View, except string) health.Findings {
	var found health.Findings
	const subject = "file system"
	if v.SafeMode != "" {
		found.Add(subject, "a file system that can be written", "%s", v.SafeMode)
	}
	for _, d := range s.DataNodes {
		if node, registered := v.DataNodes[d.Address]; d.Machine != except && !node.Live() {
			found.Add("DataNode on "+d.Machine, "live", "%s", describe(node, registered))
		}
	}
	if v.Missing > 0 {
		found.Add(subject, "a copy of each", "%d of %d blocks are missing", v.Missing, v.Blocks)
	}
	if v.Last > 0 && len(s.DataNodes) > 1 {
		found.Add(subject, "at least two", "%d blocks have only one copy yet", v.Last)
	}
	return found
}

// describe says why a DataNode is not live.
func describe(d Node, registered bool) string {
	switch {
	case !registered:
		return "not registered"
	case d.State != inService:
		return "state " + d.State
	}
	return fmt.Sprintf("silent for %.0f s", d.Silent)
}

func (f FileSystem) leaves(machine string) bool {
	return slices.ContainsFunc(f.Leaving, func(s jvm.Node) bool { return s.Machine == machine })
}

// copied returns nil once the others have all blocks of a DataNode that leaves.
func (f FileSystem) checkDecommissioned(ctx context.Context, v View, machine string) error {
	if err := f.syncExcludes(ctx, v); err != nil {
		return err
	}
	for _, s := range f.Leaving {
		if node, registered := v.DataNodes[s.Address]; s.Machine == machine && registered && node.State != decommissioned {
			return fmt.Errorf("the blocks of the DataNode on %s are being copied to the others (%s)", machine, node.State)
		}
	}
	return nil
}

// enlist decommissions registered DataNodes that are not declared, and takes back declared ones. The
// NameNode then copies the blocks of the former, even if they are lost.
func (f FileSystem) syncExcludes(ctx context.Context, v View) error {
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
	if _, err := f.On(f.NameNode.Machine).Run(ctx, remote.Script{Step: "list the DataNodes that leave", Text: text, Root: true}); err != nil {
		return err
	}
	return f.hdfs(ctx, "have the NameNode read which DataNodes leave", "dfsadmin", "-refreshNodes")
}
