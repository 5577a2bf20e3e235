package probe

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/remote"
)

// watch starts a probe that produces to the fake broker.
func watch(t *testing.T, k *fakeBroker, machines ...remote.Runner) *Probe {
	p := &Probe{topic: "kept", partitions: 1}
	p.start(t.Context(), k.client(), machines)
	t.Cleanup(func() {
		if p.client != nil {
			p.stop()
			p.ended.Wait()
			p.lanes[0].closeReader()
			p.client.Close()
		}
	})
	for range 20 { // each call produces a new record
		if err := p.Holds(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	return p
}

func TestHolds_DetectsLostRecords(t *testing.T) {
	for _, c := range []struct {
		name    string
		happens func(*fakeBroker)
		lost    string // substring of the expected error; empty if the gate passes
	}{
		{"nothing is lost", func(*fakeBroker) {}, ""},
		{"a response is lost", func(k *fakeBroker) { k.dropResponses = 2 }, ""},
		{"the last records are truncated", func(k *fakeBroker) { k.log = k.log[:10]; k.dropResponses = 1 }, "partition kept-0 (offsets 10 to "},
		{"the first records are deleted", func(k *fakeBroker) { k.start = 5 }, "5 of "},
		{"all records are deleted", func(k *fakeBroker) { k.start = int64(len(k.log)) }, "partition kept-0 (offsets 0 to "},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				k := startFakeBroker(t)
				p := watch(t, k)
				k.mu.Lock()
				c.happens(k)
				k.mu.Unlock()
				err := p.Holds(t.Context())
				lost, found := errors.AsType[*LostError](err)
				if _, ends := errors.AsType[*backoff.PermanentError](err); ends != found {
					t.Errorf("got %#v, want a missing record, and nothing else, to end the wait", err)
				}
				if found != (c.lost != "") || found && !strings.Contains(lost.Error(), c.lost) {
					t.Errorf("got %v, want it to say %q", err, c.lost)
				}
				r, err := p.finish(t.Context())
				if r == nil || (err != nil) != found || r.Sent < 20 || (r.Sent == r.There) == found || r.Unread != "" {
					t.Errorf("the receipt is %+v, %v", r, err)
				}
			})
		})
	}
}

// writeDuringFetches makes the broker acknowledge a record during every fetch, as it does over a slow link. Just before
// that, the first fetch runs fault. It returns the number of fetches so far.
func writeDuringFetches(t *testing.T, k *fakeBroker, p *Probe, fault func(*fakeBroker)) *atomic.Int32 {
	const maxFetches = 20 // ends a check that follows the writes
	fetches := &atomic.Int32{}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.duringFetch = func() {
		n := fetches.Add(1)
		if n == 1 {
			k.mu.Lock()
			fault(k)
			k.mu.Unlock()
		}
		if n > maxFetches {
			return
		}
		if err := p.lanes[0].awaitAck(t.Context()); err != nil {
			t.Errorf("write during fetch %d: %v", n, err)
		}
	}
	return fetches
}

func TestHolds_ReadsOnlyToEndSeenOnEntry(t *testing.T) {
	for _, c := range []struct {
		name       string
		fault      func(*fakeBroker)
		maxFetches int32 // a fetch returns 7 of about 21 records, and a fault makes the check start over
		lost       int
	}{
		{"nothing is lost", func(*fakeBroker) {}, 1, 0},
		{"a response is lost", func(k *fakeBroker) { k.dropResponses = 1 }, 5, 0},
		{"the log is truncated", func(k *fakeBroker) { k.log = k.log[:10] }, 3, 11},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				k := startFakeBroker(t)
				p := watch(t, k)
				fetches := writeDuringFetches(t, k, p, c.fault)
				err := p.Holds(t.Context())
				missing := 0
				if lost, found := errors.AsType[*LostError](err); found {
					missing = lost.Sent - lost.Present
				} else if err != nil {
					t.Fatal(err)
				}
				if missing != c.lost || fetches.Load() > c.maxFetches {
					t.Errorf("got %d lost records after %d fetches, want %d after at most %d",
						missing, fetches.Load(), c.lost, c.maxFetches)
				}
				k.mu.Lock()
				k.duringFetch = nil
				k.mu.Unlock()
				r, _ := p.finish(t.Context())
				if want := 21 + int(fetches.Load()); r.Sent < want || r.Sent-r.There != c.lost || r.Unread != "" {
					t.Errorf("got the receipt %+v, want at least %d records, of which %d are lost", r, want, c.lost)
				}
			})
		})
	}
}

// The rewind leaves the first unread offset at 0, so only the count of rewinds shows that the response is stale.
func TestVerify_DiscardsFetchFromBeforeTruncation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := startFakeBroker(t)
		p := watch(t, k)
		l := p.lanes[0]
		l.mu.Lock()
		l.ledger.Rewind()
		l.mu.Unlock()
		writeDuringFetches(t, k, p, func(k *fakeBroker) {
			k.log = k.log[:3]
			k.dropResponses = 1
		})
		err := l.verify(t.Context())
		if lost, found := errors.AsType[*LostError](err); !found || lost.Sent-lost.Present != 17 {
			t.Errorf("got %v, want 17 missing records", err)
		}
	})
}

func TestHolds_ReplacesBrokenConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := startFakeBroker(t)
		p := watch(t, k)
		k.mu.Lock()
		for _, conn := range k.sessions {
			conn.Close()
		}
		k.mu.Unlock()
		if err := p.Holds(t.Context()); err != nil {
			t.Errorf("after a restart of the broker: got %v, want the first check to pass", err)
		}
	})
}

// deletions is a registry that records the deleted topics.
type deletions struct {
	cluster.Registry
	topics []string
}

