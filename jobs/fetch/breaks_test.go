package fetch

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/fetch/fetchtest"
	"weir/jobs/kafkaclient"
)

// follower reads partition 0 of topic t with a new reader each time, as a restarted program does.
type follower struct {
	t      *testing.T
	broker *fetchtest.Broker
	client sarama.Client
	pos    Position
	// read holds the values and the breaks.
	read []string
	// skipsGrace makes the reader act on an invalid offset without waiting for endGrace.
	skipsGrace bool
}

func newFollower(t *testing.T) *follower {
	f := &follower{t: t, broker: fetchtest.NewBroker(t)}
	f.broker.Do(func() { f.broker.Create("t", 1) })
	f.connect()
	topic, err := kafkaclient.Describe(f.client, "t")
	if err != nil {
		t.Fatal(err)
	}
	f.pos = Position{Topic: "t", TopicID: topic.ID, LeaderEpoch: noEpoch}
	return f
}

// connect replaces the client.
func (f *follower) connect() {
	client, err := sarama.NewClient([]string{f.broker.Address()}, kafkaclient.Config("test", kafkaclient.Version{}))
	if err != nil {
		f.t.Fatal(err)
	}
	f.t.Cleanup(func() { _ = client.Close() })
	f.client = client
}

// after changes the log, appends the value, and reads up to it.
func (f *follower) after(change func(*fetchtest.Log), at int64, value string) error {
	f.broker.Do(func() {
		change(f.broker.Log("t", 0))
		f.broker.Log("t", 0).Append(at, value)
	})
	ctx, cancel := context.WithCancel(f.t.Context())
	defer cancel()
	chunks, done := make(chan Chunk), make(chan error, 1)
	reader := NewReader(f.client, f.pos, slog.New(slog.DiscardHandler))
	if f.skipsGrace {
		reader.outOfRangeSince = time.Unix(1, 0)
	}
	go func() { done <- reader.Run(ctx, chunks) }()
	for len(f.read) == 0 || f.read[len(f.read)-1] != value {
		select {
		case err := <-done:
			return err
		case chunk := <-chunks:
			if chunk.Break != nil {
				f.read = append(f.read, fmt.Sprintf("[%d,%d)", chunk.Break.Intact, chunk.Next))
			}
			for records := chunk.Records(); records.Next(); {
				f.read = append(f.read, string(records.Record.Value))
			}
			f.pos.Next = chunk.Next
			f.pos.LeaderEpoch = chunk.LeaderEpoch
			f.pos.Trail = ParseTrail(chunk.Trail.String())
		}
	}
	return nil
}

func unchanged(*fetchtest.Log) {}

// readABCD reads a, then b, c and d in one chunk, at the times 1 to 4.
func (f *follower) readABCD() {
	err := f.after(unchanged, 1, "a")
	if err == nil {
		err = f.after(func(l *fetchtest.Log) { l.Append(2, "b"); l.Append(3, "c") }, 4, "d")
	}
	if err != nil {
		f.t.Fatal(err)
	}
	f.read = nil
}

