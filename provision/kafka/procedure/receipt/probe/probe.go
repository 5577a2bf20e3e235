// Package probe runs a canary client during a change. It produces numbered records through every broker, reads
// them back, and reports the result as a receipt.
//
// This package is not part of weir's public API.
package probe

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/receipt"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

const (
	// ratePerPartition is the number of records per second written to each partition. maxRate caps the total,
	// so a large cluster gets fewer per partition.
	ratePerPartition = 5
	maxRate          = 100
	// responseTimeout is the timeout for one response. A longer timeout would inflate the measured pauses.
	responseTimeout = 5 * time.Second
	// ackTimeout is how long one health gate check waits for a new record. The gate retries afterward.
	ackTimeout = 5 * time.Second
	// beginTimeout limits how long the probe can delay the start of a change. endTimeout limits the final read, and
	// separately the topic's deletion, because an unavailable partition uses up the time for reading.
	beginTimeout = 20 * time.Second
	endTimeout   = 30 * time.Second
	// baselineRecords is the number of records that measure the latency before the change. With fewer than 100, the 99th
	// percentile is the maximum. On a slow or distant cluster, baselineTimeout ends the measurement earlier.
	baselineRecords = 200
	baselineTimeout = 300 * time.Millisecond
)

// The names that receipts use for the step that changes a machine.
const (
	restart = "restart"
	removal = "removal"
)

// Probe produces to and consumes from a cluster during a change. It implements fleet.Witness.
type Probe struct {
	Admin *cluster.Admin
	// ExcludedBrokers lists the brokers that must get no replica, because they are leaving. Bare lists the brokers that
	// must not hold a partition's only replica, because they will start without their data.
	ExcludedBrokers, EmptyBrokers []int32
	// Brokers maps machine names to broker IDs.
	Brokers map[string]int32
	// Leaving lists the machines whose servers stop for good.
	Leaving []string
	// Disabled disables the canary. The probe then only deletes topics left behind by killed runs.
	Disabled bool
	// Warn is called with the reason if there will be no receipt, for this run or for a killed one. The change continues.
	Warn func(string)

	begun  bool
	client sarama.Client // nil if the probe is not running
	stop   context.CancelFunc
	ended  sync.WaitGroup
	lanes  []*lane
	link   *link

	topic      string
	partitions int

	mu    sync.Mutex
	doing receipt.Pause // the current step; Seconds is unset
}

// Begin creates the canary topic and starts producing, unless it has already done so. It returns false if the
// broker of the machine that changes next is down. The topic would then get no replica on that broker, and
// reject writes while the others restart.
func (p *Probe) Begin(ctx context.Context, machine string) bool {
	if p.begun || !p.Admin.SupportsCanary() {
		return true
	}
	bounded, cancel := timeout.LimitTo(ctx, beginTimeout, "canary did not start within")
	defer cancel()
	err := p.begin(bounded, machine)
	if p.begun = !errors.Is(err, errBrokerDown); p.begun && err != nil && p.Warn != nil {
		p.Warn("this change will have no receipt because the canary failed: " + err.Error())
	}
	return p.begun
}

var errBrokerDown = errors.New("the machine's broker is down")

func (p *Probe) begin(ctx context.Context, machine string) error {
	v, err := p.Clear(ctx)
	_, unreachable := errors.AsType[*cluster.UnreachableError](err)
	if p.Disabled || unreachable { // no broker is serving clients, so there is nothing to measure
		return nil
	}
	if err != nil {
		return err
	}
	if p.brokerDown(v, machine) {
		return errBrokerDown
	}
	p.topic = cluster.ReceiptPrefix + strconv.FormatInt(time.Now().UnixMilli(), 36)
	var client sarama.Client
	connect := func() (err error) {
		client, err = p.Admin.Client(context.WithoutCancel(ctx), responseTimeout)
		return err
	}
	if err := parallel.Do(func() error { return p.create(ctx, v) }, connect); err != nil {
		if client != nil {
			_ = client.Close() // it has sent no record
		}
		return errors.Join(err, p.remove(ctx, p.topic))
	}
	_ = client.RefreshMetadata(p.topic) // a failure surfaces in the first send
	p.start(context.WithoutCancel(ctx), client, p.Admin.Machines().All)
	// Ignore failures, because the change may be what repairs the cluster.
	_ = parallel.Each(p.lanes, func(l *lane) error { return l.begin(ctx, (baselineRecords+p.partitions-1)/p.partitions) })
	return nil
}

// brokerDown reports whether the machine's broker is not registered in the cluster, or is out of sync. It could not
// serve a canary partition, which would then block its restart.
func (p *Probe) brokerDown(v cluster.View, machine string) bool {
	id, has := p.Brokers[machine]
	lags := func(at cluster.Partition) bool { return slices.Contains(v.Lagging(at), id) }
	return has && (v.Brokers[id] == "" || slices.ContainsFunc(v.Partitions, lags))
}

