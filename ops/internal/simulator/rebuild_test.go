package simulator

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
)

const declaredRate = "8388608"

// newThrottled returns a cluster whose stack file declares a rebuild throttle.
func newThrottled(t *testing.T, name string) diskScenario {
	s := newDiskScenario(t, name)
	if s.must("throttle up"); !s.last.succeeded || s.last.mutations > 0 {
		s.fatalf("adding the key made %d changes: %s", s.last.mutations, s.last.message)
	}
	return s
}

// killAtStart runs an ops command line, and kills it once it has started the broker on m3.
func (s diskScenario) killAtStart(line string) {
	s.t.Helper()
	trial := diskScenario{s.fork(), s.t}
	trial.trace = nil
	trial.ops(line, interruption{})
	mutations := slices.DeleteFunc(trial.trace, func(event string) bool { return !strings.Contains(event, "weir: ") })
	n := slices.IndexFunc(mutations, func(m string) bool { return strings.Contains(m, "start weir-kafka") })
	if n < 0 {
		s.fatalf("ops %s does not start the broker", line)
	}
	s.ops(line, interruption{after: n + 1})
}

func (s diskScenario) traced(text string) bool {
	return strings.Contains(strings.Join(s.trace, "\n"), text)
}

func (s diskScenario) wantConfig(resource, name, want string) {
	s.t.Helper()
	if got := s.world.Config(resource, name); got != want {
		s.fatalf("%s of %q is %q, want %q", name, resource, got, want)
	}
}

// stdout returns what a command line prints.
func (s diskScenario) stdout(line string) string {
	r := s.execute(s.t, func(ctx context.Context, r *run) error { return r.ops(ctx, strings.Fields(line)...) }, interruption{}, nil)
	return r.stdout.String()
}

func TestRebuild(t *testing.T) {
	for _, c := range []struct{ cluster, actions string }{
		{"plain:1", "empty:m3 wait ops-repair"}, {"dedicated:1", "wipe:m3 up"}, {"plain:1", "replace:m3 up"}, {"zookeeper:1", "stop:m3 empty:m3 wait up"},
	} {
		t.Run(c.cluster+" "+c.actions, func(t *testing.T) {
			s := newThrottled(t, c.cluster)
			s.must(c.actions)
			if !s.last.succeeded || s.checkRepaired() != nil || !s.traced("broker 3 copies 3 replicas at up to 8 MiB/s") {
				s.fatalf("want a throttled rebuild that leaves nothing behind, got %q and %v", s.last.message, s.checkRepaired())
			}
		})
	}
}

func TestRebuild_NextRunEndsIt(t *testing.T) {
	s := newThrottled(t, "plain:1")
	s.must("empty:m3 wait")
	s.killAtStart("repair --no-verify --yes")
	s.wantConfig("", adminapi.FollowerRate, declaredRate)
	s.wantConfig("orders", adminapi.FollowerReplicas, adminapi.RebuildMarker+"0,0:3,1:3,2:3")
	s.must("wait")
	if settings := s.world.RebuildSettings(); !strings.Contains(strings.Join(settings, " "), adminapi.DemotionPrefix+"3-rebuild") {
		s.fatalf("broker 3 is not demoted: %v", settings)
	}
	if out := s.stdout("topic reassign --remove-throttles --yes"); !strings.Contains(out, "no throttles remain") {
		s.fatalf("the rebuild's throttle counts as a leftover: %s", out)
	}
	s.wantUpToRepair()
}

// kafka-reassign-partitions.sh --verify deletes the throttled replicas of its topics.
func TestRebuild_SurvivesErasedLists(t *testing.T) {
	s := newThrottled(t, "plain:1")
	s.must("empty:m3 wait")
	s.killAtStart("repair --no-verify --yes")
	s.world.SetConfig("orders", adminapi.FollowerReplicas, "")
	if out := s.stdout("topic reassign --remove-throttles --yes"); !strings.Contains(out, "no throttles remain") {
		s.fatalf("the rebuild's rate counts as a leftover: %s", out)
	}
	relisted := false
	s.execute(t, commands["up"], interruption{}, func(_ int, killed func() *session) {
		relisted = relisted || killed().world.Config("orders", adminapi.FollowerReplicas) != ""
	})
	if !relisted {
		s.fatalf("the lagging replicas were not throttled again")
	}
	s.wantUpToRepair()
}

