package roles

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/parallel"
	"weir/provision/remote"
	"weir/provision/unit"
)

// installedScript prints the broker's roles, its bootstrap controllers, whether there is a separate controller, and
// whether the broker has voted for itself, each on one line. It needs the function own_vote.
const installedScript = `value() { printf '%%s\n' "$(sed -n "s/^$1=//p" %s 2>/dev/null | head -n 1)"; }
value 'process\.roles'
value 'controller\.quorum\.bootstrap\.servers'
if [ -f %s ]; then echo controller; else echo; fi
if own_vote; then echo voted; else echo; fi
`

// maxInstalledBytes limits the script's output. It is ample for the longest bootstrap list.
const maxInstalledBytes = 8 << 10

// installation summarizes the files on the brokers' machines.
type installation struct {
	// mismatched lists the machines whose files have other roles than the declared ones.
	mismatched []string
	// ownVote lists the machines whose brokers have voted for themselves, and may have left the quorum: they are installed or
	// declared as brokers only, or a role change is unfinished.
	ownVote []string
	// migrating is true if the cluster uses ZooKeeper, or a broker still knows the temporary controllers of a migration.
	migrating bool
}

// inspect reads the roles from the files of all brokers that are not absent. For a machine that does not respond, it
// asks the quorum instead, because a voter must not be restarted as a broker only.
func (c Change) inspect(ctx context.Context, absent []string) (found installation) {
	if c.Spec.Phase() != kafka.InKRaft && !c.Spec.HasDedicated() {
		return installation{migrating: true}
	}
	brokers := slices.DeleteFunc(slices.Clone(c.Spec.Brokers), func(b kafka.Broker) bool { return slices.Contains(absent, b.Machine) })
	outputs := parallel.Map(brokers, func(b kafka.Broker) []string {
		disk := c.Roll.Disks[b.Machine]
		text := disk.OwnVoteFunction(b.ID) + fmt.Sprintf(installedScript, remote.Quote(disk.Config), remote.Quote(c.Spec.ControllerFile()))
		res, err := disk.Machine.Run(ctx, remote.Script{Step: "read the node roles", Text: text, Root: true, Limit: maxInstalledBytes})
		if err != nil {
			return nil
		}
		return strings.Split(string(res.Stdout), "\n")
	})
	var unread []string
	for i, lines := range outputs {
		if lines == nil {
			unread = append(unread, brokers[i].Machine)
		}
		if len(lines) < 3 || lines[0] == "" { // there is no KRaft broker yet
			continue
		}
		combined, bootstrap, separate := strings.Contains(lines[0], kafka.ControllerRole.String()), lines[1], lines[2] != ""
		declaredVoter := c.Spec.BrokerNode(brokers[i]).IsController()
		if combined != declaredVoter || separate && !c.Spec.HasDedicated() {
			found.mismatched = append(found.mismatched, brokers[i].Machine)
		}
		if len(lines) > 3 && lines[3] != "" && (!combined || !declaredVoter || c.switched()) {
			found.ownVote = append(found.ownVote, brokers[i].Machine)
		}
		if c.Spec.ControllerPort != kafka.MigrationPort && strings.Contains(bootstrap+",", ":"+strconv.Itoa(kafka.MigrationPort)+",") {
			found.migrating = true
		}
	}
	if len(unread) > 0 && len(unread) < len(brokers) && !found.migrating {
		found.mismatched = append(found.mismatched, c.undeclaredVoters(ctx, unread)...)
	}
	return found
}

// changesVersion reports whether the run changes the Kafka version. An upgrade that was reverted before it reached any
// machine does not count, although the state keeps its declaration until an update has finished. Neither does a lost
// machine that is being removed.
func (c Change) changesVersion(ctx context.Context) bool {
	if !slices.ContainsFunc(c.Previous, func(s kafka.Spec) bool { return s.Version != c.Spec.Version }) {
		return false
	}
	if c.Previous[len(c.Previous)-1].Version != c.Spec.Version || c.Spec.Release.Digest == "" {
		return true
	}
	script := remote.Script{Step: "read the installed release", Text: "readlink -- " + remote.Quote(c.Spec.Release.Link()) + " || true", Root: true, Limit: maxInstalledBytes}
	return slices.Contains(parallel.Map(slices.Collect(maps.Keys(c.Roll.Disks)), func(name string) bool {
		res, err := c.Roll.Disks[name].Machine.Run(ctx, script)
		installed := strings.TrimSpace(string(res.Stdout))
		stays := slices.ContainsFunc(c.Spec.Nodes(), func(n kafka.Node) bool { return n.Machine == name })
		return err != nil && stays || installed != "" && installed != c.Spec.Release.Dir()
	}), true)
}

// undeclaredVoters returns the given machines on which an undeclared voter runs.
func (c Change) undeclaredVoters(ctx context.Context, machines []string) (found []string) {
	view, err := c.Roll.Admin.View(ctx)
	if err != nil || view.Quorum == nil {
		return nil // the health gates stop no broker while the quorum is unknown
	}
	for _, v := range c.former(view) {
		if slices.Contains(machines, v.machine) {
			found = append(found, v.machine)
		}
	}
	return found
}

// observation is the state of the running cluster.
type observation struct {
	cluster.View
	// bootstrap holds the bootstrap controllers that each registered broker was started with, by machine.
	bootstrap map[string][]string
	// stopped lists the machines of the unregistered brokers that will not register by themselves.
	stopped []string
}

// observe queries the cluster. A broker on an absent machine counts as stopped, because that machine is created empty.
func (c Change) observe(ctx context.Context, absent []string) (obs observation, err error) {
	if obs.View, err = c.Roll.Admin.View(ctx); err != nil {
		return obs, err
	}
	obs.bootstrap = map[string][]string{}
	for _, machine := range slices.Sorted(maps.Keys(c.Roll.Brokers)) {
		id := c.Roll.Brokers[machine]
		if _, registered := obs.Brokers[id]; !registered {
			if slices.Contains(absent, machine) || c.brokerStopped(ctx, machine) {
				obs.stopped = append(obs.stopped, machine)
			}
			continue
		}
		settings, err := c.Roll.Admin.Settings(ctx, id, kafka.BootstrapControllersKey)
		if err != nil {
			return obs, err
		}
		obs.bootstrap[machine] = strings.Split(strings.ReplaceAll(settings[kafka.BootstrapControllersKey], " ", ""), ",")
	}
	return obs, nil
}

func (c Change) brokerStopped(ctx context.Context, machine string) bool {
	is, err := unit.Inspect(ctx, c.Roll.Disks[machine].Machine, kafka.Unit)
	return err == nil && (!is.Runs() || is.Restarts > 0)
}
