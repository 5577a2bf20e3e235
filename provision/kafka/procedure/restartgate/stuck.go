package restartgate

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"weir/provision/fleet/health"
	"weir/provision/fleet/progress"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/message/hint"
	"weir/provision/remote/timeout"
)

const (
	// stuckWindow is how long out-of-sync replicas must make no progress to count as stuck. It outlasts the 11 s over
	// which Kafka enforces a throttle. A wrong result only restarts a broker that would have caught up.
	stuckWindow = 15 * time.Second
	// stuckSamples is the number of measurements in a window.
	stuckSamples = 5
)

// lagMeter finds the registered brokers that are stuck instead of catching up, for example because of a bad setting.
// It outlasts a gate, because several gates precede one stop. A nil lagMeter finds no broker stuck.
type lagMeter struct {
	mu sync.Mutex
	// brokers lists the lagging brokers that meter describes.
	brokers []int32
	meter   *progress.Meter
	next    time.Time
	// explained limits the warning about stuck followers to one for each run.
	explained sync.Once
}

// withoutDeletedCanaries omits offline canary partitions. In ZooKeeper mode, a deletion waits for a stuck broker.
func withoutDeletedCanaries(v cluster.View) cluster.View {
	v.Partitions = v.With(func(p cluster.Partition) bool { return !p.OfReceipt() || !p.Offline() })
	return v
}

// onlyLagging returns the brokers that are missing from an ISR, or nil if one is down or a partition is offline.
func onlyLagging(v cluster.View) (all []int32) {
	for _, p := range withoutDeletedCanaries(v).Partitions {
		missing := p.Missing()
		if p.Offline() || len(v.Lagging(p)) < len(missing) {
			return nil
		}
		all = append(all, missing...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// stuck returns the brokers that are missing from an ISR, if all are registered and none makes progress.
func (l *lagMeter) stuck(v cluster.View) []int32 {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.follow(v)
	if l.meter == nil || !l.meter.Stalled() {
		return nil
	}
	return l.brokers
}

// follow discards the measurements once other brokers lag.
func (l *lagMeter) follow(v cluster.View) {
	if lagging := onlyLagging(v); !slices.Equal(lagging, l.brokers) {
		l.brokers = lagging
		l.meter = nil
	}
}

// sample calls measure if a measurement is due.
func (l *lagMeter) sample(ctx context.Context, v cluster.View, measure func(context.Context) []progress.Work) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.follow(v)
	if len(l.brokers) == 0 || time.Now().Before(l.next) {
		return
	}
	window := timeout.Scaled(ctx, stuckWindow)
	bounded, cancel := context.WithTimeout(ctx, window)
	defer cancel()
	work := measure(bounded)
	if ctx.Err() != nil {
		return
	}
	if l.meter == nil {
		l.meter = progress.NewWindowMeter(time.Now(), window)
	}
	l.meter.Record(time.Now(), work)
	l.next = time.Now().Add(window / stuckSamples)
}

// measureLag is called only after a gate has failed, because it would outdate the view of one that passes.
func (r Roll) measureLag(ctx context.Context, v cluster.View) {
	v = withoutDeletedCanaries(v)
	r.lag.sample(ctx, v, func(ctx context.Context) []progress.Work { return r.catchingUp().Replicas(ctx, v).Work })
}

// needsRestart reports whether a broker is stuck, and all other replicas of its partitions are in sync. Waiting for
// its ISRs would then prevent the change that repairs it. Brokers that restarted in the same batch can be stuck too.
func (r Roll) needsRestart(v cluster.View, id int32) bool {
	sharesRisk := func(p cluster.Partition) bool {
		lacksOther := slices.ContainsFunc(p.Missing(), func(other int32) bool { return other != id })
		return lacksOther && slices.Contains(p.Replicas, id)
	}
	return slices.Contains(r.lag.stuck(v), id) && len(withoutDeletedCanaries(v).With(sharesRisk)) == 0
}

// evaluateStuck replaces the check for a full ISR for a broker that needs a restart.
func evaluateStuck(v cluster.View, id int32) (warn health.Findings, err error) {
	warn, block := withoutDeletedCanaries(v).CanStop(id)
	subject := fmt.Sprint("broker ", id)
	warn.Add(subject, "", "out of sync; it makes no progress, so it restarts without a full ISR")
	return warn, block.Err()
}

// explainStuckFollowers adds the way out to the error for a leader whose followers are all stuck. Only the operator may
// take its partitions offline.
func (r Roll) explainStuckFollowers(v cluster.View, machine string, id int32, err error) error {
	alone := func(p cluster.Partition) bool { return p.UnderReplicated() && slices.Equal(p.ISR, []int32{id}) }
	if len(r.lag.stuck(v)) == 0 || !slices.ContainsFunc(v.Partitions, alone) {
		return err
	}
	next := fmt.Sprintf("if a setting of broker %d keeps its followers out of sync, interrupt this run, stop the "+
		"broker with `ops exec %s --root --timeout 10m -- systemctl stop %s`, and apply the correction with `ops up`; "+
		"the partitions that it leads are offline in between", id, machine, kafka.Unit)
	if r.Warn != nil { // writes are failing, and the hint appears only at the gate's timeout
		r.lag.explained.Do(func() { r.Warn(machine, health.Findings{{Subject: "no follower is in sync", Found: next}}) })
	}
	return hint.Wrap(err, "%s", next)
}
