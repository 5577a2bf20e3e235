package quorum

import (
	"reflect"
	"slices"
	"testing"

	"weir/provision/kafka/procedure/remedy"
)

// The enumeration shows that the plans converge. These cases cover the parts of a plan that it could do without, or that only
// three events reach.
func TestPlan(t *testing.T) {
	const unregistered = running | following
	for _, c := range []struct {
		name string
		change
		edit func(*world)
		want Plan
	}{
		{"nothing changes", change{"vvv", "vvv"}, func(*world) {}, Plan{}},
		{"brokers learn the new controller before the old ones leave", change{"vv-", "bbc"}, func(*world) {},
			Plan{Changes: true, Join: []string{"2"}, Refresh: []string{"0", "1"}, Retire: []int32{0, 2}}},
		{"a starting broker is awaited", change{"vvvb", "vvbv"}, func(w *world) { w.processes[4].facts &^= following },
			Plan{Changes: true, Await: []string{"2"}, Join: []string{"3"}, Retire: []int32{4}}},
		{"a controller starts before the brokers that may look for it", change{"vv-", "bbc"}, func(w *world) { w.processes[0].facts &^= following },
			Plan{Changes: true, Join: []string{"2"}, Refresh: []string{"1"}, Retire: []int32{0, 2}}},
		{"a new controller joins while the brokers are stopped", change{"bc-", "b-c"}, func(w *world) { w.processes[0].facts &^= unregistered },
			Plan{Changes: true, Restore: []string{"0"}, Join: []string{"2"}}},
		{"a former voter has voted for itself", change{"vb", "vb"}, func(w *world) { w.processes[2].facts |= ownVote }, Plan{ClearVotes: []string{"1"}}},
		{"a controller has lost the quorum", change{"vv-", "bbc"}, func(w *world) { w.processes[5].facts = installed | controls | running },
			Plan{Changes: true, Stop: []string{"2"}, Join: []string{"2"}, Refresh: []string{"0", "1"}, Retire: []int32{0, 2}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := c.initial()
			c.edit(&w)
			s := c.observe(&w)
			s.markVotes(&w, 0, 2, 4, 6)
			got := s.Plan()
			if got.Restore, got.Join = append([]string(nil), got.Restore...), append([]string(nil), got.Join...); !reflect.DeepEqual(got, c.want) {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}

func TestPlan_RefusesToRemoveTheOnlyVoter(t *testing.T) {
	c := change{"x", "v"}
	w := c.initial()
	if got := c.observe(&w).Plan().Refusal; got.Kind != Refuse || got.Remedy.Action != remedy.AddController {
		t.Errorf("got %+v for a swap", got)
	}
	w.stop(0)
	if got := c.observe(&w).Plan().Refusal; got.Kind != Refuse || got.Remedy.Action != remedy.Revert {
		t.Errorf("got %+v with a stopped broker", got)
	}
}

func TestLost(t *testing.T) {
	for voters, want := range map[string][]string{"1 2 3": nil, "1 2 3o": nil, "1 2o 3o": {"m2", "m3"}, "1 2o": {"m2"}, "1o 4 5": nil} {
		if got, abandoned := stateOf(voters, "").Lost(); !slices.Equal(got, want) || abandoned != nil {
			t.Errorf("%s: got %q and %q, want %q", voters, got, abandoned, want)
		}
	}
}

func TestLost_NamesAbandonedVoterOnlyIfItRestoresTheMajority(t *testing.T) {
	for voters, want := range map[string][]string{"1 2 3": nil, "1 2 3o": {"m1"}, "1 2": {"m1"}, "1 2o 3o": nil, "2 3": nil} {
		s := stateOf(voters, "")
		s.Nodes[0].Abandoned = true
		if _, got := s.Lost(); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", voters, got, want)
		}
	}
}

func TestLost_NamesNoMoreAbandonedVotersThanNeeded(t *testing.T) {
	for voters, want := range map[string][]string{"1 2 3": {"m1"}, "1 2 3o": {"m1", "m2"}} {
		s := stateOf(voters, "")
		s.Nodes[0].Abandoned, s.Nodes[1].Abandoned = true, true
		if _, got := s.Lost(); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", voters, got, want)
		}
	}
}

func TestWait_SuggestsStopOnlyIfBrokerDoesNotFetch(t *testing.T) {
	for observers, want := range map[string]remedy.Action{"3": 0, "3x": remedy.StopBroker, "": remedy.StopBroker} {
		s := stateOf("1 2", observers)
		s.Nodes[0].Registered, s.Nodes[1].Registered, s.Nodes[2].Controller, s.Nodes[2].HasReplicas = true, true, false, true
		if got := s.Await(); got.Kind != Wait || got.Remedy.Action != want {
			t.Errorf("observers %q: got %+v", observers, got)
		}
		s.Nodes[2].Failed = true
		if got := s.Await(); got.Kind != Wait || got.Remedy.Action != 0 {
			t.Errorf("observers %q: got %+v for an unreachable machine", observers, got)
		}
		s.Nodes[2].Controller, s.Nodes[2].Directory, s.Nodes[2].Failed = true, oldDirectory, false
		if got := s.Next(Goal{Admit: []int32{3}}); got.Kind != Wait || got.Remedy.Action != want {
			t.Errorf("observers %q: got %+v for a declared controller", observers, got)
		}
	}
}
