package roles

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/procedure/quorum"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

func TestSteps_Refusals(t *testing.T) {
	version := func(s kafka.Spec, name string) kafka.Spec {
		s.Version, s.Release.Version = name, name
		return s
	}
	combined, dedicated := layout(3, "", ""), layout(3, "", "456")
	for _, c := range []struct {
		name     string
		from, to kafka.Spec
		change   func(*Change, *kafkatest.Fake)
		// want is part of the error, or empty if the change is allowed.
		want string
	}{
		{name: "supported", from: combined, to: dedicated},
		{name: "promotion on Kafka 3.9", from: version(layout(4, "123", ""), "3.9.2"), to: version(layout(4, "", ""), "3.9.2")},
		{name: "demotion on Kafka 3.9", from: version(layout(4, "", ""), "3.9.2"), to: version(layout(4, "123", ""), "3.9.2"), want: "with Kafka 3.9.2"},
		{name: "static quorum", from: combined, to: dedicated, change: func(_ *Change, f *kafkatest.Fake) { f.Levels = nil }, want: "requires kraft.version 1"},
		{name: "with an upgrade", from: version(combined, "4.3.2"), to: dedicated, want: "and change kafka.version in the same run"},
		{name: "with a removed broker", from: layout(4, "", ""), to: layout(3, "", "567"), want: "and remove brokers in the same run",
			change: func(c *Change, _ *kafkatest.Fake) {
				c.Roll.Leaving = map[string]restartgate.DepartingBroker{"m4": {ID: 4}}
			}},
		{name: "only voter", from: layout(3, "1", ""), to: layout(3, "", "1"), want: "cannot replace the only controller"},
		{name: "stopped cluster whose state was lost", from: combined, to: dedicated, want: "cannot change the roles on m1, m2, m3 without an active controller",
			change: func(c *Change, f *kafkatest.Fake) { c.Previous, f.Down = nil, []string{"m1", "m2", "m3"} }},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			change, fake := changeTo(c.to), &kafkatest.Fake{Running: c.from, Levels: map[string]int16{kafka.KRaftVersion: 1}}
			change.Previous, change.Roll.Disks = []kafka.Spec{c.from}, map[string]storage.Disk{}
			if c.change != nil {
				c.change(&change, fake)
			}
			change.Roll.Admin = fake.Start(t, kafka.VersionOrDefault(c.to.Version).In(kafka.KRaft))
			for _, n := range c.to.Nodes() {
				change.Roll.Disks[n.Machine] = storage.Disk{Machine: fake.Machine(n.Machine), Config: c.to.ConfigFile()}
			}
			ctx := t.Context()
			if len(fake.Down) > 0 {
				ctx = timeout.With(ctx, 0.01)
			}
			steps, err := change.Steps(ctx, nil)
			if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) || err == nil && len(steps) == 0 {
				t.Errorf("got %d steps and %v, want %q", len(steps), err, c.want)
			}
		})
	}
}

func TestSteps_DemotesVoterWhoseFilesCannotBeRead(t *testing.T) {
	change := changeTo(layout(4, "123", ""))
	fake := &kafkatest.Fake{Running: layout(4, "", ""), Levels: map[string]int16{kafka.KRaftVersion: 1}}
	change.Roll.Admin, change.Roll.Disks = fake.Start(t, kafka.VersionOrDefault("4.4.0").In(kafka.KRaft)), map[string]storage.Disk{}
	for _, n := range change.Spec.Nodes() {
		change.Roll.Disks[n.Machine] = storage.Disk{Machine: fake.Machine(n.Machine), Config: change.Spec.ConfigFile()}
	}
	change.Roll.Disks["m4"] = storage.Disk{Machine: disconnected{}}
	steps, err := change.Steps(t.Context(), nil)
	if want := "remove the former controllers from the quorum: node 4"; err != nil || len(steps) == 0 || steps[len(steps)-1].Text != want {
		t.Errorf("got %+v and %v, want the last step %q", steps, err, want)
	}
}

// disconnected is a machine on which every script fails.
type disconnected struct{ remote.Runner }

func (disconnected) Machine() string { return "m4" }

func (disconnected) Run(context.Context, remote.Script) (remote.Result, error) {
	return remote.Result{}, io.ErrUnexpectedEOF
}

func TestRetire_KeepsAMajority(t *testing.T) {
	for _, c := range []struct {
		name    string
		lagging int32
		want    []int32
	}{
		{"the leader goes last", 0, []int32{3002, 3003, 3001}},
		{"a lagging voter goes first", 3003, []int32{3003, 3002, 3001}},
		{"nothing is removed while a new voter lags", 2, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			change, ctx := changeTo(layout(2, "", "")), t.Context()
			if c.want == nil {
				ctx = timeout.With(ctx, 0.005)
			}
			admin, removed := kafkatest.Quorum(t, c.lagging, 3001, 3002, 3003, 1, 2)
			change.Roll.Admin = admin
			if err := change.retire(ctx); (err == nil) != (c.want != nil) || !slices.Equal(*removed, c.want) {
				t.Errorf("removed %v with %v, want %v", *removed, err, c.want)
			}
		})
	}
}

func TestExecute_RefusesRemovalThatTheOthersCannotCommit(t *testing.T) {
	change := changeTo(layout(2, "", ""))
	admin, removed := kafkatest.Quorum(t, 3003, 3001, 3002, 3003)
	change.Roll.Admin = admin
	if err := change.execute(t.Context(), quorum.Goal{Release: []int32{3001}}); err == nil || len(*removed) > 0 {
		t.Errorf("removed %v with %v, want a refusal", *removed, err)
	}
}
