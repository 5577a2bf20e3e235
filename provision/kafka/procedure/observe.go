package procedure

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/message/phrase"
)

// Facts describes a cluster and its stack. Any fact may be missing, which results in a less specific observation.
type Facts struct {
	// Applied describes the cluster as of the last update that finished.
	Applied inventory.Cluster
	// Update is the update that has begun since, or nil.
	Update *Attempt
	// Quorum is the leader's description of the quorum, or nil.
	Quorum *adminapi.Quorum
	// Reassignments lists the partitions whose replicas are moving, whichever tool started them.
	Reassignments []adminapi.Reassignment
	// Draining lists the brokers that a running or interrupted drain has cordoned.
	Draining []int32
	// Joining lists the new brokers of a running or interrupted rebalance.
	Joining []int32
	// Rebuilds describes the rebuilds that are running or were interrupted.
	Rebuilds Rebuilds
	// Restoring lists the topics into which a restore is running or was interrupted.
	Restoring []string
	// Demoting holds the partitions in which each broker in maintenance has yet to be demoted, by ID.
	Demoting map[int32][]string
	// Recovery is the command that resumes an interrupted quorum recovery, or "".
	Recovery string
	// Roll is the command that resumes an interrupted rolling restart, or "".
	Roll string
	// Rotation is the CA rotation in progress, or nil.
	Rotation *Rotation
	// Up is the command that applies the declaration, formatted for messages. It defaults to `ops up`.
	Up string
	// Unlock is the command that removes the lock of a killed update, or "" if Up needs none.
	Unlock string
}

// Attempt is an update that was interrupted, failed or skipped some machines.
type Attempt struct {
	// Layouts lists the layouts that machines may have, starting with the target. It is empty if they are unknown.
	Layouts []Layout
	// Adopts is true if the update is the first, and takes over an existing cluster.
	Adopts bool
	// Repair is true if the update only restores the applied configuration.
	Repair bool
	// Deferred lists the machines that the update skipped.
	Deferred []string
}

// Rotation describes a CA rotation in progress.
type Rotation struct {
	// Completed is the number of steps that have reached every node.
	Completed int
	// Next explains how to continue.
	Next string
}

// Observation is the interpretation of [Facts]. The zero value means that nothing is unfinished.
type Observation struct {
	// Unfinished lists the procedures in the order in which to continue them.
	Unfinished []Unfinished
	// ResumeDrain is the command that resumes an unfinished drain, formatted for messages, or "".
	ResumeDrain string

	// update is the first procedure of the unfinished update, and layouts are that update's.
	update  *Unfinished
	layouts []Layout
	// votersChanged is true if the voters are known to have changed since the last finished update.
	votersChanged bool
}

// Observe returns the unfinished procedures.
func Observe(f Facts) (o Observation) {
	f.Up = cmp.Or(f.Up, "`ops up`")
	o.votersChanged = f.votersChanged()
	if f.Recovery != "" {
		o.Unfinished = append(o.Unfinished, Unfinished{Recovery, Recovery.Title(),
			[]string{"elect the surviving replicas as leaders", "start the lost nodes and restore the voters"}, "to resume it, run `" + f.Recovery + "`"})
	}
	if f.Update != nil {
		update := f
		if f.Update.Repair {
			update.Up = "`ops repair`"
		}
		all := update.updating()
		o.Unfinished, o.update, o.layouts = append(o.Unfinished, all...), &all[0], f.Update.Layouts
	}
	for _, paused := range f.paused() {
		resumed := paused.Kind == DualWrite && o.Has(Migration) || paused.Kind == OpenAccess && o.Has(AuthenticationSwitch)
		if !resumed {
			o.Unfinished = append(o.Unfinished, paused)
		}
	}
	for _, id := range f.Rebuilds.Brokers {
		o.Unfinished = append(o.Unfinished, f.rebuilding(id))
	}
	if drain, resume := f.draining(); resume != "" {
		o.Unfinished, o.ResumeDrain = append(o.Unfinished, drain), resume
	} else if f.Applied.Kafka != nil && slices.ContainsFunc(f.Joining, func(id int32) bool { return has(f.Applied.Kafka.Brokers, id) }) {
		o.Unfinished = append(o.Unfinished, Unfinished{either(len(f.Reassignments) > 0, Reassignment, Rebalance), Rebalance.Title(),
			[]string{"move the remaining replicas", "remove the throttles"}, "unless it is still running, resume it with `ops balance`"})
	} else if len(f.Reassignments) > 0 {
		o.Unfinished = append(o.Unfinished, f.reassigning())
	}
	o.Unfinished = append(o.Unfinished, f.demoting()...)
	if f.Roll != "" {
		o.Unfinished = append(o.Unfinished, Unfinished{RollingRestart, RollingRestart.Title(),
			[]string{"restart the remaining servers"}, "unless it is still running, resume it with `" + f.Roll + "`"})
	}
	if len(f.Restoring) > 0 {
		o.Unfinished = append(o.Unfinished, Restoring(f.Restoring...))
	}
	return o
}

