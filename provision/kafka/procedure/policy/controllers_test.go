package policy

import (
	"fmt"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
	"weir/provision/message/hint"
)

func TestCheckControllerMode(t *testing.T) {
	brokers := func(s kafka.Spec, ids ...int32) kafka.Spec {
		s.Brokers = nil
		for _, id := range ids {
			s.Brokers = append(s.Brokers, kafka.Broker{Machine: fmt.Sprint("m", id), ID: id})
		}
		return s
	}
	voters := func(s kafka.Spec, machines ...string) kafka.Spec {
		s.Voters = machines
		return s
	}
	combined, dedicated, migrated := kafkatest.Combined("4.4.0"), kafkatest.Dedicated(), kafkatest.InPhase(t, kafka.Migrated)
	five, static := brokers(combined, 1, 2, 3, 4, 5), kafkatest.StaticQuorum("0@192.168.1.1:9093")
	for _, c := range []struct {
		name        string
		before, now kafka.Spec
		want        string
	}{
		{"to dedicated controllers", combined, dedicated, ""},
		{"to combined mode", dedicated, combined, ""},
		{"Kafka 3.9", kafkatest.Combined("3.9.2"), dedicated, "with Kafka 3.9.2"},
		{"static quorum", static, dedicated, "convert the static quorum first"},
		{"from ZooKeeper", kafkatest.Spec(), dedicated, "still uses ZooKeeper"},
		{"to ZooKeeper", dedicated, kafkatest.Spec(), "cannot roll back"},
		{"sixth broker", five, brokers(combined, 1, 2, 3, 4, 5, 6), ""},
		{"sixth broker with a lower id", five, brokers(combined, 0, 1, 2, 3, 4, 5), "kafka.voters: [m1, m2, m3, m4, m5]"},
		{"lower id and listed voters", five, voters(brokers(combined, 0, 1, 2, 3, 4, 5), "m1", "m2", "m3", "m4", "m5"), ""},
		{"fewer voters", five, voters(five, "m1", "m2", "m3"), ""},
		{"fewer voters before a migration", kafkatest.Spec(), voters(migrated, "m1"), ""},
		{"fewer voters during a migration", migrated, voters(migrated, "m1"), "until the migration is finalized"},
	} {
		err := CheckControllerMode(c.now, []kafka.Spec{c.before})
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(hint.Message(err), c.want) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
	}
	six := brokers(combined, 1, 2, 3, 4, 5, 6)
	if err := CheckControllerMode(six, []kafka.Spec{brokers(combined, 2, 3, 4, 5, 6), six}); err != nil {
		t.Errorf("reverting the failed removal of a voter: %v", err)
	}
}

func TestLosesOnlyBroker(t *testing.T) {
	now := kafka.Spec{
		Brokers:     []kafka.Broker{{Machine: "both", ID: 1}, {Machine: "new", ID: 2}},
		Controllers: []kafka.Controller{{Machine: "both", ID: 3001}, {Machine: "controller", ID: 3002}},
	}
	for _, c := range []struct {
		before            kafka.Broker
		departs, replaced bool
	}{
		{kafka.Broker{Machine: "both", ID: 1}, false, false},
		{kafka.Broker{Machine: "renamed", ID: 2}, false, false},
		{kafka.Broker{Machine: "controller", ID: 3}, true, false},
		{kafka.Broker{Machine: "controller", ID: 2}, true, true},
	} {
		if departs, replaced := LosesOnlyBroker(now, c.before); departs != c.departs || replaced != c.replaced {
			t.Errorf("broker %d on %s: got %t and %t, want %t and %t", c.before.ID, c.before.Machine, departs, replaced, c.departs, c.replaced)
		}
	}
}
