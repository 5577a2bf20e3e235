package migration

import (
	"slices"
	"testing"

	"weir/provision/fleet"
	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/procedure/restartgate"
)

func TestGates_LostDepartingControllerDoesNotBlockRestart(t *testing.T) {
	a, removed := kafkatest.Quorum(t, 3003, 3001, 3002, 3003)
	s := kafkatest.InPhase(t, kafka.Migrated)
	s.Brokers = s.Brokers[:2]
	s.Brokers[0].ID, s.Brokers[1].ID = 1, 2
	m := NewMigration(s, restartgate.Roll{Admin: a, Brokers: map[string]int32{"m1": 1, "m2": 2}, Leaving: map[string]restartgate.DepartingBroker{"m3": {ID: 3}}})
	m.controllers.Mode = restartgate.FixedVoters // skip inspecting the directories
	if err := fleet.MayStop(t.Context(), m.newCombinedGates(nil, nil), "m1"); err != nil || !slices.Equal(*removed, []int32{3003}) {
		t.Errorf("got %v, and that %v lost their votes; want an open gate, and 3003", err, *removed)
	}
}
