package recovery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure/internal/loss"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/kafka/procedure/safety"
	"weir/provision/machine/layout"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
)

const setAsideScript = prelude + `backups=%s log=%s
mkdir -p -m 0700 -- "$backups"
to=$(mktemp -d "$backups/node-%d-lost.XXXXXX")
mv -- "$log" "$to/"
sync -f -- "$to" "${log%%/*}"
`

// forgetOldVoters moves the remains of the metadata log of each lost controller that is still formatted to the backup
// directory. Two such controllers would otherwise read the old voter set from their snapshots and elect each other.
func (r *run) forgetOldVoters(ctx context.Context) error {
	return parallel.Each(filter(r.rejoining(), func(n *NodeState) bool { return n.Lost && n.Controller && n.dir.Formatted }), func(n *NodeState) error {
		if !r.mayKnowVoters(ctx, n) {
			return nil
		}
		text := fmt.Sprintf(setAsideScript, remote.Quote(r.cluster.backupDir), remote.Quote(n.logDir()), n.ID)
		if _, err := n.disk.Machine.Run(ctx, remote.Script{Step: "move the old metadata log to the backup directory", Text: text, Root: true}); err != nil {
			return err
		}
		r.Step(n.Machine, fmt.Sprintf("moved %s to %s", n.logDir(), r.cluster.backupDir))
		return nil
	})
}

// mayKnowVoters is false for a controller that an interrupted run has just formatted: its bootstrap snapshot, if it has
// one, names no voters.
func (r *run) mayKnowVoters(ctx context.Context, n *NodeState) bool {
	if n.dir.Log.ElectionEpoch > 0 || len(n.dir.Log.Snapshots) == 0 {
		return n.dir.Log.ElectionEpoch > 0
	}
	log, err := r.cluster.readLog(ctx, n)
	return err != nil || len(log.voters) > 0
}

// startLost formats and starts the lost nodes. Brokers must pass the same data loss check as in ops up.
func (r *run) startLost(ctx context.Context) error {
	pending := filter(r.rejoining(), isLost)
	return r.wait(ctx, "the lost nodes to be safe to start", nil, func(ctx context.Context) error {
		var starts []rollout.Start
		for _, n := range filter(pending, isBroker) {
			starts = append(starts, rollout.Start{Machine: n.Machine})
		}
		later, err := r.lossCheck().MayStart(ctx, starts)
		if err != nil {
			return err
		}
		waits := func(n *NodeState) bool { return n.Broker && slices.Contains(later, n.Machine) }
		ready := slices.DeleteFunc(slices.Clone(pending), waits)
		if err := parallel.Each(ready, func(n *NodeState) error { return r.format(ctx, n) }); err != nil {
			return err
		}
		if err := r.start(ctx, ready); err != nil {
			return err
		}
		if pending = filter(pending, waits); len(pending) > 0 {
			return fmt.Errorf("the partitions on %s must first get leaders on other brokers", strings.Join(later, ", "))
		}
		return nil
	})
}

// members returns the nodes that run at the end of the recovery.
func (p *Plan) members() []*NodeState {
	remaining := p.Remaining()
	return filter(p.Nodes, func(n *NodeState) bool { return !slices.Contains(remaining, n) })
}

func (r *run) lossCheck() loss.Check {
	brokers := r.storageNodes(filter(r.members(), isBroker))
	return loss.Check{Admin: r.admin, Brokers: brokers.IDs, Disks: brokers.Disks, AcceptDataLoss: r.givenUpTopics()}
}

// storageNodes describes nodes for formatting, from the files on their machines. Each machine may occur only once.
func (r *run) storageNodes(nodes []*NodeState) storage.Nodes {
	all := storage.Nodes{Admin: r.admin, IDs: map[string]int32{}, Disks: map[string]storage.Disk{}}
	all.Formats = map[string]storage.Format{}
	tool := r.cluster.home + "/bin/kafka-storage.sh"
	for _, n := range nodes {
		tempDir := layout.Default(kafka.Component).TempDir
		if !n.Broker {
			tempDir = kafka.Spec{}.ControllerLayout().TempDir
		}
		all.IDs[n.Machine], all.Disks[n.Machine] = n.ID, n.disk
		all.Formats[n.Machine] = storage.Format{
			User: n.dir.User, Tool: tool, InUse: tool, TempDir: tempDir, Properties: n.dir.Config,
			Voter: fmt.Sprintf("%d@%s", n.ID, r.controllerAddress(n)), Listener: r.listener,
		}
	}
	return all
}

