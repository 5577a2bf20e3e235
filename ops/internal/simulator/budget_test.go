package simulator

import (
	"runtime"
	"runtime/metrics"
	"strings"
	"sync"
	"testing"
)

// Each script and each request costs a distant workstation a round trip, unless it overlaps another. The sequential
// ones include the polls of a wait. The margin allows for calls that share a request in one run and not in another.
//
// This test must not be parallel, because [roundTrips] observes the whole process.
func TestBudget_ScriptsAndRequests(t *testing.T) {
	for name, c := range map[string]struct {
		before, action                string
		scripts, requests, sequential int64
	}{
		"a rolling restart":               {"zookeeper:1", "roll", 135, 425, 222},
		"a change of three brokers":       {"zookeeper:1 heap", "up", 160, 445, 226},
		"a secured rolling restart":       {"secured:1", "roll", 177, 590, 274},
		"a secured update without change": {"secured:1", "up", 24, 75, 33},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := play(t, strings.Fields(c.before))
			if err != nil {
				t.Fatal(err)
			}
			s = s.fork()
			trips := newRoundTrips(t)
			s.world.OnReceive = trips.join
			s.execute(t, commands[c.action], interruption{}, nil)
			scripts, requests := s.world.Scripts.Load(), s.world.Requests.Load()
			if s.last.message != "" || scripts > c.scripts || requests > c.requests || trips.count > c.sequential {
				t.Errorf("got %d scripts, %d requests, %d sequential ones and the error %q, want at most %d, %d and %d",
					scripts, requests, trips.count, s.last.message, c.scripts, c.requests, c.sequential)
			}
		})
	}
}

func TestRoundTrips_CountsOnlySequentialCalls(t *testing.T) {
	trips := newRoundTrips(t)
	var lock sync.Mutex
	var wg sync.WaitGroup
	for range 5 {
		wg.Go(func() {
			trips.join()
			lock.Lock()
			defer lock.Unlock()
			trips.join()
		})
	}
	wg.Wait()
	if trips.count != 6 {
		t.Errorf("got %d round trips, want 1 for the concurrent calls and 5 for the others", trips.count)
	}
}

// roundTrips holds back every response until the process can do nothing else, and counts how often that happens. A
// delay in virtual time cannot do that, because that time stands still while a goroutine waits for a mutex.
type roundTrips struct {
	mu    sync.Mutex
	count int64
	// responded is closed at the end of the current round trip. It is nil between two.
	responded chan struct{}
	// inSystemCalls is the number of goroutines that always block in a system call, such as the receiver of signals.
	inSystemCalls uint64
}

// newRoundTrips limits the process to one CPU, because the scheduler's counts are otherwise approximate.
func newRoundTrips(t *testing.T) *roundTrips {
	previous := runtime.GOMAXPROCS(1)
	t.Cleanup(func() { runtime.GOMAXPROCS(previous) })
	return &roundTrips{inSystemCalls: goroutines("not-in-go")}
}

// join returns at the end of the current round trip.
func (r *roundTrips) join() {
	r.mu.Lock()
	responded, begun := r.responded, r.responded != nil
	if !begun {
		responded = make(chan struct{})
		r.responded = responded
	}
	r.mu.Unlock()
	if begun {
		<-responded
		return
	}
	for goroutines("not-in-go") > r.inSystemCalls || goroutines("runnable") > 0 {
		runtime.Gosched()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.count++
	r.responded = nil
	close(responded)
}

func goroutines(state string) uint64 {
	sample := []metrics.Sample{{Name: "/sched/goroutines/" + state + ":goroutines"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}
