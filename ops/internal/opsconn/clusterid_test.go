package opsconn

import (
	"errors"
	"strings"
	"testing"

	"github.com/IBM/sarama"
)

// sessionWithClusterID returns a session that expects the cluster ID known and whose broker returns the ID
// reported.
func sessionWithClusterID(t *testing.T, known, reported string) *Session {
	t.Helper()
	c := twoMachines()
	c.Kafka.ClusterID = known
	c.Machines[0].Address, c.Machines[1].Address = "127.0.0.2", "127.0.0.1"
	broker := sarama.NewMockBroker(t, 2)
	t.Cleanup(broker.Close)
	broker.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{{ApiKey: 3, MinVersion: 0, MaxVersion: 7}}),
		"MetadataRequest":    sarama.NewMockWrapper(&sarama.MetadataResponse{Version: 7, ClusterID: &reported}),
	})
	c.Kafka.Port = int(broker.Port())
	return open(t, c, Options{})
}

func TestVerifyClusterID_MismatchReportsBothIDs(t *testing.T) {
	_, err := sessionWithClusterID(t, "knownknownknown", "otherotherother").VerifyClusterID(t.Context())
	var wrong *WrongClusterError
	if !errors.As(err, &wrong) || !strings.Contains(err.Error(), "knownknownknown") || !strings.Contains(err.Error(), "otherotherother") {
		t.Errorf("got %v, want a refusal with both ids", err)
	}
}

func TestVerifyClusterID_AcceptsMatchingOrUnknownID(t *testing.T) {
	for name, known := range map[string]string{"matching id": "same", "unknown id": ""} {
		if id, err := sessionWithClusterID(t, known, "same").VerifyClusterID(t.Context()); id != "same" || err != nil {
			t.Errorf("%s: got %q, %v", name, id, err)
		}
	}
}
