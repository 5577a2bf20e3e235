package popularity

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"syscall"
	"testing"
	"time"

	"weir/jobs/fetch"
	"weir/jobs/fetch/fetchtest"
)

// BenchmarkAMillionPages counts messages for a million pages in three partitions. After each two seconds' worth
// of messages it commits and computes the top ten. The metric of interest is CPU time, which includes the
// store's background work.
//
// It needs 2 GB of memory and 1 GB of disk space; -benchtime=10x is sufficient.
func BenchmarkAMillionPages(b *testing.B) {
	const (
		partitions = 3
		batches    = 100 // per partition and commit
		size       = 10_000
	)
	rng := rand.New(rand.NewPCG(1, 2))
	var sent [partitions][][]byte
	values := make([]string, size)
	for p := range sent {
		for range batches {
			for i := range values {
				values[i] = fmt.Sprintf("page%d|%d|%.7f|%d", rng.IntN(million), rng.IntN(10), 5*rng.Float32(), rng.IntN(3)-1)
			}
			sent[p] = append(sent[p], fetchtest.Values(0, 1000, values...).Bytes())
		}
	}
	l, err := openKeeping(b.TempDir(), Retention{}, testNow, 0, 1, 2)
	if err != nil {
		b.Fatal(err)
	}
	defer l.store.Close(b.Context())
	round := func() {
		for i := range batches {
			for p := range int32(partitions) {
				next := l.Shard(p).Next()
				data := sent[p][i]
				binary.BigEndian.PutUint64(data, uint64(next)) // the base offset is not covered by the CRC
				chunk, err := fetch.Parse(data, next)
				if err != nil {
					b.Fatal(err)
				}
				apply(b, l, p, chunk)
			}
		}
		commit(b, l)
		top(b, l, 10, 0)
	}
	for range 3 { // warm up until nearly all pages exist
		round()
	}
	before := cpuTime(b)
	for b.Loop() {
		round()
	}
	b.ReportMetric(float64(cpuTime(b)-before)/float64(b.N*partitions*batches*size), "cpu-ns/message")
}

// cpuTime returns the CPU time that this process has used.
func cpuTime(t testing.TB) time.Duration {
	t.Helper()
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		t.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// BenchmarkRestore measures loading a state with a million pages.
func BenchmarkRestore(b *testing.B) {
	dir := b.TempDir()
	l, err := openKeeping(dir, Retention{}, testNow, 0)
	if err != nil {
		b.Fatal(err)
	}
	const size = 10_000
	values := make([]string, size)
	for from := int64(0); from < million; from += size {
		for i := range values {
			values[i] = millionRecord(from + int64(i))
		}
		apply(b, l, 0, chunkOf(b, from, values...))
	}
	commit(b, l)
	before, restored := time.Duration(0), time.Duration(0)
	for b.Loop() {
		if err := l.store.Close(b.Context()); err != nil {
			b.Fatal(err)
		}
		before = cpuTime(b)
		if l, err = openKeeping(dir, Retention{}, testNow); err != nil {
			b.Fatal(err)
		}
		restored += cpuTime(b) - before
	}
	_ = l.store.Close(b.Context())
	b.ReportMetric(float64(restored)/float64(b.N*million), "cpu-ns/page")
}
