package migration

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/client/registry"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/remote/remotetest"
	"weir/testenv/child"
)

// migrationTo returns a Migration of the article's cluster to phase p, which must be a phase that users can
// declare.
func migrationTo(t *testing.T, p kafka.Phase) Migration {
	t.Helper()
	s := kafkatest.InPhase(t, p)
	admin, err := cluster.NewAdmin(s.Bootstrap(), kafka.VersionOrDefault(s.Version).In(kafka.ZooKeeper), nil, registry.Registry{ZooKeeper: s.ZooKeeper, Chroot: s.Chroot})
	if err != nil {
		t.Fatal(err)
	}
	brokers := map[string]int32{}
	for _, b := range s.Brokers {
		brokers[b.Machine] = b.ID
	}
	return NewMigration(s, restartgate.Roll{Admin: admin, Brokers: brokers})
}

// Controllers that are not needed for a majority start after the first leader is elected.
func TestStartGates_Needed(t *testing.T) {
	for _, c := range []struct{ all, away, first int }{
		{1, 1, 1}, {2, 2, 2}, {3, 3, 2}, {5, 5, 3},
		{3, 2, 1}, {5, 3, 1},
		{3, 1, 1}, {5, 2, 2}, // a majority is running without a leader, so start all the others
	} {
		b := startGates{combined: combinedGates{controllers: restartgate.Roll{Brokers: map[string]int32{}}}}
		for i := range c.all {
			b.combined.controllers.Brokers[fmt.Sprint(i)] = int32(i)
		}
		if got := b.needed(c.away); got != c.first {
			t.Errorf("%d of %d controllers are away: %d start first, want %d", c.away, c.all, got, c.first)
		}
	}
}

