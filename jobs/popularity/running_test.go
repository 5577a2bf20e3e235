package popularity

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/fetch"
	"weir/jobs/fetch/fetchtest"
	"weir/jobs/internal/program"
	"weir/jobs/kafkaclient"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/snapshotlog"
)

// siteTimeout only ends a test that has failed.
const siteTimeout = 2 * time.Minute

// site runs whole calculators against an in-memory broker, with the topics t, t.popularity and t.dead-letter.
type site struct {
	*fetchtest.Broker
	t      *testing.T
	client sarama.Client
	// clock is the timestamp of the last visit.
	clock int64
	// running holds the calculators that have not been stopped.
	running map[*running]bool
}

func newSite(t *testing.T, partitions int) *site {
	s := &site{Broker: fetchtest.NewBroker(t), t: t, clock: time.Now().Add(-time.Hour).UnixMilli()}
	s.running = map[*running]bool{}
	s.Do(func() {
		s.Create("t", partitions)
		s.Create("t.popularity", 1)
		s.Create("t.dead-letter", 1)
	})
	client, err := sarama.NewClient([]string{s.Address()}, kafkaclient.Config("test", kafkaclient.Version{}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	s.client = client
	return s
}

// visit appends one batch with a visit for each page.
func (s *site) visit(partition int32, pages ...string) {
	s.Do(func() { s.append(partition, pages...) })
}

func (s *site) append(partition int32, pages ...string) int64 {
	var values []string
	for _, page := range pages {
		values = append(values, page+"|1|0|0")
	}
	s.clock++
	return s.Log("t", partition).Append(s.clock, values...)
}

// running is a calculator. It is also the writer of its log.
type running struct {
	site   *site
	cancel context.CancelFunc
	done   chan struct{}
	err    error

	mu  sync.Mutex
	log strings.Builder
}

func (r *running) Write(text []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.log.Write(text)
}

func (r *running) text() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.log.String()
}

func (s *site) start(args ...string) *running {
	s.t.Helper()
	var settings Settings
	var usage strings.Builder
	flags := program.NewFlags(clientID, &usage)
	check := settings.flags(flags)
	common := "--topic t --interval 20ms --metrics-address 127.0.0.1:0 --bootstrap-server " + s.Address()
	if _, done := flags.Read(append(strings.Fields(common), args...), io.Discard, check); done {
		s.t.Fatal(usage.String())
	}
	ctx, cancel := context.WithCancel(context.Background())
	r := &running{site: s, cancel: cancel, done: make(chan struct{})}
	s.running[r] = true
	go func() {
		defer close(r.done)
		r.err = Run(ctx, settings, io.Discard, slog.New(slog.NewTextHandler(r, nil)))
	}()
	s.t.Cleanup(func() {
		cancel()
		<-r.done
		if s.t.Failed() {
			s.t.Logf("calculator %v returned %v:\n%s", args, r.err, r.text())
		}
	})
	return r
}

// stop ignores the error of a calculator that was starting over, because that has committed nothing wrong.
func (r *running) stop() {
	r.cancel()
	<-r.done
	delete(r.site.running, r)
	if errors.As(r.err, new(*RefusalError)) {
		r.site.t.Fatalf("got %v, want no refusal", r.err)
	}
}

func (r *running) wantRefusal(want ...string) {
	t := r.site.t
	t.Helper()
	delete(r.site.running, r)
	select {
	case <-r.done:
	case <-time.After(siteTimeout):
		t.Fatalf("got a running calculator, want a refusal with %q", want)
	}
	for _, text := range want {
		if !errors.As(r.err, new(*RefusalError)) || !strings.Contains(r.err.Error(), text) {
			t.Fatalf("got %v, want a refusal with %q", r.err, text)
		}
	}
}

// until waits until check returns nil. It fails if a calculator exits.
func (s *site) until(check func() error) {
	s.t.Helper()
	for deadline := time.Now().Add(siteTimeout); ; time.Sleep(10 * time.Millisecond) {
		err := check()
		if err == nil {
			return
		}
		for r := range s.running {
			select {
			case <-r.done:
				s.t.Fatalf("a calculator returned %v; %v", r.err, err)
			default:
			}
		}
		if time.Now().After(deadline) {
			s.t.Fatal(err)
		}
	}
}

// totals is the content of the snapshot topic.
type totals struct {
	visits  map[string]int64
	markers snapshotlog.Markers
}

// published reads the snapshot topic with the public reader. It returns an error unless every partition is complete
// up to its end, both before and after compaction.
func (s *site) published() (totals, error) {
	var view snapshot.View
	topic := snapshotlog.Log{Client: s.client, Topic: "t.popularity"}
	_, err := topic.Read(s.t.Context(), nil, func(r *fetch.Record) {
		m, err := snapshot.Decode(r.Key, r.Value)
		if err != nil {
			s.t.Error(err)
		}
		view.Add(m)
	})
	if err != nil {
		return totals{}, err
	}
	compacted, err := topic.Contents(s.t.Context())
	if err != nil {
		return totals{}, err
	}
	var ends []int64
	s.Do(func() {
		for p := int32(0); s.Log("t", p) != nil; p++ {
			ends = append(ends, s.Log("t", p).End())
		}
	})
	all := totals{map[string]int64{}, compacted.Markers}
	for i, end := range ends {
		p := int32(i)
		one, complete := view.Snapshot(p)
		if !complete || one.NextOffset != end || one.Position != compacted.Markers[p].Position {
			return totals{}, fmt.Errorf("got %+v, complete: %t; want offset %d", one.Position, complete, end)
		}
		for page, sums := range one.Pages {
			if compacted.Pages[p][page].Sums != sums {
				return totals{}, fmt.Errorf("page %s: got %v after compaction, want %v", page, compacted.Pages[p][page], sums)
			}
			all.visits[page] += sums.N
		}
	}
	return all, nil
}

// await waits until the published totals have one visit for each word.
func (s *site) await(pages string) (found totals) {
	s.t.Helper()
	want := map[string]int64{}
	for page := range strings.FieldsSeq(pages) {
		want[page]++
	}
	s.until(func() (err error) {
		found, err = s.published()
		if err == nil && !maps.Equal(found.visits, want) {
			return fmt.Errorf("got %v, want %v", found.visits, want)
		}
		return err
	})
	return found
}

func (s *site) snapshotsEnd() (end int64) {
	s.Do(func() { end = s.Log("t.popularity", 0).End() })
	return end
}
