package probe

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"

	"weir/provision/kafka/procedure/receipt"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

// retryPause is the delay before a retry. It matches the clients' default retry.backoff.ms.
const retryPause = 100 * time.Millisecond

// lane produces to one partition, with one record in flight at a time.
type lane struct {
	client sarama.Client
	topic  string
	id     int32
	doing  func() receipt.Pause
	link   *link
	// waiters receives a channel from each health gate that wants a new record. The channel is closed once that
	// record is acknowledged.
	waiters chan chan struct{}
	// reader is the connection for fetches, or nil. A broker handles the requests of a connection in turn, so on the
	// client's connection, fetches would wait for the writes, and add to their latency. Only verify uses it.
	reader *sarama.Broker

	mu      sync.Mutex
	ledger  receipt.Ledger
	longest receipt.Pause
	// before and during hold the latencies of the acknowledged records, up to and since the end of begin.
	before, during []time.Duration
	// since is when the in-flight record was first sent, and failed is the error of its last attempt.
	since  time.Time
	failed error
}

// write sends records until ctx is done.
func (l *lane) write(ctx context.Context, pace time.Duration) {
	next := time.NewTicker(pace)
	defer next.Stop()
	for {
		var waiter chan struct{}
		select {
		case <-ctx.Done():
			return
		case waiter = <-l.waiters:
		case <-next.C:
			waiter = l.pendingWaiter()
		}
		if l.send(ctx) && waiter != nil {
			close(waiter)
		}
	}
}

// pendingWaiter returns a waiting health gate, or nil. If a send takes longer than the pace, a tick is always due,
// and must not delay the gate.
func (l *lane) pendingWaiter() chan struct{} {
	select {
	case waiter := <-l.waiters:
		return waiter
	default:
		return nil
	}
}

// send retries the next record until it is acknowledged. It returns false if ctx is done first.
func (l *lane) send(ctx context.Context) bool {
	began, doing := time.Now(), l.doing()
	l.set(began, nil)
	defer func() { l.measure(began, doing) }()
	for {
		l.mu.Lock()
		number := l.ledger.Next()
		l.mu.Unlock()
		offset, err := l.produce(number)
		if err == nil {
			l.link.responded()
			latency, interrupted := l.link.connectedFor(began)
			l.mu.Lock()
			defer l.mu.Unlock()
			l.ledger.Acknowledged(offset)
			l.failed = nil
			if !interrupted {
				l.during = append(l.during, latency)
			}
			return true
		}
		l.set(began, err)
		if timeout.Pause(ctx, retryPause) != nil {
			return false
		}
		_ = l.client.RefreshMetadata(l.topic) // a failure surfaces in the next send
		if _, interrupted := l.link.connectedFor(began); interrupted {
			l.measure(began, doing)
			// The time for reconnecting is not the cluster's either.
			began, doing = time.Now(), l.doing()
		}
	}
}

// measure records a pause from began until now, or until an outage of the workstation.
func (l *lane) measure(began time.Time, pause receipt.Pause) {
	length, _ := l.link.connectedFor(began)
	pause.Seconds = float64(length.Milliseconds()) / 1000
	l.mu.Lock()
	defer l.mu.Unlock()
	if pause.Seconds >= l.longest.Seconds {
		l.longest = pause
	}
}

func (l *lane) set(since time.Time, failed error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.since, l.failed = since, failed
	if failed != nil {
		l.ledger.Failed()
	}
}

// begin waits for the first record, which is slower because of connection setup and is not measured. It then sends up to the
// given number of records, to measure the latency before the change. None of them counts as a pause.
func (l *lane) begin(ctx context.Context, records int) error {
	err := l.awaitAck(ctx)
	if err != nil {
		return err
	}
	l.reset()
	end := time.Now().Add(baselineTimeout) // not scaled, because its expiry is no failure
	for ; records > 0 && err == nil && time.Now().Before(end); records-- {
		err = l.awaitAck(ctx)
	}
	l.before = l.reset()
	return err
}

// reset discards the measurements, and returns the latencies.
func (l *lane) reset() (latencies []time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	latencies, l.during, l.longest = l.during, nil, receipt.Pause{}
	return latencies
}

