package simulator

import (
	"context"
	"fmt"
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
				s.wantRefusal("is not mounted, so ")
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

const freeM3 = "disk free m3 --yes"

// newFullDisk returns a cluster in which broker 3 has been crash-looping for a while.
func newFullDisk(t *testing.T, cluster string) diskScenario {
	s := newDiskScenario(t, cluster)
	s.world.Fill("m3")
	s.must("wait")
	return s
}

func (s diskScenario) wantFreed() {
	s.t.Helper()
	if message := s.ops(freeM3, interruption{}); message != "" || s.checkRepaired() != nil {
		s.fatalf("ops disk free did not repair the cluster: %s", message)
	}
}

func TestFullDisk(t *testing.T) {
	for _, cluster := range []string{"plain:1", "old:1", "secured:1", "dedicated:1", "zookeeper:1"} {
		t.Run(cluster, func(t *testing.T) {
			s := newFullDisk(t, cluster)
			if s.checkHealth() == nil {
				s.fatalf("the broker runs on a full disk")
			}
			s.wantFreed()
			s.must("roll")
			s.wantUpToRepair()
		})
	}
}

// The command stops the broker, deletes the replicas, and starts the broker.
const freeMutations = 3

func TestFullDisk_Interrupted(t *testing.T) {
	for n := 1; n <= freeMutations; n++ {
		t.Run(fmt.Sprint("killed after mutation ", n), func(t *testing.T) {
			s := newFullDisk(t, "plain:1")
			s.ops(freeM3, interruption{after: n})
			if message := s.ops(freeM3, interruption{}); message != "" {
				s.fatalf("the second run failed: %s", message)
			}
			s.wantUpToRepair()
		})
	}
}

// The other brokers are lost one after the other: the first before the command, and the second while it runs.
func TestFullDisk_KeepsTheLastCopy(t *testing.T) {
	s := newFullDisk(t, "dedicated:1")
	s.must("stop:m1 wait")
	if message := s.ops(freeM3, interruption{after: 1, lose: 2}); !strings.Contains(message, "nothing was deleted") {
		s.fatalf("got %q, want the check after the stop to fail", message)
	}
}

func TestFullDisk_KeepsAnEligibleReplica(t *testing.T) {
	s := newDiskScenario(t, "dedicated:1")
	s.must("stop:m1 wait")
	s.world.Fill("m3")
	s.must("wait")
	s.ops(freeM3, interruption{})
	s.wantRefusal("nothing was deleted")
	s.must("start:m1 wait")
	s.wantFreed()
}

func TestFullDisk_RightAfterTheCrash(t *testing.T) {
	s := newDiskScenario(t, "dedicated:1")
	s.world.Fill("m3")
	if s.ops(freeM3, interruption{}) != "" { // a partition may not have its new leader yet
		s.must("wait")
	}
	s.wantFreed()
}

func TestFullDisk_DuringOtherProcedures(t *testing.T) {
	for _, actions := range []string{"heap up@6", "upgrade up@8", "add up balance@3", "tls up@12"} {
		t.Run(actions, func(t *testing.T) {
			s := newDiskScenario(t, "plain:1")
			s.must(actions + " wait")
			s.world.Fill("m3")
			s.must("wait")
			if message := s.ops(freeM3, interruption{}); message != "" {
				s.fatalf("got %q", message)
			}
			s.must("repair")
		})
	}
}

func TestDeletedControllerData_NoVoterStopsUntilItIsRebuilt(t *testing.T) {
	for _, actions := range []string{"roll", "upgrade up"} {
		t.Run(actions, func(t *testing.T) {
			s := newDiskScenario(t, "dedicated:1")
			s.world.DeleteControllerData("m5")
			s.must(actions)
			if !strings.Contains(s.last.message, "controller 3005 on m5 is running without its data") || s.traced("restart weir-kafka-controller") {
				s.fatalf("got %q, want a refusal before any controller restarts", s.last.message)
			}
			s.must("stop:m5 wait")
			s.wantUpToRepair()
			if s.must("roll"); s.last.message != "" {
				s.fatalf("the rolling restart failed after the repair: %s", s.last.message)
			}
		})
	}
}
