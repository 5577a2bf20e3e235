package reassign

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"weir/ops/internal/topics/topic"
	"weir/ops/internal/ui/table"
	"weir/provision/broker"
	"weir/provision/hint"
	"weir/provision/inventory"
	"weir/provision/kafka/cluster"
	"weir/provision/phrase"
	"weir/provision/timeout"
)

const (
	// rateWindow is the period over which write and copy rates are measured. Throttled replication comes in bursts, because
	// Kafka enforces the quota over 11 seconds (replication.quota.window.num).
	rateWindow = 30 * time.Second
	// minCatchUp is the ratio of copy rate to write rate above which a replica counts as catching up.
	minCatchUp = 1.05
	// throttleHeadroom is the ratio of a suggested throttle to the traffic that new writes cause. The excess copies the backlog.
	throttleHeadroom = 1.5
	mebibyte         = 1 << 20
)

// logKey identifies one log on one broker. A future log is the copy that is moving to another log directory.
type logKey struct {
	partition topic.Partition
	broker    int32
	future    bool
}

// logSizes returns the size of every log.
func logSizes(disks map[int32]topic.Disk) map[logKey]int64 {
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
	added := map[topic.Partition][]int32{}
	for _, m := range moves {
		added[m.partition()] = m.Added()
	}
	configs := map[string]map[string]string{}
	for _, t := range declared {
		configs[t.Name] = t.Config
	}
	for _, p := range v.Partitions {
		source := logKey{topic.Partition{Topic: p.Topic, ID: p.ID}, p.Leader, false}
		if len(added[source.partition]) > 0 || configs[p.Topic][broker.LeaderReplicas] == allReplicas {
			flows = append(flows, flow{source, quota{p.Leader, broker.LeaderRate}, len(p.Replicas) - 1})
		}
		for _, id := range p.Replicas {
			if id != p.Leader && (slices.Contains(added[source.partition], id) || configs[p.Topic][broker.FollowerReplicas] == allReplicas) {
				flows = append(flows, flow{source, quota{id, broker.FollowerRate}, 1})
			}
		}
	}
	return flows
}

// batchStatus is the state of a batch at one poll.
type batchStatus struct {
	pending, total int
	disks          map[int32]topic.Disk
	copies         []replicaCopy
	flows          []flow
	// blocker names an obstacle that no throttle can overcome, if there is one.
	blocker string
}

// lagMonitor decides whether a batch makes progress: whether a move completes, or a replica is copied faster than its
// leader is written. It sums the growth of logs instead of comparing sizes, because retention shrinks a leader's log too.
type lagMonitor struct {
	window time.Duration
	// sizes and pending are those of the previous poll.
	sizes   map[logKey]int64
	pending int
	// growth has the bytes appended to each log since windowStart.
	growth       map[logKey]int64
	windowStart  time.Time
	lastProgress time.Time
	// stalled is true if the last complete window had no progress.
	stalled bool
	// load is the highest rate, in bytes per second, that new writes counted against any quota during that window.
	load float64
}

func (m *lagMonitor) add(now time.Time, status batchStatus) {
	sizes := logSizes(status.disks)
	if m.growth == nil {
		m.growth, m.windowStart = map[logKey]int64{}, now
	}
	for log, size := range sizes {
		if previous, known := m.sizes[log]; known && size > previous {
			m.growth[log] += size - previous
		}
	}
	if status.pending < m.pending {
		m.lastProgress, m.stalled = now, false
	}
	m.sizes, m.pending = sizes, status.pending
	elapsed := now.Sub(m.windowStart)
	if elapsed < m.window {
		return
	}
	if slices.ContainsFunc(status.copies, func(c replicaCopy) bool { return float64(m.growth[c.to]) > minCatchUp*float64(m.growth[c.from]) }) {
		m.lastProgress = now
	}
	counted := map[quota]int64{}
	for _, f := range status.flows {
		counted[f.quota] += m.growth[f.source] * int64(f.readers)
	}
	m.load = float64(slices.Max(append(slices.Collect(maps.Values(counted)), 0))) / elapsed.Seconds()
	m.stalled = !m.lastProgress.After(m.windowStart)
	m.growth, m.windowStart = map[logKey]int64{}, now
}

// lag returns the bytes that remain to be copied, and the size of the logs that are being copied.
func (m *lagMonitor) lag(copies []replicaCopy) (lag, size int64) {
	for _, c := range copies {
		lag += max(0, m.sizes[c.from]-m.sizes[c.to])
		size += m.sizes[c.from]
	}
	return lag, size
}

// diagnose explains a stall under a throttle of rate bytes per second. throttle is a value for --throttle that would
// work, or 0 if the throttle is not the cause.
func (m *lagMonitor) diagnose(blocker string, rate int64) (cause string, throttle int) {
	needed := m.load * throttleHeadroom
	switch {
	case blocker != "":
		return blocker, 0
	case rate > 0 && needed > float64(rate):
		return fmt.Sprintf("replicating new writes requires %.1f MiB/s on the busiest broker, but the throttle is %d MiB/s", m.load/mebibyte, rate/mebibyte),
			int(math.Ceil(needed / mebibyte))
	}
	return "the new replicas are not catching up, and the throttle is not the cause", 0
}

const stallHint = "to check the brokers and their disks, run `ops doctor`"

// await polls a batch until no move is pending. It warns when the batch stalls and fails after stallTimeout. rate is the
// batch's throttle, or 0.
func (r Run) await(ctx context.Context, name string, rate int64, check func(context.Context) (batchStatus, error)) error {
	began := time.Now()
	monitor := lagMonitor{window: timeout.Scaled(ctx, rateWindow), lastProgress: began}
	warned := false
	for {
		status, err := check(ctx)
		switch {
		case err != nil: // retried, because a broker may be restarting
			status.blocker = err.Error()
		case status.pending == 0:
			return nil
		default:
			monitor.add(time.Now(), status)
			lag, size := monitor.lag(status.copies)
			r.OnProgress(fmt.Sprintf("%s: %d of %s done, lag %s of %s, %s elapsed", name, status.total-status.pending, phrase.Count(status.total, "partition"),
				table.Bytes(lag), table.Bytes(size), table.Seconds(time.Since(began).Seconds())))
		}
		cause, throttle := monitor.diagnose(status.blocker, rate)
		idle, next := time.Since(monitor.lastProgress), stallHint
		stall := fmt.Errorf("the lag has not decreased for %s: %s", idle.Round(time.Second), cause)
		switch {
		case idle > timeout.Scaled(ctx, stallTimeout):
			if throttle > 0 {
				next = fmt.Sprintf("rerun the command with --throttle %d", throttle)
			}
			return hint.Wrap(fmt.Errorf("%w; the current moves continue without a throttle", stall), "%s", next)
		case !monitor.stalled:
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
