package kafka_test

import (
	"reflect"
	"strings"
	"testing"

	"weir/provision/kafka"
)

func TestCompareTopics(t *testing.T) {
	is := kafka.Topic{
		Name: "t", Partitions: 3, ReplicationFactor: 3,
		Config: map[string]string{"retention.ms": "1000", "leader.replication.throttled.replicas": "0:1"},
	}
	with := func(change func(*kafka.Topic)) kafka.Topic {
		want := kafka.Topic{Name: "t", Partitions: 3, ReplicationFactor: 3, Config: map[string]string{"retention.ms": "1000"}}
		change(&want)
		return want
	}
	for _, test := range []struct {
		name string
		want kafka.Topic
		text string
	}{
		{"alike, but for a throttle that is not ours", with(func(*kafka.Topic) {}), ""},
		{"more partitions", with(func(t *kafka.Topic) { t.Partitions = 6 }), "raise to 6 partitions"},
		{"fewer partitions", with(func(t *kafka.Topic) { t.Partitions = 2 }), "topic t has 3 partitions, declared are 2: Kafka cannot take partitions away; declare 3, or delete the topic with its data and create it anew"},
		{"another replication factor", with(func(t *kafka.Topic) { t.ReplicationFactor = 2 }), "topic t has replication factor 3, declared is 2: changing it moves data between brokers and is not done here; declare 3, or move its replicas: ops topic reassign t --replication-factor 2"},
		{"a changed and a new setting", with(func(t *kafka.Topic) {
			t.Config = map[string]string{"retention.ms": "2000", "cleanup.policy": "compact"}
		}), "set cleanup.policy=compact; set retention.ms=2000"},
		{"a setting in another spelling", with(func(t *kafka.Topic) { t.Config = map[string]string{"retention.ms": "+1000"} }), ""},
		{"a setting that is gone", with(func(t *kafka.Topic) { t.Config = nil }), "unset retention.ms"},
	} {
		c := kafka.Compare(test.want, is)
		if c.String() != test.text || c.Empty() != (test.text == "") {
			t.Errorf("%s:\n got %s (empty: %v)\nwant %s", test.name, c, c.Empty(), test.text)
		}
	}
}

func TestValidateTopic_ReportsProblemPaths(t *testing.T) {
	good := kafka.Topic{Name: "user-behavior-topic", Partitions: 3, ReplicationFactor: 3, Config: map[string]string{"min.insync.replicas": "2"}}
	for _, test := range []struct {
		name   string
		change func(*kafka.Topic)
		paths  []string
	}{
		{"the article's topic is sound", func(*kafka.Topic) {}, nil},
		{"a name with a slash", func(t *kafka.Topic) { t.Name = "a/b" }, []string{"name"}},
		{"a name that is too long", func(t *kafka.Topic) { t.Name = strings.Repeat("x", 250) }, []string{"name"}},
		{"a name of Kafka's own", func(t *kafka.Topic) { t.Name = "__consumer_offsets" }, []string{"name"}},
		{"more copies than brokers, none of the partitions", func(t *kafka.Topic) { t.ReplicationFactor, t.Partitions = 4, 0 }, []string{"partitions", "replicationFactor"}},
		{"a setting that no topic has", func(t *kafka.Topic) { t.Config = map[string]string{"log.retention.ms": "4"} }, []string{`config["log.retention.ms"]`}},
		{"more in sync than copies", func(t *kafka.Topic) { t.Config = map[string]string{"min.insync.replicas": "4"} }, []string{`config["min.insync.replicas"]`}},
	} {
		topic := good
		test.change(&topic)
		var paths []string
		for _, p := range kafka.ValidateTopic(topic, 3, kafka.DefaultVersion) {
			paths = append(paths, p.Path)
		}
		if !reflect.DeepEqual(paths, test.paths) {
			t.Errorf("%s: problems at %v, want %v", test.name, paths, test.paths)
		}
	}
}
