package simulator

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"weir/ops/internal/simulator/model"
)

// seedsPerFault is the number of TestRandom's scenarios for each of TestFaults.
const seedsPerFault = 6

// TestFaults runs procedures during a fault that destroys no data. It begins before the procedure, or after one of its mutations.
func TestFaults(t *testing.T) {
	found, scenarios := newFindings(t), laggingScenarios()
	for n := range uint64(*seeds / seedsPerFault) {
		scenarios = append(scenarios, faultScenario(*firstSeed+n))
	}
	var next atomic.Int64
	for worker := range runtime.GOMAXPROCS(0) {
		t.Run(fmt.Sprint(worker), func(t *testing.T) {
			t.Parallel()
			for n := next.Add(1); n <= int64(len(scenarios)) && !found.enough(); n = next.Add(1) {
				s, err := play(t, scenarios[n-1])
				if err != nil || slices.ContainsFunc(s.trace, func(line string) bool { return strings.Contains(line, "  fault: ") }) {
					found.add(t, s, err)
				}
			}
		})
	}
}

// laggingScenarios lets each broker lag during a rolling restart. They are not sampled, because only the broker that restarts first
// tells the check for a full ISR from the check for the minimum ISR.
func laggingScenarios() (all [][]string) {
	for _, n := range clusters["plain"].brokers {
		for _, command := range []string{"heap up", "roll"} {
			all = append(all, strings.Fields(fmt.Sprintf("plain:%d lag:%s wait %s", *firstSeed, model.Name(n), command)))
		}
	}
	return all
}

func faultScenario(seed uint64) []string {
	random := rand.New(rand.NewPCG(seed, 1))
	actions := strings.Fields(procedures[pick(random, procedures)])
	file, last := clusters[actions[0]], len(actions)-1
	actions[0] += fmt.Sprint(":", seed%modelSeeds)
	faults := slices.DeleteFunc(slices.Clone(model.MachineFaults), func(f model.Fault) bool { return f == model.StopMember && file.metadata == inKRaft })
	name, machine := string(faults[random.IntN(len(faults))]), ":"+model.Name(1+random.IntN(slices.Max(file.machines())))
	point := fmt.Sprint("@", 1+random.IntN(1+random.IntN(60)))
	fault := []string{name + machine + " wait", name + machine + " wait", name + machine, name + point + machine, name + point + machine, string(model.LoseResponse) + point}
	return slices.Concat(actions[:last], strings.Fields(fault[random.IntN(len(fault))]), []string{actions[last], "repair"})
}

// Each command must print the text, and stop no node.
func TestFaults_GatesNameTheCause(t *testing.T) {
	for actions, want := range map[string]string{
		"plain:1 cut:m3 wait roll":          "m3 cannot reach broker 1 on m1 at 10.0.0.1:9092, broker 2 on m2 at 10.0.0.2:9092",
		"secured:1 heap cut:m3 wait up":     "m3 cannot reach broker 1 on m1 at 10.0.0.1:9091",
		"plain:9 security cut-from:m2 up":   "m2 cannot reach broker 1 on m1 at 10.0.0.1:9092",
		"dedicated:1 cut-link:m5 wait roll": "m5 cannot reach controller 3006 on m6",
		"zookeeper:1 cut:m3 wait roll":      "m3 cannot reach broker 1 on m1",
	} {
		t.Run(actions, func(t *testing.T) {
			t.Parallel()
			s := mustPlay(t, actions)
			if trace := strings.Join(s.trace, "\n"); !strings.Contains(trace, want) || strings.Contains(trace, ": restart weir-") {
				t.Errorf("want %q and no restart:\n%s", want, trace)
			}
		})
	}
}

func TestFaults_CutOffMachineCanBeReplaced(t *testing.T) {
	s := mustPlay(t, "plain:1 replace:m3 cut:m3 wait up")
	if trace := strings.Join(s.trace, "\n"); !s.last.succeeded || !strings.Contains(trace, "m3 cannot reach broker 1 on m1") {
		t.Errorf("want a replacement with a warning:\n%s", trace)
	}
}

func TestFaults_RejectedConfigEndsTheGate(t *testing.T) {
	trace := strings.Join(mustPlay(t, "secured:1 reject-configs renew").trace, "\n")
	if !strings.Contains(trace, "config request for broker 1 was rejected") || strings.Contains(trace, "timed out after") {
		t.Errorf("want the rejection without a timeout:\n%s", trace)
	}
}

// A retry without a pause would stop the simulated clock, so this scenario would exceed -command-timeout.
func TestFaults_BrokerFreezesWhileThrottlesAreRemoved(t *testing.T) {
	trace := strings.Join(mustPlay(t, "four:15 lose:m4 wait remove freeze@7:m3 up repair").trace, "\n")
	for _, want := range []string{"remove throttles from broker 3", "removing the throttles that an earlier reassignment left behind"} {
		if !strings.Contains(trace, want) {
			t.Errorf("got this trace, want it to contain %q:\n%s", want, trace)
		}
	}
}
