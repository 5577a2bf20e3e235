package simulator

import (
	"strings"
	"testing"
)

func TestUp_StartsStoppedClusterThatItNeeds(t *testing.T) {
	for _, scenario := range []string{
		"plain:1 colocated stop-all up",
		"plain:1 colocated up@37 stop-all up",
		"secured:1 dedicated up@40 stop-all up",
		"dedicated:1 dedicated up@19 stop-all up",
		"four:1 voters stop-all up",
		"secured:1 replace:m2 stop-all up",
		"dedicated:1 replace:m5 stop-all up",
	} {
		t.Run(scenario, func(t *testing.T) {
			t.Parallel()
			s, err := play(t, strings.Fields(scenario))
			if err != nil || !s.last.succeeded {
				t.Fatalf("one update must finish the change: %v", failureOf(s, err))
			}
		})
	}
}

func TestUp_DoesNotStartClusterWhileMachineMayHaveNewerData(t *testing.T) {
	s, err := play(t, strings.Fields("plain:1 colocated stop-all lose:m2 up"))
	if err != nil || s.last.succeeded || strings.Contains(strings.Join(s.trace, "\n"), "start weir-kafka.service") {
		t.Fatalf("the update must start no broker: %v", failureOf(s, err))
	}
}

func TestUp_SuggestsStartingMachineBeforeQuorumRecovery(t *testing.T) {
	for _, change := range []string{"heap up", "tls"} {
		t.Run(change, func(t *testing.T) {
			s := newDiskScenario(t, "plain:1")
			s.must("off:m3 wait " + change + " empty:m2 wait up")
			s.wantRefusal("first start or reconnect m3, and")
			s.must("on:m3 wait repair")
		})
	}
}
