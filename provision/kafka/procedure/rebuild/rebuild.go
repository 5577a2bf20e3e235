// Package rebuild throttles and demotes a broker while it copies the replicas that it has lost.
//
// A broker accepts its own rate only while it runs, and would copy at full speed until then. The throttle is therefore the
// cluster-wide default of the follower rate, which limits only the replicas that their topics list. Other tools overwrite those
// lists, so a cluster-wide record shows that the rate is weir's. All are set in one request, so a killed run leaves no throttle without its record.
//
// In each topic's list, an entry for a partition that cannot exist separates the rebuild's replicas from the others. A
// reassignment can therefore share the list, and drift can ignore the rebuild's part.
//
// This package is not part of weir's public API.
package rebuild

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"weir/provision/fleet/progress"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/data/throttle"
	"weir/provision/kafka/procedure/demotion"
	"weir/provision/machine"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

// viewTimeout is how long a broker's start or a plan waits for a cluster that may have no quorum.
const viewTimeout = 15 * time.Second

// Supervisor begins, adjusts and ends the rebuilds during one run, including those that an earlier run has left. Its
// methods are safe for concurrent use, and do nothing if it is nil.
type Supervisor struct {
	Admin *cluster.Admin
	// Throttle is the declared limit; see [kafka.Spec.RebuildThrottle]. Without one, no rebuild begins.
	Throttle string
	// StandingRate is the declared cluster-wide follower rate, if any. It outlasts a rebuild.
	StandingRate string
	// Brokers holds the IDs of the declared brokers, and Disks their log directories, by machine.
	Brokers map[string]int32
	Disks   map[string]storage.Disk
	// NewCluster is true if the brokers may never have run, so that empty disks deserve no warning.
	NewCluster bool
	// Warn is required. OnStep, if set, is called after a throttle has been set or removed.
	Warn   func(machine, text string)
	OnStep func(machine.Step)

	mu sync.Mutex
	// unchecked holds the partitions that were on the disks of the brokers that started while the cluster was unreachable.
	unchecked map[int32]map[string]bool
	// listed holds the topics that have had a list during this run.
	listed map[string]bool
	// active is true if the latest view had a rebuild.
	active bool
	// inflow measures the writes to the throttled replicas. It is nil before the first adjustment, and next is the time of the next one.
	inflow *progress.Meter
	next   time.Time
	warned map[string]bool
}

