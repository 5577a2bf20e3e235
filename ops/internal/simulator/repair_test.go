package simulator

import (
	"strings"
	"testing"

	"weir/infra/provider"
)

// runRepair runs an update with the restrictions of ops repair, and checks the invariants.
func runRepair(t *testing.T, s *session, options provider.Repair, at interruption) *run {
	t.Helper()
	r := s.execute(t, up(provider.Options{Repair: &options}), at, nil)
	if err := r.check(); err != nil {
		t.Fatal(failureOf(s, err))
	}
	return r
}

func mustPlay(t *testing.T, actions string) *session {
	t.Helper()
	s, err := play(t, strings.Fields(actions))
	if err != nil {
		t.Fatal(failureOf(s, err))
	}
	return s
}

func TestRepair_ResumesAfterEachKill(t *testing.T) {
	for _, actions := range []string{"secured:1 stop:m2 wait", "plain:1 empty:m2 wait"} {
		broken := mustPlay(t, actions)
		mutations := runRepair(t, broken.fork(), provider.Repair{}, interruption{}).last.mutations
		if mutations == 0 {
			t.Fatalf("%s: the repair changed nothing", actions)
		}
		for n := 1; n <= mutations; n++ {
			s := broken.fork()
			runRepair(t, s, provider.Repair{}, interruption{after: n})
			r := runRepair(t, s, provider.Repair{}, interruption{})
			if err := s.checkRepaired(); err != nil || !s.last.succeeded || r.interrupted["m1"]+r.interrupted["m3"] > 0 {
				t.Fatalf("killed after mutation %d, interrupted %v: %v", n, r.interrupted, failureOf(s, err))
			}
		}
	}
}

func TestRepair_KeepsUnauthenticatedPortsOpen(t *testing.T) {
	s := mustPlay(t, "encrypted:1 security up")
	if r := runRepair(t, s, provider.Repair{}, interruption{}); len(r.interrupted) > 0 || !s.last.succeeded || !s.cluster.Kafka.TLS.Open {
		t.Error(failureOf(s, nil))
	}
	if err := s.do(t, "up"); err != nil || s.cluster.Kafka.TLS.Open {
		t.Errorf("ops up did not close the ports: %v", failureOf(s, err))
	}
}

func TestRepair_CertificatesOnlyStartsNothing(t *testing.T) {
	for _, due := range []bool{false, true} {
		s, blocked := mustPlay(t, "secured:1 stop:m2 wait"), ""
		options := provider.Repair{CertificatesOnly: true, OnBlocked: func(reason string) { blocked = reason }}
		s.execute(t, up(provider.Options{Repair: &options, Renew: due}), interruption{}, nil)
		if s.last.mutations > 0 || strings.Contains(blocked, "service weir-kafka.service on m2") != due {
			t.Errorf("renewal due: %t, reason %q: %v", due, blocked, failureOf(s, nil))
		}
	}
}