func (*deletions) ChangesTopics() bool { return true }

func (*deletions) View(context.Context) (cluster.View, error) { return cluster.View{}, nil }

func (d *deletions) Delete(ctx context.Context, topic string) error {
	synctest.Wait() // a deadline that is due now takes effect
	if ctx.Err() == nil {
		d.topics = append(d.topics, topic)
	}
	return ctx.Err()
}

func TestEnd_DeletesTopicAfterReadTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, deleted := startFakeBroker(t), &deletions{}
		p := watch(t, k)
		var err error
		if p.Admin, err = cluster.NewAdmin(nil, kafka.Version{}, k.listener, deleted); err != nil {
			t.Fatal(err)
		}
		k.mu.Lock()
		k.uncommitted = 5
		k.mu.Unlock()
		if r, err := p.End(t.Context()); err != nil || r.Unread == "" {
			t.Errorf("got %+v, %v, want a receipt with unread records", r, err)
		}
		if !slices.Equal(deleted.topics, []string{p.topic}) {
			t.Errorf("got the deleted topics %q, want %s", deleted.topics, p.topic)
		}
	})
}

func TestProbe_SeparatesLatencyBeforeAndDuringChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := startFakeBroker(t)
		p := watch(t, k)
		if err := p.lanes[0].begin(t.Context(), 30); err != nil || len(p.lanes[0].before) != 30 {
			t.Fatalf("got %d latencies before the change and %v, want 30", len(p.lanes[0].before), err)
		}
		k.mu.Lock()
		k.dropResponses = 1
		k.mu.Unlock()
		if err := p.Holds(t.Context()); err != nil {
			t.Fatal(err)
		}
		r, err := p.finish(t.Context())
		if err != nil || r.Latency.BeforeSeconds >= retryPause.Seconds() || r.Latency.DuringSeconds < retryPause.Seconds() {
			t.Errorf("got %+v, %v, want the retry to count only during the change", r.Latency, err)
		}
	})
}

func TestProbe_AttributesStallToCurrentStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := startFakeBroker(t)
		p := watch(t, k)
		k.mu.Lock()
		k.produceErr = sarama.ErrNotEnoughReplicas
		k.mu.Unlock()
		p.Mark(rollout.Event{Machine: "m2", Step: rollout.Switch, Phase: rollout.Started})
		ctx, cancel := context.WithTimeout(t.Context(), 700*time.Millisecond)
		defer cancel()
		err := p.Holds(ctx)
		if _, ends := errors.AsType[*backoff.PermanentError](err); ends || !errors.Is(err, sarama.ErrNotEnoughReplicas) {
			t.Errorf("got %v, want the reason, and the gate to look again", err)
		}
		p.Mark(rollout.Event{Machine: "m2", Step: rollout.After, Phase: rollout.Started})
		k.mu.Lock()
		k.produceErr = nil
		k.mu.Unlock()
		if err := p.Holds(t.Context()); err != nil {
			t.Error(err)
		}
		r, err := p.finish(t.Context())
		if err != nil || r.Pause.Machine != "m2" || r.Pause.Step != restart || r.Pause.Seconds < 0.5 {
			t.Errorf("got %+v, %v; want a pause of half a second at least, in the restart of m2", r, err)
		}
	})
}

func TestMark_DistinguishesRemovalFromRestart(t *testing.T) {
	p := &Probe{Leaving: []string{"m3"}}
	for name, want := range map[string]string{"m2": restart, "m3": removal} {
		p.Mark(rollout.Event{Machine: name, Step: rollout.Switch, Phase: rollout.Started})
		if got := p.now().Step; got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestCommonShape(t *testing.T) {
	topic := func(name string, replicas, minISR int) cluster.Partition {
		return cluster.Partition{Topic: name, Replicas: make([]int32, replicas), MinISR: minISR}
	}
	for _, c := range []struct {
		name string
		has  []cluster.Partition
		want shape
	}{
		{"no topics", nil, shape{3, 2}},
		{"only internal topics", []cluster.Partition{topic("__consumer_offsets", 1, 1)}, shape{3, 2}},
		{"most tolerate a broker failure", []cluster.Partition{topic("a", 1, 1), topic("b", 3, 2), topic("c", 3, 2)}, shape{3, 2}},
		{"most have a single replica", []cluster.Partition{topic("a", 1, 1), topic("b", 1, 1), topic("c", 3, 2)}, shape{1, 1}},
		{"one has many partitions", []cluster.Partition{topic("a", 1, 1), topic("a", 1, 1), topic("b", 3, 2)}, shape{3, 2}},
	} {
		if got := commonShape(cluster.View{Partitions: c.has}); got != c.want {
			t.Errorf("%s: got %+v, want %+v", c.name, got, c.want)
		}
	}
}

func TestShape_FewerReplicasTolerateAsManyFailures(t *testing.T) {
	for _, c := range []struct {
		like           shape
		replicas, want int
	}{{shape{3, 2}, 3, 2}, {shape{3, 2}, 2, 1}, {shape{3, 2}, 1, 1}, {shape{3, 3}, 2, 2}, {shape{5, 3}, 4, 2}, {shape{1, 2}, 1, 1}} {
		if got := c.like.minISRFor(c.replicas); got != c.want {
			t.Errorf("%+v with %d replicas: min ISR %d, want %d", c.like, c.replicas, got, c.want)
		}
	}
}

func TestPace_CapsTotalRate(t *testing.T) {
	for partitions, want := range map[int]time.Duration{1: 200 * time.Millisecond, 3: 200 * time.Millisecond, 20: 200 * time.Millisecond, 100: time.Second} {
		if got := pace(partitions); got != want {
			t.Errorf("%d partitions get a record each %s, want %s", partitions, got, want)
		}
	}
}
