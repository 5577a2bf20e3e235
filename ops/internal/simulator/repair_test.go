package simulator

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"weir/ops/internal/drive"
	"weir/ops/internal/drive/engine"
)

// runRepair runs ops repair, and checks the invariants.
func runRepair(t *testing.T, s *session, at interruption) *run {
	t.Helper()
	r := s.execute(t, commands["ops-repair"], at, nil)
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
		mutations := runRepair(t, broken.fork(), interruption{}).last.mutations
		if mutations == 0 {
			t.Fatalf("%s: the repair changed nothing", actions)
		}
		for n := 1; n <= mutations; n++ {
			s := broken.fork()
			runRepair(t, s, interruption{after: n})
			r := runRepair(t, s, interruption{})
			if err := s.checkRepaired(); err != nil || !s.last.succeeded || r.interrupted["m1"]+r.interrupted["m3"] > 0 {
				t.Fatalf("killed after mutation %d, interrupted %v: %v", n, r.interrupted, failureOf(s, err))
			}
		}
	}
}

func TestRepair_ResyncResumesAfterEachKill(t *testing.T) {
	for _, actions := range []string{"zookeeper:1 damage-member:m1 damage-member:m2 damage-member:m3", "zookeeper:1 diverge:m3"} {
		mutations := runRepair(t, mustPlay(t, actions), interruption{}).last.mutations
		if mutations == 0 {
			t.Fatalf("%s: got no change, want a resynchronization", actions)
		}
		for n := 1; n <= mutations; n++ {
			mustPlay(t, fmt.Sprintf("%s ops-repair@%d ops-repair passes wait ops_roll_--yes_--zookeeper succeeds", actions, n))
		}
	}
}

func TestRepair_KeepsUnauthenticatedPortsOpen(t *testing.T) {
	s := mustPlay(t, "encrypted:1 security up")
	if r := runRepair(t, s, interruption{}); len(r.interrupted) > 0 || !s.last.succeeded || !s.cluster.Kafka.TLS.Open {
		t.Error(failureOf(s, nil))
	}
	if err := s.do(t, "up"); err != nil || s.cluster.Kafka.TLS.Open {
		t.Errorf("ops up did not close the ports: %v", failureOf(s, err))
	}
}

func TestSecuritySwitch_FailsUntilThePortsAreClosed(t *testing.T) {
	s := mustPlay(t, "encrypted:1 security")
	for _, open := range []bool{true, false} {
		r := s.execute(t, commands["up"], interruption{}, nil)
		if !s.last.succeeded || r.reportedAnonymous != open {
			t.Fatalf("got exit code 10: %t, want %t: %v", r.reportedAnonymous, open, failureOf(s, nil))
		}
		if got := strings.Contains(r.ended.output, "authentication required"); got == open {
			t.Errorf("with open ports: %t, got this output:\n%s", open, r.ended.output)
		}
		if err := s.play(t, strings.Fields("wait ops_roll_--yes succeeds wait")); err != nil {
			t.Fatal(failureOf(s, err))
		}
	}
}

func TestRepair_CertificatesOnlyStartsNothing(t *testing.T) {
	for _, due := range []bool{false, true} {
		s := mustPlay(t, "secured:1 stop:m2 wait")
		s.execute(t, func(ctx context.Context, r *run) error {
			a := r.app()
			a.Args, a.Operate = strings.Fields("repair --certificates --no-verify --yes"), func(ctx context.Context, s engine.Stack, o drive.Options, dry bool, watch drive.Observer) error {
				o.Renew = due
				return r.operate(ctx, s, o, dry, watch)
			}
			return execute(ctx, a)
		}, interruption{}, nil)
		if s.last.mutations > 0 || strings.Contains(s.last.warnings, "service weir-kafka.service on m2") != due {
			t.Errorf("renewal due: %t: %v", due, failureOf(s, nil))
		}
	}
}

func TestRepair_CertificatesOnlyRestartsNodeThatIsDue(t *testing.T) {
	const repair = " ops_repair_--certificates_--no-verify_--yes "
	mustPlay(t, "secured:1 changed-trust:m1"+repair+"succeeds makes=m1:_restart avoids=m[23]:_restart")
	mustPlay(t, "secured:1 changed-trust:m1 stop:m2 wait"+repair+"prints=needs_another_repair avoids=restart")
}

func TestRepair_RefusesUnfinishedUpdate(t *testing.T) {
	for _, actions := range []string{"plain:1 heap up@4", "plain:1 heap up@4 revert", "plain:1 heap up@4:m2", "zookeeper:1 migrate up drop-zookeeper finalize@32"} {
		s := mustPlay(t, actions+" ops-repair")
		if s.last.mutations > 0 || !strings.Contains(s.last.message, "a later update is unfinished") {
			t.Error(failureOf(s, nil))
		}
	}
}

func TestRepair_IgnoresEdits(t *testing.T) {
	s := mustPlay(t, "plain:1 stop:m2 heap wait")
	if r := runRepair(t, s, interruption{}); !s.last.succeeded || s.last.mutations == 0 || len(r.interrupted) > 0 {
		t.Error(failureOf(s, nil))
	}
}

func TestPreview_SuggestsNoRepairThatIsRefused(t *testing.T) {
	const text = "run `ops repair --revert-topics`"
	for actions, want := range map[string]string{"plain:1 heap": text, "plain:1 heap up@4": "run `ops up`"} {
		mustPlay(t, actions).execute(t, func(ctx context.Context, r *run) error {
			a := r.app()
			a.Args, a.Console.ExpandCommands = []string{"preview"}, func(text string) string { return text }
			err := execute(ctx, a)
			if got := a.ExpandCommands(text); got != want {
				t.Errorf("%s: got the hint %q and the error %v, want %q", actions, got, err, want)
			}
			return err
		}, interruption{}, nil)
	}
}
