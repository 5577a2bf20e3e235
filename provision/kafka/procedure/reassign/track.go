package reassign

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/throttle"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

// observation is the result of one poll of the cluster.
type observation struct {
	view          cluster.View
	reassignments map[rawrequest.Partition]adminapi.Reassignment
}

func (r Run) observe(ctx context.Context) (o observation, err error) {
	all, err := r.Session.Reassignments(ctx)
	if err != nil {
		return o, err
	}
	o.reassignments = map[rawrequest.Partition]adminapi.Reassignment{}
	for _, one := range all {
		o.reassignments[rawrequest.Partition{Topic: one.Topic, ID: one.Partition}] = one
	}
	o.view, err = r.viewOnce(ctx)
	return o, err
}

func (o observation) inProgress(m Move) bool {
	_, listed := o.reassignments[m.partition()]
	return listed
}

// canCancel reports whether an original replica is in the ISR. Otherwise a cancellation is an unclean leader election,
// which the controller carries out if the topic allows it (PartitionReassignmentRevert).
func (o observation) canCancel(m Move) bool {
	p, _ := m.find(o.view)
	return slices.ContainsFunc(o.reassignments[m.partition()].Original(), func(id int32) bool { return slices.Contains(p.ISR, id) })
}

// moveState is the state of a move that the controller has accepted.
type moveState int

const (
	copying moveState = iota
	complete
	// topicGone means that the topic was deleted, and possibly recreated.
	topicGone
	// targetDown means that a broker that receives a replica is down.
	targetDown
	// abandoned means that the move is not in progress, and the partition has other replicas than its target.
	abandoned
)

// gracePeriods is how long a state must last before it is acted on. A completed move looks abandoned until the broker
// that serves the metadata has caught up with the controller.
var gracePeriods = map[moveState]time.Duration{targetDown: brokerDownTimeout, abandoned: throttle.PropagationTimeout}

func (o observation) state(m Move) moveState {
	p, exists := m.find(o.view)
	switch {
	case o.inProgress(m) && len(downBrokers(o.view, m.Added())) > 0:
		return targetDown
	case o.inProgress(m):
		return copying
	case !exists:
		return topicGone
	case !slices.Equal(p.Replicas, m.To):
		return abandoned
	case len(p.ISR)+len(downBrokers(o.view, p.Replicas)) < len(p.Replicas):
		return copying // a live replica has yet to join the ISR
	}
	return complete
}

// tracker follows the moves of one batch until each has completed or failed.
type tracker struct {
	run                     Run
	all, pending, completed []Move
	// states has the current state of each pending move, and when it was first observed.
	states map[rawrequest.Partition]timedState
	// failures describes the moves that will not complete.
	failures []error
}

type timedState struct {
	state moveState
	since time.Time
}

// waitMoves waits until no move is pending, and returns the completed moves. rate is their throttle, or 0.
func (r Run) waitMoves(ctx context.Context, name string, moves []Move, rate int64) ([]Move, error) {
	t := &tracker{run: r, all: moves, pending: moves, states: map[rawrequest.Partition]timedState{}}
	err := r.await(ctx, name, rate, t.poll)
	return t.completed, errors.Join(append(t.failures, err)...)
}

func (t *tracker) poll(ctx context.Context) (batchStatus, error) {
	o, err := t.run.observe(ctx)
	if err != nil {
		return batchStatus{}, err
	}
	t.update(ctx, o)
	if len(t.pending) == 0 {
		return batchStatus{}, nil
	}
	status := batchStatus{pending: len(t.pending), total: len(t.all), flows: throttledFlows(o.view, t.all, t.run.Session.Cluster.Topics)}
	status.disks, _ = t.run.Session.Sizes(ctx, o.view.Brokers) // an unreachable broker shows no progress
	for _, m := range t.pending {
		p, _ := m.find(o.view)
		for _, id := range m.To {
			if !slices.Contains(p.ISR, id) {
				status.copies = append(status.copies, replicaCopy{from: logKey{m.partition(), p.Leader, false}, to: logKey{m.partition(), id, false}})
			}
		}
		if down := downBrokers(o.view, m.To); len(down) > 0 {
			status.blocker = fmt.Sprintf("broker %d is down", down[0])
		} else if p.Offline() {
			status.blocker = fmt.Sprintf("%s has no leader", m)
		}
	}
	return status, nil
}

// update removes completed and failed moves from the pending ones, and cancels moves to brokers that stay down.
func (t *tracker) update(ctx context.Context, o observation) {
	moves := map[moveState][]Move{}
	for _, m := range t.pending {
		state := o.state(m)
		if last, seen := t.states[m.partition()]; !seen || last.state != state {
			t.states[m.partition()] = timedState{state, time.Now()}
		}
		if time.Since(t.states[m.partition()].since) < timeout.Scaled(ctx, gracePeriods[state]) {
			state = copying
		}
		moves[state] = append(moves[state], m)
	}
	t.pending, t.completed = moves[copying], append(t.completed, moves[complete]...)
	for _, m := range moves[topicGone] {
		t.run.skip(m, m.obsolete(o.view))
	}
	if lost := moves[abandoned]; len(lost) > 0 {
		t.failures = append(t.failures, fmt.Errorf("another tool cancelled or replaced the move of %s", phrase.JoinTruncated(names(lost), maxNamed)))
	}
	if stuck := moves[targetDown]; len(stuck) > 0 {
		id := downBrokers(o.view, stuck[0].Added())[0]
		err := fmt.Errorf("broker %d is down: cancelled the move of %s", id, phrase.JoinTruncated(names(stuck), maxNamed))
		if failed := t.run.cancel(ctx, stuck); failed != nil {
			err = fmt.Errorf("broker %d is down: %w", id, failed)
		}
		t.failures = append(t.failures, hint.Wrap(err, brokerDownHint))
	}
}
