package simulator

import (
	"errors"
	"strings"
	"testing"

	"weir/ops/internal/simulator/model"
)

func TestUncleanElection_LosesOnlyWhatNoDiskHas(t *testing.T) {
	const onlyStaleReplicaRuns = "dedicated:1 stop:m1 wait stop:m2 stop:m3 wait start:m1 wait"
	s := mustPlay(t, onlyStaleReplicaRuns)
	if v, _ := errors.AsType[model.Violation](s.fork().do(t, "elect")); v.Invariant != model.Durability {
		t.Errorf("got %v although stopped brokers have the records, want a lost record", v)
	}
	s.world.Wipe("m2")
	s.world.Wipe("m3")
	if err := s.do(t, "elect"); err != nil || s.last.mutations == 0 {
		t.Error(failureOf(s, err))
	}
}

func TestAnnounced_ExcusesOnlyTheNamedOutage(t *testing.T) {
	const (
		partition  = "m1: restart weir-kafka.service took partition orders-1 below its minimum ISR"
		quorum     = "m1: restart weir-kafka.service took the quorum below a majority"
		rejects    = ": has 2 replicas and requires 2 in sync, so it will reject writes while broker 1 is down"
		leaderless = ": controllers: quorum size is 2, so there will be no active controller while node 1 is down"
	)
	for _, c := range []struct {
		detail, warning string
		excused         bool
	}{
		{partition, "m1: partition orders-1" + rejects, true},
		{partition, "m1: partition orders-10" + rejects, false},
		{partition, "m2: partition orders-1" + rejects, false},
		{partition, "m1" + leaderless, false},
		{partition, "adding replicas to the internal topics; it will reject writes while it is copied", false},
		{quorum, "m1" + leaderless, true},
		{quorum, "m2" + leaderless, false},
		{quorum, "m1: partition orders-1" + rejects, false},
	} {
		r := &run{terminal: &terminal{warnings: []string{c.warning}}}
		if got := r.announced(model.Violation{Invariant: model.Availability, Detail: c.detail}); got != c.excused {
			t.Errorf("%q after the warning %q: got %t, want %t", c.detail, c.warning, got, c.excused)
		}
	}
}

func TestRoll_RefusesWhileRemovedMachineIsBack(t *testing.T) {
	s := removedWhileOff(t)
	s.must("roll")
	s.wantRefusal("m4 was removed from the stack while unreachable and is back online")
}

func TestMisfired(t *testing.T) {
	for actions, want := range map[string]bool{"plain:1 heap up@2": false, "plain:1 up@2": true, "plain:1 wipe:m1 lose:m2": true} {
		if s, err := play(t, strings.Fields(actions)); err != nil || s.misfired != want {
			t.Errorf("%s: got %t and %v, want %t", actions, s.misfired, err, want)
		}
	}
}
