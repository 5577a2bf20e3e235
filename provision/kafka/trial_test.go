package kafka_test

import (
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
)

// A broker rejects a configured ID above the reserved range while ID generation is enabled.
func TestStates_KeepsGeneratedBrokerID(t *testing.T) {
	const line = "\nbroker.id.generation.enable=false\n"
	for _, c := range []struct {
		name     string
		id       int32
		mode     kafka.Mode
		reserved string
		want     bool
	}{
		{"a reserved id", 1000, kafka.ZooKeeper, "", false},
		{"a generated id", 1001, kafka.ZooKeeper, "", true},
		{"an id within a custom reserved range", 1001, kafka.ZooKeeper, "2000", false},
		{"KRaft does not generate ids", 1001, kafka.KRaft, "", false},
	} {
		s := kafkatest.Spec()
		s.Brokers = []kafka.Broker{{Machine: "m1", ID: c.id, Address: "192.168.1.1"}}
		s.Mode = c.mode
		if c.mode == kafka.KRaft {
			s.ZooKeeper = nil
		}
		if c.reserved != "" {
			s.Config = map[string]string{"reserved.broker.max.id": c.reserved}
		}
		states, err := kafka.States(s)
		if err != nil {
			t.Fatal(err)
		}
		if file := kafkatest.File(t, states["m1"], "server.properties").Content; strings.Contains(file, line) != c.want {
			t.Errorf("%s: want the line %t in\n%s", c.name, c.want, file)
		}
		trial := states["m1"].Services[0].Trial
		if version := map[kafka.Mode]string{kafka.ZooKeeper: "version=0\n", kafka.KRaft: "version=1\n"}[c.mode]; trial == nil || !strings.HasPrefix(trial.DataFile.Content, version) {
			t.Errorf("%s: the trial is %+v, want one whose data has %s", c.name, trial, version)
		}
	}
}
