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

	"weir/provision/phrase"
	"weir/provision/receipt"
	"weir/provision/timeout"
)

// retryPause is the time that clients wait before they ask again (retry.backoff.ms).
const retryPause = 100 * time.Millisecond

// lane is one partition: one record is under way at a time.
type lane struct {
	client sarama.Client
	topic  string
	id     int32
	doing  func() receipt.Pause
	// asks are gates that wait for a new record; each is closed with it.
	waiters chan chan struct{}

	mu      sync.Mutex
	ledger  receipt.Ledger
	longest receipt.Pause
	// since is when the record under way was sent first, failed why it is sent again.
	since  time.Time
	failed error
}

// write sends records until ctx ends.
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
		}
		if l.send(ctx) && waiter != nil {
			close(waiter)
		}
	}
}

// send sends the next record until it is acknowledged; false says that ctx ended before.
func (l *lane) send(ctx context.Context) bool {
	began, doing := time.Now(), l.doing()
	l.set(began, nil)
	defer func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if doing.Seconds = float64(time.Since(began).Milliseconds()) / 1000; doing.Seconds >= l.longest.Seconds {
			l.longest = doing
		}
	}()
	for {
		l.mu.Lock()
		number := l.ledger.Next()
		l.mu.Unlock()
		offset, err := l.produce(number)
		if err == nil {
			l.mu.Lock()
			defer l.mu.Unlock()
			l.ledger.Acknowledged(offset)
			l.failed = nil
			return true
		}
		l.set(began, err)
		if timeout.Pause(ctx, retryPause) != nil {
			return false
		}
		_ = l.client.RefreshMetadata(l.topic) // what fails shows with the next send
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

// begin waits for the first record, which is no pause of the change.
func (l *lane) begin(ctx context.Context) error {
	if err := l.awaitAck(ctx); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.longest = receipt.Pause{}
	return nil
}

// takes waits until the partition takes a record that is sent from now on.
func (l *lane) awaitAck(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, timeout.Of(ctx, ackTimeout))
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

// still says that writes stand still.
func (l *lane) stalledError() error {
	l.mu.Lock()
	why, since := l.failed, l.since
	l.mu.Unlock()
	if why == nil {
		why = errors.New("the broker does not answer")
	}
	return fmt.Errorf("%s has taken no record for %s: %w%s", l, time.Since(since).Round(time.Second), why, l.outOfSyncHint(why))
}

// lacks says which brokers a partition waits for that refuses records for want of replicas.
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
	return fmt.Sprintf("; brokers %v are not in sync: start them if they were stopped", outOfSync)
}

func (l *lane) String() string { return fmt.Sprintf("partition %s-%d", l.topic, l.id) }

// judge reads what was not read yet, and fails where acknowledged records are missing.
func (l *lane) verify(ctx context.Context) error {
	for {
		l.mu.Lock()
		first, end := l.ledger.Unread()
		if first >= end {
			defer l.mu.Unlock()
			return l.checkTally(l.ledger.Tally())
		}
		l.mu.Unlock()
		if err := ctx.Err(); err != nil {
			return fmt.Errorf("%s was not read to its end: %w", l, context.Cause(ctx))
		}
		if err := l.read(ctx, first, end); err != nil {
			return fmt.Errorf("%s cannot be read from offset %d: %w", l, first, err)
		}
	}
}

// verdict ends all waits where something is missing: it will not come back.
func (l *lane) checkTally(t receipt.Tally) error {
	if len(t.Lost) == 0 && t.Ordered {
		return nil
	}
	return backoff.Permanent(&LostError{Topic: l.topic, Partition: l.id, Tally: t})
}

// LostError says that records which the cluster had acknowledged are missing, or not in
// order.
type LostError struct {
	Topic     string
	Partition int32
	receipt.Tally
}

// mostNamed bounds how many gaps a message names.
const maxGapsShown = 5

func (e *LostError) Error() string {
	if len(e.Lost) == 0 {
		return fmt.Sprintf("partition %s-%d does not hold its records in the order in which they were sent; %s", e.Topic, e.Partition, next)
	}
	var gaps []string
	for _, gap := range e.Lost {
		gaps = append(gaps, fmt.Sprintf("%d to %d", gap.First, gap.Last))
	}
	return fmt.Sprintf("acknowledged records are missing: %d of %d in partition %s-%d, offsets %s; %s",
		e.Sent-e.There, e.Sent, e.Topic, e.Partition, phrase.Few(gaps, maxGapsShown), next)
}

const next = "topics of the cluster may have lost some too: compare their copies (bin/ops verify), and look at the brokers' logs (bin/ops logs), before you go on"
