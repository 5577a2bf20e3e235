package send

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"
)

// coordinator simulates Kafka's transaction coordinator for one run (see
// TransactionCoordinator.prepareInitProducerIdTransit). The identity expires after a period without requests.
type coordinator struct {
	mu          sync.Mutex
	ttl         time.Duration
	id          Identity
	lastRequest time.Time
	ids         int64
}

func (c *coordinator) initialize(prev Identity) (Identity, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fresh := c.lastRequest.IsZero() || time.Since(c.lastRequest) >= c.ttl
	if fresh {
		c.ids++
		c.id = Identity{100 + c.ids, -1}
	}
	if !fresh && prev != noIdentity && prev != c.id {
		return prev, sarama.ErrProducerFenced
	}
	c.id.Epoch++
	c.lastRequest = time.Now()
	return c.id, nil
}

// next returns the identity for a new process that takes over the run.
func (c *coordinator) next(t *testing.T) Identity {
	t.Helper()
	id, err := c.initialize(noIdentity)
	if err != nil {
		t.Fatal(err)
	}
	return id
}

// writer returns the Writer of a new process that has taken over the run.
func (c *coordinator) writer(t *testing.T, r *replica) *Writer {
	t.Helper()
	o := options()
	o.Run = "night"
	w := newWriter(r, 0, o)
	id := c.next(t)
	r.mark(id)
	w.adopt(id)
	w.autoRenew = true
	w.renew = func(_ connection, prev Identity) (Identity, error) { return renewRun(o.Run, prev, c.initialize) }
	return w
}

func start(t *testing.T, w *Writer) (ended chan error) {
	ended = make(chan error, 1)
	go func() { ended <- w.Run(t.Context()) }()
	return ended
}

// mark simulates a transaction marker, after which older epochs of the producer ID are rejected.
func (r *replica) mark(id Identity) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.producers == nil {
		r.producers = map[int64]*memory{}
	}
	r.producers[id.ID] = &memory{epoch: id.Epoch}
}

// sendOne sends a single record.
func sendOne(w *Writer, value string) {
	b := <-w.Free()
	b.Add(Record{Value: []byte(value)}, time.Now())
	w.Send(b)
}

func TestRenewal_LongRunningProcessIsStillFenced(t *testing.T) {
	for _, c := range []struct {
		name  string
		every time.Duration // interval between the older process's records
		runs  time.Duration
	}{{"active", 10 * time.Minute, 8 * time.Hour}, {"idle", 9 * time.Hour, 8 * time.Hour}} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				k, r := &coordinator{ttl: 3 * time.Hour}, &replica{}
				older := k.writer(t, r)
				ended := start(t, older)
				var want []string
				for at := time.Duration(0); at < c.runs; at += c.every {
					sendOne(older, fmt.Sprint(at))
					want = append(want, fmt.Sprint(at))
					time.Sleep(min(c.every, c.runs-at))
				}
				synctest.Wait() // sleeping does not synchronize with the replica's goroutine
				if !slices.Equal(r.log, want) {
					t.Fatalf("the log has %q, want %q", r.log, want)
				}
				newer := k.writer(t, r)
				done := start(t, newer)
				sendOne(newer, "of the newer")
				time.Sleep(time.Second)
				sendOne(older, "of the older")
				older.Close()
				var fenced *FencedError
				if err := <-ended; !errors.As(err, &fenced) {
					t.Errorf("the older process ended with %v, want that another has the run", err)
				}
				newer.Close()
				if err := <-done; err != nil || !slices.Equal(r.log, append(want, "of the newer")) {
					t.Errorf("%v; the log ends with %q, want nothing more of the older process", err, r.log[len(want):])
				}
			})
		})
	}
}

func TestRenewal_SuspendedProcessRenewsBeforeSending(t *testing.T) {
	for _, c := range []struct {
		name     string
		takeOver bool
		later    time.Duration // time elapsed since the takeover
		want     any
	}{
		{"taken over", true, time.Minute, new(*FencedError)},
		{"taken over, then expired", true, 4 * time.Hour, new(*ExpiredError)},
		{"expired without a takeover", false, 0, new(*ExpiredError)},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				k, r := &coordinator{ttl: 3 * time.Hour}, &replica{}
				w := k.writer(t, r)
				time.Sleep(5 * time.Hour)
				if c.takeOver {
					r.mark(k.next(t))
					time.Sleep(c.later)
				}
				sendOne(w, "late")
				w.Close()
				if err := w.Run(t.Context()); !errors.As(err, c.want) || len(r.log) > 0 {
					t.Errorf("ended with %v and sent %q, want a %T and nothing", err, r.log, c.want)
				}
			})
		})
	}
}

func TestWriter_StopsRetryingBeforeProducerIDExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &replica{fault: func() fault { return notEnoughReplicas }}
		o := options()
		o.DeliveryTimeout = 48 * time.Hour
		w := newWriter(r, 0, o)
		start := time.Now().Add(10*time.Minute - maxResendAge)
		b := <-w.Free()
		b.Add(Record{Value: []byte("a")}, start)
		w.Send(b)
		var undelivered *UndeliveredError
		if err := w.Run(t.Context()); !errors.As(err, &undelivered) || time.Since(start) > maxResendAge+time.Minute {
			t.Errorf("ended with %v after %s, want that the message is not acknowledged within %s", err, time.Since(start), maxResendAge)
		}
	})
}
