package reassign

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet"
	"weir/provision/fleet/progress"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/throttle"
	"weir/provision/kafka/procedure/receipt"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

const (
	// poll is the interval at which a batch is checked; each check queries every broker.
	poll = time.Second
	// brokerDownTimeout is how long a target broker may be down before the moves to it are cancelled. It allows for a
	// restart, because a cancelled move loses its progress.
	brokerDownTimeout = time.Minute
	// settleTimeout bounds the wait for the controller to accept a request.
	settleTimeout = 30 * time.Second
	// beginTimeout bounds the wait for the controller to start a batch. Hundreds of partitions can take a
	// minute, because each one needs several ZooKeeper writes.
	beginTimeout = 3 * time.Minute
)

// Default limits for a reassignment. The throttle uses about half of a gigabit link or disk, and the small
// batch size keeps little data in flight.
const (
	DefaultThrottle = 50 << 20 // bytes per second
	QuietThrottle   = 20 << 20 // bytes per second for unattended moves, where clients take priority
	DefaultBatch    = 5        // partitions per batch
)

// Run executes a plan.
type Run struct {
	Session *Session
	Log     *Log
	// Rate is the per-broker throttle in bytes per second. Zero disables throttling.
	Rate int64
	// Batch is the number of partitions that move at a time. If Small is not 0, a batch may hold more
	// partitions as long as it copies at most Small bytes.
	Batch           int
	SmallBatchBytes int64
	// MaxDiskUsage is the fraction up to which a plan may fill a disk, or 0 for the default.
	MaxDiskUsage float64
	// Drain lists the brokers that the run drains.
	Drain []int32
	// Canary sends canary traffic during the run. Each batch waits for it to succeed before the next one
	// starts.
	Canary fleet.Canary
	// OnReceipt is called with the result of the canary that [Run.Move] starts.
	OnReceipt func(*receipt.Receipt)
	// Sampler measures the traffic for SampleDuration before a rebalance or a drain is planned. With no duration, plans ignore traffic.
	Sampler        Sampler
	SampleDuration time.Duration
	// Step is called after each completed batch.
	Step func(machine.Event)
	// OnResult is called with results, Live with the progress of a batch, and Warn if a batch stalls.
	OnResult, OnProgress, Warn func(string)
}

// Do moves batch by batch and returns the moves that completed. It skips partitions that were deleted, recreated or
// reassigned since they were planned. Cancelling ctx cancels the current batch; earlier batches stay.
func (r Run) Do(ctx context.Context, moves []Move) (completed []Move, err error) {
	began := time.Now()
	batches := batches(moves, r.Batch, r.SmallBatchBytes, r.sizes(ctx))
	r.Canary.Begin(ctx, "")
	for i, batch := range batches {
		name := fmt.Sprintf("batch %d of %d", i+1, len(batches))
		started := time.Now()
		r.Canary.Mark(rollout.Event{Step: rollout.Step(name), Phase: rollout.Started})
		r.OnProgress(name + ": starting")
		moved, err := r.batch(ctx, name, batch)
		completed = append(completed, moved...)
		if err == nil && len(moved) > 0 {
			r.Step(machine.Event{Step: stepOf(moved), Took: time.Since(started)})
			err = rollout.Wait(ctx, timeout.Scaled(ctx, progress.StallTimeout), r.Canary.Holds, nil)
		}
		if err != nil {
			return completed, batchError(name, err)
		}
		if len(moved) > 0 {
			r.OnResult(fmt.Sprintf("%s complete: moved %d of %s", name, len(completed), phrase.Count(len(moves), "partition")))
		}
	}
	r.OnProgress(fmt.Sprintf("all moves completed in %s", phrase.Seconds(time.Since(began).Seconds())))
	return completed, nil
}

// batchError names the batch that failed, and adds the default next step unless err has one.
func batchError(name string, err error) error {
	err = fmt.Errorf("%s: %w", name, err)
	if len(hint.All(err)) > 0 {
		return err
	}
	return hint.Wrap(err, "completed moves are kept; run the same command again to resume")
}

// stepOf describes a batch as a step in the run log.
func stepOf[M fmt.Stringer](moves []M) machine.Step {
	return machine.Step{Phase: machine.Finish, Action: machine.Change, Kind: machine.Replicas, Target: strings.Join(names(moves), ", ")}
}

func names[T fmt.Stringer](items []T) (all []string) {
	for _, item := range items {
		all = append(all, item.String())
	}
	return all
}

