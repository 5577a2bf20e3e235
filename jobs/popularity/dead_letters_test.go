package popularity

import (
	"math"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/IBM/sarama"

	"weir/jobs/popularity/store"
	"weir/jobs/popularity/store/disk"
	"weir/jobs/popularity/store/postgres"
)

// oversizedRecords returns n invalid records that exceed the maximum size of a dead letter.
func oversizedRecords(n int) []string {
	return slices.Repeat([]string{strings.Repeat("x", store.MaxLetterBytes+1)}, n)
}

// allocated returns the number of bytes that fn allocates. It takes the minimum of several runs, because the
// store also allocates in the background.
func allocated(t *testing.T, fn func() error) uint64 {
	t.Helper()
	minBytes := uint64(math.MaxUint64)
	for range 5 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		if err := fn(); err != nil {
			t.Fatal(err)
		}
		runtime.ReadMemStats(&after)
		minBytes = min(minBytes, after.TotalAlloc-before.TotalAlloc)
	}
	return minBytes
}

func TestCountLetters_DoesNotLoadValues(t *testing.T) {
	onDisk, err := disk.Open(t.TempDir(), false, discardLogger())
	if err != nil {
		t.Fatal(err)
	}
	shared, err := postgres.Open(t.Context(), server.URL(t), "a", false)
	if err != nil {
		t.Fatal(err)
	}
	for name, s := range map[string]store.Store{"on disk": onDisk, "in PostgreSQL": shared} {
		t.Run(name, func(t *testing.T) {
			defer s.Close(t.Context())
			id := store.Identity{Format: store.Format, State: "s", Topic: "t"}
			if err := s.Begin(t.Context(), id, nil); err != nil {
				t.Fatal(err)
			}
			l, err := take(t.Context(), s, id, testKeep, testNow, 0)
			if err != nil {
				t.Fatal(err)
			}
			check := func(letters int64) {
				t.Helper()
				if n, bytes := l.waiting.Load(), l.waitingBytes.Load(); n != letters || bytes != letters*store.MaxLetterBytes {
					t.Errorf("%d letters with %d bytes wait, want %d as large as there are", n, bytes, letters)
				}
			}
			const letters = 20
			apply(t, l, 0, chunkOf(t, 0, oversizedRecords(letters)...))
			commit(t, l)
			check(letters)
			var some []store.DeadLetter
			loading := allocated(t, func() (err error) { some, err = s.Outbox(t.Context(), letters); return err })
			counting := allocated(t, func() error { return l.countLetters(t.Context()) })
			if loading < counting+letters*store.MaxLetterBytes {
				t.Errorf("counting them allocates %d bytes, loading them %d", counting, loading)
			}
			check(letters)
			if err := l.Delivered(t.Context(), some[5:]); err != nil {
				t.Fatal(err)
			}
			check(5)
		})
	}
}

// sizeRecorder is a producer that records the number of value bytes in each SendMessages call.
type sizeRecorder struct {
	sarama.SyncProducer
	bytes []int
}

func (p *sizeRecorder) SendMessages(all []*sarama.ProducerMessage) error {
	bytes := 0
	for _, m := range all {
		bytes += m.Value.Length()
	}
	p.bytes = append(p.bytes, bytes)
	return nil
}

func TestDrainOutbox_LimitsBytesPerSend(t *testing.T) {
	const letters = 100
	l := newLedger(t, t.TempDir(), 0)
	apply(t, l, 0, chunkOf(t, 0, oversizedRecords(letters)...))
	commit(t, l)
	var sent sizeRecorder
	o := &publisher{producer: &sent, verified: map[int32]bool{0: true}}
	if err := o.drainOutbox(t.Context(), l); err != nil {
		t.Fatal(err)
	}
	total := 0
	for _, bytes := range sent.bytes {
		total += bytes
	}
	if slices.Max(sent.bytes) > maxSendBytes || total != letters*store.MaxLetterBytes || l.waiting.Load() != 0 {
		t.Errorf("%v bytes were sent, and %d letters wait", sent.bytes, l.waiting.Load())
	}
}
