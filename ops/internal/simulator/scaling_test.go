package simulator

import (
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"testing"

	"weir/provision/kafka/access"
	"weir/provision/workstation/runlog"
)

// newRunner simulates a new CI runner, which has the state but no other local files.
func (s diskScenario) newRunner() {
	s.project = maps.Clone(s.project)
	maps.DeleteFunc(s.project, func(path string, _ []byte) bool { return !strings.HasPrefix(path, filepath.Join(workDir, "state")) })
}

func (s diskScenario) wantReplicasOn(id int32, want bool) {
	s.t.Helper()
	if got := s.world.Replicas("orders")[id]; got > 0 != want {
		s.fatalf("broker %d has %d replicas, want any: %t", id, got, want)
	}
}

const unattendedUp = "up --no-verify --yes"

func TestScaling_YesMovesNoReplica(t *testing.T) {
	s := newDiskScenario(t, "four:1")
	s.must("add")
	s.mustOps(unattendedUp)
	s.must("ops-repair up")
	s.wantReplicasOn(5, false)
	s.newRunner()
	s.mustOps(unattendedUp + " --yes-rebalance")
	s.wantReplicasOn(5, true)
	s.must("remove")
	s.ops(unattendedUp+" --drain m4", interruption{})
	s.wantRefusal("`ops up --drain m5`")
	s.mustOps(unattendedUp + " --drain m5")
	s.wantReplicasOn(5, false)
}

func TestScaling_AnotherRunnerResumesAfterEveryKill(t *testing.T) {
	for name, c := range map[string]struct{ edit, flags string }{
		"rebalance": {"add up", " --yes-rebalance"},
		"drain":     {"remove", " --drain m4"},
		"factor":    {"replicas:1 up replicas:3", ""},
	} {
		t.Run(name, func(t *testing.T) {
			start := newDiskScenario(t, "four:1")
			start.must(c.edit)
			whole := diskScenario{start.fork(), t}
			whole.mustOps(unattendedUp + c.flags)
			throttled := 0
			for after := 1; after <= whole.last.mutations; after++ {
				s := diskScenario{start.fork(), t}
				s.ops(unattendedUp+c.flags, interruption{after: after})
				if len(s.world.Throttles()) == 0 { // the searches cover the other kills
					continue
				}
				throttled++
				s.newRunner()
				s.mustOps(unattendedUp + c.flags)
				if err := s.checkRepaired(); err != nil {
					s.fatalf("after a kill at mutation %d: %v", after, err)
				}
				s.wantReplicasOn(5, name == "rebalance")
			}
			if throttled == 0 {
				t.Error("no kill has left a throttle")
			}
		})
	}
}

func TestScaling_UpgradeResumesOnlyARecordedRebalance(t *testing.T) {
	for _, recorded := range []bool{false, true} {
		t.Run(fmt.Sprint(recorded), func(t *testing.T) {
			s := newDiskScenario(t, "four:1")
			s.must("add up")
			s.project = maps.Clone(s.project)
			for path, text := range s.project { // earlier versions stored neither list
				s.project[path] = []byte(strings.NewReplacer(`"known":[1,2,3,4,5]`, `"known":[]`, `"unconfirmed":[5]`, `"unconfirmed":[]`).Replace(string(text)))
			}
			if recorded {
				s.project[filepath.Join(filepath.Dir(string(runlog.In("", stackName))), "joined.json")] = []byte("[5,9]")
			}
			s.mustOps(unattendedUp + " --yes-rebalance")
			s.wantReplicasOn(5, recorded)
		})
	}
}

func TestScaling_AddsReplicasToInternalTopics(t *testing.T) {
	start := newDiskScenario(t, "single:1")
	start.world.CreateAssigned(access.CertificatesTopic, []int32{1})
	start.world.CreateAssigned("scratch", []int32{1})
	start.must("wait add add")
	whole := diskScenario{start.fork(), t}
	whole.must("up")
	for remaining := range 10 { // the moves are the last mutations
		s := diskScenario{start.fork(), t}
		s.must(fmt.Sprintf("up@%d up", whole.last.mutations-remaining))
		internal, other := s.world.Replicas(access.CertificatesTopic), s.world.Replicas("scratch")
		if err := s.checkRepaired(); err != nil || len(internal) != 3 || len(other) != 1 {
			s.fatalf("got the replicas %v and %v, and error %v; want three and one", internal, other, err)
		}
	}
}

func TestScaling_KilledRebalanceIsReportedUntilItFinishes(t *testing.T) {
	for _, resume := range []string{unattendedUp + " --yes-rebalance", "balance --sample 0 --yes"} {
		t.Run(resume, func(t *testing.T) {
			s := newDiskScenario(t, "four:1")
			s.must("add up rebalance@2 wait")
			s.newRunner()
			s.mustOps("topic reassign --remove-throttles --yes")
			for _, want := range []bool{true, false} {
				if plan := s.stdout("preview -o json"); strings.Contains(plan, "the rebalance onto broker 5 is unfinished") != want {
					s.fatalf("got the plan %s, want a warning: %t", plan, want)
				}
				s.mustOps(resume)
			}
			s.wantReplicasOn(5, true)
		})
	}
}
