package migration

import (
	"context"
	"net"
	"slices"
	"strings"
	"testing"

	"weir/provision/fleet"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/remote/remotetest"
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

// Formatting new controllers would make the brokers discard the cluster's metadata.
func TestPrepareClusterID_RefusesOnceABrokerIsInKRaftMode(t *testing.T) {
	m := migrationTo(t, kafka.Migrated)
	m.Roll.Disks = map[string]storage.Disk{}
	for name := range m.Roll.Brokers {
		m.Roll.Disks[name] = storage.Disk{Machine: remotetest.New(name).On(remotetest.Any(), remotetest.Stdout(kafkatest.ConfigLine("process.roles=broker\n")))}
	}
	if id, err := m.prepareClusterID(t.Context()); err == nil || !strings.Contains(err.Error(), "the controllers have lost their metadata") {
		t.Errorf("got %q and %v, want a refusal", id, err)
	}
}

// closingBrokers is a dialer whose peers close the connection after the first request.
type closingBrokers struct{}

func (closingBrokers) DialContext(context.Context, string, string) (net.Conn, error) {
	client, server := net.Pipe()
	go func() {
		defer server.Close()
		_, _ = server.Read(make([]byte, 1024))
	}()
	return client, nil
}

// A broker in ZooKeeper mode closes the connection on DescribeQuorum, which must not be mistaken for a stopped broker.
func TestAllInKRaft_BrokerThatClosesTheConnectionIsNotDown(t *testing.T) {
	m := migrationTo(t, kafka.Migrated)
	admin, err := cluster.NewAdmin(m.Spec.Bootstrap(), m.Roll.Admin.Version(), closingBrokers{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	m.Roll.Admin = admin
	if err := m.allInKRaft(t.Context()); err == nil || !strings.Contains(err.Error(), "cannot confirm that broker") {
		t.Errorf("got %v, want an error about a running broker", err)
	}
}