// batch throttles, moves, waits, and removes the throttles unless moves are still in progress.
func (r Run) batch(ctx context.Context, name string, moves []Move) (completed []Move, err error) {
	view, moves, err := r.prepare(ctx, moves)
	if err != nil || len(moves) == 0 {
		return nil, err
	}
	record := Record{Moves: moves}
	if r.Rate > 0 {
		if record.Throttles, err = r.claim(ctx, throttles(moves, r.Rate, view.Brokers)); err != nil {
			return nil, err
		}
	}
	if err := r.Log.Write(record); err != nil {
		return nil, err
	}
	err = r.settle(ctx, record, func() error {
		if err := throttle.Set(ctx, r.Session, record.Throttles); err != nil {
			return err
		}
		started, rejected, err := r.start(ctx, moves)
		if err == nil { // accepted moves keep their throttles until they complete
			completed, err = r.waitMoves(ctx, name, started, r.Rate)
		}
		return errors.Join(rejected, err)
	}, func() error { return r.cancel(ctx, moves) })
	return completed, err
}

// prepare drops the moves that no longer apply, and waits until the target brokers of the others are up.
func (r Run) prepare(ctx context.Context, planned []Move) (view cluster.View, moves []Move, err error) {
	err = rollout.Wait(ctx, timeout.Scaled(ctx, brokerDownTimeout), func(context.Context) error {
		if view, err = r.view(ctx); err != nil {
			return backoff.Permanent(err)
		}
		moves = slices.DeleteFunc(slices.Clone(planned), func(m Move) bool { return m.obsolete(view) != "" })
		for _, m := range moves {
			if down := downBrokers(view, m.To); len(down) > 0 {
				return hint.Wrap(fmt.Errorf("cannot move %s: broker %d is down", m, down[0]), brokerDownHint)
			}
		}
		return nil
	}, nil)
	if err != nil {
		return view, nil, err
	}
	for _, m := range planned {
		if reason := m.obsolete(view); reason != "" {
			r.skip(m, reason)
		}
	}
	return view, moves, nil
}

const brokerDownHint = "check the broker with `ops status`, and run the same command again once it is back online"

func (r Run) skip(m Move, reason string) { r.OnResult(fmt.Sprintf("skipped %s: %s", m, reason)) }

// downBrokers returns the brokers among ids that are not live.
func downBrokers(v cluster.View, ids []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(id int32) bool { _, live := v.Brokers[id]; return live })
}

var errInterrupted = errors.New("interrupted: cancelling the moves in progress")

// settle runs wait, calls cancel after an interrupt, and removes the throttles. Moves that continue after a failure
// keep their throttles, because they would otherwise saturate the network unattended. Moves stay on record
// only while they may be in progress, so that a later reassignment by another tool is not mistaken for ours.
func (r Run) settle(ctx context.Context, record Record, wait, cancel func() error) error {
	err := wait()
	if ctx.Err() != nil {
		err = cancel()
	}
	var rest Record
	if err != nil && len(record.Moves) > 0 {
		o, unknown := r.observe(context.WithoutCancel(ctx))
		rest.Moves = slices.DeleteFunc(slices.Clone(record.Moves), func(m Move) bool { return unknown == nil && !o.inProgress(m) })
	}
	if ctx.Err() != nil {
		err = errors.Join(errInterrupted, err)
	}
	stalled := errors.Is(err, errStalled)
	betweenDisks := len(record.Moves) == 0 // such moves are not on record
	if len(record.Throttles) > 0 && (len(rest.Moves) > 0 || stalled && betweenDisks) {
		rest.Throttles, rest.Stalled = record.Throttles, stalled
		return errors.Join(fmt.Errorf("%w; the current moves continue and keep their throttle", err), r.Log.Write(rest))
	}
	return errors.Join(err, r.release(ctx, record.Throttles), r.Log.Write(rest))
}

// view fetches the metadata and retries on errors: a busy cluster may need longer than one request
// waits, which must not abort a move that has run for minutes.
func (r Run) view(ctx context.Context) (view cluster.View, err error) {
	err = rollout.Wait(ctx, timeout.Scaled(ctx, progress.StallTimeout), func(ctx context.Context) error {
		view, err = r.viewOnce(ctx)
		return err
	}, nil)
	return view, err
}

// viewOnce rejects the empty metadata of a broker that has just started, in which every topic would look deleted.
func (r Run) viewOnce(ctx context.Context) (cluster.View, error) {
	view, err := r.Session.View(ctx)
	if err == nil && len(view.Brokers) == 0 {
		err = errors.New("the metadata lists no brokers")
	}
	return view, err
}
