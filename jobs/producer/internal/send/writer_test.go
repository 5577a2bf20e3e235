package send

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"
)

func options() Options {
	return Options{
		Topic: "t", Acks: sarama.WaitForAll, Idempotent: true, BatchSize: 120, Batches: 8, DeliveryTimeout: time.Hour,
		Acknowledged: func(*Batch, time.Time) {}, Log: slog.New(slog.DiscardHandler),
	}
}

// run sends records with the values "0", "1", ... in batches of at most 120 bytes. It returns the acknowledged
// values and the error from Run.
func run(t *testing.T, r *replica, o Options, records int) (acked []string, err error) {
	t.Helper()
	o.Acknowledged = func(b *Batch, _ time.Time) {
		for i := range b.Len() {
			acked = append(acked, string(b.Value(i)))
		}
	}
	w := newWriter(r, 0, o)
	ctx, cancel := context.WithCancelCause(t.Context())
	go func() {
		defer w.Close()
		var b *Batch
		for i := range records {
			record := Record{Value: fmt.Append(nil, i), Millis: 1000}
			if b != nil && b.Add(record, time.Now()) {
				continue
			}
			if b != nil {
				w.Send(b)
			}
			select {
			case b = <-w.Free():
				b.Add(record, time.Now())
			case <-ctx.Done():
				return
			}
		}
		w.Send(b)
	}()
	err = w.Run(ctx)
	cancel(err)
	if handed := w.Submitted(); err == nil && (handed != int64(records) || w.Acknowledged() != handed) {
		t.Errorf("%d records handed over, %d acknowledged, want %d", handed, w.Acknowledged(), records)
	}
	return acked, err
}

// counted returns the decimal strings from 0 to n-1.
func counted(n int) []string {
	var all []string
	for i := range n {
		all = append(all, fmt.Sprint(i))
	}
	return all
}

func TestWriter_ExactlyOnceInOrderUnderFaults(t *testing.T) {
	const records = 3000
	for seed := range uint64(40) {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			often := 2 + random.IntN(20)
			// A quarter of the seeds simulate an old broker that caches only one batch.
			r := &replica{cacheSize: []int{0, 0, 0, 1}[seed%4], fault: func() fault {
				if random.IntN(often) > 0 {
					return noFault
				}
				return fault(random.IntN(int(numFaults)))
			}}
			acked, err := run(t, r, options(), records)
			time.Sleep(time.Second) // let delayed appends complete
			if err != nil {
				t.Fatalf("seed %d: %v", seed, err)
			}
			if r.cacheSize > 0 && r.peakInFlight > r.cacheSize {
				t.Fatalf("seed %d: %d batches were in flight to a broker that knows %d again", seed, r.peakInFlight, r.cacheSize)
			}
			if want := counted(records); !slices.Equal(r.log, want) || !slices.Equal(acked, want) {
				t.Fatalf("seed %d: the log has %d records, %d acknowledged, want %d, each once and in order", seed, len(r.log), len(acked), records)
			}
		})
	}
}

// This control shows that the test above can fail: without idempotence, the same faults cause duplicates.
func TestWriter_DuplicatesWithoutIdempotence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := 0
		r := &replica{fault: func() fault { n++; return []fault{noFault, responseLost}[n%2] }}
		o := options()
		o.Idempotent = false
		if _, err := run(t, r, o, 100); err != nil {
			t.Fatal(err)
		}
		if len(r.log) <= 100 {
			t.Errorf("%d records, want duplicates of those whose answer was lost", len(r.log))
		}
	})
}

func TestWriter_OpensWindowAfterFirstAck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		firsts, first := 0, true
		r := &replica{}
		r.refuse = func(b batchID) error {
			if first && r.numInFlight > 1 {
				firsts = r.numInFlight
			}
			first = false
			return nil
		}
		if _, err := run(t, r, options(), 1000); err != nil {
			t.Fatal(err)
		}
		if firsts > 0 || r.peakInFlight != maxInFlight {
			t.Errorf("%d in flight with the first, then at most %d; want it alone, then %d", firsts, r.peakInFlight, maxInFlight)
		}
	})
}

func TestAdvance_WrapsAround(t *testing.T) {
	for _, c := range []struct {
		from int32
		n    int
		want int32
	}{{0, 5, 5}, {math.MaxInt32, 1, 0}, {math.MaxInt32 - 2, 3, 0}, {math.MaxInt32 - 2, 5, 2}} {
		if got := advance(c.from, c.n); got != c.want {
			t.Errorf("%d records after %d: %d, want %d", c.n, c.from, got, c.want)
		}
	}
}

