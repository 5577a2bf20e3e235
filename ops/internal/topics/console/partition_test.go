package console

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/fetch/fetchtest"
	"weir/ops/internal/topics/records/recordstest"
)

// slowWriter blocks on its first write, simulating a slow reader of the output.
type slowWriter struct {
	bytes.Buffer
	wait time.Duration
}

func (s *slowWriter) Write(p []byte) (int, error) {
	time.Sleep(s.wait)
	s.wait = 0
	return s.Buffer.Write(p)
}

func TestConsume_ToEndReadsAllOrFails(t *testing.T) {
	all := recordstest.Values(9, 100)
	hidden := fetchtest.Values(700, 1, "x")
	hidden.Attributes, hidden.Producer = fetchtest.Transactional, 5
	for _, c := range []struct {
		name    string
		log     recordstest.Log
		wait    time.Duration
		timeout time.Duration
		lines   int
		err     string
	}{
		{"a broker that pauses for 2.6 s", recordstest.Log{Batches: all, End: 900, Pause: 2600 * time.Millisecond, PauseAt: 300}, 0, 0, 900, ""},
		{"a new leader that catches up within 2 s", recordstest.Log{Batches: all, End: 900, CatchUp: 2 * time.Second}, 0, time.Second, 900, ""},
		{"an output that is read slowly", recordstest.Log{Batches: all, End: 900}, 600 * time.Millisecond, 500 * time.Millisecond, 900, ""},
		{"an open transaction", recordstest.Log{Batches: append(recordstest.Values(7, 100), hidden), End: 900, Stable: 700}, 0, time.Second, 700,
			"no records received for 1s: 700 records read; incomplete partitions: t-0 from offset 700 to 900 (an open transaction at offset 700 blocks reading the remaining 200 offsets)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var warned []string
				out := slowWriter{wait: c.wait}
				r := ConsumeOptions{Topic: recordstest.Topic, Start: Start{Beginning: true}, ToEnd: true, Timeout: c.timeout, Warn: func(w string) { warned = append(warned, w) }}
				read, err := Consume(t.Context(), toolSession(t, c.log, nil), r, &out)
				if lines := strings.Count(out.String(), "\n"); read != c.lines || lines != c.lines {
					t.Errorf("%d records and %d lines, want %d", read, lines, c.lines)
				}
				if (err == nil) != (c.err == "") || err != nil && err.Error() != c.err {
					t.Errorf("got error %v, want %q", err, c.err)
				}
				if len(warned) > 1 || (err != nil) != (len(warned) == 1) {
					t.Errorf("warned of %q", warned)
				}
			})
		})
	}
}

// electedClient is a client of partitions whose new leaders never catch up.
type electedClient struct{ sarama.Client }

func (electedClient) GetOffset(string, int32, int64) (int64, error) {
	time.Sleep(3 * time.Second)
	return -1, sarama.ErrOffsetNotAvailable
}

func TestReader_WaitsForAllLeadersConcurrently(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		_, errs := new(reader).beginAll(t.Context(), electedClient{}, []int32{0, 1, 2})
		want := slices.Repeat([]error{sarama.ErrOffsetNotAvailable}, 3)
		if took := time.Since(began); !slices.Equal(errs, want) || took != 3*time.Second {
			t.Errorf("got %v after %s, want %v after 3s", errs, took, want)
		}
	})
}