// Begin throttles and demotes the brokers that are about to start on the machines, if they lack some of their replicas. A
// failure only causes a warning, because it must not block a repair.
func (s *Supervisor) Begin(ctx context.Context, machines ...string) {
	if s == nil || s.Throttle == "" {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	kept := map[int32]map[string]bool{}
	for _, name := range machines {
		if id, declared := s.Brokers[name]; !declared {
			continue
		} else if held, err := s.Disks[name].Partitions(ctx); err != nil {
			s.warn(id, "cannot check whether it needs a throttle: %v", err)
		} else {
			kept[id] = held.Kept
		}
	}
	if len(kept) == 0 {
		return
	}
	bounded, cancel := timeout.Limit(ctx, viewTimeout)
	defer cancel()
	v, err := s.Admin.View(bounded)
	if err == nil {
		s.begin(ctx, v, kept)
		return
	}
	for _, id := range slices.Sorted(maps.Keys(kept)) {
		if len(kept[id]) == 0 && !s.NewCluster {
			s.warn(id, "cannot be throttled until the cluster responds: %v", err)
		}
	}
	maps.Copy(kept, s.unchecked)
	s.unchecked = kept
}

// begin reports whether any of the brokers lacks replicas. kept holds the partitions on their disks.
func (s *Supervisor) begin(ctx context.Context, v cluster.View, kept map[int32]map[string]bool) bool {
	lost := map[int32][]cluster.Partition{}
	for id := range kept {
		if missing := missing(v, id, kept[id]); len(missing) > 0 {
			lost[id] = missing
		}
	}
	if len(lost) == 0 {
		return false
	}
	s.active = true
	limit, err := s.throttle(ctx, v, lost)
	for _, id := range slices.Sorted(maps.Keys(lost)) {
		if err != nil {
			s.warn(id, "copies its replicas without a throttle: %v", err)
			continue
		}
		s.report(machine.Switch, machine.Create, id, limit)
		s.warn(id, "copies %s at up to %s; to change that, see docs/data.md#throttle-a-rebuild", phrase.Count(len(lost[id]), "replica"), limit)
		s.demote(ctx, id)
	}
	return true
}

// missing returns the partitions that a broker has to copy from another.
func missing(v cluster.View, id int32, kept map[string]bool) []cluster.Partition {
	return v.With(func(p cluster.Partition) bool {
		return slices.Contains(p.Replicas, id) && len(p.Replicas) > 1 && !kept[p.String()] && !p.OfReceipt()
	})
}

// demote keeps leadership off a broker. Partitions that cannot be reordered yet are retried by [Supervisor.Steer].
func (s *Supervisor) demote(ctx context.Context, id int32) {
	if _, err := demotion.Demote(ctx, s.Admin, cluster.Demotion{Broker: id, Kind: cluster.Rebuild, By: "weir", Since: time.Now()}); err != nil {
		s.warn(id, "may lead partitions before it has caught up: %v", err)
	}
}

// Steer ends the rebuilds whose brokers have caught up, and adjusts the rate of the others. Call it with a new view while
// waiting for the brokers. It sends no request if there is no rebuild, and returns an error if one could not be ended.
func (s *Supervisor) Steer(ctx context.Context, v cluster.View) (err error) {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.beginLate(ctx, v) {
		if v, err = s.Admin.View(ctx); err != nil {
			return err
		}
	}
	var ids, done []int32
	for _, id := range unfinished(v) {
		if caughtUp(v, id) {
			done, err = append(done, id), errors.Join(err, s.end(ctx, id))
		} else {
			ids = append(ids, id)
		}
	}
	if s.active = len(ids)+len(done) > 0; len(ids) == 0 || time.Now().Before(s.next) {
		return err
	}
	if len(done) > 0 { // their replicas must not be listed again
		var unknown error
		if v, unknown = s.Admin.View(ctx); unknown != nil {
			return errors.Join(err, unknown)
		}
	}
	for _, id := range ids {
		if _, demoted := v.Demotion(id, cluster.Rebuild); !demoted || len(demotion.Pending(v)) > 0 {
			s.demote(ctx, id)
		}
	}
	s.relist(ctx, v, ids)
	s.adjust(ctx, v, ids)
	s.next = time.Now().Add(timeout.Scaled(ctx, adjustInterval))
	return err
}

// relist throttles lagging replicas again if another tool, such as kafka-reassign-partitions.sh --verify, has erased their lists. It restores the
// lists that this run has seen, or all if none names the broker. The replicas of other topics may lag only because of the restart.
func (s *Supervisor) relist(ctx context.Context, v cluster.View, ids []int32) {
	r := recordOf(v)
	s.noteListed(r.lists())
	lists, named := r.lists(), r.brokers(nil)
	for _, id := range ids {
		addReplicas(lists, v, id, slices.DeleteFunc(missing(v, id, nil), func(p cluster.Partition) bool {
			return r[p.Topic] != "" || slices.Contains(p.ISR, id) || !s.listed[p.Topic] && slices.Contains(named, id)
		}))
	}
	if set, _ := r.changes(lists); len(set) > 0 {
		if err := throttle.Set(ctx, s.Admin, set); err != nil {
			s.warn(ids[0], "copies some replicas without a throttle: %v", err)
		}
	}
}

func (s *Supervisor) noteListed(lists map[string]list) {
	if s.listed == nil {
		s.listed = map[string]bool{}
	}
	for topic := range lists {
		s.listed[topic] = true
	}
}

// beginLate begins the rebuilds of the unchecked brokers that still lag, and reports whether there are any.
func (s *Supervisor) beginLate(ctx context.Context, v cluster.View) bool {
	kept := s.unchecked
	s.unchecked = nil
	maps.DeleteFunc(kept, func(id int32, _ map[string]bool) bool { return caughtUp(v, id) })
	return s.begin(ctx, v, kept)
}

// Notice records whether a view has a rebuild, for Finish. It sends no request.
func (s *Supervisor) Notice(v cluster.View) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.active = len(unfinished(v)) > 0
}

