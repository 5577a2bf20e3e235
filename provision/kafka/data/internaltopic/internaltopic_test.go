package internaltopic_test

import (
	"strings"
	"testing"

	"weir/provision/connect"
	"weir/provision/connect/connector"
	"weir/provision/connect/mirror"
	"weir/provision/kafka/access"
	"weir/provision/kafka/data/internaltopic"
)

func TestCheckGrowth_CoversTheTopicsOfEveryOwner(t *testing.T) {
	m, marker := connector.Mirror{Name: "old"}, mirror.Marker{Mirror: "old"}
	names := []string{
		"__consumer_offsets", "__transaction_state", "__share_group_state", "__remote_log_metadata",
		access.CertificatesTopic, connector.RegistryTopic, m.SyncsTopic(), m.CheckpointsTopic(), marker.HistoryTopic(), marker.FlagTopic(),
	}
	for _, own := range connect.Topics() {
		if err := internaltopic.CheckCreate(own.Name, own.Partitions, own.Config); err != nil {
			t.Error(err)
		}
		names = append(names, own.Name)
	}
	for _, name := range names {
		if !internaltopic.Is(name) || internaltopic.CheckGrowth(name, 1, 2) == nil || internaltopic.CheckGrowth(name, 2, 2) != nil {
			t.Errorf("%s is not protected, or cannot keep its partitions", name)
		}
	}
	for _, name := range []string{"orders", "heartbeats", "orders.internal", "connect-orders"} {
		if internaltopic.Is(name) || internaltopic.CheckGrowth(name, 1, 2) != nil || internaltopic.CheckCreate(name, 3, nil) != nil {
			t.Errorf("%s is treated as internal", name)
		}
	}
}

func TestCheckSettings(t *testing.T) {
	const offsets, remote, compact, deletes = "__consumer_offsets", "__remote_log_metadata", "cleanup.policy=compact ", "cleanup.policy=delete "
	parse := func(text string) map[string]string {
		all := map[string]string{}
		for pair := range strings.FieldsSeq(text) {
			name, value, _ := strings.Cut(pair, "=")
			all[name] = value
		}
		return all
	}
	for _, c := range []struct {
		topic, from, to string
		refused         bool
	}{
		{offsets, compact, deletes, true},
		{offsets, compact, "cleanup.policy=compact,delete", true},
		{offsets, deletes, compact, false},
		{offsets, deletes + "retention.ms=5", deletes + "retention.ms=9", false},
		{offsets, compact + "retention.ms=9", compact + "retention.ms=5", false},
		{offsets, "", "retention.ms=5", true},
		{offsets, "", "segment.bytes=2000000 min.insync.replicas=1 retention.bytes=-1", false},
		{remote, deletes, compact, true},
		{remote, deletes + "retention.bytes=-1", deletes + "retention.bytes=9", true},
		{remote, compact + "retention.ms=5", deletes + "retention.ms=5", true},
		{"__debezium-heartbeat.shop", "", "retention.ms=5", false},
	} {
		if err := internaltopic.CheckSettings(c.topic, parse(c.from), parse(c.to)); (err != nil) != c.refused {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
