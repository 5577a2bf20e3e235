package reassign

import (
	"context"
	"fmt"
	"slices"
	"time"

	"weir/provision/fleet/replicated"
	"weir/provision/remote/timeout"
)

// A run writes its record again after each renewalInterval. A run on another workstation takes the record over if it stays
// unchanged for leaseDuration, which allows for one write that times out. This does not compare the workstations' clocks.
const (
	renewalInterval = 5 * time.Second
	leaseDuration   = 25 * time.Second
)

// Log writes the record of a run. Only one run can hold it at a time.
type Log struct {
	// batch is the record of the current batch.
	batch Record
	// held are the settings that stay on record across batches: the cordons of a drain, and failed removals.
	held []Throttle

	// records and results connect to [Log.serve].
	records chan Record
	results chan error
	unlock  func() error
}

// BusyError is returned when another run holds the record.
type BusyError struct{ where string }

func (e *BusyError) Error() string {
	return "another reassignment for this stack is running on " + e.where + "; wait for it to finish"
}

// OpenLog locks and reads the record. onWait is called if it has to wait for the lease of another workstation.
func OpenLog(ctx context.Context, s *Session, onWait func(string)) (_ *Log, _ Record, err error) {
	holder, unlock, err := s.Store.lock()
	if err != nil {
		return nil, Record{}, err
	}
	defer func() {
		if err != nil {
			_ = unlock()
		}
	}()
	last, err := s.Store.readLocal()
	if err != nil {
		return nil, Record{}, err
	}
	view, err := s.View(ctx)
	if err != nil {
		return nil, Record{}, err
	}
	if last = s.Store.newest(ctx, last); last.Holder != "" && last.Holder != holder && last.ClusterID == view.ClusterID {
		onWait("checking whether the last reassignment is still running on another host")
		if last, err = s.Store.awaitLease(ctx, last); err != nil {
			return nil, Record{}, err
		}
	}
	l := &Log{batch: last.of(view.ClusterID), records: make(chan Record), results: make(chan error), unlock: unlock}
	go l.serve(context.WithoutCancel(ctx), s.Store, storedRecord{l.batch, view.ClusterID, last.Updated, holder})
	if !l.batch.Empty() || last.Holder != "" {
		_ = l.Write(l.batch) // takes the lease; the next write reports any error
	}
	return l, l.batch, nil
}

// awaitLease returns the record once its holder has released it or stopped renewing it, and a [BusyError] otherwise.
func (s Store) awaitLease(ctx context.Context, last storedRecord) (storedRecord, error) {
	for end := time.Now().Add(timeout.Scaled(ctx, leaseDuration)); last.Holder != "" && time.Now().Before(end); {
		if err := timeout.Pause(ctx, renewalInterval); err != nil {
			return last, err
		}
		before := last.Updated
		if last = s.newest(ctx, last); last.Holder != "" && last.Updated.After(before) {
			return last, &BusyError{"another host"}
		}
	}
	return last, nil
}

// serve stores each record, renews the lease from the first one on, and releases it when the log is closed.
func (l *Log) serve(ctx context.Context, s Store, r storedRecord) {
	defer close(l.results)
	var renewal <-chan time.Time
	copies := s.copies()
	write := func() error {
		r.Updated = replicated.After(r.Updated, time.Now())
		localErr := s.writeLocal(r)
		stored, err := copies.Write(ctx, r)
		if renewal = time.After(renewalInterval); err != nil && s.Dir == "" {
			return fmt.Errorf("cannot record the reassignment on any machine: %w", err)
		}
		copies.Machines = stored // an unreachable machine would delay every batch
		return localErr
	}
	for open := true; open; {
		var next Record
		select {
		case <-renewal:
			_ = write() // the next record reports any error
		case next, open = <-l.records:
			if open {
				r.Record = next
				l.results <- write()
			}
		}
	}
	if renewal != nil {
		r.Holder, copies = "", s.copies()
		_ = write() // otherwise the lease expires
	}
}

// hold replaces some of the held settings with others.
func (l *Log) hold(released, held []Throttle) error {
	isReleased := func(t Throttle) bool { return slices.Contains(released, t) }
	l.held = append(slices.DeleteFunc(l.held, isReleased), held...)
	rest := l.batch
	rest.Throttles = slices.DeleteFunc(slices.Clone(rest.Throttles), isReleased)
	return l.Write(rest)
}

func (l *Log) holds(t Throttle) bool { return slices.Contains(l.held, t) }

// Write replaces the record of the current batch.
func (l *Log) Write(r Record) error {
	r.Joining = l.batch.Joining
	l.batch = r
	r.Throttles = slices.Concat(r.Throttles, l.held)
	l.records <- r
	return <-l.results
}

// SetJoining replaces [Record.Joining].
func (l *Log) SetJoining(ids []int32) error {
	if slices.Equal(ids, l.batch.Joining) {
		return nil
	}
	l.batch.Joining = ids
	return l.Write(l.batch)
}

// Close releases the record. It must be called once.
func (l *Log) Close() error {
	close(l.records)
	<-l.results
	return l.unlock()
}