// Finish is like Steer with a new view. It sends no request unless the latest view had a rebuild, or one may have to begin.
func (s *Supervisor) Finish(ctx context.Context) error {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	active := s.active || len(s.unchecked) > 0
	s.mu.Unlock()
	if !active {
		return nil
	}
	v, err := s.Admin.View(ctx)
	if err != nil {
		return err
	}
	return s.Steer(ctx, v)
}

// caughtUp reports whether a broker is in sync for all its partitions, apart from the offline ones and the canary's.
func caughtUp(v cluster.View, id int32) bool {
	return !slices.ContainsFunc(v.Partitions, func(p cluster.Partition) bool {
		return slices.Contains(p.Replicas, id) && !p.OfReceipt() && (!v.Registered(id) || !p.Offline() && !slices.Contains(p.ISR, id))
	})
}

// end removes a broker's throttle, and then its demotion. The ISR is no proof that the copy is complete, because it lists a
// broker until its session expires, or until it stops to move to an empty disk. The disks are therefore listed before the view is read.
func (s *Supervisor) end(ctx context.Context, id int32) (err error) {
	name, declared := s.machine(id)
	var held storage.Partitions
	if declared {
		if held, err = s.Disks[name].Partitions(ctx); err != nil {
			return err
		}
	}
	v, err := s.Admin.View(ctx)
	if err != nil {
		return err
	}
	if !caughtUp(v, id) || declared && len(missing(v, id, held.Kept)) > 0 {
		return fmt.Errorf("broker %d has not copied all its replicas yet", id)
	}
	if err := s.unthrottle(ctx, v, id); err != nil {
		return err
	}
	_, err = demotion.Restore(ctx, s.Admin, id, cluster.Rebuild)
	if _, blocked := errors.AsType[*demotion.BlockedError](err); blocked {
		s.warn(id, "has caught up, but stays demoted: %v; once that has changed, run `ops repair`", err)
		return nil
	}
	return err
}

// throttle adds the lost replicas to their topics' lists, and sets the rate unless there is one. It describes the limit.
func (s *Supervisor) throttle(ctx context.Context, v cluster.View, lost map[int32][]cluster.Partition) (limit string, err error) {
	r := recordOf(v)
	lists := r.lists()
	for _, id := range slices.Sorted(maps.Keys(lost)) {
		if !addReplicas(lists, v, id, lost[id]) && !addReplicas(lists, v, id, missing(v, id, nil)) { // any list can hold the record
			return "", fmt.Errorf("all its topics set %s to %s, so no list can record a throttle", adminapi.FollowerReplicas, adminapi.AllReplicas)
		}
	}
	current, recorded, err := s.sharedRate(ctx, r)
	if err != nil {
		return "", err
	}
	s.noteListed(lists)
	set, _ := r.changes(lists)
	if current == 0 {
		rate := initialRate(s.Throttle)
		return perSecond(rate * mebibyte), throttle.Set(ctx, s.Admin, append(ownRate(rate), set...))
	}
	if limit = perSecond(current); recorded == 0 {
		limit += ", which was already set"
	} else { // the record may be in the list of a topic that finishes first
		set = append(ownRate(recorded)[1:], set...)
	}
	return limit, throttle.Set(ctx, s.Admin, set)
}

