package simulator

import (
	"context"
	"strings"
	"testing"
)

// diskScenario plays actions, and ops commands that the random search does not draw from.
type diskScenario struct {
	*session
	t *testing.T
}

func newDiskScenario(t *testing.T, cluster string) diskScenario {
	t.Parallel()
	s, err := create(t, cluster)
	if err != nil {
		t.Fatal(failureOf(s, err))
	}
	return diskScenario{s, t}
}

func (s diskScenario) must(actions string) {
	s.t.Helper()
	if err := s.play(s.t, strings.Fields(actions)); err != nil {
		s.t.Fatal(failureOf(s.session, err))
	}
}

func (s diskScenario) fatalf(format string, args ...any) {
	s.t.Helper()
	s.t.Fatalf("%s\n"+format, append([]any{strings.Join(s.trace, "\n")}, args...)...)
}

// ops runs a command line, and returns its error message.
func (s diskScenario) ops(line string, at interruption) string {
	s.t.Helper()
	s.log("ops %s", line)
	c := func(ctx context.Context, r *run) error { return r.ops(ctx, strings.Fields(line)...) }
	if err := s.execute(s.t, c, at, nil).check(); err != nil {
		s.t.Fatal(failureOf(s.session, err))
	}
	return s.last.message
}

// wantRefusal checks that the last command has changed nothing, for the given reason.
func (s diskScenario) wantRefusal(reason string) {
	s.t.Helper()
	if !strings.Contains(s.last.message, reason) || s.last.mutations > 0 {
		s.fatalf("got %d mutations and %q, want none and %q", s.last.mutations, s.last.message, reason)
	}
}

func (s diskScenario) wantUpToRepair() {
	s.t.Helper()
	if s.must("wait up"); !s.last.succeeded || s.checkRepaired() != nil {
		s.fatalf("ops up did not repair the cluster: %s", s.last.message)
	}
}

func TestUnmountedDisk(t *testing.T) {
	for _, c := range []struct{ name, cluster, machine string }{
		{"combined node", "plain:1", "m3"}, {"broker", "dedicated:1", "m2"}, {"controller", "dedicated:1", "m5"}, {"ZooKeeper mode", "zookeeper:1", "m1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newDiskScenario(t, c.cluster)
			s.world.Unmount(c.machine)
			s.must("stop:" + c.machine + " wait")
			for _, command := range []string{"up", "roll"} {
				s.must(command)
				s.wantRefusal("is not mounted, so /var/lib/weir/")
			}
			s.world.Mount(c.machine)
			s.wantUpToRepair()
		})
	}
}

func TestUnmountedDisk_IsRebuiltOnceAccepted(t *testing.T) {
	s := newDiskScenario(t, "plain:1")
	s.world.Unmount("m3")
	if message := s.ops("disk accept-mount m3 --yes", interruption{}); message != "" {
		s.fatalf("got %q", message)
	}
	s.wantUpToRepair()
	s.world.Mount("m3") // the old disk now hides the rebuilt data
	s.must("up")
	s.wantRefusal("but its data was on /")
}

func TestUnmountedDisk_IsNotALostQuorum(t *testing.T) {
	s := newDiskScenario(t, "plain:1")
	s.world.Unmount("m2")
	s.world.Unmount("m3")
	s.must("wait")
	s.ops("quorum recover --lost m2 --lost m3 --yes --accept-data-loss", interruption{})
	s.wantRefusal("machine m2: /var/lib/weir/kafka is not mounted")
}

func TestUnmountedDisk_DuringAnInterruptedUpdate(t *testing.T) {
	s := newDiskScenario(t, "plain:1")
	s.must("heap up@4")
	s.world.Unmount("m2")
	s.must("up")
	s.wantRefusal("machine m2: no changes were made: /var/lib/weir/kafka is not mounted")
	s.world.Mount("m2")
	s.wantUpToRepair()
}

func TestReplacedDisk_MustHoldTheReplicas(t *testing.T) {
	s := newDiskScenario(t, "plain:1")
	s.must("empty:m3 wait")
	s.world.Resize("m3", 100)
	s.must("up")
	if s.wantRefusal("broker 3 on m3 must replicate"); s.world.Formatted("m3") {
		s.fatalf("the small disk was formatted")
	}
	s.world.Resize("m3", 1<<30)
	s.wantUpToRepair()
}