// The remaining controllers start anyway if the first group elects no leader in time.
func TestStartGates_WaitForFirstElectionTimesOut(t *testing.T) {
	b := migrationTo(t, kafka.Migrated).newStartGates(nil)
	closed, err := cluster.NewAdmin([]string{"127.0.0.1:1"}, kafka.VersionOrDefault("3.9.2").In(kafka.KRaft), nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	b.combined.controllers.Admin = closed
	var starts []rollout.Start
	for _, name := range slices.Sorted(maps.Keys(b.combined.controllers.Brokers)) {
		starts = append(starts, rollout.Start{Machine: name})
	}
	held, err := b.MayStart(t.Context(), starts)
	if err != nil || !slices.Equal(held, []string{starts[2].Machine}) {
		t.Fatalf("held %v, %v; want the last of %v", held, err, starts)
	}
	if _, err := b.MayStart(t.Context(), starts[2:]); err == nil {
		t.Error("the last may start while none leads")
	}
	*b.held = b.held.Add(-firstElectionTimeout)
	if held, err := b.MayStart(t.Context(), starts[2:]); err != nil || len(held) > 0 {
		t.Errorf("none leads in time: held %v, %v", held, err)
	}
}

func TestSteps_ResumeFromCurrentPhase(t *testing.T) {
	registered := machineStatus{installed: true}
	awaiting := machineStatus{installed: true, copying: "true"}
	pending := machineStatus{installed: true, copying: "true", pending: true}
	copying := machineStatus{installed: true, controller: true, writes: true, holds: true, copying: "true"}
	migrated := machineStatus{installed: true, controller: true, writes: true, holds: true, roles: "broker"}
	severed := machineStatus{installed: true, controller: true, holds: true, roles: "broker"}
	doubled := machineStatus{installed: true, controller: true, holds: true, roles: "broker,controller"}
	combined := machineStatus{installed: true, roles: "broker,controller"}
	uncopied := errors.New("not yet")
	for _, c := range []struct {
		name  string
		to    kafka.Phase
		is    observation
		steps []string
		fails string
	}{
		{"no cluster", kafka.Migrated, observation{machineStatuses: machineStatuses{"m1": {}}, copyErr: uncopied}, nil, "no existing cluster to migrate"},
		{"not started", kafka.Migrated, observation{machineStatuses: machineStatuses{"m1": registered}, copyErr: uncopied}, []string{textAwait, textCopy, textMigrated}, ""},
		{"a broker is not configured for the controllers yet", kafka.Migrated, observation{machineStatuses: machineStatuses{"m1": registered, "m2": awaiting}, copyErr: uncopied}, []string{textAwait, textCopy, textMigrated}, ""},
		{"a broker was not restarted yet", kafka.Migrated, observation{machineStatuses: machineStatuses{"m1": awaiting, "m2": pending}, copyErr: uncopied}, []string{textAwait, textCopy, textMigrated}, ""},
		{"all brokers are configured for the controllers", kafka.Migrated, observation{machineStatuses: machineStatuses{"m1": awaiting}, copyErr: uncopied}, []string{textCopy, textMigrated}, ""},
		{"some controllers run", kafka.Migrated, observation{machineStatuses: machineStatuses{"m1": copying, "m2": awaiting}, hasLeader: true, copyErr: uncopied}, []string{textCopy, textMigrated}, ""},
		{"metadata copied", kafka.Migrated, observation{machineStatuses: machineStatuses{"m1": copying}, hasLeader: true}, []string{textMigrated}, ""},
		{"metadata copied, a controller not started", kafka.Migrated, observation{machineStatuses: machineStatuses{"m1": copying, "m2": awaiting}, hasLeader: true}, []string{textAgain, textMigrated}, ""},
		{"metadata copied, controllers down", kafka.Migrated, observation{machineStatuses: machineStatuses{"m1": copying, "m2": migrated}}, []string{textAgain, textMigrated}, ""},
		{"migrated, a controller down", kafka.Migrated, observation{machineStatuses: machineStatuses{"m1": migrated}, hasLeader: true}, []string{textMigrated}, ""},
		{"a rollback has released the controllers", kafka.Migrated, observation{machineStatuses: machineStatuses{"m1": copying, "m2": awaiting}, copyErr: uncopied}, []string{textDiscard, textCopy, textMigrated}, ""},
		{"a voter was lost before all had started", kafka.Migrated, observation{machineStatuses: machineStatuses{"m1": copying, "m2": {}}}, []string{textDiscard, textAwait, textCopy, textMigrated}, ""},
		{"a voter was lost, and a broker needs the controllers", kafka.Migrated, observation{machineStatuses: machineStatuses{"m1": migrated, "m2": {}}, inKRaft: true}, []string{textAgain, textMigrated}, ""},
		{"ZooKeeper unreachable", kafka.Migrated, observation{machineStatuses: machineStatuses{"m1": migrated, "m2": copying}, hasLeader: true, copyErr: uncopied}, nil, "not yet"},
		{"dual-write mode already ended", kafka.Migrated, observation{machineStatuses: machineStatuses{"m1": severed, "m2": migrated}, hasLeader: true}, nil, "cannot roll back to ZooKeeper"},

		{"rollback before the controllers start", kafka.InZooKeeper, observation{machineStatuses: machineStatuses{"m1": awaiting, "m2": registered}}, []string{textReturned}, ""},
		{"rollback during the copy", kafka.InZooKeeper, observation{machineStatuses: machineStatuses{"m1": copying, "m2": awaiting}, hasLeader: true}, []string{textRelease, textReturned}, ""},
		{"rollback from KRaft", kafka.InZooKeeper, observation{machineStatuses: machineStatuses{"m1": migrated}, hasLeader: true, inKRaft: true}, []string{textReturn, textRelease, textReturned}, ""},
		{"rollback from KRaft, controllers down", kafka.InZooKeeper, observation{machineStatuses: machineStatuses{"m1": migrated}, inKRaft: true}, []string{textAgain, textReturn, textRelease, textReturned}, ""},
		{"rollback, controllers already removed", kafka.InZooKeeper, observation{machineStatuses: machineStatuses{"m1": {installed: true, copying: "true"}, "m2": registered}}, []string{textReturned}, ""},
		{"rollback after dual-write mode ended", kafka.InZooKeeper, observation{machineStatuses: machineStatuses{"m1": severed}, hasLeader: true, inKRaft: true}, nil, "cannot roll back to ZooKeeper"},

		{"finalize from dual-write mode", kafka.InKRaft, observation{machineStatuses: machineStatuses{"m1": migrated}}, []string{textDouble, textKRaft}, ""},
		{"some controllers no longer write to ZooKeeper", kafka.InKRaft, observation{machineStatuses: machineStatuses{"m1": migrated, "m2": severed}}, []string{textDouble, textKRaft}, ""},
		{"some brokers are in combined mode", kafka.InKRaft, observation{machineStatuses: machineStatuses{"m1": doubled, "m2": severed}}, []string{textDouble, textKRaft}, ""},
		{"some temporary controllers are removed", kafka.InKRaft, observation{machineStatuses: machineStatuses{"m1": doubled, "m2": combined}}, []string{textKRaft}, ""},
		{"a KRaft cluster", kafka.InKRaft, observation{machineStatuses: machineStatuses{"m1": combined}}, nil, ""},
	} {
		m := migrationTo(t, c.to)
		lead := map[kafka.Phase]func() (all []string, err error){
			kafka.Migrated:    func() ([]string, error) { s, err := m.forwardSteps(c.is); return namesOf(s), err },
			kafka.InZooKeeper: func() ([]string, error) { s, err := m.rollbackSteps(c.is); return namesOf(s), err },
			kafka.InKRaft:     func() ([]string, error) { s, err := m.finalizeSteps(c.is.machineStatuses); return namesOf(s), err },
		}[c.to]
		got, err := lead()
		if !slices.Equal(got, c.steps) || (err != nil) != (c.fails != "") || err != nil && !strings.Contains(err.Error(), c.fails) {
			t.Errorf("%s:\ngot  %q, %v\nwant %q, %q", c.name, got, err, c.steps, c.fails)
		}
	}
}

// A broker-only node must know the combined-mode brokers before the migration controllers leave.
func TestFinalize_RedirectsBrokerOnlyNodes(t *testing.T) {
	m := migrationTo(t, kafka.InKRaft)
	m.Spec.Voters = []string{"m1", "m2"}
	migrated := machineStatus{installed: true, controller: true, writes: true, holds: true, roles: "broker"}
	doubled := migrated
	doubled.roles = "broker,controller"
	for _, c := range []struct {
		name           string
		voter          machineStatus
		moved, pending bool
		want           []string
	}{
		{"not started", migrated, false, false, []string{textDouble + " m1 m2", textRedirect + " m3", textKRaft}},
		{"the voters are done", doubled, false, false, []string{textRedirect + " m3", textKRaft}},
		{"killed before the restart", doubled, true, true, []string{textRedirect + " m3", textKRaft}},
		{"all have restarted", doubled, true, false, []string{textKRaft}},
	} {
		other := machineStatus{installed: true, roles: "broker", brokerOnly: true, moved: c.moved, pending: c.pending}
		steps, err := m.finalizeSteps(machineStatuses{"m1": c.voter, "m2": c.voter, "m3": other})
		var got []string
		for _, s := range steps {
			got = append(got, strings.Join(append([]string{s.Text}, slices.Sorted(maps.Keys(s.States))...), " "))
		}
		if err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q and %v, want %q", c.name, got, err, c.want)
		}
	}
}