func TestReader_CrossesBreaks(t *testing.T) {
	rewrite := func(from, time int64, values ...string) func(*fetchtest.Log) {
		return func(l *fetchtest.Log) {
			l.Truncate(from)
			for _, value := range values {
				l.Append(time, value)
			}
		}
	}
	for _, c := range []struct {
		name   string
		change func(*fetchtest.Log)
		want   string
	}{
		{"an election", func(l *fetchtest.Log) { l.Elect(1) }, "z"},
		{"the last record is compacted", func(l *fetchtest.Log) { l.Compact(3) }, "z"},
		{"counted records expire", func(l *fetchtest.Log) { l.Start = 4 }, "z"},
		{"uncounted records expire", func(l *fetchtest.Log) { l.Append(5, "x", "y"); l.Start = 5 }, "[4,5) y z"},
		{"a new epoch", func(l *fetchtest.Log) { l.Truncate(1); l.Elect(1); l.Append(0, "x") }, "[1,1) x z"},
		{"an empty replica leads", func(l *fetchtest.Log) { l.Truncate(0); l.Elect(1) }, "[0,0) z"},
		{"same epoch, shorter", rewrite(1, 9), "[1,1) z"},
		{"same epoch, longer, later records", rewrite(2, 9, "w", "x", "y"), "[1,2) w x y z"},
		{"same epoch, longer, earlier records", rewrite(2, 0, "w", "x", "y"), "[1,3) x y z"},
		{"same epoch, all replaced", rewrite(0, 0, "v", "w", "x", "y"), "[0,0) v w x y z"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			f := newFollower(t)
			f.readABCD()
			err := f.after(c.change, 9, "z")
			if got := strings.Join(f.read, " "); err != nil || got != c.want {
				t.Errorf("got %q and %v, want %q", got, err, c.want)
			}
		})
	}
}

func TestReader_SkipsLostRecordsThatReturn(t *testing.T) {
	f := newFollower(t)
	f.readABCD()
	var complete fetchtest.Log
	err := f.after(func(l *fetchtest.Log) {
		complete = l.Replica()
		l.Truncate(1)
		l.Elect(1)
	}, 5, "x")
	if err == nil {
		err = f.after(func(l *fetchtest.Log) { *l = complete; l.Elect(2) }, 6, "y")
	}
	if got, want := strings.Join(f.read, " "), "[1,1) x [1,4) y"; err != nil || got != want {
		t.Errorf("got %q and %v, want %q", got, err, want)
	}
}

func TestReader_ContinuesAfterLoweredEpoch(t *testing.T) {
	for name, c := range map[string]struct {
		end  int64
		want string
	}{
		"a complete log": {4, "y z"},
		"a shorter log":  {1, "[1,1) y z"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFollower(t)
			f.broker.Do(func() { f.broker.Log("t", 0).Elect(5) })
			f.readABCD()
			lower := func(l *fetchtest.Log) {
				l.Truncate(c.end)
				l.Elect(2)
			}
			if err := f.after(lower, 8, "y"); !errors.Is(err, ErrEpochLowered) {
				t.Fatalf("got %v after %q, want %v", err, f.read, ErrEpochLowered)
			}
			f.connect()
			f.skipsGrace = true
			err := f.after(unchanged, 9, "z")
			if got := strings.Join(f.read, " "); err != nil || got != c.want {
				t.Errorf("with a new client: got %q and %v, want %q", got, err, c.want)
			}
		})
	}
}

func TestReader_RefusesRecreatedTopic(t *testing.T) {
	for name, knowsID := range map[string]bool{"by its ID": true, "by its records": false} {
		t.Run(name, func(t *testing.T) {
			f := newFollower(t)
			f.readABCD()
			if !knowsID {
				f.pos.TopicID = ""
			}
			f.broker.Do(func() { f.broker.Create("t", 1) })
			if err := f.after(unchanged, 4, "d"); !errors.Is(err, ErrReplaced) {
				t.Errorf("got %v after %q, want %v", err, f.read, ErrReplaced)
			}
		})
	}
}

func TestTrail_GapsGrowWithDistance(t *testing.T) {
	const end = 100_000
	var trail Trail
	for offset := range int64(end) {
		trail = trail.with(Sample{Offset: offset})
	}
	for lost := int64(1); lost < end; lost *= 2 {
		matching := trail.before(end - lost).samples
		if gap := end - lost - matching[len(matching)-1].Offset; gap > 3*lost {
			t.Errorf("after losing %d records: got %d uncertain ones, want at most %d", lost, gap, 3*lost)
		}
	}
	if len(trail.samples) != maxSamples {
		t.Errorf("got %d samples, want %d", len(trail.samples), maxSamples)
	}
}
