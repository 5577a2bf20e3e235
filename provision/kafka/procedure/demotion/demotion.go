// Package demotion keeps leadership off brokers without copying data, and restores an even leadership afterwards.
//
// A demoted broker is last in every replica list, so Kafka elects it only if no other replica can lead. Its
// [cluster.Demotion] is written before the first reorder and deleted after the last, and every operation plans from the
// cluster's current state. A killed operation therefore stays visible, and either direction can be run again.
//
// The original replica order is not stored, because topics and reassignments outdate it. A cordon would also keep new topics
// off the broker, but Kafka then rejects every reorder that names it, so only an empty broker is cordoned.
//
// This package is not part of weir's public API.
package demotion

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/safety"
	"weir/provision/remote/timeout"
)

const (
	// applyTimeout covers a controller failover, and the time that the brokers need to learn of the changes.
	applyTimeout = 2 * time.Minute
	// batchSize limits the partitions whose clients must look for a new leader at the same moment.
	batchSize = 250
)

// Result describes what an operation did.
type Result struct {
	// Reordered is the number of partitions whose replica order changed.
	Reordered int `json:"reordered"`
	// Elected is the number of partitions that got a new leader.
	Elected int `json:"elected"`
	// Blocked lists the partitions whose replicas could not be reordered.
	Blocked []Blocked `json:"blocked,omitempty"`
}

// Err returns a *[BlockedError] if any partition is blocked.
func (r Result) Err() error {
	if len(r.Blocked) == 0 {
		return nil
	}
	return &BlockedError{r.Blocked}
}

// BlockedError reports that an operation is complete except for some partitions.
type BlockedError struct{ Partitions []Blocked }

func (e *BlockedError) Error() string {
	return "cannot reorder the replicas of " + strings.Join(Describe(e.Partitions), "; ")
}

// Demote records a demotion, unless the broker already has one of that kind, and then enforces all demotions. The broker
// may be down. Blocked partitions are not an error; see [Result.Err].
func Demote(ctx context.Context, admin *cluster.Admin, d cluster.Demotion) (Result, error) {
	if err := kafka.DemoteBroker.Check(admin.Version()); err != nil {
		return Result{}, err
	}
	if err := Record(ctx, admin, d); err != nil {
		return Result{}, err
	}
	return apply(ctx, admin, admin.View, demoting(d))
}

// Record is the first step of [Demote]. It changes no partition.
func Record(ctx context.Context, admin *cluster.Admin, d cluster.Demotion) error {
	return await(ctx, admin.View, func(ctx context.Context, v cluster.View) (bool, error) {
		if _, found := v.Demotion(d.Broker, d.Kind); found {
			return true, nil
		}
		return false, admin.RecordDemotion(ctx, d)
	})
}

// Enforce moves the demoted brokers last and their leadership away wherever that is due, as in a new topic. It sends no
// request if nothing is due in v, a recent view. Blocked partitions are not an error; see [Result.Err].
func Enforce(ctx context.Context, admin *cluster.Admin, v cluster.View) (Result, error) {
	if len(Pending(v)) == 0 {
		return Result{}, nil
	}
	return apply(ctx, admin, admin.View, planDemotion)
}

// EnforceTopic is like [Enforce] for one topic. Its cost does not depend on the other topics.
func EnforceTopic(ctx context.Context, admin *cluster.Admin, topic string) (Result, error) {
	if !kafka.DemoteBroker.SupportedBy(admin.Version()) {
		return Result{}, nil
	}
	return apply(ctx, admin, func(ctx context.Context) (cluster.View, error) { return admin.TopicView(ctx, topic) }, planDemotion)
}

// Restore ends a broker's demotion of the given kind, if it has one. Unless another kind remains, it first gives the broker its
// share of the preferred leaders, and elects those that are in sync. After a *[BlockedError], the broker stays demoted.
func Restore(ctx context.Context, admin *cluster.Admin, id int32, kind cluster.DemotionKind) (Result, error) {
	result, err := apply(ctx, admin, admin.View, restoring(id, kind))
	if err = errors.Join(err, result.Err()); err != nil {
		return result, err
	}
	return result, forget(ctx, admin, matching(id, kind))
}

// PreviewDemote returns the plan of [Demote].
func PreviewDemote(ctx context.Context, admin *cluster.Admin, d cluster.Demotion) (Plan, error) {
	return newRun(admin, admin.View, demoting(d)).observe(ctx)
}

