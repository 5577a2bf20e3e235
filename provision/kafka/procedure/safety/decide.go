package safety

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/message/hint"
)

// Verdict is the result of a decision.
type Verdict int

// The verdicts. Wait means that no fact is bad, but some are unknown.
const (
	Proceed Verdict = iota
	Wait
	Refuse
)

// Objection is a fact that is bad or unknown.
type Objection struct {
	Check Check
	Node  Node
	// File is set for the checks of files, and Partition if the objection concerns only one.
	File      storage.DamagedFile
	Partition cluster.Partition
	// Assigned holds the partition's current replicas, if the intent changes leaders.
	Assigned []int32
	Unknown  bool
	Cause    error
}

// Decision holds the objections to an intent, beginning with the one to resolve first.
type Decision struct {
	Objections []Objection
	// Warnings describes the exempt facts that the operator should know.
	Warnings []string

	facts  Facts
	intent Intent
}

// Decide returns the objections to an intent from which it is not exempt.
func Decide(f Facts, i Intent) Decision {
	d, table := Decision{facts: f, intent: i}, Exemptions()
	for _, o := range slices.Concat(f.ofNodes(i), f.ofZooKeeper(), f.ofGaps(i), f.ofSources(i)) {
		switch e := slices.IndexFunc(table, func(e Exemption) bool { return e.covers(situation{f, i, o}) }); {
		case e < 0:
			d.Objections = append(d.Objections, o)
		case table[e].Warns && !slices.Contains(d.Warnings, o.Cause.Error()):
			d.Warnings = append(d.Warnings, o.Cause.Error())
		}
	}
	slices.SortStableFunc(d.Objections, func(a, b Objection) int { return a.rank() - b.rank() })
	return d
}

// rank puts the rebuild of replicas after the fixes that it requires.
func (o Objection) rank() int {
	return slices.Index([]bool{!o.Unknown && o.Check != Replicas && o.Check != Gaps && o.Check != Sources, !o.Unknown, true}, true)
}

// Verdict summarizes the objections.
func (d Decision) Verdict() Verdict {
	switch {
	case len(d.Objections) == 0:
		return Proceed
	case d.Objections[0].Unknown:
		return Wait
	}
	return Refuse
}

// ErrUnsafe matches the error of a decision.
var ErrUnsafe = errors.New("the change is not safe")

type unsafeError struct{ error }

func (e unsafeError) Unwrap() error      { return e.error }
func (unsafeError) Is(target error) bool { return target == ErrUnsafe }

// Err returns the first objection with its remedy as a permanent error, or nil.
func (d Decision) Err() error {
	if len(d.Objections) == 0 {
		return nil
	}
	o := d.Objections[0]
	err := o.Cause
	if remedy := d.facts.remedy(o, d.intent); remedy != "" {
		err = hint.Wrap(err, "%s", hint.Instruction(remedy))
	}
	return backoff.Permanent(unsafeError{err})
}

// Withheld returns the first cause for each of the intent's partitions that has a separate objection, by name.
func (d Decision) Withheld() map[string]error {
	all := map[string]error{}
	for _, o := range slices.Backward(d.Objections) {
		if o.Partition.Topic != "" {
			all[o.Partition.String()] = o.Cause
		}
	}
	return all
}

func checkOf(file storage.DamagedFile) Check {
	switch {
	case file.NeedsRebuild():
		return Replicas
	case file.Kind == storage.BadInstallation:
		return Installation
	case file.IsJava():
		return Java
	case file.OfMetadata(), file.Kind == storage.BadIdentity, file.Kind == storage.ForeignDirectory:
		return StartupFiles
	}
	return DataFiles
}

func (f Facts) ofNodes(i Intent) (all []Objection) {
	for _, n := range f.Nodes {
		if n.Unknown != nil {
			all = append(all, Objection{Check: Scanned, Node: n, Unknown: true, Cause: fmt.Errorf("cannot inspect the files of node %d on %s: %s", n.ID, n.Machine, firstLine(n.Unknown))})
		}
		if len(n.BadKeyStores) > 0 {
			all = append(all, Objection{Check: KeyStores, Node: n, Cause: fmt.Errorf("machine %s would fail to rejoin the cluster: %s", n.Machine, strings.Join(n.BadKeyStores, "; "))})
		}
		for _, file := range n.Scan.Damage {
			all = append(all, Objection{Check: checkOf(file), Node: n, File: file, Cause: fmt.Errorf("machine %s: %s", n.Machine, storage.Damage{file})})
		}
	}
	if i.Action != ChangeLeaders {
		return all
	}
	return f.perPartition(all, i.Partitions)
}

func firstLine(err error) string {
	line, _, _ := strings.Cut(err.Error(), "\n")
	return line
}

// perPartition repeats each objection for the changed partitions that its node has or gets, so that the others can proceed.
func (f Facts) perPartition(objections []Objection, changed []cluster.Partition) (all []Objection) {
	targets, current := byName(changed), byName(f.View.Partitions)
	for _, o := range objections {
		affected := changed
		if o.File.OfReplica() {
			affected = []cluster.Partition{targets[o.File.Log()]}
		}
		for _, o.Partition = range affected {
			o.Assigned = current[o.Partition.String()].Replicas
			if slices.Contains(o.Assigned, o.Node.ID) || slices.Contains(o.Partition.Replicas, o.Node.ID) {
				all = append(all, o)
			}
		}
	}
	return all
}

func (f Facts) ofZooKeeper() []Objection {
	switch {
	case f.BadZooKeeper != nil:
		return []Objection{{Check: ZooKeeper, Cause: f.BadZooKeeper}}
	case f.ZooKeeperUnknown != nil:
		return []Objection{{Check: ZooKeeper, Unknown: true, Cause: fmt.Errorf("the topics were not compared with ZooKeeper: %w", f.ZooKeeperUnknown)}}
	}
	return nil
}

// ofGaps objects to the gaps of the next leaders. One objection without a partition describes the others.
func (f Facts) ofGaps(i Intent) (all []Objection) {
	if f.GapsUnknown != nil {
		all = append(all, Objection{Check: Gaps, Unknown: true, Cause: fmt.Errorf("the replicas were not compared with their leaders: %w", f.GapsUnknown)})
	}
	targets := byName(i.Partitions)
	var others cluster.Gaps
	for _, g := range f.Gaps {
		next := i.successor(g.Partition)
		if target, changes := targets[g.Partition.String()]; changes && i.Action == ChangeLeaders {
			next = target.Replicas[0]
		}
		if n, _ := f.node(g.Broker); g.Broker == next && !g.Uncertain {
			all = append(all, Objection{Check: Gaps, Node: n, Partition: g.Partition, Cause: fmt.Errorf("the new leader would lose records: %s", g)})
		} else if i.stops(g.Partition.Leader) {
			others = append(others, g)
		}
	}
	if len(others) > 0 {
		all = append(all, Objection{Check: Gaps, Cause: fmt.Errorf("%s (%s)", others, cluster.GapManual)})
	}
	return all
}

// successor returns the leader of a partition once the nodes have stopped, or -1. Kafka elects the first in-sync replica.
func (i Intent) successor(p cluster.Partition) int32 {
	for _, id := range append([]int32{p.Leader}, p.Replicas...) {
		if !i.stops(id) && slices.Contains(p.ISR, id) {
			return id
		}
	}
	return -1
}
