package reassign

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/throttle"
	"weir/provision/kafka/procedure"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// Resume completes the record of an earlier run. It cancels moves to brokers that are down or being drained, waits
// for the other moves, and removes the throttles and cordons.
//
// Reassignments of other tools are an error, except for those to a drained broker that is down. They can never complete,
// and are cancelled if confirm is set and agrees.
func (r Run) Resume(ctx context.Context, record Record, confirm func(action string) (bool, error)) error {
	o, err := r.observe(ctx)
	if err != nil {
		return err
	}
	if err := r.clearOthers(ctx, o, record, confirm); err != nil || record.Empty() {
		return err
	}
	var active, futile []Move
	for _, m := range record.Moves {
		switch {
		case !o.inProgress(m):
		case o.canCancel(m) && (o.state(m) == targetDown || slices.ContainsFunc(m.Added(), r.drains)):
			futile = append(futile, m)
		default:
			active = append(active, m)
		}
	}
	if len(futile) > 0 {
		if err := r.cancel(ctx, futile); err != nil {
			return err
		}
		r.OnResult(fmt.Sprintf("cancelled the earlier move of %s: its target broker is down or being drained", phrase.JoinTruncated(names(futile), maxNamed)))
	}
	if len(active) == 0 {
		r.announceCleanup(record)
		return r.settle(ctx, record, func() error { return nil }, func() error { return nil })
	}
	r.OnResult(fmt.Sprintf("resuming an interrupted reassignment: %s in progress", phrase.Count(len(active), "partition")))
	if record.Stalled && record.rate() != r.Rate {
		if record, err = r.changeRate(ctx, record, o.view); err != nil {
			return err
		}
	}
	return r.settle(ctx, record, func() error {
		_, err := r.waitMoves(ctx, "previous run", active, record.rate())
		if err == nil {
			r.announceCleanup(record)
		}
		return err
	}, func() error { return r.cancel(ctx, active) })
}

// announceCleanup reports the removal of an earlier run's throttles and cordons, unless this run resumes its drain.
func (r Run) announceCleanup(record Record) {
	if resumes := len(r.Drain) > 0 && slices.Equal(record.Drained(), r.Drain); len(record.Throttles) > 0 && !resumes {
		r.OnResult("removing " + record.Leftovers())
	}
}

// changeRate replaces the rates on record with the run's own, because the earlier ones may have caused the stall. A
// broker that is down keeps its rate.
func (r Run) changeRate(ctx context.Context, record Record, view cluster.View) (Record, error) {
	var earlier, changed, others []Throttle
	for _, t := range record.Throttles {
		if _, live := view.Brokers[t.Broker]; !live || t.Name != adminapi.LeaderRate && t.Name != adminapi.FollowerRate {
			others = append(others, t)
			continue
		}
		earlier = append(earlier, t)
		if t.Value = strconv.FormatInt(r.Rate, 10); r.Rate > 0 {
			changed = append(changed, t)
		}
	}
	record.Throttles = slices.Concat(earlier, changed, others) // after a kill, a broker may have either value
	if err := r.Log.Write(record); err != nil {
		return record, err
	}
	err := throttle.Set(ctx, r.Session, changed)
	if r.Rate == 0 {
		_, err = throttle.Remove(ctx, r.Session, earlier)
	}
	if err != nil {
		return record, err
	}
	record.Throttles = slices.Concat(changed, others)
	return record, r.Log.Write(record)
}

// ResumeIfIdle removes the throttles and cordons of an earlier run if no reassignment is in progress.
func (r Run) ResumeIfIdle(ctx context.Context, record Record) error {
	active, err := r.Session.Reassignments(ctx)
	switch {
	case err != nil:
		return err
	case len(active) == 0:
		return r.Resume(ctx, record, nil)
	case len(record.Throttles) > 0:
		r.OnResult("replicas are still moving; once they have arrived, " + hint.DirectRepair + " removes " + record.Leftovers())
	}
	return nil
}

func (r Run) drains(id int32) bool { return slices.Contains(r.Drain, id) }

// clearOthers returns an error unless all reassignments that are not on record could be cancelled; see [Run.Resume].
func (r Run) clearOthers(ctx context.Context, o observation, record Record, confirm func(string) (bool, error)) error {
	others := maps.Clone(o.reassignments)
	for _, m := range record.Moves {
		delete(others, m.partition())
	}
	var running, stuck []Move
	var down []int32
	for _, other := range slices.SortedFunc(maps.Values(others), func(a, b adminapi.Reassignment) int { return strings.Compare(a.String(), b.String()) }) {
		m := Move{Topic: other.Topic, ID: other.Partition, From: other.Original(), To: other.Target()}
		if ids := downBrokers(o.view, other.Adding); len(ids) > 0 {
			stuck, down = append(stuck, m), append(down, ids[0])
		} else {
			running = append(running, m)
		}
	}
	if len(running) > 0 {
		return procedure.Check(procedure.Reassignment, procedure.Reassignment, "PARTITIONS", phrase.JoinTruncated(names(running), maxNamed))
	}
	for i, id := range down {
		if confirm == nil || !r.drains(id) {
			return hint.Wrap(fmt.Errorf("another tool is reassigning %s to broker %d, which is down", stuck[i], id),
				"start the broker; if it is permanently lost, cancel the move with `ops drain %d`", id)
		}
	}
	if len(stuck) == 0 {
		return nil
	}
	list := phrase.JoinTruncated(names(stuck), maxNamed)
	if ok, err := confirm("cancel another tool's move of " + list + " to a broker that is down"); !ok {
		return err
	}
	if err := r.cancel(ctx, stuck); err != nil {
		return err
	}
	r.OnResult(fmt.Sprintf("cancelled another tool's move of %s: its target broker is down", list))
	return nil
}

// rate returns the replication throttle on record in bytes per second, or 0.
func (r Record) rate() (rate int64) {
	if i := slices.IndexFunc(r.Throttles, func(t Throttle) bool { return t.Name == adminapi.LeaderRate }); i >= 0 {
		rate, _ = strconv.ParseInt(r.Throttles[i].Value, 10, 64)
	}
	return rate
}