// format prepares the node's empty directories. A controller gets a new directory id and starts as an observer, so
// two empty controllers can never elect each other.
func (r *run) format(ctx context.Context, n *NodeState) error {
	dirs := []storage.Observation{n.dir}
	if len(storage.Unformatted(dirs)) == 0 {
		return nil
	}
	var options []string
	if n.Controller {
		options = []string{"--no-initial-controllers"}
	}
	nodes := r.storageNodes([]*NodeState{n})
	options, err := nodes.Join(ctx, dirs, options...)
	if err != nil {
		return err
	}
	// A freshly mounted disk belongs to root.
	text := prelude + fmt.Sprintf("install -d -m 0750 -o %[1]s -g %[1]s -- %s\n", remote.Quote(n.dir.User), remote.QuoteAll(n.disk.Dirs()...))
	if _, err := n.disk.Machine.Run(ctx, remote.Script{Step: "create the data directories", Text: text, Root: true}); err != nil {
		return err
	}
	if err := nodes.Format(ctx, []string{n.Machine}, r.Source.dir.Cluster, options...); err != nil {
		return err
	}
	r.Step(n.Machine, "formatted "+strings.Join(n.disk.Dirs(), ", "))
	return nil
}

// gates returns the executor for changes to the votes of these nodes. Each machine may occur only once.
func (r *run) gates(nodes ...*NodeState) restartgate.Roll {
	all := r.storageNodes(nodes)
	return restartgate.Roll{Admin: r.admin, Mode: restartgate.ManagedVoters, Brokers: all.IDs, Disks: all.Disks, Formatting: all.Formatting}
}

// addVoters adds every running controller to the quorum. That includes survivors other than the seed.
func (r *run) addVoters(ctx context.Context) error {
	voters := filter(r.members(), func(n *NodeState) bool { return n.Controller && !r.rolePending(n) && !r.cannotFindLeader(n) })
	roll := r.gates(voters...)
	err := r.wait(ctx, "the controllers to become voters", filter(r.rejoining(), isLost), func(ctx context.Context) error {
		v, err := r.admin.View(ctx)
		if err != nil {
			return err
		}
		return roll.Reach(ctx, v, roll.AdmitAll(v))
	})
	if err == nil {
		r.Step("cluster", "the quorum has "+phrase.Count(len(voters), "voter"))
	}
	return err
}

// awaitReplicas waits until the rebuilt brokers have caught up, and then restores the preferred leaders. Copying can
// take hours and continues without weir, so a timeout is only a warning.
func (r *run) awaitReplicas(ctx context.Context) error {
	err := r.wait(ctx, "the replicas to catch up", filter(r.rejoining(), isLost), func(ctx context.Context) error {
		v, err := r.admin.View(ctx)
		if err != nil {
			return err
		}
		if err := r.checkUnfenced(v); err != nil {
			return err
		}
		// Replicas cannot catch up without a leader; checkLeaders reports those partitions.
		expected := cluster.View{Partitions: v.With(func(p cluster.Partition) bool { return !p.Offline() })}
		for _, n := range filter(r.members(), isBroker) {
			if err := expected.CheckReplicas(n.ID, n.String()).Err(); err != nil {
				return err
			}
		}
		return safety.Elect(ctx, r.admin, safety.ReturnLeaders, expected.Select(expected.Unpreferred()))
	})
	if _, timedOut := errors.AsType[*rollout.WaitError](err); timedOut {
		cause, _ := hint.Split(hint.Message(err))
		r.Warn(cause + "; replication continues in the background; check its progress with `ops status`")
		return nil
	}
	if err != nil {
		return err
	}
	r.Step("cluster", "the replicas on all running brokers are in sync")
	return nil
}