// During a migration, the brokers have no TLS listener in common.
func TestFinalize_RejectsTLSDuringMigration(t *testing.T) {
	m := migrationTo(t, kafka.InKRaft)
	m.Spec.TLS = &kafka.TLS{}
	if _, err := m.finalizeSteps(machineStatuses{"m1": {installed: true, controller: true, writes: true, holds: true, roles: "broker"}}); err == nil || !strings.Contains(err.Error(), "remove kafka.tls from the stack file") {
		t.Errorf("got %v, want it refused until then", err)
	}
	if steps, err := m.finalizeSteps(machineStatuses{"m1": {installed: true, roles: "broker,controller"}}); err != nil || len(steps) > 0 {
		t.Errorf("a cluster of KRaft: got %v, %v", steps, err)
	}
}

func TestMayBeNew_RefusesOnlyMigration(t *testing.T) {
	for phase, want := range map[kafka.Phase]error{kafka.InZooKeeper: nil, kafka.Migrated: errNothingToMigrate, kafka.InKRaft: nil} {
		if err := migrationTo(t, phase).MayBeNew(); !errors.Is(err, want) {
			t.Errorf("phase %v: got %v, want %v", phase, err, want)
		}
	}
}

// Without a state, only the machines show that a migration is unfinished.
func TestCheckConfirmed_RefusesUpgradeBeforeFinalization(t *testing.T) {
	m := migrationTo(t, kafka.InKRaft)
	m.Spec.Version, m.ConfirmIrreversible, m.Roll.Disks = "4.0.2", true, map[string]storage.Disk{}
	for name := range m.Roll.Brokers {
		m.Roll.Disks[name] = storage.Disk{Machine: remotetest.New(name).On(remotetest.Any(), remotetest.Stdout(kafkatest.ConfigLine("process.roles=broker\nzookeeper.metadata.migration.enable=true\n")))}
	}
	if err := m.CheckConfirmed(t.Context()); err == nil || !strings.Contains(err.Error(), "has not been finalized") {
		t.Errorf("got %v, want a refusal", err)
	}
}

// A machine that has no broker yet would get one that can no longer be migrated to KRaft.
func TestFinalize_RequiresAllBrokersInstalled(t *testing.T) {
	m := migrationTo(t, kafka.InKRaft)
	migrated := machineStatus{installed: true, controller: true, writes: true, holds: true, roles: "broker"}
	combined := machineStatus{installed: true, roles: "broker,controller"}
	for _, c := range []struct {
		name  string
		is    machineStatuses
		fails string
	}{
		{"a machine is new", machineStatuses{"m1": migrated, "m2": migrated}, "some machines do not have a broker installed yet"},
		{"a machine is empty", machineStatuses{"m1": migrated, "m2": migrated, "m3": {}}, "some machines do not have a broker installed yet"},
		{"a KRaft cluster grows", machineStatuses{"m1": combined}, ""},
	} {
		if err := m.mayFinish(t.Context(), c.is); (err != nil) != (c.fails != "") || err != nil && !strings.Contains(err.Error(), c.fails) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.fails)
		}
	}
}