// Begins reports whether the probe will run during a rolling change of the given machines. It does if at least
// one of their brokers is registered in v.
func (p *Probe) Begins(v cluster.View, machines []string) bool {
	return !p.Disabled && slices.ContainsFunc(machines, func(m string) bool { return !p.brokerDown(v, m) })
}

// start starts producing to all partitions.
func (p *Probe) start(ctx context.Context, client sarama.Client, machines []remote.Runner) {
	ctx, p.stop = context.WithCancel(ctx)
	p.client = client
	p.link = newLink(ctx)
	p.watchLink(ctx, machines)
	for i := range p.partitions {
		l := &lane{client: client, topic: p.topic, id: int32(i), doing: p.now, waiters: make(chan chan struct{})}
		l.link = p.link
		p.lanes = append(p.lanes, l)
		p.ended.Go(func() { l.write(ctx, pace(p.partitions)) })
	}
}

// rate returns the total number of records per second written to the given number of partitions.
func rate(partitions int) int { return min(ratePerPartition*partitions, maxRate) }

// Describe returns the plan line that tells the user about the canary traffic for a cluster with the given
// number of brokers.
func Describe(brokers int) string {
	return fmt.Sprintf("during the change, a canary writes %d records per second to a temporary topic and reads them back (kafka.receipt)", rate(brokers))
}

// pace returns the interval between the records of one partition.
func pace(partitions int) time.Duration {
	return time.Duration(partitions) * time.Second / time.Duration(rate(partitions))
}

// Mark records the current step, so that a pause can be attributed to it.
func (p *Probe) Mark(e rollout.Event) {
	if e.Phase != rollout.Started {
		return
	}
	step := string(e.Step)
	if e.Step == rollout.Switch && slices.Contains(p.Leaving, e.Machine) {
		step = removal
	} else if e.Step == rollout.Switch {
		step = restart
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.doing = receipt.Pause{Machine: e.Machine, Batch: e.Batch, Step: step}
}

func (p *Probe) now() receipt.Pause {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.doing
}

// Holds is the health gate after each batch. It checks that every partition accepts a new record, and that
// all records up to that one are present and in order. Missing records are a permanent error.
func (p *Probe) Holds(ctx context.Context) error {
	if p.client == nil {
		return nil
	}
	return parallel.Each(p.lanes, func(l *lane) error {
		if err := l.awaitAck(ctx); err != nil {
			return p.unlessDeleted(ctx, err)
		}
		return l.verify(ctx)
	})
}

// End stops producing, rereads all records and deletes the topic. The receipt is nil if the probe never
// started. If records are missing, the error is a *LostError.
func (p *Probe) End(ctx context.Context) (*receipt.Receipt, error) {
	if p.client == nil {
		return nil, nil
	}
	r, err := p.finish(ctx)
	if err != nil { // keep the topic for investigation
		return r, err
	}
	ctx, cancel := timeout.Limit(ctx, endTimeout)
	defer cancel()
	if err := p.remove(ctx, p.topic); err != nil && p.Warn != nil {
		p.Warn(fmt.Sprintf("cannot delete canary topic %s, so it remains until the next change: %v", p.topic, err))
	}
	p.deleteStrays(ctx)
	return r, nil
}

// finish stops producing and rereads all records.
func (p *Probe) finish(ctx context.Context) (*receipt.Receipt, error) {
	ctx, cancel := timeout.LimitTo(ctx, endTimeout, "canary records could not be read within")
	defer cancel()
	p.stop()
	p.ended.Wait()
	disconnected := p.link.disconnected()
	err := parallel.Each(p.lanes, func(l *lane) error {
		defer l.closeReader()
		l.ledger.Rewind()
		verify := func(ctx context.Context) error { return p.unlessDeleted(ctx, l.verify(ctx)) }
		return rollout.Wait(ctx, timeout.Scaled(ctx, endTimeout), verify, func(error) {
			_ = l.client.RefreshMetadata(l.topic) // leadership moves back to the preferred replicas at the end of a change
		})
	})
	_ = p.client.Close() // all reads are done, so a close error is harmless
	p.client = nil
	r := receipt.Receipt{DisconnectedSeconds: float64(disconnected.Milliseconds()) / 1000}
	var before, during []time.Duration
	for _, l := range p.lanes {
		before, during = append(before, l.before...), append(during, l.during...)
		r.Add(l.ledger.Tally(l.ledger.Checkpoint()))
		if l.longest.Seconds > r.Pause.Seconds {
			r.Pause = l.longest
		}
	}
	r.Latency = receipt.Latency{BeforeSeconds: receipt.P99(before), DuringSeconds: receipt.P99(during)}
	if lost, missing := errors.AsType[*LostError](err); missing {
		return &r, lost
	}
	if err != nil {
		r.Unread, _, _ = strings.Cut(err.Error(), "\n") // the partitions usually fail for the same reason
	}
	return &r, nil
}
