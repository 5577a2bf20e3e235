package popularity

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"runtime"
	"testing"
	"time"

	"weir/jobs/behavior"
)

// crashMillion is the environment variable that makes the crash test subprocess count a million pages.
const crashMillion = "WEIR_TEST_CRASH_MILLION"

// million is the number of pages in the state.
const million = 1_000_000

// maxRestoreAllocs is the number of allocations allowed for loading a million pages. BenchmarkRestore measures the time.
const maxRestoreAllocs = million / 10

// millionRecord returns the record at an offset of a synthetic partition with a million pages. Any million
// consecutive offsets contain each page exactly once.
func millionRecord(offset int64) string {
	const step = 7919 // coprime with million
	return fmt.Sprintf("page%d|%d|%d.%09d|%d", offset*step%million, offset%5, offset%4, offset*1_234_567%1e9, offset%3-1)
}

// countMillionForever counts and commits in a tight loop and never returns. Commits are large until all pages
// exist, and small afterward.
func countMillionForever(dir string) {
	l, err := openKeeping(dir, Retention{}, testNow, 0)
	for err == nil {
		shard := l.Shard(0)
		chunkSize := int64(10_000)
		if shard.Next() < million {
			chunkSize *= 10
		}
		var values []string
		for offset := shard.Next(); offset < shard.position.Next+chunkSize; offset++ {
			values = append(values, millionRecord(offset))
		}
		chunk, parsed := newChunk(shard.Next(), values...)
		if err = parsed; err == nil {
			err = shard.Apply(chunk)
		}
		if err == nil {
			_, err = l.Commit(context.Background())
		}
		if err == nil && shard.position.Next >= million {
			_, err = os.Stdout.WriteString(".") // tell the parent that a commit with all pages completed
		}
	}
	panic(err)
}

// killMillion repeatedly kills a calculator with a million pages. After each kill, the state must load with at most
// maxRestoreAllocs, and every page must match a recount up to the stored offset.
func killMillion(t *testing.T, kills int) {
	dir := t.TempDir()
	want, counted := map[string]behavior.Sums{}, int64(0)
	var allocs uint64
	for kill := range kills {
		countAndKill(t, dir, rand.N(300*time.Millisecond), crashMillion+"=1")
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		l, err := openKeeping(dir, Retention{}, testNow, 0)
		if err != nil {
			t.Fatal(err)
		}
		runtime.ReadMemStats(&after)
		allocs = max(allocs, after.Mallocs-before.Mallocs)
		next := l.Position(0).Next
		if next <= counted {
			t.Fatalf("kill %d: it went from offset %d to %d", kill, counted, next)
		}
		for ; counted < next; counted++ {
			m, err := behavior.Parse([]byte(millionRecord(counted)))
			if err != nil {
				t.Fatal(err)
			}
			s := want[string(m.Page)]
			s.N, s.Clicks, s.Like = s.N+1, s.Clicks+m.Clicks, s.Like+m.Like
			s.StayNano.Lo += uint64(m.StayNano)
			want[string(m.Page)] = s
		}
		got := pagesOf(l, 0)
		if len(got) != million || !maps.Equal(got, want) {
			for page, sums := range want {
				if got[page] != sums {
					t.Fatalf("kill %d, to offset %d: %d pages; %s has %+v, want %+v", kill, next, len(got), page, got[page], sums)
				}
			}
			t.Fatalf("kill %d, to offset %d: got %d pages, want %d", kill, next, len(got), million)
		}
		if err := l.store.Close(context.Background()); err != nil {
			t.Fatal(err)
		}
	}
	t.Logf("%d kills, counted to offset %d; %d pages were loaded with up to %d allocations", kills, counted, million, allocs)
	if allocs > maxRestoreAllocs {
		t.Errorf("a state of %d pages took %d allocations to load, want at most %d", million, allocs, maxRestoreAllocs)
	}
}

func TestCrash_MillionPages(t *testing.T) {
	if testing.Short() {
		t.Skip("takes a GB and some seconds")
	}
	killMillion(t, 2)
}
