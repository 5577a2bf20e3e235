package kafka_test

import (
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
)

func TestStaticQuorum_ReplacesBootstrapServers(t *testing.T) {
	s := kafkatest.StaticQuorum("0@192.168.1.1:9093,1@192.168.1.2:9093,7@192.168.1.3:9093")
	states, err := kafka.States(s)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range states[s.Brokers[0].Machine].Files {
		if !strings.HasSuffix(f.Path, "server.properties") {
			continue
		}
		if !strings.Contains(f.Content, kafka.VotersKey+"=0@") || strings.Contains(f.Content, kafka.BootstrapControllersKey) {
			t.Errorf("got\n%s\nwant %s, and no %s", f.Content, kafka.VotersKey, kafka.BootstrapControllersKey)
		}
	}
}

func TestStaticQuorum_RejectsVoterChanges(t *testing.T) {
	for _, voters := range []string{"0@a:9093,1@b:9093", "0@a:9093,1@b:9093,7@c:9093,3@d:9093", "0@a:9093,1@b:9093,2@c:9093"} {
		if err := kafka.Validate(kafkatest.StaticQuorum(voters)).Err(); err == nil || !strings.Contains(err.Error(), "a static quorum cannot add or remove controllers") {
			t.Errorf("%s: got %v, want it refused", voters, err)
		}
	}
	ensemble := kafkatest.StaticQuorum("0@a:9093")
	ensemble.Mode, ensemble.ZooKeeper = kafka.ZooKeeper, []string{"a:2181"}
	if err := kafka.Validate(ensemble).Err(); err == nil || !strings.Contains(err.Error(), "uses or is migrating from ZooKeeper; remove it") {
		t.Errorf("with ZooKeeper: got %v, want it refused", err)
	}
}
