package topics

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"weir/ops/internal/app/apptest"
	"weir/provision/kafka"
)

func TestWarnFewReplicas(t *testing.T) {
	for _, c := range []struct {
		topic    string
		replicas int16
		brokers  int
		warns    bool
	}{
		{"__consumer_offsets", 1, 4, true},
		{"connect-offsets", 2, 3, true},
		{"__consumer_offsets", 3, 4, false},
		{"__consumer_offsets", 1, 1, false},
		{"clicks", 1, 4, false},
	} {
		a, output := apptest.WithInput(t, "")
		commands{a}.warnFewReplicas(kafka.Topic{Name: c.topic, ReplicationFactor: c.replicas}, c.brokers)
		if strings.Contains(output.String(), "instead of the usual 3") != c.warns {
			t.Errorf("%+v: got %q", c, output)
		}
	}
}

func TestInheritNeedsAll(t *testing.T) {
	topics := []kafka.Topic{
		{Name: "three", ReplicationFactor: 3},
		{Name: "five", ReplicationFactor: 5},
		{Name: "own", ReplicationFactor: 3, Config: map[string]string{kafka.MinISRKey: "3"}},
	}
	for minISR, want := range map[int][]string{2: nil, 3: {"three"}, 4: {"three"}, 6: {"three", "five"}} {
		if got := inheritNeedsAll(topics, kafka.VersionOrDefault("4.4.0"), minISR); !slices.Equal(got, want) {
			t.Errorf("%d: got %v, want %v", minISR, got, want)
		}
	}
}

func TestRestoresCompaction(t *testing.T) {
	compact := kafka.TopicChange{Set: map[string]string{"cleanup.policy": "compact"}}
	for name, want := range map[string]bool{"__consumer_offsets": true, "__share_group_state": false, "__other": false, "connect-offsets": false, "clicks": false} {
		if got := restoresCompaction(name, compact); got != want {
			t.Errorf("%s: got %t, want %t", name, got, want)
		}
	}
	if compact.Unset = []string{"retention.ms"}; restoresCompaction("__consumer_offsets", compact) {
		t.Error("a change of another setting is exempt from the prediction")
	}
}

func TestDryRuns_WithJVM(t *testing.T) {
	b := startRealBroker(t)
	b.createTopic(t, "clicks", 1, nil)
	produce(t, b.client, "clicks", 0, 30)
	for name, at := range map[string]int64{"reports": 25, "current": 30} {
		var offsets kadm.Offsets
		offsets.AddOffset("clicks", 0, at, -1)
		noError(t, b.admin.CommitAllOffsets(t.Context(), name, offsets))
	}
	for _, c := range []struct{ line, want, not string }{
		{"topic alter clicks --config retention.ms=7d", "Invalid value 7d", "->"},
		{"config set topic clicks retention.ms=-5", "Invalid value -5", "->"},
		{"topic alter clicks --config max.message.bytes=100", "-> 100", "internal topics"},
		{"topic create views --config compression.type=zip", "zip", "create topic views:"},
		{"topic create views --config compression.type=lz4", "create topic views:", "error:"},
		{"topic alter __consumer_offsets --config max.message.bytes=100", "offset commits", "error:"},
		{"config set broker all message.max.bytes=100", "offset commits", "error:"},
		{"config set broker all message.max.bytes=2000000", "-> 2000000", "offset commits"},
		{"config set broker all min.insync.replicas=2", "-> 2", "cannot check"}, // Kafka 4 caps it at the only replica
		{"topic delete clicks", "group reports has not read 5 of the topic's records", "current"},
		{"topic delete-records clicks --before-offset 28", "group reports has not read 3 of them", "current"},
	} {
		stdout, stderr := b.run(t, c.line+" --dry-run", nil)
		if got := stdout + stderr; !strings.Contains(got, c.want) || strings.Contains(got, c.not) {
			t.Errorf("%s: got %q, want %q and not %q", c.line, got, c.want, c.not)
		}
	}
	_, err := b.admin.AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Name: "cleanup.policy", Value: new("delete")}}, "__consumer_offsets")
	noError(t, err)
	if stdout, stderr := b.run(t, "config set topic __consumer_offsets cleanup.policy=compact --yes", nil); strings.Contains(stderr, "expires") || strings.Contains(stderr, "error:") {
		t.Errorf("restoring compaction: got %s%s", stdout, stderr)
	}
	b.expect(t, "topic describe views", "error: topic views: no such topic")
	b.expect(t, "config get topic clicks max.message.bytes", "1048588")
}
