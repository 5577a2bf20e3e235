package kafka

import (
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka/configdef"
)

func TestBrokerOnlyPrefixes_MatchRealSettings(t *testing.T) {
	all := configdef.Of("4.4.0").Names(configdef.Broker)
	for _, prefix := range brokerOnlyPrefixes {
		if !slices.ContainsFunc(all, func(key string) bool { return strings.HasPrefix(key, prefix) }) {
			t.Errorf("no setting begins with %s", prefix)
		}
	}
	for _, key := range []string{"log.dirs", "log.retention.ms", "num.partitions", "default.replication.factor", "min.insync.replicas", "listeners"} {
		if slices.Contains((Spec{Version: "4.4.0"}).Unread(), key) {
			t.Errorf("%s is taken for one of brokers alone", key)
		}
	}
}
