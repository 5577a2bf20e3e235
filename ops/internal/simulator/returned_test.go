package simulator

import (
	"strings"
	"testing"
)

// removedWhileOff returns a cluster whose fourth broker was removed while its machine was off, and has booted again.
func removedWhileOff(t *testing.T) diskScenario {
	s := newDiskScenario(t, "four:1")
	s.must("drain")
	s.world.PowerOff("m4")
	s.must("wait remove")
	s.wantUpToRepair()
	s.world.PowerOn("m4")
	s.must("wait")
	return s
}

func TestReturnedMachine_IsUninstalled(t *testing.T) {
	s := removedWhileOff(t)
	if s.wantUpToRepair(); len(s.state().Lost()) > 0 {
		s.fatalf("m4 was not uninstalled")
	}
}

func TestReturnedMachine_IsUnregisteredOnceQuorumIsBack(t *testing.T) {
	s := removedWhileOff(t)
	s.must("stop:m1 wait up@1:m2")
	if w := s.last.warnings; !strings.Contains(w, "a later `ops up` will unregister it") || strings.Contains(w, "systemctl disable") {
		s.fatalf("got the warnings %q", w)
	}
	earlier := len(s.trace)
	s.must("repair")
	if s.wantUpToRepair(); !strings.Contains(strings.Join(s.trace[earlier:], "\n"), "unregister broker 4") {
		s.fatalf("broker 4 was not unregistered")
	}
}

func TestReturnedMachine_StaysUntilDrained(t *testing.T) {
	s := removedWhileOff(t)
	s.world.CreateAssigned("late", []int32{4, 1, 2})
	s.must("wait up")
	s.wantRefusal("broker 4 has replicas of late-0")
	if message := s.ops("drain 4 --yes", interruption{}); message != "" {
		s.fatalf("got %q", message)
	}
	if s.wantUpToRepair(); len(s.state().Lost()) > 0 {
		s.fatalf("m4 was not uninstalled after the drain")
	}
}

func TestReturnedMachine_CanBeDeclaredAgain(t *testing.T) {
	s := removedWhileOff(t)
	s.world.CreateAssigned("late", []int32{4, 1, 2})
	s.file.brokers = []int{1, 2, 3, 4}
	s.wantUpToRepair()
}

func TestReturnedMachine_DoesNotKeepClusterFromStarting(t *testing.T) {
	s := removedWhileOff(t)
	if s.must("stop-all wait up"); len(s.state().Lost()) == 0 {
		s.fatalf("m4 was uninstalled without a check")
	}
	if s.wantUpToRepair(); len(s.state().Lost()) > 0 {
		s.fatalf("m4 was not uninstalled")
	}
}

func TestReturnedMachine_IsUninstalledIfReplaced(t *testing.T) {
	s := newDiskScenario(t, "four:1")
	s.world.PowerOff("m4")
	s.must("wait replace:m4")
	s.wantUpToRepair()
	s.world.PowerOn("m4")
	if s.wantUpToRepair(); len(s.state().Lost()) > 0 {
		s.fatalf("m4 was not uninstalled")
	}
}

// The stack file needs no edit if a machine that it adds is unreachable.
func TestRecovery_NewMachineIsLost(t *testing.T) {
	s := newDiskScenario(t, "plain:1")
	s.must("dedicated up@1 empty-quorum:m1")
	s.world.Lose("m7")
	s.lost = append(s.lost, 7)
	s.must("wait recover")
	if !strings.Contains(s.last.message, "add --lost m7") || s.last.mutations > 0 {
		s.fatalf("got %d mutations and %q, want none and a hint to add m7", s.last.mutations, s.last.message)
	}
	s.followRecoveryHint()
	if s.must("recover"); s.last.message != "" {
		s.fatalf("got %q", s.last.message)
	}
	s.must("repair")
}
