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
		{"back, before levels were raised", "3.9.2", 21, small, ""},
		{"back, afterwards", "3.9.2", 33, nil, "metadata.version: is 33, and Kafka 3.9.2 knows none above 21; set kafka.version back"},
		{"levels of long ago", "4.4.0", 5, nil, "metadata.version: is 5, and Kafka 4.4.0 knows none below 7"},
		{"a topic's small segments", "4.4.0", 21, small, "topic t: segment.bytes=100000: write 1048576 or more"},
	} {
		err := checkUpgrade(t, c.version, c.metadata, c.topic)
		if (err == nil) != (c.wantErr == "") || err != nil && !strings.Contains(err.Error(), c.wantErr) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.wantErr)
		}
	}
}
