package reassign

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/data/throttle"
	"weir/provision/machine"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

// DoDisks moves replicas between log directories, one batch at a time. If ctx is canceled, replicas that are
// still being copied stay in their old directories, and completed moves are kept.
func (r Run) DoDisks(ctx context.Context, moves []DiskMove) error {
	began := time.Now()
	batches, done := batches(moves, r.Batch, r.SmallBatchBytes, r.diskSizes(ctx)), 0
	for i, batch := range batches {
		name := fmt.Sprintf("batch %d of %d", i+1, len(batches))
		started := time.Now()
		if err := r.moveDiskBatch(ctx, name, batch); err != nil {
			return batchError(name, err)
		}
		r.Step(machine.Event{Step: stepOf(batch), Took: time.Since(started)})
		done += len(batch)
		r.OnResult(fmt.Sprintf("%s complete: moved %d of %s", name, done, phrase.Count(len(moves), "replica")))
	}
	r.OnProgress(fmt.Sprintf("all moves completed in %s", phrase.Seconds(time.Since(began).Seconds())))
	return nil
}

// moveDiskBatch sets the throttles, starts the moves and waits for them. It removes the throttles unless the
// moves stall.
func (r Run) moveDiskBatch(ctx context.Context, name string, moves []DiskMove) error {
	var record Record
	for _, m := range moves {
		t := Throttle{Broker: m.Broker, Name: adminapi.DiskRate, Value: strconv.FormatInt(r.Rate, 10)}
		if r.Rate > 0 && !slices.Contains(record.Throttles, t) {
			record.Throttles = append(record.Throttles, t)
		}
	}
	var err error
	if record.Throttles, err = r.claim(ctx, record.Throttles); err != nil {
		return err
	}
	if err := r.Log.Write(record); err != nil {
		return err
	}
	startErr := throttle.Set(ctx, r.Session, record.Throttles)
	if startErr == nil {
		startErr = r.send(ctx, moves, func(m DiskMove) string { return m.To })
	}
	return r.settle(ctx, record, func() error {
		if startErr != nil {
			return startErr
		}
		return r.waitDisks(ctx, name, moves)
	}, func() error { return r.stopCopying(ctx, moves) })
}

// stopCopying cancels the moves that are still in progress, leaving those replicas in their old directories.
func (r Run) stopCopying(ctx context.Context, moves []DiskMove) error {
	return rollout.Wait(context.WithoutCancel(ctx), timeout.Scaled(ctx, settleTimeout), func(ctx context.Context) error {
		disks, err := Disks(ctx, r.Session)
		if err != nil {
			return fmt.Errorf("cannot determine whether replicas are still being copied: %w", err)
		}
		inProgress := slices.DeleteFunc(slices.Clone(moves), func(m DiskMove) bool {
			_, copying := disks[m.Broker].FutureReplicas[m.partition()]
			return !copying
		})
		if len(inProgress) == 0 {
			return nil
		}
		if err := r.send(ctx, inProgress, func(m DiskMove) string { return m.From }); err != nil {
			return err
		}
		return fmt.Errorf("%s still being copied", phrase.Count(len(inProgress), "replica"))
	}, nil)
}

// Disks returns the replicas and log directories of all brokers. It returns an error if any broker does not
// respond.
func Disks(ctx context.Context, s *Session) (map[int32]adminapi.Disk, error) {
	view, err := s.View(ctx)
	if err != nil {
		return nil, err
	}
	disks, failed := s.Sizes(ctx, view.Brokers)
	return disks, errors.Join(slices.Collect(maps.Values(failed))...)
}

// send tells each broker which log directory to move its replicas to.
func (r Run) send(ctx context.Context, moves []DiskMove, dir func(DiskMove) string) error {
	places := map[int32][]adminapi.Place{}
	for _, m := range moves {
		places[m.Broker] = append(places[m.Broker], adminapi.Place{Topic: m.Topic, ID: m.ID, Dir: dir(m)})
	}
	return rollout.Wait(ctx, timeout.Scaled(ctx, settleTimeout), func(ctx context.Context) error {
		view, err := r.Session.View(ctx)
		if err != nil {
			return err
		}
		var errs []error
		for id, to := range places {
			address, registered := view.Brokers[id]
			if !registered {
				errs = append(errs, fmt.Errorf("broker %d is not registered", id))
				continue
			}
			err := r.Session.Access().MoveLogs(ctx, address, to...)
			if err == nil {
				delete(places, id)
			}
			errs = append(errs, err)
		}
		return errors.Join(errs...)
	}, nil)
}

// waitDisks waits until the future logs have replaced the current ones.
func (r Run) waitDisks(ctx context.Context, name string, moves []DiskMove) error {
	return r.await(ctx, name, r.Rate, func(ctx context.Context) (batchStatus, error) {
		disks, err := Disks(ctx, r.Session)
		return diskStatus(disks, moves), err
	})
}

// diskStatus returns the state of moves between log directories. A replica that is gone belonged to a deleted topic.
func diskStatus(disks map[int32]adminapi.Disk, moves []DiskMove) batchStatus {
	status := batchStatus{total: len(moves), disks: disks}
	for _, m := range moves {
		d, live := disks[m.Broker]
		replica, exists := d.Partitions[m.partition()]
		if _, copying := d.FutureReplicas[m.partition()]; live && !copying && (!exists || replica.Dir == m.To) {
			continue
		}
		if !live {
			status.blocker = fmt.Sprintf("broker %d is down", m.Broker)
		}
		source := logKey{m.partition(), m.Broker, false}
		status.pending++
		status.copies = append(status.copies, replicaCopy{source, logKey{m.partition(), m.Broker, true}})
		status.flows = append(status.flows, flow{source, quota{m.Broker, adminapi.DiskRate}, 1})
	}
	return status
}
