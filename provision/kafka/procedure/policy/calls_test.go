package policy

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"weir/provision/fleet"
	"weir/provision/kafka"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/procedure/encryption"
	"weir/provision/kafka/procedure/internal/roles"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/machine"
	"weir/testenv/golden"
)

// scenario is a change to a fake cluster.
type scenario struct {
	name    string
	want    kafka.Spec
	cluster *kafkatest.Fake
	leaving map[string]restartgate.DepartingBroker
	// start and restart list the machines for which the gates are called. unreachable, if set, lists the
	// machines that the change skips.
	start, restart, unreachable []string
	// withRoles adds the steps that change roles.
	withRoles bool
}

func scenarios(t *testing.T) []scenario {
	const (
		inZooKeeper = "zookeeper.connect=zk\n"
		migrated    = "process.roles=broker\n"
		writes      = "zookeeper.metadata.migration.enable=true\n"
	)
	all, m1, m3 := []string{"m1", "m2", "m3"}, []string{"m1"}, []string{"m3"}
	combined, dedicated := kafkatest.Combined("4.4.0"), kafkatest.Dedicated()
	two, four, five := combined, combined, combined
	two.Brokers, four.Brokers = combined.Brokers[:2], append(combined.Brokers[:3:3], kafka.Broker{Machine: "m4", ID: 9, Address: "192.168.1.4"})
	five.Brokers = append(four.Brokers[:4:4], kafka.Broker{Machine: "m5", ID: 11, Address: "192.168.1.5"})
	encrypted := kafkatest.SecuredDedicated("ca")
	encrypted.Security, encrypted.ControllerPort = nil, 0
	phase := func(p kafka.Phase) kafka.Spec { return kafkatest.InPhase(t, p) }
	znodes := func(controller string) map[string]string {
		all := map[string]string{"/kafka/controller": controller, "/kafka/migration": `{"kraft_metadata_offset":1}`, "/kafka/brokers/ids": ""}
		for _, b := range combined.Brokers {
			all[fmt.Sprint("/kafka/brokers/ids/", b.ID)] = "{}"
		}
		return all
	}
	dynamic := map[string]int16{kafka.KRaftVersion: 1}
	notCopied, copied := znodes(`{"brokerid":1}`), znodes(`{"brokerid":3000,"kraftControllerEpoch":1}`)
	return []scenario{
		{name: "first-install", want: combined, cluster: &kafkatest.Fake{Running: combined, Down: all, Empty: all}, start: all},
		{name: "rolling-restart", want: combined, cluster: &kafkatest.Fake{Running: combined}, start: m3, restart: all},
		{name: "rolling-restart-zookeeper", want: phase(kafka.InZooKeeper), cluster: &kafkatest.Fake{Running: phase(kafka.InZooKeeper), BrokerFile: inZooKeeper}, start: m3, restart: all},
		{name: "broker-down", want: four, cluster: &kafkatest.Fake{Running: four, Down: []string{"m4"}}, start: m3, restart: m1, unreachable: []string{"m4"}},
		{name: "broker-down-tolerated", want: five, cluster: &kafkatest.Fake{Running: five, Down: []string{"m5"}}, start: m3, restart: m1, unreachable: []string{"m5"}},
		{name: "offline-partition", want: combined, cluster: &kafkatest.Fake{Running: combined, Offline: true}, restart: m1},
		{name: "add-machine", want: combined, cluster: &kafkatest.Fake{Running: two, Empty: m3}, start: m3, restart: m1},
		{name: "remove-machine", want: combined, cluster: &kafkatest.Fake{Running: four}, leaving: map[string]restartgate.DepartingBroker{"m4": {ID: 9}}, start: m3, restart: []string{"m1", "m4"}},
		{name: "dedicated", want: dedicated, cluster: &kafkatest.Fake{Running: dedicated}, start: m3, restart: []string{"m1", "m2", "m4"}, unreachable: []string{"m5"}},
		{name: "enable-authentication", want: kafkatest.Secured("ca"), cluster: &kafkatest.Fake{Running: kafkatest.Encrypted("ca")}, start: m3, restart: m1, unreachable: m3},
		{name: "enable-authentication-dedicated", want: kafkatest.SecuredDedicated("ca"), cluster: &kafkatest.Fake{Running: encrypted}, start: m3, restart: m1},
		{name: "to-dedicated", want: dedicated, cluster: &kafkatest.Fake{Running: combined, Levels: dynamic}, start: []string{"m4"}, restart: m1, unreachable: m3, withRoles: true},
		{name: "unchanged-roles", want: combined, cluster: &kafkatest.Fake{Running: combined, Levels: dynamic}, start: m3, restart: m1, withRoles: true},
		{name: "roles-with-authentication", want: kafkatest.SecuredDedicated("ca"), cluster: &kafkatest.Fake{Running: kafkatest.Encrypted("ca"), Levels: dynamic}, start: m3, withRoles: true},
		{name: "migration-begin", want: phase(kafka.Migrated), cluster: &kafkatest.Fake{Running: phase(kafka.Migrated), BrokerFile: inZooKeeper, Znodes: notCopied}, start: m3, restart: m1},
		{name: "migration-resume", want: phase(kafka.Migrated), cluster: &kafkatest.Fake{Running: phase(kafka.Migrated), BrokerFile: inZooKeeper, Znodes: copied}, start: m3, restart: m1},
		{name: "migration-rollback", want: phase(kafka.InZooKeeper), cluster: &kafkatest.Fake{Running: phase(kafka.Migrated), BrokerFile: migrated, ControllerFile: writes, Znodes: copied}, start: m3, restart: m1},
		{name: "migration-finalize", want: phase(kafka.InKRaft), cluster: &kafkatest.Fake{Running: phase(kafka.Migrated), BrokerFile: migrated, ControllerFile: writes}, start: m3, restart: m1},
	}
}

