package reassign

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"weir/provision/fleet/progress"
	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/throttle"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

const mebibyte = 1 << 20

// logKey identifies one log on one broker. A future log is the copy that is moving to another log directory.
type logKey struct {
	partition rawrequest.Partition
	broker    int32
	future    bool
}

// logSizes returns the size of every log.
func logSizes(disks map[int32]adminapi.Disk) map[logKey]int64 {
	sizes := map[logKey]int64{}
	for id, d := range disks {
		for p, replica := range d.Partitions {
			sizes[logKey{p, id, false}] = replica.Bytes
		}
		for p, replica := range d.FutureReplicas {
			sizes[logKey{p, id, true}] = replica.Bytes
		}
	}
	return sizes
}

// replicaCopy is a log that must catch up with another.
type replicaCopy struct{ from, to logKey }

// quota identifies one throttle rate of one broker.
type quota struct {
	broker int32
	name   string
}

// flow states that every byte written to a log counts against a quota, once for each of readers.
type flow struct {
	source  logKey
	quota   quota
	readers int
}

// throttledFlows returns the replication traffic that counts against the throttles of moves. A leader never delays
// in-sync followers, but it does count their fetches (ReplicaManager.shouldLeaderThrottle), so a new replica gets only
// the remainder. Topics that declare the wildcard count with all their partitions.
func throttledFlows(v cluster.View, moves []Move, declared []inventory.Topic) (flows []flow) {
	added := map[rawrequest.Partition][]int32{}
	for _, m := range moves {
		added[m.partition()] = m.Added()
	}
	configs := map[string]map[string]string{}
	for _, t := range declared {
		configs[t.Name] = t.Config
	}
	for _, p := range v.Partitions {
		source := logKey{rawrequest.Partition{Topic: p.Topic, ID: p.ID}, p.Leader, false}
		if len(added[source.partition]) > 0 || configs[p.Topic][adminapi.LeaderReplicas] == adminapi.AllReplicas {
			flows = append(flows, flow{source, quota{p.Leader, adminapi.LeaderRate}, len(p.Replicas) - 1})
		}
		for _, id := range p.Replicas {
			if id != p.Leader && (slices.Contains(added[source.partition], id) || configs[p.Topic][adminapi.FollowerReplicas] == adminapi.AllReplicas) {
				flows = append(flows, flow{source, quota{id, adminapi.FollowerRate}, 1})
			}
		}
	}
	return flows
}

// batchStatus is the state of a batch at one poll.
type batchStatus struct {
	pending, total int
	disks          map[int32]adminapi.Disk
	copies         []replicaCopy
	flows          []flow
	// blocker names an obstacle that no throttle can overcome, if there is one.
	blocker string
}

// work returns the copies of a batch for a [progress.Meter], which decides whether they advance.
func (s batchStatus) work() progress.Work {
	sizes, items := logSizes(s.disks), map[string]progress.Item{}
	for _, c := range s.copies {
		total, known := sizes[c.from]
		_, responded := s.disks[c.to.broker]
		items[fmt.Sprint(c.to)] = progress.Item{Done: sizes[c.to], Total: total, Unknown: !known || !responded}
	}
	return progress.Work{Items: items}
}

// loadMonitor measures how much of the throttles new writes use up. It sums the growth of logs instead of comparing
// sizes, because retention shrinks a leader's log too.
type loadMonitor struct {
	window time.Duration
	// sizes has the log sizes at the previous poll.
	sizes map[logKey]int64
	// growth has the bytes appended to each log since windowStart.
	growth      map[logKey]int64
	windowStart time.Time
	// load is the highest rate, in bytes per second, that new writes counted against any quota during the last
	// complete window.
	load float64
}

func (m *loadMonitor) add(now time.Time, status batchStatus) {
	sizes := logSizes(status.disks)
	if m.growth == nil {
		m.growth, m.windowStart = map[logKey]int64{}, now
	}
	for log, size := range sizes {
		if previous, known := m.sizes[log]; known && size > previous {
			m.growth[log] += size - previous
		}
	}
	m.sizes = sizes
	elapsed := now.Sub(m.windowStart)
	if elapsed < m.window {
		return
	}
	counted := map[quota]int64{}
	for _, f := range status.flows {
		counted[f.quota] += m.growth[f.source] * int64(f.readers)
	}
	m.load = float64(slices.Max(append(slices.Collect(maps.Values(counted)), 0))) / elapsed.Seconds()
	m.growth, m.windowStart = map[logKey]int64{}, now
}

// diagnose explains a stall under a throttle of rate bytes per second. sufficient is a value for --throttle that would
// work, or 0 if the throttle is not the cause.
func (m *loadMonitor) diagnose(blocker string, rate int64) (cause string, sufficient int) {
	needed := m.load * throttle.Headroom
	switch {
	case blocker != "":
		return blocker, 0
	case rate > 0 && needed > float64(rate):
		return fmt.Sprintf("replicating new writes requires %.1f MiB/s on the busiest broker, but the throttle is %s/s", m.load/mebibyte, phrase.Bytes(rate)),
			int(math.Ceil(needed / mebibyte))
	}
	return "the new replicas are not catching up, and the throttle is not the cause", 0
}

const stallHint = "to check the brokers and their disks, run `ops doctor`"

// errStalled marks a batch whose moves are still in progress when the run gives up on them.
var errStalled = errors.New("the lag has not decreased")

// await polls a batch until no move is pending. It warns when the batch stalls and fails after [progress.StallTimeout].
// rate is the batch's throttle, or 0.
func (r Run) await(ctx context.Context, name string, rate int64, check func(context.Context) (batchStatus, error)) error {
	limit := timeout.Scaled(ctx, progress.StallTimeout)
	meter := progress.NewMeter(time.Now(), limit)
	writes := loadMonitor{window: meter.Window()}
	warned := false
	for {
		status, err := check(ctx)
		now := time.Now()
		switch {
		case err != nil: // retried, because a broker may be restarting
			status.blocker = err.Error()
		case status.pending == 0:
			return nil
		default:
			work := status.work()
			meter.Record(now, []progress.Work{work})
			writes.add(now, status)
			r.OnProgress(strings.TrimSuffix(fmt.Sprintf("%s: %d of %s done, %s", name, status.total-status.pending, phrase.Count(status.total, "partition"), meter.Figures(work)), ", "))
		}
		cause, throttle := writes.diagnose(status.blocker, rate)
		idle, next := meter.Idle(now), stallHint
		stall := fmt.Errorf("%w for %s: %s", errStalled, idle.Round(time.Second), cause)
		switch {
		case idle > limit:
			if throttle > 0 {
				next = fmt.Sprintf("rerun the command with --throttle %d", throttle)
			}
			return hint.Wrap(stall, "%s", next)
		case !meter.Stalled():
			warned = false
		case !warned:
			if throttle > 0 {
				next = fmt.Sprintf("interrupt this command and rerun it with --throttle %d", throttle)
			}
			warned = true
			r.Warn(name + ": " + hint.Wrap(stall, "%s", next).Error())
		}
		if err := timeout.Pause(ctx, poll); err != nil {
			return err
		}
	}
}
