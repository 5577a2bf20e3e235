package kafka_test

import (
	"maps"
	"slices"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
)

func TestShadowingKeys_ReportsSynonyms(t *testing.T) {
	s := kafkatest.Spec()
	synonyms := func() []string {
		return slices.DeleteFunc(kafka.ShadowingKeys(s)[7], func(key string) bool { _, inFile := kafka.BrokerFiles(s)[7][key]; return inFile })
	}
	if got := synonyms(); !slices.Equal(got, []string{"log.retention.ms"}) {
		t.Errorf("got %v, want log.retention.ms: the file has log.retention.hours", got)
	}
	s.Config = map[string]string{"log.retention.ms": "5", "log.roll.hours": "3"}
	if got := synonyms(); !slices.Equal(got, []string{"log.roll.ms"}) {
		t.Errorf("got %v, want log.roll.ms alone: the file has log.retention.ms itself", got)
	}
	s.Plain, s.Config = true, nil
	if got := synonyms(); len(got) > 0 {
		t.Errorf("got %v of a file that says nothing of the kind", got)
	}
}

func TestIsReverted_MatchesTheUpdate(t *testing.T) {
	s := kafkatest.Spec()
	s.Config = map[string]string{"log.message.timestamp.type": "CreateTime", "ssl.keystore.location": "/a", "listener.name.a.max.connections": "9", "cordoned.log.dirs": "*"}
	for key := range kafka.BrokerFiles(s)[7] {
		_, set := kafka.Dynamic(s)[7][key]
		if deleted := slices.Contains(kafka.ShadowingKeys(s)[7], key); (set != deleted) != kafka.IsReverted(key) {
			t.Errorf("%s: got set %t and deleted %t, want reverted %t", key, set, deleted, kafka.IsReverted(key))
		}
	}
}

func TestDynamic_HasOnlyValidReplicationRates(t *testing.T) {
	s := kafkatest.Spec()
	s.Config = map[string]string{"leader.replication.throttled.rate": "5", "follower.replication.throttled.rate": "5MB", "num.io.threads": "9"}
	if live := kafka.Dynamic(s)[7]; live["num.io.threads"] != "9" || live["leader.replication.throttled.rate"] != "5" || live["follower.replication.throttled.rate"] != "" {
		t.Errorf("got %v, want the threads and the leader rate", live)
	}
}

func TestDynamic_ExcludesStaticSettings(t *testing.T) {
	s := kafkatest.Spec()
	s.Config = map[string]string{"num.io.threads": "16", "queued.max.requests": "400", "min.insync.replicas": "1"}
	all := kafka.Dynamic(s)
	if ids := slices.Sorted(maps.Keys(all)); !slices.Equal(ids, []int32{0, 1, 7}) {
		t.Fatalf("got brokers %v, want 0, 1 and 7", ids)
	}
	live := all[7]
	if live["num.io.threads"] != "16" || live["min.insync.replicas"] != "1" || live["log.segment.bytes"] != "1073741824" {
		t.Errorf("got %v, want what was configured and what weir sets itself", live)
	}
	for _, fixed := range []string{"queued.max.requests", "broker.id", "listeners", "log.dirs"} {
		if v, present := live[fixed]; present {
			t.Errorf("%s=%s is among what a running broker is told", fixed, v)
		}
	}
	s.Version = "0.8.2.1"
	if old := kafka.Dynamic(s); len(old) > 0 {
		t.Errorf("got %v for a version that takes nothing while it runs", old)
	}
}

func TestValidateDynamic_AllowsManagedKeys(t *testing.T) {
	for name, value := range map[string]string{"ssl.keystore.location": "/etc/key.p12", "advertised.listeners": "PLAINTEXT://a:9092", "listeners": "PLAINTEXT://:9092"} {
		if got := kafka.ValidateDynamic(kafka.Spec{Version: "3.9.2"}, name, value); len(got) > 0 {
			t.Errorf("%s: got %v, want no problem", name, got)
		}
	}
}