// awaitAck waits until the partition acknowledges a record that is sent after the call.
func (l *lane) awaitAck(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, timeout.Scaled(ctx, ackTimeout))
	defer cancel()
	waiter := make(chan struct{})
	select {
	case l.waiters <- waiter:
	case <-ctx.Done():
		return l.stalledError()
	}
	select {
	case <-waiter:
		return nil
	case <-ctx.Done():
		return l.stalledError()
	}
}

// stalledError returns an error that describes the stalled writes.
func (l *lane) stalledError() error {
	l.mu.Lock()
	why, since := l.failed, l.since
	l.mu.Unlock()
	if why == nil {
		why = errors.New("the broker is not responding")
	}
	return fmt.Errorf("%s has not accepted a write for %s: %w%s", l, time.Since(since).Round(time.Second), why, l.outOfSyncHint(why))
}

// outOfSyncHint names the out-of-sync brokers if the send failed because the partition has too few in-sync
// replicas.
func (l *lane) outOfSyncHint(why error) string {
	if !errors.Is(why, sarama.ErrNotEnoughReplicas) && !errors.Is(why, sarama.ErrNotEnoughReplicasAfterAppend) {
		return ""
	}
	all, err := l.client.Replicas(l.topic, l.id)
	inSync, syncErr := l.client.InSyncReplicas(l.topic, l.id)
	if err != nil || syncErr != nil {
		return ""
	}
	outOfSync := slices.DeleteFunc(slices.Clone(all), func(id int32) bool { return slices.Contains(inSync, id) })
	if len(outOfSync) == 0 {
		return ""
	}
	return fmt.Sprintf("; brokers %v are not in the ISR, so start them if they are stopped", outOfSync)
}

func (l *lane) String() string { return fmt.Sprintf("partition %s-%d", l.topic, l.id) }

// verify returns an error if a record that was acknowledged before the call is missing. It leaves later records to
// the next call, because over a slow link, one is acknowledged during every fetch.
func (l *lane) verify(ctx context.Context) error {
	l.mu.Lock()
	goal := l.ledger.Checkpoint()
	l.mu.Unlock()
	for {
		l.mu.Lock()
		if l.ledger.Rewound(goal) {
			goal = l.ledger.Checkpoint()
		}
		first, end := l.ledger.Unread(goal)
		if first >= end {
			defer l.mu.Unlock()
			return l.checkTally(l.ledger.Tally(goal))
		}
		l.mu.Unlock()
		if err := ctx.Err(); err != nil {
			return fmt.Errorf("did not finish reading %s: %w", l, context.Cause(ctx))
		}
		if err := l.read(goal, first, end); err != nil {
			return fmt.Errorf("cannot read %s from offset %d: %w", l, first, err)
		}
	}
}

// checkTally returns a permanent error if records are missing or out of order, because waiting cannot fix that.
func (l *lane) checkTally(t receipt.Tally) error {
	if len(t.Lost) == 0 && t.Ordered {
		return nil
	}
	return backoff.Permanent(&LostError{Topic: l.topic, Partition: l.id, Tally: t})
}

// LostError is returned when acknowledged records are missing or out of order.
type LostError struct {
	Topic     string
	Partition int32
	receipt.Tally
}

// maxGapsShown is the maximum number of gaps listed in a message.
const maxGapsShown = 5

func (e *LostError) Error() string {
	if len(e.Lost) == 0 {
		return fmt.Sprintf("canary records in partition %s-%d are out of order; %s", e.Topic, e.Partition, next)
	}
	var gaps []string
	for _, gap := range e.Lost {
		gaps = append(gaps, fmt.Sprintf("%d to %d", gap.First, gap.Last))
	}
	return fmt.Sprintf("%d of %d acknowledged canary records are missing from partition %s-%d (offsets %s); %s",
		e.Sent-e.Present, e.Sent, e.Topic, e.Partition, phrase.JoinTruncated(gaps, maxGapsShown), next)
}

const next = "other topics may have lost records too, so before continuing, compare their replicas with `ops verify` and check the broker logs with `ops logs`"