// roll starts the cluster and returns the brokers' gates.
func (c scenario) roll(t *testing.T) restartgate.Roll {
	s := c.want.WithDefaults()
	mode := s.Mode
	if s.Phase() == kafka.Migrated {
		mode = kafka.ZooKeeper
	}
	roll := restartgate.Roll{
		Admin: c.cluster.Start(t, kafka.VersionOrDefault(s.Version).In(mode)), Mode: restartgate.ModeFor(s), Brokers: map[string]int32{}, Leaving: c.leaving,
		Formatting: storage.Formatting{Formats: storage.Formats(s), Random: rand.NewChaCha8([32]byte{})},
		Settings:   restartgate.Settings{Dynamic: map[int32]map[string]string{s.Brokers[0].ID: {kafka.MinISRKey: "1"}}},
	}
	roll.Disks = map[string]storage.Disk{}
	for _, name := range []string{"m1", "m2", "m3", "m4", "m5"} {
		roll.Disks[name] = storage.Disk{Machine: c.cluster.Machine(name), Dir: c.cluster.Running.Layout.DataDir, Config: c.cluster.Running.ConfigFile()}
	}
	for _, b := range s.Brokers {
		roll.Brokers[b.Machine] = b.ID
	}
	return roll
}

// guard starts the cluster and returns the guard for the change.
func (c scenario) guard(t *testing.T) fleet.Guard {
	s, roll := c.want.WithDefaults(), c.roll(t)
	g, confirmed, ifNew := Change{Declaration: kafka.Declaration{Spec: s}}.declaredGuard(roll, map[string]restartgate.DepartingBroker{}, encryption.Encryption{Spec: s})
	if confirmed != nil {
		c.cluster.Section("migration")
		c.cluster.Returned("Confirmed", confirmed(t.Context()))
		c.cluster.Returned("IfNew", ifNew)
	}
	if c.withRoles {
		return WithRoles(g, roles.Change{Spec: s, Roll: roll})
	}
	return g
}

// record calls every method of the guard, and then the gates of each step.
func (c scenario) record(ctx context.Context, title string, g fleet.Guard) {
	trace := &c.cluster.Trace
	trace.Section(title)
	trace.Returned("MayLeave", g.MayLeave(ctx, nil, c.restart))
	final, err := g.FinalSteps(ctx, nil)
	trace.Returned("FinalSteps", err, final)
	steps, err := g.Steps(ctx)
	trace.Returned("Steps", err, len(steps))
	trace.Step(ctx, g, c.start, c.restart)
	for _, s := range steps {
		if trace.Section("step: " + s.Text); s.Do == nil {
			trace.Step(ctx, s.Gates, c.start, c.restart)
		}
	}
}

// The golden files show which requests and scripts each check consists of. A line that disappears from them is a
// check that no longer runs. Only the actions that a plan describes may change anything.
func TestGuard_Calls(t *testing.T) {
	for _, c := range scenarios(t) {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			g := c.guard(t)
			c.record(t.Context(), "guard", g)
			if len(c.unreachable) > 0 {
				plans := map[string]machine.Plan{"m1": restarting()}
				partial, deferred := g.Without(t.Context(), c.unreachable, plans)
				c.cluster.Returned("Without", nil, deferred)
				c.record(t.Context(), "without "+strings.Join(c.unreachable, ", "), partial)
			}
			if changes := c.cluster.Unplanned(); len(changes) > 0 {
				t.Errorf("got changes outside of the described actions: %q", changes)
			}
			golden.Compare(t, "calls/"+c.name, c.cluster.String())
		})
	}
}

// restarting returns a plan that restarts a running broker.
func restarting() machine.Plan {
	const file = "/etc/weir/server.properties"
	want := machine.State{Files: []machine.File{{Path: file, Content: "new"}}, Services: []machine.Service{{Unit: kafka.Unit, Watches: []string{file}}}}
	return machine.Diff("m1", want, machine.Observed{Services: map[string]machine.ObservedService{kafka.Unit: {Load: "loaded", Active: "active", Sub: "running"}}})
}