// PreviewRestore returns the plan of [Restore]. If the broker has no such demotion but does not have its share of the leaders, another tool may
// have deleted the record. The plan then has changes, and requires [Record] first.
func PreviewRestore(ctx context.Context, admin *cluster.Admin, id int32, kind cluster.DemotionKind) (Plan, error) {
	return newRun(admin, admin.View, func(v cluster.View, blocks obstacle) Plan {
		if _, found := v.Demotion(id, kind); !found && isMissingLeadership(v, id) {
			return planRestore(v, id, blocks)
		}
		return restoring(id, kind)(v, blocks)
	}).observe(ctx)
}

// Prune deletes the demotions of the brokers that have left the cluster, so that a new broker with the same ID does not
// inherit one. declared holds the machines of the remaining brokers, by ID. It sends no request if v has no such demotion.
func Prune(ctx context.Context, admin *cluster.Admin, v cluster.View, declared map[int32]string) error {
	left := func(d cluster.Demotion) bool { _, is := declared[d.Broker]; return !is && !v.Registered(d.Broker) }
	if !slices.ContainsFunc(v.Demotions, left) {
		return nil
	}
	return forget(ctx, admin, left)
}

func with(v cluster.View, d cluster.Demotion) cluster.View {
	if _, found := v.Demotion(d.Broker, d.Kind); !found {
		v.Demotions = append(slices.Clip(v.Demotions), d)
	}
	return v
}

func demoting(d cluster.Demotion) planner {
	return func(v cluster.View, blocks obstacle) Plan { return planDemotion(with(v, d), blocks) }
}

func matching(id int32, kind cluster.DemotionKind) func(cluster.Demotion) bool {
	return func(d cluster.Demotion) bool { return d.Broker == id && d.Kind == kind }
}

func restoring(id int32, kind cluster.DemotionKind) planner {
	return func(v cluster.View, blocks obstacle) Plan {
		if _, found := v.Demotion(id, kind); !found {
			return Plan{demotions: v.Demotions}
		}
		v.Demotions = slices.DeleteFunc(slices.Clone(v.Demotions), matching(id, kind))
		return planRestore(v, id, blocks)
	}
}

// forget deletes the demotions that match. Two operators can have recorded the same one concurrently.
func forget(ctx context.Context, admin *cluster.Admin, match func(cluster.Demotion) bool) error {
	return await(ctx, admin.View, func(ctx context.Context, v cluster.View) (bool, error) {
		if i := slices.IndexFunc(v.Demotions, match); i >= 0 {
			return false, admin.DeleteDemotion(ctx, v.Demotions[i])
		}
		return true, nil
	})
}

// errNotVisible is the state of a wait between a request and its effect on the brokers' metadata.
var errNotVisible = errors.New("the brokers do not report the change yet")

type viewer func(context.Context) (cluster.View, error)

// await repeats a request until the cluster's state shows that it is done.
func await(ctx context.Context, view viewer, request func(context.Context, cluster.View) (done bool, _ error)) error {
	return rollout.Wait(ctx, timeout.Scaled(ctx, applyTimeout), func(ctx context.Context) error {
		v, err := view(ctx)
		if err != nil {
			return err
		}
		if done, err := request(ctx, v); done || err != nil {
			return err
		}
		return errNotVisible
	}, nil)
}

type planner func(cluster.View, obstacle) Plan

// run holds the progress of one operation. Its maps are keyed by partition.
type run struct {
	admin              *cluster.Admin
	view               viewer
	plan               planner
	reordered, elected map[string]bool
	// rejected holds the reasons for which the controller has refused a new order.
	rejected map[string]string
	// decided holds the partitions that package safety has considered, and withheld its objections.
	decided  map[string]bool
	withheld map[string]error
}

func newRun(admin *cluster.Admin, view viewer, plan planner) run {
	return run{admin, view, plan, map[string]bool{}, map[string]bool{}, map[string]string{}, map[string]bool{}, map[string]error{}}
}

