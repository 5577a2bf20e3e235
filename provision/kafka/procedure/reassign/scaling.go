package reassign

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/message/phrase"
)

// Proposal is the preview of a drain or a rebalance. The update plans the moves again, because the cluster may have changed.
type Proposal struct {
	// Brokers are the ids of the brokers that leave or join.
	Brokers []int32 `json:"brokers"`
	// Throttle is the replication throttle of each broker, in bytes per second.
	Throttle int64 `json:"throttle"`
	// Plan has the moves and their result for each broker.
	Plan Document `json:"plan"`
	// Summary states the amount of data to copy, and the minimum duration.
	Summary string `json:"summary"`
}

// NameBrokers returns a phrase such as "broker 1" or "brokers 1, 2".
func NameBrokers(ids []int32) string {
	list := phrase.JoinTruncated(strings.Fields(strings.Trim(fmt.Sprint(ids), "[]")), 10)
	if len(ids) == 1 {
		return "broker " + list
	}
	return "brokers " + list
}

// PlanRebalance plans the moves that balance the brokers.
func (r Run) PlanRebalance(ctx context.Context, view cluster.View, w RebalanceOptions) (Document, error) {
	sizes, _ := r.Session.Sizes(ctx, view.Brokers) // planning fails if a broker's sizes are missing
	MarkCordoned(view, sizes)
	w.Declared = r.Session.declaredBrokers()
	return Rebalance(view, sizes, w)
}

// SampledView samples the traffic into w, if the run has a SampleDuration, and returns the view after the sample.
func (r Run) SampledView(ctx context.Context, w *RebalanceOptions) (cluster.View, error) {
	if r.SampleDuration > 0 {
		sample, err := r.Sampler(ctx, r.Session, r.SampleDuration)
		if err != nil {
			return cluster.View{}, fmt.Errorf("sample the traffic: %w", err)
		}
		w.Traffic = &sample
		for _, t := range r.Session.Cluster.Topics {
			w.DeclaredTopics = append(w.DeclaredTopics, t.Name)
		}
	}
	return r.Session.FullView(ctx)
}

// PlanJoin plans the moves to brokers that have joined.
func (r Run) PlanJoin(ctx context.Context, joined []int32) (Document, error) {
	w := RebalanceOptions{To: joined}
	view, err := r.SampledView(ctx, &w)
	if err != nil {
		return Document{}, err
	}
	return r.PlanRebalance(ctx, view, w)
}

// ProposeJoin previews [Run.PlanJoin] for brokers that are given as their racks by id. It assumes disks of average size for brokers that
// are not running yet. The result is nil if nothing would move.
func (r Run) ProposeJoin(ctx context.Context, joining map[int32]string) (*Proposal, error) {
	w := RebalanceOptions{To: slices.Sorted(maps.Keys(joining))}
	view, err := r.SampledView(ctx, &w)
	if err != nil {
		return nil, err
	}
	resumes := r.assumeCompleted(ctx, view)
	sizes, _ := r.Session.Sizes(ctx, view.Brokers) // planning fails if a broker's sizes are missing
	var average int64
	for _, one := range sizes {
		for _, dir := range one.Dirs {
			average += dir.TotalBytes / int64(len(sizes))
		}
	}
	view.Racks = maps.Clone(view.Racks)
	for _, id := range downBrokers(view, w.To) {
		view.SetRack(id, joining[id])
		view.Brokers[id], sizes[id] = "", adminapi.Disk{Dirs: []adminapi.Dir{{TotalBytes: average, UsableBytes: average}}}
	}
	MarkCordoned(view, sizes)
	d, err := Rebalance(view, sizes, w)
	return r.propose(w.To, d, resumes, err)
}

// PlanDrain plans the drain of r.Drain, and returns the planner for the partitions that appear during it, which uses the same sample.
func (r Run) PlanDrain(ctx context.Context) (Document, Planner, error) {
	w := RebalanceOptions{Remove: r.Drain}
	view, err := r.SampledView(ctx, &w)
	if err != nil {
		return Document{}, nil, err
	}
	d, err := r.drainView(ctx, view, w)
	return d, func(ctx context.Context, view cluster.View) ([]Move, error) {
		d, err := r.drainView(ctx, view, w)
		return d.Moves, err
	}, err
}

// ProposeDrain previews [Run.PlanDrain]. The result is nil if the brokers are empty.
func (r Run) ProposeDrain(ctx context.Context) (*Proposal, error) {
	w := RebalanceOptions{Remove: r.Drain}
	view, err := r.SampledView(ctx, &w)
	if err != nil || (Request{Remove: r.Drain}).Drained(view) {
		return nil, err
	}
	resumes := r.assumeCompleted(ctx, view)
	d, err := r.drainView(ctx, view, w)
	return r.propose(r.Drain, d, resumes, err)
}

// drainView plans the moves that take all replicas off the leaving brokers, by the free space of the others.
func (r Run) drainView(ctx context.Context, view cluster.View, w RebalanceOptions) (Document, error) {
	request := Request{Remove: stillKnown(view, w.Remove), Kafka: kafka.VersionOrDefault(r.Session.Cluster.Kafka.Version), Declared: r.Session.declaredBrokers()}
	if request.Drained(view) {
		return Document{Moves: []Move{}, Brokers: []Load{}}, nil
	}
	if _, err := Plan(view, request); err != nil { // it explains why the brokers cannot leave
		return Document{}, err
	}
	return r.PlanRebalance(ctx, view, w)
}

// assumeCompleted edits a view as if the reassignments in progress had ended as in [Run.Resume], and returns their number.
func (r Run) assumeCompleted(ctx context.Context, view cluster.View) int {
	o, _ := r.observe(ctx) // without it, the planner reports the partitions as under-replicated
	for i, p := range view.Partitions {
		moving, found := o.reassignments[p.Key()]
		if !found {
			continue
		}
		if p.Replicas = moving.Target(); len(downBrokers(view, moving.Adding)) > 0 || slices.ContainsFunc(moving.Adding, r.drains) {
			p.Replicas = moving.Original()
		}
		down := downBrokers(view, p.Replicas)
		p.ISR = slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool { return slices.Contains(down, id) })
		view.Partitions[i] = p
	}
	return len(o.reassignments)
}

func (r Run) propose(brokers []int32, d Document, inProgress int, err error) (*Proposal, error) {
	if err != nil || len(d.Moves)+inProgress == 0 {
		return nil, err
	}
	p := &Proposal{Brokers: brokers, Throttle: r.Rate, Plan: d, Summary: d.Summary(r.Rate)}
	if inProgress > 0 {
		p.Summary += ", after " + phrase.Count(inProgress, "move") + " in progress"
	}
	return p, nil
}
