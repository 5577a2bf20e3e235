package simulator

import (
	"strings"
	"testing"
	"time"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
)

func (s diskScenario) mustOps(line string) {
	s.t.Helper()
	if message := s.ops(line, interruption{}); message != "" {
		s.fatalf("ops %s: %s", line, message)
	}
}

func newDrained(t *testing.T) diskScenario {
	s := newDiskScenario(t, "four:1")
	s.mustOps("maintenance enable m4 --yes")
	s.mustOps("drain m4 --yes")
	s.wantConfig("4", adminapi.Cordoned, adminapi.AllLogDirs)
	return s
}

func TestDrainedBroker_ReceivesNoReplicas(t *testing.T) {
	s := newDrained(t)
	for _, line := range []string{"topic create n --partitions 8 --yes", "balance --sample 0 --yes", "topic reassign n --to 1,2,3,4 --yes", "repair --no-verify --yes"} {
		if s.mustOps(line); s.world.Replicas("n")[4]+s.world.Replicas("orders")[4] > 0 {
			s.fatalf("broker 4 has replicas after ops %s", line)
		}
	}
	s.wantConfig("4", adminapi.Cordoned, adminapi.AllLogDirs)
	s.ops("topic create wide --replication-factor 4 --yes", interruption{})
	s.wantRefusal("broker 4 is drained and in maintenance")
	s.mustOps("maintenance disable m4 --yes")
	s.wantConfig("4", adminapi.Cordoned, "")
	s.wantConfig("4", adminapi.MaintenanceCordon, "")
}

func TestDrainedBroker_RepairUpdatesTheCordonOfAStoppedOne(t *testing.T) {
	s := newDrained(t)
	s.must("stop:m4 wait")
	s.mustOps("maintenance disable m4 --yes")
	s.mustOps("repair --no-verify --yes")
	s.wantConfig("4", adminapi.Cordoned, "")

	s.must("stop:m4 wait")
	s.mustOps("maintenance enable m4 --yes")
	s.mustOps("repair --no-verify --yes")
	s.wantConfig("4", adminapi.Cordoned, adminapi.AllLogDirs)
}

func TestDrainedBroker_KeepsAnOperatorsCordon(t *testing.T) {
	s := newDiskScenario(t, "four:1")
	s.mustOps("maintenance enable m4 --yes")
	s.world.SetConfig("4", adminapi.Cordoned, adminapi.AllLogDirs)
	s.mustOps("topic reassign --remove-broker 4 --yes")
	s.mustOps("maintenance disable m4 --yes")
	s.wantConfig("4", adminapi.Cordoned, adminapi.AllLogDirs)
}

func TestMaintenance_DisableWithoutRecord(t *testing.T) {
	s := newDiskScenario(t, "plain:1")
	if s.mustOps("maintenance disable m3 --yes"); s.last.mutations > 0 {
		s.fatalf("an even leadership was changed")
	}
	record := cluster.Demotion{Broker: 3, Kind: cluster.Maintenance, Since: time.Unix(1, 0)}.Setting()
	s.world.SetConfig("", record, "0")
	s.mustOps("maintenance enable m3 --yes")
	s.world.SetConfig("", record, "")
	if s.mustOps("maintenance disable m3 --yes"); s.world.Leaders("orders")[3] != 1 || len(s.world.InMaintenance()) > 0 {
		s.fatalf("the leaders are %v, and %v are in maintenance", s.world.Leaders("orders"), s.world.InMaintenance())
	}
}

func TestMaintenance_EndsALegacyRecord(t *testing.T) {
	const record = "weir.demoted.3.maintenance.1.YQ.Yg"
	s := newDiskScenario(t, "plain:1")
	s.world.SetConfig("", record, "true")
	if s.must("up"); s.world.Leaders("orders")[3] > 0 {
		s.fatalf("broker 3 is not demoted")
	}
	s.mustOps("maintenance disable m3 --yes")
	s.wantConfig("", record, "")
}

func TestStandingThrottle(t *testing.T) {
	const rate = "104857600"
	s := newDiskScenario(t, "four:1")
	s.file.followerRate, s.trace = rate, nil
	if s.must("throttle up"); !s.last.succeeded || s.traced("start weir-kafka") {
		s.fatalf("want no restart, got %q", s.last.message)
	}
	for _, actions := range []string{"empty:m3 wait ops-repair", "drain"} {
		s.must(actions)
		s.wantConfig("", adminapi.FollowerRate, rate)
	}
	if out := s.stdout("topic reassign --remove-throttles --yes"); !strings.Contains(out, "no throttles remain") {
		s.fatalf("the rate counts as a leftover: %s", out)
	}
	s.world.SetConfig("", adminapi.FollowerRate, "")
	s.must("ops-repair")
	s.wantConfig("", adminapi.FollowerRate, rate)
	s.file.followerRate, s.trace = "", nil
	if s.wantUpToRepair(); s.traced("start weir-kafka") {
		s.fatalf("removing the rate restarted a broker")
	}
}

func TestStandingThrottle_DeclaredDuringARebuild(t *testing.T) {
	s := newThrottled(t, "plain:1")
	s.must("empty:m3 wait")
	s.killAtStart("repair --no-verify --yes")
	s.file.followerRate = "104857600"
	s.must("up")
	s.wantConfig("", adminapi.FollowerRate, s.file.followerRate)
	s.wantConfig("", adminapi.RebuildRate, "")
}

func TestKilledDrain_RepairAnnouncesTheCleanup(t *testing.T) {
	s := newDiskScenario(t, "four:1")
	s.must("drain@3 wait")
	s.wantConfig("4", adminapi.Cordoned, adminapi.AllLogDirs)
	const want = "the repair removes the cordons and throttles that an unfinished drain left behind; to resume the drain, run `ops drain 4"
	for _, c := range []struct{ line, cordon string }{{"repair --dry-run", adminapi.AllLogDirs}, {"repair --no-verify --yes", ""}} {
		if s.mustOps(c.line); !strings.Contains(s.ended.output, want) {
			s.fatalf("ops %s printed %q, want %q", c.line, s.ended.output, want)
		}
		s.wantConfig("4", adminapi.Cordoned, c.cordon)
	}
}

func TestKilledDrain_OtherReassignmentAnnouncesTheCleanup(t *testing.T) {
	for line, announced := range map[string]bool{"topic reassign --remove-throttles --yes": true, "drain 4 --yes": false} {
		t.Run(line, func(t *testing.T) {
			s := newDiskScenario(t, "four:1")
			s.must("drain@3 wait")
			if s.mustOps(line); strings.Contains(s.ended.output, "removing the cordons and throttles") != announced {
				s.fatalf("got %q, want the cleanup announced: %t", s.ended.output, announced)
			}
			s.wantConfig("4", adminapi.Cordoned, "")
		})
	}
}