// apply plans and carries out changes until none is left.
func apply(ctx context.Context, admin *cluster.Admin, view viewer, planned planner) (Result, error) {
	r, plan := newRun(admin, view, planned), Plan{}
	err := await(ctx, view, func(ctx context.Context, v cluster.View) (_ bool, err error) {
		if plan = planned(v, noObstacle); len(plan.Changes) > 0 {
			if plan, err = r.observe(ctx); err != nil {
				return false, err
			}
		}
		for batch := range slices.Chunk(plan.Changes, batchSize) {
			if err := r.send(ctx, batch); err != nil {
				return false, err
			}
		}
		return len(plan.Changes) == 0, nil
	})
	return Result{len(r.reordered), len(r.elected), plan.Blocked}, err
}

// observe plans the changes that package safety allows. It plans again after that decision, which can take seconds.
func (r run) observe(ctx context.Context) (Plan, error) {
	plan, err := r.read(ctx)
	if err != nil || len(plan.Changes) == 0 {
		return plan, err
	}
	var undecided []cluster.Partition
	for _, c := range plan.Changes {
		p := c.Partition
		if p.Replicas = c.Order; !r.decided[p.String()] {
			undecided = append(undecided, p)
		}
	}
	if len(undecided) == 0 {
		return plan, nil
	}
	intent := safety.Intent{Action: safety.ChangeLeaders, Path: safety.Election, Partitions: undecided}
	for _, demotion := range plan.demotions {
		intent.Demoted = append(intent.Demoted, demotion.Broker)
	}
	d, err := safety.Cluster{Admin: r.admin}.Decide(ctx, intent)
	if err != nil {
		return Plan{}, err
	}
	for _, p := range undecided {
		r.decided[p.String()] = true
	}
	maps.Copy(r.withheld, d.Withheld())
	return r.observe(ctx)
}

// read plans for the current state. A reorder would replace the target of a reassignment that is in progress, or revert one
// that has just finished, so it lists the reassignments both before and after it reads the replicas.
func (r run) read(ctx context.Context) (Plan, error) {
	before, err := r.admin.Reassigning(ctx)
	if err != nil {
		return Plan{}, err
	}
	v, err := r.view(ctx)
	if err != nil {
		return Plan{}, err
	}
	r.admin.ReadCordons(ctx, &v)
	after, err := r.admin.Reassigning(ctx)
	if err != nil {
		return Plan{}, err
	}
	known := maps.Clone(r.rejected)
	for _, name := range slices.Concat(before, after) {
		known[name] = "a reassignment is in progress"
	}
	plan := r.plan(v, obstacles(v, known)).withhold(r.withheld)
	plan.Before = v
	return plan, nil
}

// withhold blocks the changes that have a cause, by partition. That includes a mere reorder, because Kafka would soon hold the election.
func (plan Plan) withhold(causes map[string]error) Plan {
	plan.Changes = slices.DeleteFunc(plan.Changes, func(c Change) bool {
		cause := causes[c.Partition.String()]
		if cause != nil {
			plan.Blocked = append(plan.Blocked, Blocked{c.Partition.String(), cause.Error() + "; apply the fix that `ops doctor` shows"})
		}
		return cause != nil
	})
	return plan
}

func obstacles(v cluster.View, known map[string]string) obstacle {
	return func(p cluster.Partition) string {
		switch i := slices.IndexFunc(p.Replicas, v.Cordoned); {
		case known[p.String()] != "":
			return known[p.String()]
		case i >= 0:
			return fmt.Sprintf("broker %d is cordoned", p.Replicas[i])
		}
		return ""
	}
}

// send reorders the replicas, and then elects the new preferred leaders.
func (r run) send(ctx context.Context, changes []Change) error {
	var partitions []cluster.Partition
	for _, c := range changes {
		if p := c.Partition; c.Reorders() {
			p.Replicas = c.Order
			partitions = append(partitions, p)
		}
	}
	results, err := r.admin.Reorder(ctx, partitions)
	for i, result := range results {
		switch name := partitions[i].String(); {
		case result == nil:
			r.reordered[name] = true
		case errors.Is(result, sarama.ErrInvalidReplicaAssignment):
			r.rejected[name] = "the controller rejects a broker that is cordoned or unregistered"
		default:
			err = result
		}
	}
	if err != nil {
		return err
	}
	elect := map[string][]int32{}
	for _, c := range changes {
		if p := c.Partition; c.Elect && (!c.Reorders() || r.rejected[p.String()] == "") {
			elect[p.Topic], r.elected[p.String()] = append(elect[p.Topic], p.ID), true
		}
	}
	return r.admin.Elect(ctx, elect)
}