// maxNamed limits the topics or partitions in a message.
const maxNamed = 5

// Restoring describes an unfinished restore into the topics.
func Restoring(topics ...string) Unfinished {
	return Unfinished{Restore, "restore of " + either(len(topics) == 1, "topic ", "topics ") + phrase.JoinTruncated(topics, maxNamed),
		[]string{"write the remaining records", "set the offsets of the consumer groups", "revert the temporary topic settings"},
		"if it was interrupted, repeat its command; `ops runs -o json` shows it in full (docs/backups.md#resume-a-restore)"}
}

func (f Facts) reassigning() Unfinished {
	var names []string
	for _, r := range f.Reassignments {
		names = append(names, r.String())
	}
	return Unfinished{Reassignment, Reassignment.Title(),
		[]string{"copy the new replicas of " + phrase.JoinTruncated(names, maxNamed), "remove the throttles"},
		"wait for it; if the command that started it was interrupted, run that command again"}
}

// draining describes the unfinished drain, if resume is not empty. Other requests conflict with it only while replicas move.
func (f Facts) draining() (u Unfinished, resume string) {
	var ids []string
	for _, id := range f.Draining {
		if f.Applied.Kafka != nil && has(f.Applied.Kafka.Brokers, id) { // the record can outlast a removed broker
			ids = append(ids, fmt.Sprint(id))
		}
	}
	if len(ids) == 0 {
		return u, ""
	}
	resume = "`ops drain " + strings.Join(ids, " ") + "`"
	u = Unfinished{Drain, "drain of " + either(len(ids) == 1, "broker ", "brokers ") + phrase.List(ids),
		[]string{"move the remaining replicas", "remove the throttles and cordons"}, "unless it is still running, resume it with " + resume}
	if len(f.Reassignments) > 0 {
		u.Kind, u.Remaining = Reassignment, slices.Insert(u.Remaining, 0, f.reassigning().Remaining[0])
	}
	return u, resume
}

func (f Facts) votersChanged() bool {
	if f.Quorum == nil || f.Applied.Kafka == nil {
		return false
	}
	applied := map[int32]string{}
	for machine, id := range f.Applied.Kafka.Voters() {
		applied[id] = machine
	}
	expected := cluster.ExpectedVoters(*f.Quorum, applied)
	return len(expected) != len(f.Quorum.Voters) || slices.ContainsFunc(f.Quorum.Voters, func(v adminapi.QuorumReplica) bool { return expected[v.ID] == "" })
}

// Has reports whether a procedure is unfinished.
func (o Observation) Has(kind Kind) bool {
	return slices.ContainsFunc(o.Unfinished, func(u Unfinished) bool { return u.Kind == kind })
}

// Node returns the machine of a broker or controller that an unfinished update declares, and that update.
func (o Observation) Node(id int32) (machine string, by Unfinished, found bool) {
	for _, l := range o.layouts {
		for _, nodes := range []map[string]int32{l.Brokers, l.Voters} {
			for machine, other := range nodes {
				if other == id {
					return machine, *o.update, true
				}
			}
		}
	}
	return "", Unfinished{}, false
}

// updating returns the procedures of the unfinished update. There is at least one.
func (f Facts) updating() (all []Unfinished) {
	next := "to finish it, run " + f.Up
	if f.Unlock != "" {
		next += "; if a killed run has left the stack locked, run " + f.Unlock + " first"
	}
	var rest []string
	if len(f.Update.Layouts) > 0 {
		target, earlier := f.Update.Layouts[0], slices.Clone(f.Update.Layouts[1:])
		if f.Applied.Kafka != nil {
			earlier = append(earlier, LayoutOf(f.Applied))
		}
		for _, kind := range Between(target, earlier...) {
			from := earlier[slices.IndexFunc(earlier, func(l Layout) bool { return target.needs(kind, l) })]
			name, steps := f.describe(kind, from, target)
			all = append(all, Unfinished{kind, name, steps, next})
		}
		rest = slices.Concat(f.joining(target), f.leaving(target))
	}
	switch {
	case len(all) > 0:
	case f.Update.Adopts:
		all = []Unfinished{{Adoption, Adoption.Title(), []string{"restart the remaining servers as weir's services"}, next}}
	case len(f.Update.Deferred) > 0:
		all = []Unfinished{{Update, "last update", rest, next}}
	default:
		preview := strings.Replace(f.Up, " up", " preview", 1)
		all = []Unfinished{{Update, "last update", append(rest, "apply the remaining changes, which "+preview+" lists by machine"), next}}
	}
	if len(f.Update.Deferred) > 0 {
		last := &all[len(all)-1]
		last.Remaining = append(last.Remaining, "apply the deferred changes to "+phrase.List(f.Update.Deferred))
	}
	return all
}