func TestRebuild_EndsALegacyRecord(t *testing.T) {
	s := newThrottled(t, "plain:1")
	s.world.SetConfig("", adminapi.FollowerRate, declaredRate)
	s.world.SetConfig("", "weir.demoted.3.rebuild.1.d2Vpcg.", "true")
	s.world.SetConfig("orders", adminapi.FollowerReplicas, adminapi.RebuildMarker+"8,0:3,1:3,2:3")
	s.must("ops-repair")
	s.wantConfig("", "weir.demoted.3.rebuild.1.d2Vpcg.", "")
	s.wantConfig("", adminapi.FollowerRate, "")
}

func TestRebuild_ChangesOnlyItsOwnRate(t *testing.T) {
	for name, c := range map[string]struct{ declared, operator, want string }{
		"new declaration": {"16MiB/s", "", "16777216"}, "derived rate": {"auto", "", "52428800"}, "operator's rate": {"16MiB/s", "1000000", ""}, "removed key": {},
	} {
		t.Run(name, func(t *testing.T) {
			s := newThrottled(t, "plain:1")
			s.must("empty:m3 wait")
			s.killAtStart("repair --no-verify --yes")
			if s.file.rebuildThrottle = c.declared; c.operator != "" {
				s.world.SetConfig("", adminapi.FollowerRate, c.operator)
			}
			var rates []string
			s.execute(t, commands["up"], interruption{}, func(_ int, killed func() *session) {
				rates = append(rates, killed().world.Config("", adminapi.FollowerRate))
			})
			if want := slices.Compact([]string{c.want, ""}); !slices.Equal(slices.DeleteFunc(slices.Compact(rates), func(r string) bool { return r != "" && (r == c.operator || r == declaredRate) }), want) {
				s.fatalf("weir set the rates %q, want %q", rates, want)
			}
			s.wantUpToRepair()
		})
	}
}

func TestRebuild_PreservesOtherThrottles(t *testing.T) {
	s := newThrottled(t, "plain:1")
	s.world.CreateTopic("all", 3)
	others := [][3]string{{"", adminapi.FollowerRate, "123"}, {"3", adminapi.FollowerRate, "456"}, {"orders", adminapi.FollowerReplicas, "0:1,1:3"}, {"all", adminapi.FollowerReplicas, "*"}}
	for _, c := range others {
		s.world.SetConfig(c[0], c[1], c[2])
	}
	if s.must("wait empty:m3 wait up"); !s.last.succeeded {
		s.fatalf("got %q", s.last.message)
	}
	for _, c := range others {
		s.wantConfig(c[0], c[1], c[2])
	}
}

func TestRebuild_KeepsAMaintenance(t *testing.T) {
	s := newThrottled(t, "plain:1")
	maintenance := cluster.Demotion{Broker: 3, Kind: cluster.Maintenance, Since: time.Unix(1, 0)}.Setting()
	s.world.SetConfig("", maintenance, "0")
	if s.must("empty:m3 wait up"); !s.last.succeeded || s.traced("is reassigned to [3") {
		s.fatalf("got %q, want broker 3 to stay demoted", s.last.message)
	}
	s.wantConfig("", maintenance, "0")
}

func TestRebuild_ProceedsWithoutThrottle(t *testing.T) {
	s := newThrottled(t, "plain:1")
	if s.must("empty:m3 wait reject-configs up"); !s.last.succeeded || !s.traced("broker 3 copies its replicas without a throttle") {
		s.fatalf("got %q, want success and a warning", s.last.message)
	}
}

func TestRebuild_AfterDiskFree(t *testing.T) {
	s := newThrottled(t, "plain:1")
	s.world.Fill("m3")
	s.must("wait")
	s.killAtStart(freeM3)
	s.wantConfig("", adminapi.FollowerRate, declaredRate)
	other := diskScenario{s.fork(), t}
	other.wantUpToRepair()
	s.must("wait")
	if s.wantFreed(); len(s.world.RebuildSettings()) > 0 {
		s.fatalf("left %v", s.world.RebuildSettings())
	}
}
