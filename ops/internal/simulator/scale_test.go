package simulator

import (
	"context"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"weak"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/simulator/model"
)

// cost is the work of one command. allocated includes the allocations of the model.
type cost struct{ scripts, requests, allocated int64 }

func TestScale_RoundTripsGrowLinearly(t *testing.T) {
	const small, large = 3, 30
	const maxGrowth = 13 // quadratic growth would be 100
	few, many := clusterOf(t, small), clusterOf(t, large)
	for name, c := range map[string]command{"up without changes": commands["up"], "status of the brokers": brokerStatus} {
		a, b := costOf(t, few, c), costOf(t, many, c)
		t.Logf("%s: %+v with %d brokers, %+v with %d", name, a, small, b, large)
		if a.requests == 0 || b.scripts > a.scripts*maxGrowth || b.requests > a.requests*maxGrowth {
			t.Errorf("%s: got %+v with %d brokers and %+v with %d, want at most %d times as many", name, a, small, b, large, maxGrowth)
		}
	}
}

// A search of thousands of scenarios would otherwise need gigabytes.
func TestScale_FinishedScenarioIsFreed(t *testing.T) {
	for _, actions := range []string{"heap up", "roll", "balance", "enable-maintenance", "recover", "renew"} {
		t.Run(actions, func(t *testing.T) {
			s, err := play(t, strings.Fields("plain:1 "+actions))
			if err != nil || s.misfired {
				t.Fatalf("the scenario has not run: %v", err)
			}
			world := weak.Make(s.world)
			for range 3 { // a sync.Pool keeps its items for two collections
				runtime.GC()
			}
			if world.Value() != nil {
				t.Error("the scenario's model is still reachable")
			}
		})
	}
}

// clusterOf returns a healthy cluster in combined mode.
func clusterOf(t *testing.T, brokers int) *session {
	t.Helper()
	s := &session{file: stackFile{version: "4.3.2", heap: "256m"}, lastMachine: brokers}
	for i := range brokers {
		s.file.brokers = append(s.file.brokers, i+1)
	}
	synctest.Test(t, func(*testing.T) { s.world = model.New(1) })
	if err := s.do(t, "up"); err != nil || !s.last.succeeded {
		t.Fatalf("cannot create %d brokers: %v %s", brokers, err, s.last.message)
	}
	s.world.CreateTopic("orders", brokers)
	s.world.Wait(pause)
	return s
}

// costOf runs a command that must succeed without changing anything.
func costOf(t *testing.T, s *session, c command) cost {
	t.Helper()
	s = s.fork()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	s.execute(t, c, interruption{}, nil)
	runtime.ReadMemStats(&after)
	if s.last.message != "" || s.last.mutations > 0 {
		t.Fatalf("got %d mutations and the error %q, want neither", s.last.mutations, s.last.message)
	}
	return cost{s.world.Scripts.Load(), s.world.Requests.Load(), int64(after.TotalAlloc - before.TotalAlloc)}
}

// brokerStatus is the part of `ops status` and `ops verify` that queries the brokers.
func brokerStatus(ctx context.Context, r *run) error {
	s, err := r.app().UnverifiedSession(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	brokers, _ := status.Brokers(ctx, s)
	return brokers.Err()
}
