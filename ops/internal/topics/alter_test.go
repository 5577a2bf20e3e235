package topics

import (
	"errors"
	"strings"
	"testing"

	"github.com/IBM/sarama"

	"weir/ops/internal/app"
	"weir/ops/internal/app/apptest"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/config"
	"weir/provision/inventory"
	"weir/provision/network/networktest"
	"weir/provision/remote"
)

// oneTopic returns a session with a mock broker that has the topic "t" and responds to DescribeConfigs with
// settings.
func oneTopic(t *testing.T, settings sarama.MockResponse) *opsconn.Session {
	t.Helper()
	server := sarama.NewMockBroker(t, 1)
	t.Cleanup(server.Close)
	server.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{
			{ApiKey: 3, MaxVersion: 7}, {ApiKey: 32, MaxVersion: 2}, {ApiKey: 35, MaxVersion: 1}, // Metadata, DescribeConfigs, DescribeLogDirs
		}),
		"DescribeLogDirsRequest": sarama.NewMockDescribeLogDirsResponse(t),
		"MetadataRequest":        sarama.NewMockMetadataResponse(t).SetController(1).SetBroker(server.Addr(), 1).SetLeader("t", 0, 1),
		"DescribeConfigsRequest": settings,
	})
	s, err := opsconn.Open(t.Context(), inventory.Cluster{
		Name:     "test",
		Machines: []inventory.Machine{{Name: "node1", Address: "127.0.0.1", Host: remote.Host{Name: "node1", Address: "127.0.0.1"}}},
		Kafka:    &inventory.Kafka{Version: "3.9.2", Brokers: map[string]int32{"node1": 1}, Port: int(server.Port())},
	}, opsconn.Options{Network: networktest.New(t)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

func TestAlterTopic_RejectsUnknownConfig(t *testing.T) {
	for name, change := range map[string]config.Change{
		"to unset": {Unset: []string{"retention.ms", "retention.m"}},
		"to set":   {Set: map[string]string{"retention.m": "1"}},
	} {
		a, _ := apptest.WithInput(t, "")
		err := commands{a}.alterTopic(t.Context(), oneTopic(t, sarama.NewMockDescribeConfigsResponse(t)), &app.Consent{DryRun: true}, "t", 0, change)
		if _, usage := errors.AsType[exit.UsageError](err); !usage || !strings.Contains(err.Error(), `topic t has no setting "retention.m"`) {
			t.Errorf("%s: got %v, want a refusal", name, err)
		}
	}
	a, _ := apptest.WithInput(t, "")
	if err := (commands{a}).alterTopic(t.Context(), oneTopic(t, sarama.NewMockDescribeConfigsResponse(t)), &app.Consent{DryRun: true}, "t", 0, config.Change{Unset: []string{"retention.ms"}}); err != nil {
		t.Error(err)
	}
}

func TestAlterTopic_WarnsWhenAddingPartitions(t *testing.T) {
	for partitions, warns := range map[int32]bool{0: false, 1: false, 4: true} {
		a, output := apptest.WithInput(t, "")
		err := commands{a}.alterTopic(t.Context(), oneTopic(t, sarama.NewMockDescribeConfigsResponse(t)), &app.Consent{DryRun: true}, "t", partitions, config.Change{})
		if got := strings.Contains(output.String(), "changes which partition a key maps to"); err != nil || got != warns {
			t.Errorf("%d partitions: warned %v, error %v, said %q; want %v", partitions, got, err, output, warns)
		}
	}
}