// addReplicas adds a broker's replicas to the lists. It returns false if their topics already throttle all replicas.
func addReplicas(lists map[string]list, v cluster.View, id int32, partitions []cluster.Partition) (added bool) {
	for _, p := range partitions {
		if v.Topics[p.Topic].ThrottledFollowers == adminapi.AllReplicas {
			continue
		}
		l := lists[p.Topic]
		if !slices.Contains(l.replicas, replica{p.ID, id}) {
			l.replicas = append(l.replicas, replica{p.ID, id})
		}
		lists[p.Topic], added = l, true
	}
	return added
}

// unthrottle removes a broker from the lists. After the last broker, it also removes the rate, unless that predates the
// rebuild or is declared. An operator may have changed the rate, but only for this rebuild.
func (s *Supervisor) unthrottle(ctx context.Context, v cluster.View, id int32) error {
	r := recordOf(v)
	lists := r.lists()
	for topic, l := range lists {
		l.replicas = slices.DeleteFunc(l.replicas, func(one replica) bool { return one.broker == id })
		lists[topic] = l
	}
	set, remove := r.changes(lists)
	var rate []throttle.Throttle
	if len(remove) == len(r) && !slices.ContainsFunc(unfinished(v), func(other int32) bool { return !caughtUp(v, other) }) {
		current, recorded, err := s.sharedRate(ctx, r)
		if err != nil {
			return err
		}
		if recorded > 0 {
			rate = ownRate(recorded)[1:]
		}
		if t := followerRate(throttle.AllBrokers, current); recorded > 0 && t.Value != s.StandingRate {
			rate = append(rate, t)
		}
	}
	if len(rate)+len(set)+len(remove) == 0 {
		return nil
	}
	if _, err := throttle.Remove(ctx, s.Admin, rate); err != nil { // first, because the lists may be all that shows the rebuild
		return err
	}
	_, err := throttle.Remove(ctx, s.Admin, remove)
	if err = errors.Join(err, throttle.Set(ctx, s.Admin, set)); err == nil {
		s.report(machine.Finish, machine.Remove, id, "")
	}
	return err
}

// Unfinished returns the brokers whose rebuilds an earlier run has left. It sends no request unless a limit is declared, and
// returns nothing if the cluster does not respond.
func (s *Supervisor) Unfinished(ctx context.Context) []int32 {
	if s == nil || s.Throttle == "" {
		return nil
	}
	ctx, cancel := timeout.Limit(ctx, viewTimeout)
	defer cancel()
	v, _ := s.Admin.View(ctx)
	return unfinished(v)
}

// FinalStep returns the step that ends a broker's rebuild, for a plan.
func FinalStep(id int32) machine.Step {
	return step(machine.Finish, machine.Remove, id, "once the broker has caught up")
}

func step(phase machine.Phase, action machine.Action, id int32, detail string) machine.Step {
	return machine.Step{Phase: phase, Action: action, Kind: "setting", Target: fmt.Sprint("rebuild throttle of broker ", id), Detail: detail}
}

func (s *Supervisor) report(phase machine.Phase, action machine.Action, id int32, detail string) {
	if s.OnStep != nil {
		s.OnStep(step(phase, action, id, detail))
	}
}

func (s *Supervisor) machine(id int32) (name string, declared bool) {
	for name, other := range s.Brokers {
		if other == id {
			return name, true
		}
	}
	return "", false
}

// warn reports something about a broker, unless it has already reported the same.
func (s *Supervisor) warn(id int32, format string, args ...any) {
	text := fmt.Sprintf("broker %d ", id) + fmt.Sprintf(format, args...)
	if s.warned == nil {
		s.warned = map[string]bool{}
	}
	if name, _ := s.machine(id); !s.warned[text] {
		s.warned[text] = true
		s.Warn(name, text)
	}
}
