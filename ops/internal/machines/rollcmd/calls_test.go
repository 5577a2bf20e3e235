package rollcmd

import (
	"context"
	"maps"
	"slices"
	"testing"
	"time"

	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/network/networktest"
	"weir/provision/remote"
	"weir/testenv/golden"
)

// fakeBrokers starts a fake cluster, and returns a session with it and the gates of its brokers.
func fakeBrokers(t *testing.T, fake *kafkatest.Fake) (*opsconn.Session, *Brokers) {
	t.Helper()
	admin := fake.Start(t, kafka.VersionOrDefault(fake.Running.Version).In(kafka.KRaft))
	spec := fake.Running
	k := &inventory.Kafka{Version: spec.Version, Unit: kafka.Unit, Brokers: map[string]int32{}}
	addresses := map[string]string{}
	for _, b := range spec.Brokers {
		k.Brokers[b.Machine], addresses[b.Machine] = b.ID, b.Address
	}
	gates := restartgate.Roll{Admin: admin, Brokers: k.Brokers, Disks: map[string]storage.Disk{}}
	for name := range k.Brokers {
		gates.Disks[name] = storage.Disk{Machine: fake.Machine(name), Dir: fake.Running.Layout.DataDir, Config: fake.Running.ConfigFile()}
	}
	if spec.HasDedicated() {
		gates.Mode, gates.Controllers = restartgate.FixedControllers, map[string]int32{}
		k.Controllers = &inventory.Controllers{Members: gates.Controllers, Port: spec.ControllerPort, Unit: kafka.ControllerUnit, DataDir: spec.ControllerLayout().DataDir}
	}
	for _, c := range spec.Controllers {
		gates.Controllers[c.Machine], addresses[c.Machine] = c.ID, c.Address
	}
	c := inventory.Cluster{Name: "test", Kafka: k}
	for _, name := range slices.Sorted(maps.Keys(addresses)) {
		c.Machines = append(c.Machines, inventory.Machine{Name: name, Address: addresses[name], Host: remote.Host{Name: name}})
	}
	s, err := opsconn.Open(t.Context(), c, opsconn.Options{
		Network: networktest.New(t),
		Direct:  fake,
		Connect: func(_ context.Context, h remote.Host) (opsconn.Connection, error) {
			return struct {
				remote.Runner
				remote.Dialer
			}{fake.Machine(h.Name), fake}, nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s, &Brokers{gates, s}
}

// The golden files show which requests and scripts each check consists of. A line that disappears from them is a
// check that no longer runs. Only the actions that a plan describes may change anything.
func TestGates_Calls(t *testing.T) {
	for _, c := range []struct {
		name    string
		cluster *kafkatest.Fake
		options Options
	}{
		{"roll", &kafkatest.Fake{Running: kafkatest.Combined("4.4.0")}, Options{}},
		{"roll-broker-down", &kafkatest.Fake{Running: kafkatest.Combined("4.4.0"), Down: []string{"m3"}}, Options{}},
		{"roll-controllers", &kafkatest.Fake{Running: kafkatest.Dedicated()}, Options{Controllers: true}},
		{"roll-controller-down", &kafkatest.Fake{Running: kafkatest.Dedicated(), Down: []string{"m5"}}, Options{Only: []string{"m4", "m5"}}},
		{"reboot", &kafkatest.Fake{Running: kafkatest.Dedicated()}, Options{Reboot: true}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, brokers := fakeBrokers(t, c.cluster)
			p, err := Prepare(t.Context(), s, brokers, c.options, History{}, time.Now())
			if err != nil {
				t.Fatal(err)
			}
			for _, part := range p.Parts {
				c.cluster.Section(part.Component)
				c.cluster.Restart(t.Context(), part.guard, part.pending()...)
			}
			if changes := c.cluster.Unplanned(); len(changes) > 0 {
				t.Errorf("got changes outside of the described actions: %q", changes)
			}
			golden.Compare(t, "calls/"+c.name, c.cluster.String())
		})
	}
}
