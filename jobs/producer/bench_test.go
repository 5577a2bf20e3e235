package producer

import (
	"testing"
	"time"

	"weir/jobs/producer/internal/send"
)

func BenchmarkGenerator(b *testing.B) {
	for _, c := range []struct {
		name string
		zipf float64
	}{{"uniform", 0}, {"zipf", 1.1}} {
		b.Run(c.name, func(b *testing.B) {
			shape := Article()
			shape.Zipf, shape.Pages = c.zipf, 100_000
			g := NewGenerator(shape, 7)
			var text []byte
			b.ReportAllocs()
			b.ResetTimer()
			for range b.N {
				text = g.Next().AppendText(text[:0])
			}
		})
	}
}

// instantWriter is a partitionWriter that acknowledges every batch immediately.
type instantWriter struct {
	free  chan *send.Batch
	stats *partitionStats
}

func (w instantWriter) Free() <-chan *send.Batch { return w.free }
func (w instantWriter) Busy() bool               { return false }
func (w instantWriter) Close()                   {}
func (w instantWriter) Send(b *send.Batch) {
	w.stats.acknowledged(b, time.Now())
	b.Reset()
	w.free <- b
}

// BenchmarkProduction measures all the work per message at an unlimited rate: generating, batching and counting.
func BenchmarkProduction(b *testing.B) {
	s := Settings{Shape: Article(), Seed: 7, Linger: defaultLinger, Records: int64(b.N), Throughput: Throughput{Mode: Unlimited}}
	counted := newStats([]int32{0, 1, 2}, false, nil)
	var writers []instantWriter
	for _, partition := range counted.partitions {
		w := instantWriter{make(chan *send.Batch, 1), partition}
		w.free <- send.NewBatch(defaultBatchSize)
		writers = append(writers, w)
	}
	p := newProduction(s, newFeeder(writers, s.Linger, func(int) {}), nil, counted.begin, nil)
	b.ReportAllocs()
	b.ResetTimer()
	if err := p.produce(b.Context()); err != nil {
		b.Fatal(err)
	}
}

func TestGenerator_DoesNotAllocate(t *testing.T) {
	shape := Article()
	shape.Zipf, shape.Bad, shape.Late = 1.1, 0.1, 0.1
	g, text := NewGenerator(shape, 7), make([]byte, 0, 100)
	if n := testing.AllocsPerRun(10_000, func() { text = g.Next().AppendText(text[:0]) }); n != 0 {
		t.Errorf("a message takes %v allocations, want 0", n)
	}
}
