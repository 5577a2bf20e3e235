package popularity

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
)

// sentVisit is an entry of the sender's ledger. Each visit has its own page.
type sentVisit struct {
	page      string
	partition int32
	offset    int64
}

// breakTrial injects random faults. Its oracle is the sender's ledger.
type breakTrial struct {
	*site
	random *rand.Rand
	// newStore returns the flags of an empty store, and flags holds those of the current one.
	newStore    func() []string
	flags       []string
	calculators []*running

	sent int
	// retained holds the visits that the topic still has.
	retained []sentVisit
	// kept holds the pages that were published, unless the state and that publication were both lost since.
	kept map[string]int64
	// damaged is true if the snapshot topic has lost records since the last check.
	damaged bool
	// firstMarkers is the offset of the snapshot topic before which every partition has a marker.
	firstMarkers int64
}

const trialPartitions = 2

// WEIR_SOAK_ROUNDS sets the number of seeds, and WEIR_SOAK_SEED the first one. A seed determines the faults, but not
// their timing.
func TestRun_RandomBreaks(t *testing.T) {
	t.Parallel()
	number := func(name, fallback string) uint64 {
		n, err := strconv.ParseUint(cmp.Or(os.Getenv(name), fallback), 10, 64)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		return n
	}
	for i := range number("WEIR_SOAK_ROUNDS", "1") {
		seed := number("WEIR_SOAK_SEED", "7") + i
		t.Run(fmt.Sprint("disk, seed ", seed), func(t *testing.T) {
			runBreakTrial(t, seed, 1, func() []string { return []string{"--state-dir", t.TempDir()} })
		})
		t.Run(fmt.Sprint("PostgreSQL, seed ", seed), func(t *testing.T) {
			runBreakTrial(t, seed, 2, func() []string { return []string{"--store", server.URL(t)} })
		})
	}
}

func runBreakTrial(t *testing.T, seed uint64, instances int, newStore func() []string) {
	t.Parallel()
	const steps = 25
	x := &breakTrial{site: newSite(t, trialPartitions), random: rand.New(rand.NewPCG(seed, 0)), newStore: newStore}
	x.flags = newStore()
	x.calculators = make([]*running, instances)
	x.startAll()
	x.check()
	faults := []func(){x.truncateInput, x.truncateInput, x.expire, x.truncateSnapshots, x.check, x.check}
	for range steps {
		x.Do(x.send)
		fault := faults[x.random.IntN(len(faults))]
		if x.random.IntN(3) > 0 {
			fault()
			continue
		}
		x.stopAll()
		x.Do(x.send)
		faults[x.random.IntN(4)]()
		if x.random.IntN(2) == 0 {
			x.loseState()
		}
		x.startAll()
		x.check()
	}
	x.check()
}

func (x *breakTrial) startAll() {
	for i := range x.calculators {
		x.calculators[i] = x.start(x.flags...)
	}
}

func (x *breakTrial) stopAll() {
	for _, r := range x.calculators {
		r.stop()
	}
}

func (x *breakTrial) loseState() {
	x.t.Log("lose the state")
	x.flags = x.newStore()
	if x.damaged {
		clear(x.kept)
	}
}

// send appends a few batches. Some have old timestamps, as in an import. The broker must be locked.
func (x *breakTrial) send() {
	for range x.random.IntN(6) {
		partition := x.random.Int32N(trialPartitions)
		var pages []string
		for range 1 + x.random.IntN(3) {
			x.sent++
			pages = append(pages, fmt.Sprint("visit", x.sent))
		}
		age := 1000 * x.random.Int64N(2)
		x.clock -= age
		first := x.append(partition, pages...)
		x.clock += age
		for i, page := range pages {
			x.retained = append(x.retained, sentVisit{page, partition, first + int64(i)})
		}
	}
}

// forget removes the visits that a partition no longer has. The broker must be locked.
func (x *breakTrial) forget(partition int32) {
	l := x.Log("t", partition)
	x.t.Logf("partition %d has offsets [%d, %d) in epoch %d", partition, l.Start, l.End(), l.Epoch)
	x.retained = slices.DeleteFunc(x.retained, func(v sentVisit) bool {
		return v.partition == partition && (v.offset < l.Start || v.offset >= l.End())
	})
}

func (x *breakTrial) truncateInput() {
	x.Restart(func() {
		partition := x.random.Int32N(trialPartitions)
		l := x.Log("t", partition)
		l.Truncate(l.End() - x.random.Int64N(12))
		l.Elect(l.Epoch + x.random.Int32N(2))
		x.forget(partition)
		x.send()
	})
}

func (x *breakTrial) expire() {
	x.Do(func() {
		partition := x.random.Int32N(trialPartitions)
		l := x.Log("t", partition)
		l.Start = max(l.Start, l.End()-x.random.Int64N(4))
		x.forget(partition)
	})
}

// truncateSnapshots can end the topic within a publication. It keeps the first markers, because totals without one
// cannot be resumed.
func (x *breakTrial) truncateSnapshots() {
	x.t.Log("truncate the snapshot topic")
	x.damaged = true
	x.Restart(func() {
		l := x.Log("t.popularity", 0)
		l.Truncate(max(x.firstMarkers, l.End()-x.random.Int64N(200)))
		l.Elect(l.Epoch + x.random.Int32N(2))
	})
}

// check sends a visit to every partition, waits until the calculators have published up to it, and compares the totals
// with the ledger.
func (x *breakTrial) check() {
	x.t.Helper()
	x.Do(func() {
		for partition := range int32(trialPartitions) {
			x.sent++
			page := fmt.Sprint("visit", x.sent)
			x.retained = append(x.retained, sentVisit{page, partition, x.append(partition, page)})
		}
	})
	var found totals
	x.until(func() (err error) {
		found, err = x.published()
		if err != nil {
			return err
		}
		for _, v := range x.retained {
			if found.visits[v.page] == 0 && !found.markers[v.partition].Breaks.Covers(v.offset) {
				return fmt.Errorf("%+v is neither counted nor in %+v", v, found.markers[v.partition].Breaks)
			}
		}
		return nil
	})
	for page, n := range found.visits {
		if n != 1 {
			x.t.Fatalf("got %s %d times, want once", page, n)
		}
	}
	for page := range x.kept {
		if found.visits[page] == 0 {
			x.t.Fatalf("got no %s, want it kept, because it was published", page)
		}
	}
	x.kept = found.visits
	x.damaged = false
	x.firstMarkers = cmp.Or(x.firstMarkers, x.snapshotsEnd())
}
