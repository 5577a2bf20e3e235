// Package probe uses a cluster while it is changed, as its clients do: it writes numbered
// records through every broker and reads them back. What it finds is a receipt.
package probe

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/cluster"
	"weir/provision/parallel"
	"weir/provision/receipt"
	"weir/provision/rollout"
	"weir/provision/timeout"
)

const (
	// often is the number of records a second that are written to a partition, and most the
	// number for all of them: a large cluster has fewer for each.
	ratePerPartition = 5
	maxRate          = 100
	// answerTimeout bounds an answer: a client that waits longer sees a longer pause.
	responseTimeout = 5 * time.Second
	// takeTimeout limits how long one look of a gate waits for a new record. Gates look
	// again.
	ackTimeout = 5 * time.Second
	// beginTimeout and endTimeout bound what a change waits for at its ends.
	beginTimeout = 20 * time.Second
	endTimeout   = 30 * time.Second
)

// restart is the name, in receipts, of the step that changes a machine.
const restart = "restart"

// Probe writes to a cluster and reads from it while it is changed. It is a fleet.Witness.
type Probe struct {
	Admin *cluster.Admin
	// Spare are brokers that must get no replica, as they leave; Bare are those that must
	// get no only one, as they will start without their data.
	Spare, Bare []int32
	// Brokers maps machines to the ids of their brokers.
	Brokers map[string]int32
	// Off writes nothing: only what killed runs left is removed.
	Off bool
	// Warn is called with the reason why there is no receipt; the change goes on.
	Warn func(string)

	begun  bool
	client sarama.Client // nil where nothing was begun
	stop   context.CancelFunc
	ended  sync.WaitGroup
	lanes  []*lane

	topic      string
	partitions int

	mu    sync.Mutex
	doing receipt.Pause // without a length
}

// Begin makes the topic and begins to write, at the first call. Where the broker of the machine
// that changes next is away, it is too early: the topic would do without it for good, and refuse
// writes while the others restart.
func (p *Probe) Begin(ctx context.Context, machine string) bool {
	if p.begun || !p.Admin.CanBeWatched() {
		return true
	}
	bounded, cancel := timeout.LimitTo(ctx, beginTimeout, "not begun after")
	defer cancel()
	err := p.begin(bounded, machine)
	if p.begun = !errors.Is(err, errBrokerDown); p.begun && err != nil && p.Warn != nil {
		p.Warn("there will be no receipt of this change: " + err.Error())
	}
	return p.begun
}

var errBrokerDown = errors.New("its broker is away")

func (p *Probe) begin(ctx context.Context, machine string) error {
	v, err := p.Clear(ctx)
	_, unreachable := errors.AsType[*cluster.UnreachableError](err)
	if p.Off || unreachable { // nobody is served
		return nil
	}
	if err != nil {
		return err
	}
	if p.brokerDown(v, machine) {
		return errBrokerDown
	}
	p.topic = cluster.ReceiptPrefix + strconv.FormatInt(time.Now().UnixMilli(), 36)
	if err := p.create(ctx, v); err != nil {
		return errors.Join(err, p.remove(ctx, p.topic))
	}
	client, err := p.Admin.Client(context.WithoutCancel(ctx), responseTimeout)
	if err != nil {
		return errors.Join(err, p.remove(ctx, p.topic))
	}
	p.start(context.WithoutCancel(ctx), client)
	// The first record takes longer, as all is new to it. Where there is none, the change
	// may be the cure.
	_ = parallel.Each(p.lanes, func(l *lane) error { return l.begin(ctx) })
	return nil
}

// early says that the broker of a machine is not part of the cluster.
func (p *Probe) brokerDown(v cluster.View, machine string) bool {
	id, has := p.Brokers[machine]
	return has && v.Brokers[id] == ""
}

// Begins reports whether a change that disturbs these machines one after the other will be watched: the
// cluster is as in v, and the broker of one of them at least is part of it.
func (p *Probe) Begins(v cluster.View, machines []string) bool {
	return !p.Off && slices.ContainsFunc(machines, func(m string) bool { return !p.brokerDown(v, m) })
}

// start begins to write to all partitions.
func (p *Probe) start(ctx context.Context, client sarama.Client) {
	ctx, p.stop = context.WithCancel(ctx)
	p.client = client
	for i := range p.partitions {
		l := &lane{client: client, topic: p.topic, id: int32(i), doing: p.now, waiters: make(chan chan struct{})}
		p.lanes = append(p.lanes, l)
		p.ended.Go(func() { l.write(ctx, pace(p.partitions)) })
	}
}

// rate returns the number of records a second that are written to so many partitions.
func rate(partitions int) int { return min(ratePerPartition*partitions, maxRate) }

// Foretell says what a change of a cluster of so many brokers will write to it.
func Describe(brokers int) string {
	return fmt.Sprintf("meanwhile, %d numbered records a second are written to a topic made for that, and read back (kafka.receipt)", rate(brokers))
}

// pace is the time from one record of a partition to the next.
func pace(partitions int) time.Duration {
	return time.Duration(partitions) * time.Second / time.Duration(rate(partitions))
}

// Mark notes what goes on, so that a pause is named after it.
func (p *Probe) Mark(e rollout.Event) {
	if e.Phase != rollout.Started {
		return
	}
	step := string(e.Step)
	if e.Step == rollout.Switch { // which restarts what runs
		step = restart
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.doing = receipt.Pause{Machine: e.Machine, Step: step}
}

func (p *Probe) now() receipt.Pause {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.doing
}

// Holds is the gate after each machine: every partition takes a new record, and all
// acknowledged records are there, in order. Missing records end the wait.
func (p *Probe) Holds(ctx context.Context) error {
	if p.client == nil {
		return nil
	}
	return parallel.Each(p.lanes, func(l *lane) error {
		if err := l.awaitAck(ctx); err != nil {
			return err
		}
		return l.verify(ctx)
	})
}

// End stops to write, reads all once more, and removes the topic. There is no receipt where
// nothing was begun. The error is a *LostError where records are missing.
func (p *Probe) End(ctx context.Context) (*receipt.Receipt, error) {
	if p.client == nil {
		return nil, nil
	}
	ctx, cancel := timeout.LimitTo(ctx, endTimeout, "not read after")
	defer cancel()
	r, err := p.finish(ctx)
	if err != nil { // the topic stays: somebody will look
		return r, err
	}
	if err := p.remove(ctx, p.topic); err != nil && p.Warn != nil {
		p.Warn(fmt.Sprintf("topic %s stays until the next change: %v", p.topic, err))
	}
	return r, nil
}

// finish stops to write, and reads all once more.
func (p *Probe) finish(ctx context.Context) (*receipt.Receipt, error) {
	p.stop()
	p.ended.Wait()
	err := parallel.Each(p.lanes, func(l *lane) error {
		l.ledger.Reread()
		return rollout.Wait(ctx, timeout.Of(ctx, endTimeout), l.verify, func(error) {
			_ = l.client.RefreshMetadata(l.topic) // leaders are given back at the end of a change
		})
	})
	_ = p.client.Close() // it has said all
	p.client = nil
	var r receipt.Receipt
	for _, l := range p.lanes {
		r.Add(l.ledger.Tally())
		if l.longest.Seconds > r.Pause.Seconds {
			r.Pause = l.longest
		}
	}
	if lost, missing := errors.AsType[*LostError](err); missing {
		return &r, lost
	}
	if err != nil {
		r.Unread = err.Error()
	}
	return &r, nil
}
