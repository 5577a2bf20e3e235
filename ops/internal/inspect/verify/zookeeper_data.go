package verify

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"

	"weir/ops/internal/inspect/verify/report"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/data/orphan"
	"weir/provision/message/hint"
	"weir/provision/zookeeper"
)

// lostSession reports whether the inspection of a member was interrupted, as by an election.
func lostSession(m zookeeper.Inspected) bool { return errors.Is(m.Unchecked, zk.ErrConnectionClosed) }

// RecentInspection keeps an inspection without findings, which downloads every member's logs, for inspectionInterval.
type RecentInspection struct {
	mu    sync.Mutex
	found zookeeper.Inspection
	taken time.Time
}

const inspectionInterval = 5 * time.Minute

// get always calls inspect if r is nil.
func (r *RecentInspection) get(inspect func() zookeeper.Inspection) zookeeper.Inspection {
	if r == nil {
		return inspect()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.taken) > inspectionInterval || len(evalMemberData(r.found)) > 0 {
		r.found, r.taken = inspect(), time.Now()
	}
	return r.found
}

// evalMemberData reports the members that have diverged, or would not survive a restart.
func evalMemberData(all zookeeper.Inspection) (f []report.Finding) {
	resync := report.Resync + " (" + zookeeper.DamageManual + ")"
	if _, refusal := all.NextResync(); refusal != nil && !errors.Is(refusal, zookeeper.ErrMemberDown) {
		cause, hints := hint.Split(hint.Message(refusal))
		resync = strings.Join(hints, "; ") + "; weir " + cause
	}
	const intact = "intact files for the next start of " + zookeeper.Unit
	for _, m := range all {
		name := m.Member.Machine
		add := func(found, expected, next string) {
			f = append(f, report.Finding{Kind: report.DamagedFile, Machine: name, Found: found, Expected: expected, Next: next, Cause: true, Persistent: true})
		}
		if problem, remedy := m.JavaProblem(); problem != "" {
			f = append(f, unusableJava(name, zookeeper.Unit, "ZooKeeper: "+problem, remedy))
		}
		if m.Diverged != "" {
			add("ZooKeeper: "+m.Diverged, "the same znodes on all members", resync)
		}
		switch {
		case m.Damage.Data != "":
			add(m.Damage.Data, intact, resync)
		case m.Damage.Installation != "":
			add(m.Damage.Installation, intact, report.Repair)
		case m.Damage.Owner != "":
			add(m.Damage.Owner, intact, report.SSHTo(inventory.Machine{Name: name}, m.OwnerFix()))
		case m.Unchecked != nil && m.IsServing():
			f = append(f, report.Unchecked(name, "ZooKeeper's data", m.Unchecked))
		}
	}
	return f
}

// findOrphans returns the topics that ZooKeeper has lost. It returns none while the members differ, because the result would
// depend on the member that responds.
func (c *checker) findOrphans(ctx context.Context) (orphan.Result, error) {
	if c.cluster.ZooKeeper == nil || c.IsKRaft() {
		return orphan.Result{}, nil
	}
	admin, err := c.KafkaAdmin(kafka.VersionOrDefault(c.cluster.Kafka.Version))
	if err != nil {
		return orphan.Result{}, err
	}
	defer admin.Close()
	found, err := orphan.Find(ctx, admin)
	if len(found.Topics) == 0 && found.Loss == nil {
		return found, err
	}
	if differ := zookeeper.CheckAgreement(ctx, c.Session, found.Ensemble); differ != nil {
		cause, _ := hint.Split(differ.Error())
		return orphan.Result{}, errors.New(cause)
	}
	return found, err
}

// reportOrphans records the orphaned topics, and returns the other findings of the check without those about the same topics.
func (c *checker) reportOrphans(r *recorder, orphans orphan.Result, others []report.Finding) []report.Finding {
	if loss := orphans.Loss; loss != nil {
		return []report.Finding{{
			Kind: report.LostEnsemble, Machine: strings.Join(brokerMachines(c.cluster), ", "), Found: loss.String(),
			Expected: "the brokers' cluster id and topics in ZooKeeper", Next: loss.Fix(), Cause: true, Persistent: true,
		}}
	}
	for _, t := range orphans.Topics {
		next := strings.Join(t.Fixes(), "; alternatively, ")
		if !t.Served() && !slices.ContainsFunc(c.cluster.Topics, func(declared inventory.Topic) bool { return declared.Name == t.Name }) {
			r.warn(t.String() + "; " + next)
			continue
		}
		r.fail(report.Finding{
			Kind: report.MissingTopic, Topic: t.Name, Machine: strings.Join(t.Machines(), ", "), Found: t.String(),
			Expected: "the same topics in ZooKeeper and on the brokers", Next: next, Cause: true, Persistent: true,
		})
		others = slices.DeleteFunc(others, func(f report.Finding) bool { return f.Topic == t.Name })
	}
	return others
}
