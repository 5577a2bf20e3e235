package fetch

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"
)

func newTestReader(next int64) *Reader {
	return NewReader(nil, Position{Topic: "t", Partition: 3, Next: next, LeaderEpoch: 4}, slog.New(slog.DiscardHandler))
}

func TestReader_HandlesFetchResponses(t *testing.T) {
	r := newTestReader(10)
	chunk, err := r.read(response{present: true, highWater: 12, records: log(plainBatch(10, 11, 10, 11))}, new(buffer))
	if err != nil || chunk.From != 10 || chunk.Next != 12 || r.HighWater() != 12 {
		t.Errorf("chunk %+v, %v, high watermark %d", chunk, err, r.HighWater())
	}
	if _, err := r.read(response{present: true, err: sarama.ErrNotLeaderForPartition}, new(buffer)); !errors.Is(err, sarama.ErrNotLeaderForPartition) {
		t.Errorf("got %v, want the broker's error", err)
	}
	if _, err := r.read(response{}, new(buffer)); !errors.Is(err, sarama.ErrIncompleteResponse) {
		t.Errorf("an answer without the partition gave %v", err)
	}
	if chunk, err := r.read(response{throttle: 100}, new(buffer)); err != nil || chunk.Next != chunk.From {
		t.Errorf("a throttled answer without the partition gave %+v, %v", chunk, err)
	}
}

func TestReader_ReportsTruncationAfterGracePeriod(t *testing.T) {
	r := newTestReader(10)
	_, err := r.read(response{present: true, diverges: true, divergedAt: 7}, new(buffer))
	var gone *OffsetError
	if !errors.As(err, &gone) || !gone.Diverged || gone.LogEnd != 7 {
		t.Fatalf("got %v, want that the log was cut at 7", err)
	}
	if got := r.lastingOffsetError(gone); got != gone {
		t.Errorf("the leader reports where the epoch ends: got %v, want the error at once", got)
	}
	beyond := &OffsetError{Offset: 10, LogEnd: 7}
	if got := r.lastingOffsetError(beyond); got != nil {
		t.Errorf("got %v at once, want a grace period", got)
	}
	r.outOfRangeSince = time.Now().Add(-endGrace - time.Second)
	if got := r.lastingOffsetError(beyond); got != beyond {
		t.Errorf("after %s: got %v, want the error", endGrace, got)
	}
	r.recovered()
	if r.lastingOffsetError(&OffsetError{Offset: 5, LogStart: 9}) == nil {
		t.Error("got no error although records were deleted")
	}
}

func TestOffsetError_Message(t *testing.T) {
	for _, c := range []struct {
		name string
		err  OffsetError
		want []string
	}{
		{"deleted", OffsetError{Topic: "t", Partition: 3, Offset: 5, LogStart: 9, LogEnd: 20}, []string{"4 records were deleted", "below the log start offset"}},
		{"truncated", OffsetError{Topic: "t", Partition: 3, Offset: 25, LogStart: 9, LogEnd: 20}, []string{"beyond the log end offset 20"}},
		{"truncated and rewritten", OffsetError{Topic: "t", Partition: 3, Offset: 15, LogEnd: 12, Diverged: true}, []string{"truncated at or before offset 12", "offset 15"}},
	} {
		for _, want := range c.want {
			if text := c.err.Error(); !strings.Contains(text, want) || !strings.Contains(text, "topic t partition 3") {
				t.Errorf("%s: %s; want %q", c.name, text, want)
			}
		}
	}
}

func TestReader_ReusesReleasedBuffers(t *testing.T) {
	r := newTestReader(0)
	b := r.buffer()
	chunk, err := r.read(response{present: true}, b)
	if err != nil {
		t.Fatal(err)
	}
	chunk.Release()
	if r.buffer() != b {
		t.Error("a released buffer is not used again")
	}
}

func TestReader_SlowConsumerIsNotAnUnresponsiveLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r Reader
		r.lastResponse.Store(time.Now().UnixNano())
		out := make(chan Chunk)
		delivered := make(chan error)
		go func() { delivered <- r.deliver(t.Context(), out, Chunk{}) }()
		time.Sleep(time.Minute)
		if got := r.Unresponsive(time.Now()); got != 0 {
			t.Errorf("while waiting for the consumer: got %v, want 0", got)
		}
		<-out
		if err := <-delivered; err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		if got := r.Unresponsive(time.Now()); got != time.Second {
			t.Errorf("a second later: got %v, want 1s", got)
		}
	})
}
