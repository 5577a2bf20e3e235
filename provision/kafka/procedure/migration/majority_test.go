package migration

import (
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/procedure/restartgate"
)

// The brokers are still in ZooKeeper mode, so their own gate does not see the quorum.
func TestStartGates_KeepMajorityOfRunningControllers(t *testing.T) {
	s := kafkatest.InPhase(t, kafka.Migrated)
	fake := &kafkatest.Fake{Running: s, Down: []string{"m3"}}
	roll := restartgate.Roll{Admin: fake.Start(t, kafka.VersionOrDefault(s.Version).In(kafka.ZooKeeper)), Brokers: map[string]int32{}}
	for _, b := range s.Brokers {
		roll.Brokers[b.Machine] = b.ID
	}
	g := NewMigration(s, roll).newStartGates(nil)
	if err := g.CanStop(t.Context(), "m2"); err == nil || !strings.Contains(err.Error(), "only 1 of the other voters") {
		t.Errorf("got %v for a voter that the majority needs", err)
	}
	if err := g.CanStop(t.Context(), "m3"); err != nil {
		t.Errorf("got %v for the voter that is down", err)
	}
}
