package kafka_test

import (
	"slices"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
)

func TestStates_BrokerOnlySettingDoesNotRestartController(t *testing.T) {
	for _, c := range []struct {
		name     string
		was, now map[string]string
		want     []string
	}{
		{"nothing changes", nil, nil, nil},
		{"changed value", map[string]string{"replica.lag.time.max.ms": "10000"}, map[string]string{"replica.lag.time.max.ms": "20000"}, []string{kafka.Unit}},
		{"added settings", nil, map[string]string{"replica.fetch.min.bytes": "2", "offsets.retention.minutes": "60"}, []string{kafka.Unit}},
		{"removed setting", map[string]string{"group.initial.rebalance.delay.ms": "0"}, nil, []string{kafka.Unit}},
		{"setting that controllers read", nil, map[string]string{"broker.session.timeout.ms": "12000"}, []string{kafka.Unit, kafka.ControllerUnit}},
		{"limit that controllers apply to group settings", nil, map[string]string{"group.consumer.max.session.timeout.ms": "90000"}, []string{kafka.Unit, kafka.ControllerUnit}},
		{"default for topic settings", nil, map[string]string{"log.retention.hours": "24"}, []string{kafka.Unit, kafka.ControllerUnit}},
		{"plugin setting", nil, map[string]string{"my.policy": "strict"}, []string{kafka.Unit, kafka.ControllerUnit}},
	} {
		was, now := kafkatest.Dedicated(), kafkatest.Dedicated()
		was.Config, now.Config = c.was, c.now
		before, err := kafka.States(was)
		if err != nil {
			t.Fatal(err)
		}
		after, err := kafka.States(now)
		if err != nil {
			t.Fatal(err)
		}
		if got := restarted(before["m1"], after["m1"]); !slices.Equal(got, c.want) {
			t.Errorf("%s: restarts %v, want %v", c.name, got, c.want)
		}
		controllerOnly := slices.DeleteFunc(slices.Clone(c.want), func(unit string) bool { return unit == kafka.Unit })
		if got := restarted(before["m4"], after["m4"]); !slices.Equal(got, controllerOnly) {
			t.Errorf("%s: beside no broker it restarts %v, want %v", c.name, got, controllerOnly)
		}
	}
}
