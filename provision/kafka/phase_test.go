package kafka_test

import (
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/configdef"
	"weir/provision/kafka/kafkatest"
	"weir/provision/machine"
	"weir/provision/machine/properties"
	"weir/testenv/golden"
)

func TestStateIn_FilesPerPhase(t *testing.T) {
	s := kafkatest.InPhase(t, kafka.Migrated)
	for _, c := range []struct {
		phase kafka.Phase
		file  string
	}{
		{kafka.Copying, "server.properties"}, {kafka.Migrated, "server.properties"}, {kafka.Doubled, "server.properties"},
		{kafka.Migrated, "controller.properties"}, {kafka.Severed, "controller.properties"}, {kafka.Migrated, kafka.ControllerUnit}, {kafka.Migrated, kafka.Unit},
	} {
		state := s.StateIn(c.phase, s.Brokers[1])
		text := kafkatest.File(t, state, c.file).Content
		name := map[kafka.Phase]string{kafka.Copying: "copying", kafka.Migrated: "migrated", kafka.Severed: "severed", kafka.Doubled: "doubled"}[c.phase]
		golden.Compare(t, "migration/"+name+"-"+c.file, text)
		if !strings.HasSuffix(c.file, ".properties") {
			continue
		}
		given, err := properties.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		for key := range given {
			if !configdef.Of("3.9.2").Defines(configdef.Broker, key) {
				t.Errorf("%s, %s: Kafka does not know %s", name, c.file, key)
			}
		}
	}
}

// A cluster can stay mid-migration for weeks, so upgrading weir must not restart anything.
func TestMigration_OnlyUserSessionSettingsTriggerRestart(t *testing.T) {
	spec := kafkatest.InPhase(t, kafka.Migrated)
	state := func(config map[string]string) machine.State {
		s := spec
		s.Config = config
		return s.StateIn(s.Phase(), s.Brokers[0])
	}
	old := state(nil)
	for i, f := range old.Files {
		for _, key := range []string{"broker.heartbeat.interval.ms", "broker.session.timeout.ms", "replica.fetch.backoff.ms"} {
			_, line, _ := strings.Cut(f.Content, "\n"+key)
			line, _, _ = strings.Cut(line, "\n")
			old.Files[i].Content = strings.Replace(old.Files[i].Content, "\n"+key+line, "", 1)
		}
	}
	slower := map[string]string{"broker.session.timeout.ms": "12000"}
	end := kafkatest.InPhase(t, kafka.InKRaft)
	set := end
	set.Config = map[string]string{"replica.fetch.backoff.ms": "150"}
	for _, c := range []struct {
		name      string
		was, want machine.State
		restarts  int
	}{
		{"upgrade from a release without these settings", old, state(nil), 0},
		{"user sets an override", state(nil), state(slower), 2},
		{"user removes the override", state(slower), state(nil), 2},
		{"switch to combined mode keeps the temporary controllers running", state(nil), end.StateIn(kafka.Doubled, end.Brokers[0]), 1},
		{"last phase", end.StateIn(kafka.Doubled, end.Brokers[0]), end.StateIn(kafka.InKRaft, end.Brokers[0]), 0},
		{"user sets the value used during the migration", end.StateIn(kafka.InKRaft, end.Brokers[0]), set.StateIn(kafka.InKRaft, set.Brokers[0]), 1},
	} {
		if got := restarted(c.was, c.want); len(got) != c.restarts {
			t.Errorf("%s: restarts %v, want %d services", c.name, got, c.restarts)
		}
	}
}

// A cluster that is not migrating must get the same files as before migration support was added.
func TestStateIn_FirstAndLastPhaseMatchStates(t *testing.T) {
	for _, p := range []kafka.Phase{kafka.InZooKeeper, kafka.InKRaft} {
		s := kafkatest.InPhase(t, p)
		states, err := kafka.States(s)
		if err != nil {
			t.Fatal(err)
		}
		got, want := s.StateIn(p, s.Brokers[0]), states[s.Brokers[0].Machine]
		if moves := machine.Diff("m1", got, machine.Observed{}); len(got.Services) != 1 || len(moves.Steps) != len(machine.Diff("m1", want, machine.Observed{}).Steps) {
			t.Errorf("%s: got %+v, want %+v", p, got, want)
		}
		for i, f := range got.Files {
			if f.Content != want.Files[i].Content {
				t.Errorf("%s: %s differs:\n%s\nwant\n%s", p, f.Path, f.Content, want.Files[i].Content)
			}
		}
	}
}

func TestStateIn_AuthorizerMatchesMode(t *testing.T) {
	const aclAuthorizer, standardAuthorizer = "kafka.security.authorizer.AclAuthorizer", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
	s := kafkatest.InPhase(t, kafka.Migrated)
	s.Config = map[string]string{"authorizer.class.name": aclAuthorizer}
	of := func(p kafka.Phase, name string) string {
		lines, err := properties.Parse(kafkatest.File(t, s.StateIn(p, s.Brokers[0]), name).Content)
		if err != nil {
			t.Fatal(err)
		}
		return lines["authorizer.class.name"]
	}
	for p, want := range map[kafka.Phase]string{kafka.InZooKeeper: aclAuthorizer, kafka.Copying: aclAuthorizer, kafka.Migrated: standardAuthorizer, kafka.Severed: standardAuthorizer} {
		if got := of(p, "server.properties"); got != want {
			t.Errorf("%s: got %s, want %s", p, got, want)
		}
	}
	if got := of(kafka.Copying, "controller.properties"); got != standardAuthorizer {
		t.Errorf("a controller has %s, want %s", got, standardAuthorizer)
	}
}

// restarted returns the units that restart when a machine goes from state was to state want.
func restarted(was, want machine.State) (units []string) {
	is := machine.Observed{
		Files: map[string]machine.ObservedFile{}, Services: map[string]machine.ObservedService{},
		Releases: map[string]machine.ObservedRelease{}, Links: map[string]string{},
	}
	for _, f := range was.Files {
		is.Files[f.Path] = machine.ObservedFile{Entry: machine.Entry{Kind: "regular file", Owner: f.Owner, Group: f.Group, Mode: f.Mode}, SHA256: machine.Digest(f.Content), Content: f.Content, Known: true}
	}
	for _, r := range was.Releases {
		is.Releases[r.Dir()], is.Links[r.Link()] = machine.ObservedRelease{Digest: r.Digest}, r.Dir()
	}
	for _, v := range was.Services {
		is.Services[v.Unit] = machine.ObservedService{Load: "loaded", Active: "active", Sub: "running", Enabled: true, MainPID: 7}
	}
	for _, step := range machine.Diff(want.Machine, want, is).Steps {
		if step.Action == machine.Restart {
			units = append(units, step.Target)
		}
	}
	return units
}
