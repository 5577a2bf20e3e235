package storage

import (
	"testing"

	"weir/provision/kafka/kafkatest"
)

func TestFormats_StaticQuorum(t *testing.T) {
	for machine, f := range Formats(kafkatest.StaticQuorum("0@192.168.1.1:9093,1@192.168.1.2:9093,7@192.168.1.3:9093")) {
		if !f.StaticQuorum {
			t.Errorf("%s would begin with another list", machine)
		}
	}
}