func TestWriter_FatalErrors(t *testing.T) {
	for _, c := range []struct {
		name        string
		refuse      func(batchID) error
		run         string
		want        any
		wantMessage string
	}{
		{"a batch that is too large", func(batchID) error { return sarama.ErrMessageSizeTooLarge }, "",
			new(*UndeliveredError), `message "0" was not acknowledged`},
		{"delivery timeout", func(batchID) error { return sarama.ErrNotEnoughReplicas }, "",
			new(*UndeliveredError), "delivery timed out after 1h0m0s (last error:"},
		{"an unexpected sequence gap", func(b batchID) error {
			if b.sequence > 0 {
				return sarama.ErrOutOfOrderSequenceNumber
			}
			return nil
		}, "", new(*LostError), "lost acknowledged records"},
		{"another producer with the same run", func(b batchID) error {
			if b.sequence > 0 {
				return sarama.ErrInvalidProducerEpoch
			}
			return nil
		}, "nightly", new(*FencedError), `taken over run "nightly"`},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				o := options()
				o.Run = c.run
				_, err := run(t, &replica{refuse: c.refuse}, o, 100)
				if !errors.As(err, c.want) || !strings.Contains(err.Error(), c.wantMessage) {
					t.Errorf("ended with %v, want a %T that says %q", err, c.want, c.wantMessage)
				}
			})
		})
	}
}

func TestWriter_BumpsEpochOnUnknownProducerID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &replica{}
		forgot := false
		r.refuse = func(b batchID) error {
			if !forgot && b.sequence > 300 {
				forgot = true
				clear(r.producers)
			}
			if forgot && b.Epoch == 0 {
				return sarama.ErrUnknownProducerID
			}
			return nil
		}
		acked, err := run(t, r, options(), 1000)
		if want := counted(1000); err != nil || !slices.Equal(r.log, want) || !slices.Equal(acked, want) {
			t.Errorf("%v; the log has %d records, %d are acknowledged, want each of 1000 once and in order", err, len(r.log), len(acked))
		}
		if m := r.producers[0]; m == nil || m.epoch != 1 {
			t.Errorf("the producer is %+v, want epoch 1", m)
		}
	})
}

func TestWriter_CancelReportsUnacknowledgedRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &replica{fault: func() fault { return notLeader }}
		w := newWriter(r, 0, options())
		b := <-w.Free()
		b.Add(Record{Value: []byte("a")}, time.Now())
		b.Add(Record{Value: []byte("b")}, time.Now())
		w.Send(b)
		ctx, stop := context.WithCancelCause(t.Context())
		time.AfterFunc(time.Minute, func() { stop(errors.New("enough")) })
		var undelivered *UndeliveredError
		if err := w.Run(ctx); !errors.As(err, &undelivered) || undelivered.Value != "a" || undelivered.Open != 2 || !strings.Contains(err.Error(), "enough") {
			t.Errorf("ended with %v, want that a and one more are open, and why", err)
		}
		if since, ok := w.Waiting(); !ok || time.Since(since) != time.Minute {
			t.Errorf("waiting since %v, %v; want a minute", since, ok)
		}
		if w.Resent() < 60 {
			t.Errorf("sent again %d times in a minute, want about once a second", w.Resent())
		}
	})
}

func TestWriter_ReportsOutOfOrderAcksOnFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := options()
		o.BatchSize = 1 // one record per batch
		n := 0
		r := &replica{fault: func() fault { n++; return []fault{noFault, noFault, timedOut}[min(n, 3)-1] }}
		r.refuse = func(b batchID) error {
			if n > 7 { // reject everything after the rest of the window has been appended
				return sarama.ErrNotEnoughReplicas
			}
			return nil
		}
		r.fault = func() fault {
			if n++; n == 3 {
				return timedOut
			}
			return noFault
		}
		acked, err := run(t, r, o, 20)
		var undelivered *UndeliveredError
		if !errors.As(err, &undelivered) || undelivered.Value != "2" {
			t.Fatalf("ended with %v, want message 2 undelivered", err)
		}
		if len(acked) != 6 || slices.Contains(acked, "2") {
			t.Errorf("acknowledged %v, want 0 to 6 but not 2", acked)
		}
	})
}

func TestWriter_BusyOnceEnoughBatchesAreInFlight(t *testing.T) {
	o := options()
	o.Batches = maxInFlight
	w := newWriter(&replica{}, 0, o)
	for n := range busyBatches + 1 { // one extra for the batch that is being filled
		if w.Busy() {
			t.Errorf("it is busy with %d batches on their way, want that from %d on", max(0, n-1), busyBatches)
		}
		<-w.Free()
	}
	if !w.Busy() {
		t.Errorf("it is not busy with %d batches on their way", busyBatches)
	}
}
