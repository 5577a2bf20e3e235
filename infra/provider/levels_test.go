package provider

import (
	"fmt"
	"strings"
	"testing"

	"github.com/IBM/sarama"
)

// kafkaArgs returns arguments for the given Kafka version and mode, with an optional ZooKeeper ensemble.
func kafkaArgs(version, mode string, ensemble ...string) *KafkaArgs {
	return &KafkaArgs{Cluster: "c", Mode: &mode, ZooKeeper: ensemble, JavaService: JavaService{Release: &Release{Version: &version}}}
}

func TestVersionSince_UsesOldestProtocol(t *testing.T) {
	for _, c := range []struct {
		name     string
		now      *KafkaArgs
		was      []*KafkaArgs
		protocol sarama.KafkaVersion
		upgraded bool
		refusal  string
	}{
		{"upgrade", kafkaArgs("4.4.0", "kraft"), []*KafkaArgs{kafkaArgs("3.9.2", "kraft")}, sarama.V3_9_2_0, true, ""},
		{"downgrade", kafkaArgs("3.9.2", "kraft"), []*KafkaArgs{kafkaArgs("4.4.0", "kraft")}, sarama.V3_9_2_0, true, ""},
		{"interrupted upgrade", kafkaArgs("4.4.0", "kraft"), []*KafkaArgs{kafkaArgs("4.4.0", "kraft"), kafkaArgs("3.9.2", "kraft")}, sarama.V3_9_2_0, true, ""},
		{"same version", kafkaArgs("4.4.0", "kraft"), []*KafkaArgs{kafkaArgs("4.4.0", "kraft")}, sarama.V4_3_1_0, false, ""},
		{"previous version unknown", kafkaArgs("4.4.0", "kraft"), nil, sarama.V4_3_1_0, true, ""},
		{"mode changes too", kafkaArgs("4.4.0", "kraft"), []*KafkaArgs{kafkaArgs("3.9.2", "zookeeper", "a:2181")}, sarama.V4_3_1_0, true, "in the same run; no changes were made\nhint: set kafka.version back to 3.9.2"},
		{"ZooKeeper removed too", kafkaArgs("4.4.0", "kraft"), []*KafkaArgs{kafkaArgs("3.9.2", "kraft", "a:2181")}, sarama.V4_3_1_0, true, "in the same run; no changes were made\nhint: set kafka.version back to 3.9.2"},
	} {
		version, upgraded, err := versionSince(c.now.Spec(), c.was)
		if version.Protocol != c.protocol || upgraded != c.upgraded || (err == nil) != (c.refusal == "") || !strings.Contains(fmt.Sprint(err), c.refusal) {
			t.Errorf("%s: got protocol %s, upgraded %t, error %v; want %s, %t, %v", c.name, version.Protocol, upgraded, err, c.protocol, c.upgraded, c.refusal)
		}
	}
}