// describe returns the name and the remaining steps of a procedure between two layouts.
func (f Facts) describe(kind Kind, from, to Layout) (name string, steps []string) {
	switch kind {
	case RoleChange:
		return either(to.Dedicated, "move to dedicated controllers", "move to combined mode"), f.roleSteps(to)
	case VoterChange:
		return kind.Title(), f.roleSteps(to)
	case Migration:
		return describeMigration(to)
	case TLSSwitch:
		return either(to.TLS, "switch to TLS", "switch to plaintext"), []string{"restart the brokers until all use the declared listeners"}
	case AuthenticationSwitch:
		return either(to.Authentication, "switch to authenticated access", "switch to unauthenticated access"),
			[]string{"restart the nodes until all use the declared listeners and authorization"}
	case Replacement:
		machines := phrase.List(to.replacements(from))
		return kind.Title(), []string{"stop the replaced broker", "start the broker on " + machines + " and wait until it is in sync"}
	case Expansion:
		return kind.Title(), append([]string{"start the brokers on " + phrase.List(onlyIn(to.Brokers, from.Brokers))}, f.joining(to)...)
	case Removal:
		return kind.Title(), append(f.leaving(to), "stop and unregister the brokers on "+phrase.List(onlyIn(from.Brokers, to.Brokers)))
	}
	return fmt.Sprintf("change from Kafka %s to %s", from.Version, to.Version), []string{"restart the nodes that do not run " + to.Version + " yet"}
}

func describeMigration(to Layout) (name string, steps []string) {
	switch {
	case !to.KRaft:
		return "rollback to ZooKeeper", []string{"restart the brokers in ZooKeeper mode", "remove the KRaft controllers"}
	case to.ZooKeeper:
		return "migration to KRaft", []string{"copy the metadata to the KRaft controllers", "restart the brokers in KRaft mode"}
	}
	return "finalization of the migration to KRaft", []string{"restart the brokers in combined mode", "remove the temporary controllers and ZooKeeper"}
}

// roleSteps summarizes the steps of package roles. Without a quorum, it is unknown which of them are done.
func (f Facts) roleSteps(to Layout) []string {
	const last = "stop the former controllers, or restart them as brokers only"
	if f.Quorum == nil {
		return []string{"make the declared controllers the only voters", last}
	}
	steps, leaving := f.joining(to), f.leaving(to)
	if len(leaving) > 0 {
		steps = append(steps, "restart the brokers that do not know the new controllers")
	}
	return append(append(steps, leaving...), last)
}

// joining returns the step that adds the missing voters, if there are any.
func (f Facts) joining(to Layout) []string {
	if f.Quorum == nil {
		return nil
	}
	missing := slices.DeleteFunc(slices.Sorted(maps.Keys(to.Voters)), func(machine string) bool {
		return cluster.View{Quorum: f.Quorum}.Votes(to.Voters[machine])
	})
	if len(missing) == 0 {
		return nil
	}
	return []string{"add the controllers on " + phrase.List(missing) + " to the quorum"}
}

// leaving returns the step that removes the former voters, if there are any.
func (f Facts) leaving(to Layout) []string {
	if f.Quorum == nil || to.ZooKeeper {
		return nil
	}
	var former []string
	for _, v := range f.Quorum.Voters {
		if !has(to.Voters, v.ID) {
			former = append(former, fmt.Sprint(v.ID))
		}
	}
	if len(former) == 0 {
		return nil
	}
	return []string{"remove " + either(len(former) == 1, "node ", "nodes ") + phrase.List(former) + " from the quorum"}
}

// paused returns the procedures that wait for the user between two updates.
func (f Facts) paused() (all []Unfinished) {
	k := f.Applied.Kafka
	if k == nil {
		return nil
	}
	if l := LayoutOf(f.Applied); l.KRaft && l.ZooKeeper {
		_, steps := describeMigration(Layout{KRaft: true})
		all = append(all, Unfinished{DualWrite, "migration to KRaft", steps, "finalize it or roll it back (docs/upgrades.md#from-zookeeper-to-kraft)"})
	}
	if k.TLS != nil && k.TLS.Open {
		all = append(all, Unfinished{OpenAccess, "switch to authenticated access", []string{"disable unauthenticated access"},
			"once all clients authenticate, run " + f.Up})
	}
	if r := f.Rotation; r != nil {
		steps := []string{"trust both the old and the new CA", "reissue the certificates", "drop the old CA"}
		all = append(all, Unfinished{CARotation, CARotation.Title(), steps[min(r.Completed, len(steps)-1):], r.Next})
	}
	return all
}

func either[T any](condition bool, yes, no T) T {
	if condition {
		return yes
	}
	return no
}
