package kafka_test

import (
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
)

func TestStates_TellPreflightAboutStartCheck(t *testing.T) {
	for machine, want := range map[string]bool{"m1": true, "m4": false} {
		spec := kafkatest.Combined("4.4.0")
		spec.Controllers = []kafka.Controller{{Machine: "m4", Address: "192.0.2.4", ID: 3001}}
		states, err := kafka.States(spec)
		if err != nil {
			t.Fatal(err)
		}
		if got := states[machine].Requires.StartCheck; got != want {
			t.Errorf("%s: got %t, want %t", machine, got, want)
		}
	}
}
