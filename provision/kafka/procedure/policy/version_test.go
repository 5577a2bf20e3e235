package policy

import (
	"fmt"
	"strings"
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
)

// specOf returns the spec for the given Kafka version and mode, with an optional ZooKeeper ensemble.
func specOf(version string, mode kafka.Mode, ensemble ...string) kafka.Spec {
	return kafka.Spec{Version: version, Mode: mode, ZooKeeper: ensemble}.WithDefaults()
}

func TestVersionSince_UsesOldestProtocol(t *testing.T) {
	for _, c := range []struct {
		name     string
		now      kafka.Spec
		was      []kafka.Spec
		protocol sarama.KafkaVersion
		upgraded bool
		refusal  string
	}{
		{"upgrade", specOf("4.4.0", "kraft"), []kafka.Spec{specOf("3.9.2", "kraft")}, sarama.V3_9_2_0, true, ""},
		{"downgrade", specOf("3.9.2", "kraft"), []kafka.Spec{specOf("4.4.0", "kraft")}, sarama.V3_9_2_0, true, ""},
		{"interrupted upgrade", specOf("4.4.0", "kraft"), []kafka.Spec{specOf("4.4.0", "kraft"), specOf("3.9.2", "kraft")}, sarama.V3_9_2_0, true, ""},
		{"same version", specOf("4.4.0", "kraft"), []kafka.Spec{specOf("4.4.0", "kraft")}, sarama.V4_3_1_0, false, ""},
		{"previous version unknown", specOf("4.4.0", "kraft"), nil, sarama.V4_3_1_0, true, ""},
		{"mode changes too", specOf("4.4.0", "kraft"), []kafka.Spec{specOf("3.9.2", "zookeeper", "a:2181")}, sarama.V4_3_1_0, true, "in the same run; no changes were made\nhint: set kafka.version back to 3.9.2"},
		{"ZooKeeper removed too", specOf("4.4.0", "kraft"), []kafka.Spec{specOf("3.9.2", "kraft", "a:2181")}, sarama.V4_3_1_0, true, "in the same run; no changes were made\nhint: set kafka.version back to 3.9.2"},
	} {
		version, upgraded, err := versionSince(c.now, c.was)
		if version.Protocol != c.protocol || upgraded != c.upgraded || (err == nil) != (c.refusal == "") || !strings.Contains(fmt.Sprint(err), c.refusal) {
			t.Errorf("%s: got protocol %s, upgraded %t, error %v; want %s, %t, %v", c.name, version.Protocol, upgraded, err, c.protocol, c.upgraded, c.refusal)
		}
	}
}