// The cluster is already in KRaft mode and only a broker is down, so the error must not suggest restoring the
// zookeeper section.
func TestFinalize_FailsWhileBrokerIsDown(t *testing.T) {
	port := child.Port(t)
	admin, err := cluster.NewAdmin(nil, kafka.VersionOrDefault(kafka.DefaultVersion).In(kafka.ZooKeeper), nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	m := Migration{
		Spec: kafka.Spec{Brokers: []kafka.Broker{{ID: 4, Machine: "m1", Address: "127.0.0.1"}}, Listeners: []kafka.Listener{{Name: "PLAINTEXT", Protocol: kafka.Plaintext, Port: port}}},
		Roll: restartgate.Roll{Admin: admin},
	}
	err = m.mayFinish(t.Context(), machineStatuses{"m1": {installed: true, controller: true, writes: true, holds: true, roles: "broker"}})
	if err == nil || !strings.HasPrefix(err.Error(), "broker 4 on m1 is unreachable") || !strings.Contains(err.Error(), "start "+kafka.Unit+" on that machine") {
		t.Errorf("got %v, want the broker that is away, and what to start", err)
	}
}

func TestStatus_DetectsPhaseFromFiles(t *testing.T) {
	runner := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{Name: "m1"}))
	const copying, writes = "zookeeper.metadata.migration.enable=true\n", "process.roles=controller\nzookeeper.metadata.migration.enable=true\n"
	for _, c := range []struct {
		files []string
		want  kafka.Phase
	}{
		{nil, kafka.InZooKeeper},
		{[]string{"server.properties broker.id=0\n"}, kafka.InZooKeeper},
		{[]string{"server.properties " + copying}, kafka.Awaiting},
		{[]string{"server.properties " + copying, "controller.properties " + writes}, kafka.Copying},
		{[]string{"server.properties process.roles=broker\n", "controller.properties " + writes}, kafka.Migrated},
		{[]string{"server.properties process.roles=broker\n", "controller.properties process.roles=controller\n"}, kafka.Severed},
		{[]string{"server.properties process.roles=broker,controller\n", "controller.properties process.roles=controller\n"}, kafka.Doubled},
		{[]string{"server.properties process.roles=broker,controller\n"}, kafka.InKRaft},
	} {
		dir := filepath.Join(t.TempDir(), "it's")
		kafkatest.Write(t, dir, append(c.files, "data/__cluster_metadata-0/0.log x")...)
		m := migrationTo(t, kafka.Migrated)
		m.Spec.Layout.ConfigDir = dir
		m.Roll.Disks = map[string]storage.Disk{"m1": {Machine: runner, Dir: dir + "/data", Config: dir + "/server.properties"}}
		m.Roll.Brokers = map[string]int32{"m1": 1}
		all, err := m.statuses(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if got := all["m1"]; got.phase() != c.want || !got.stale || got.installed != (len(c.files) > 0) {
			t.Errorf("%q: got %+v, %s; want %s", c.files, got, got.phase(), c.want)
		}
	}
}

func TestRelease_DowngradesMetaProperties(t *testing.T) {
	const (
		formatted = "cluster.id=c\nnode.id=2\ndirectory.id=d\nversion=1\n"
		want      = "cluster.id=c\nbroker.id=2\ndirectory.id=d\nversion=0\n"
	)
	dir, m := filepath.Join(t.TempDir(), "it's"), migrationTo(t, kafka.InZooKeeper)
	kafkatest.Write(t, dir, "new/meta.properties "+formatted, "old/meta.properties "+want)
	runner := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{Name: "m1"}))
	m.Roll.Disks = map[string]storage.Disk{"m1": storage.BrokerDisk(runner, "", []string{dir + "/missing", dir + "/new", dir + "/old"})}
	if err := m.run(t.Context(), "m1", "downgrade", m.downgradeScriptFor("m1")); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"new", "old"} {
		if got, err := os.ReadFile(filepath.Join(dir, name, "meta.properties")); err != nil || string(got) != want {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, want)
		}
	}
}

func namesOf(steps []fleet.Step) (all []string) {
	for _, s := range steps {
		all = append(all, s.Text)
	}
	return all
}
