package cluster_test

import (
	"strings"
	"testing"

	"weir/provision/kafka/kafkatest"
)

// checkUpgrade runs CheckUpgrade for a version against a mock cluster with the given metadata.version and topic
// settings.
func checkUpgrade(t *testing.T, version string, metadata int16, topic map[string]string) error {
	t.Helper()
	return kafkatest.WithMetadataVersion(t, version, metadata, topic).CheckUpgrade(t.Context())
}

func TestCheckUpgrade_DetectsIncompatibilities(t *testing.T) {
	small := map[string]string{"segment.bytes": "100000", "retention.ms": "1000"}
	for _, c := range []struct {
		name, version string
		metadata      int16
		topic         map[string]string
		wantErr       string
	}{
		{"nothing", "4.4.0", 21, map[string]string{"retention.ms": "1000"}, ""},
		{"downgrade before finalization", "3.9.2", 21, small, ""},
		{"downgrade after finalization", "3.9.2", 33, nil, "metadata.version: level 33 is finalized, but Kafka 3.9.2 supports at most 21\nhint: revert kafka.version"},
		{"feature level too old", "4.4.0", 5, nil, "metadata.version: level 5 is finalized, but Kafka 4.4.0 requires at least 7"},
		{"topic segment size too small", "4.4.0", 21, small, "topic t: segment.bytes=100000: must be at least 1048576"},
	} {
		err := checkUpgrade(t, c.version, c.metadata, c.topic)
		if (err == nil) != (c.wantErr == "") || err != nil && !strings.Contains(err.Error(), c.wantErr) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.wantErr)
		}
	}
}
