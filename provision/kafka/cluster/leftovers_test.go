package cluster

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/internal/leftover"
)

func describedTopic(entries ...*sarama.ConfigEntry) sarama.MockResponse {
	return sarama.NewMockWrapper(&sarama.DescribeConfigsResponse{Version: 2, Resources: []*sarama.ResourceResponse{{Type: sarama.TopicResource, Name: "t", Configs: entries}}})
}

// mockTopicAdmin returns a client for a broker that accepts all changes of settings. It has the only replica of topic t.
func mockTopicAdmin(t *testing.T, mode kafka.Mode, described, deleted sarama.MockResponse) (*Admin, *sarama.MockBroker) {
	b := sarama.NewMockBroker(t, 1)
	t.Cleanup(b.Close)
	b.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{
			{ApiKey: 3, MaxVersion: 7}, {ApiKey: 20, MaxVersion: 3}, {ApiKey: 32, MaxVersion: 2}, {ApiKey: 44, MaxVersion: 0},
		}),
		"MetadataRequest":                sarama.NewMockMetadataResponse(t).SetBroker(b.Addr(), 1).SetController(1).SetLeader("t", 0, 1),
		"IncrementalAlterConfigsRequest": sarama.NewMockIncrementalAlterConfigsResponse(t),
		"DescribeConfigsRequest":         described, "DeleteTopicsRequest": deleted,
	})
	admin, err := NewAdmin([]string{b.Addr()}, kafka.VersionOrDefault("3.9.2").In(mode), nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = admin.Close() })
	return admin, b
}

func topicChanges(b *sarama.MockBroker) (all []string) {
	for _, exchange := range b.History() {
		switch r := exchange.Request.(type) {
		case *sarama.DeleteTopicsRequest:
			if r.Topics[0] != illegalTopic {
				all = append(all, "delete")
			}
		case *sarama.IncrementalAlterConfigsRequest:
			for key, e := range r.Resources[0].ConfigEntries {
				if e.Value != nil {
					key += "=" + *e.Value
				}
				all = append(all, key)
			}
		}
	}
	return all
}

func TestDelete_UnsetsAndRestoresSettings(t *testing.T) {
	for name, c := range map[string]struct {
		mode          kafka.Mode
		check, result sarama.KError
		want          []string
	}{
		"succeeds":  {kafka.KRaft, sarama.ErrUnknownTopicOrPartition, sarama.ErrNoError, []string{"retention.ms", "delete"}},
		"fails":     {kafka.KRaft, sarama.ErrUnknownTopicOrPartition, sarama.ErrTopicAuthorizationFailed, []string{"retention.ms", "delete", "retention.ms=-1"}},
		"disabled":  {kafka.KRaft, sarama.ErrTopicDeletionDisabled, sarama.ErrTopicDeletionDisabled, []string{"delete"}},
		"ZooKeeper": {kafka.ZooKeeper, sarama.ErrUnknownTopicOrPartition, sarama.ErrNoError, []string{"delete"}},
	} {
		t.Run(name, func(t *testing.T) {
			admin, b := mockTopicAdmin(t, c.mode, describedTopic(
				&sarama.ConfigEntry{Name: "retention.ms", Value: "-1", Source: sarama.SourceTopic},
				&sarama.ConfigEntry{Name: kafka.TieredTopicKey, Value: "true", Source: sarama.SourceTopic},
				&sarama.ConfigEntry{Name: "cleanup.policy", Value: "delete", Source: sarama.SourceDefault},
			), sarama.NewMockWrapper(&sarama.DeleteTopicsResponse{Version: 3, TopicErrorCodes: map[string]sarama.KError{illegalTopic: c.check, "t": c.result}}))
			if err := admin.Delete(t.Context(), "t"); (err == nil) != (c.result == sarama.ErrNoError) || err != nil && !errors.Is(err, c.result) {
				t.Errorf("got %v, want %v", err, c.result)
			}
			if got := topicChanges(b); !slices.Equal(got, c.want) {
				t.Errorf("got the changes %q, want %q", got, c.want)
			}
		})
	}
}

func TestDelete_KeepsMinISROfTopicBelowIt(t *testing.T) {
	for minISR, want := range map[string][]string{"1": {"delete", kafka.MinISRKey, "retention.ms"}, "2": {"delete", "retention.ms"}} {
		admin, b := mockTopicAdmin(t, kafka.KRaft, describedTopic(
			&sarama.ConfigEntry{Name: "retention.ms", Value: "-1", Source: sarama.SourceTopic},
			&sarama.ConfigEntry{Name: kafka.MinISRKey, Value: minISR, Source: sarama.SourceTopic},
		), sarama.NewMockWrapper(&sarama.DeleteTopicsResponse{Version: 3, TopicErrorCodes: map[string]sarama.KError{
			illegalTopic: sarama.ErrUnknownTopicOrPartition, "t": sarama.ErrNoError,
		}}))
		err := admin.Delete(t.Context(), "t")
		if got := slices.Sorted(slices.Values(topicChanges(b))); err != nil || !slices.Equal(got, want) {
			t.Errorf("min.insync.replicas=%s: got the changes %q, %v, want %q", minISR, got, err, want)
		}
	}
}

func TestClearLeftovers_SetsOnlyTheInheritedValue(t *testing.T) {
	own := func(value, synonym, inherited string) *sarama.ConfigEntry {
		return &sarama.ConfigEntry{Name: "retention.ms", Value: value, Source: sarama.SourceTopic, Synonyms: []*sarama.ConfigSynonym{
			{ConfigName: "retention.ms", ConfigValue: value, Source: sarama.SourceTopic},
			{ConfigName: synonym, ConfigValue: inherited, Source: sarama.SourceStaticBroker},
			{ConfigName: "log.retention.hours", ConfigValue: "168", Source: sarama.SourceDefault},
		}}
	}
	for name, c := range map[string]struct {
		entry    *sarama.ConfigEntry
		unproven bool
		want     string
	}{
		"not applied yet":   {entry: &sarama.ConfigEntry{Name: "retention.ms", Value: "-1", Source: sarama.SourceStaticBroker}, want: "[retention.ms=-1 retention.ms]"},
		"hours":             {entry: own("1000", "log.retention.hours", "2"), want: "[retention.ms=7200000 retention.ms]"},
		"unlimited minutes": {entry: own("1000", "log.retention.minutes", "-1"), want: "[retention.ms=-1 retention.ms]"},
		"milliseconds":      {entry: own("1000", "log.retention.ms", "5000"), want: "[retention.ms=5000 retention.ms]"},
		"set since":         {entry: own("2000", "log.retention.ms", "5000"), want: "[]"},
		"all brokers agree": {entry: own("1000", "log.retention.ms", "5000"), unproven: true, want: "[]"},
	} {
		t.Run(name, func(t *testing.T) {
			admin, b := mockTopicAdmin(t, kafka.KRaft, describedTopic(c.entry), nil)
			found := []leftover.Setting{{Topic: "t", Key: "retention.ms", Value: "1000", Proven: !c.unproven}}
			all, err := admin.InspectLeftovers(t.Context(), map[int32]string{1: b.Addr()}, found)
			if err = errors.Join(err, admin.ClearLeftovers(t.Context(), "t", all)); err != nil || fmt.Sprint(topicChanges(b)) != c.want {
				t.Errorf("got %q, %v; want %s", topicChanges(b), err, c.want)
			}
		})
	}
}

func TestInspectLeftovers_ChoosesTheLongestRetention(t *testing.T) {
	brokers := map[int32]string{}
	var admin *Admin
	for id, value := range []string{"5000", "-1", "9000"} {
		var b *sarama.MockBroker
		admin, b = mockTopicAdmin(t, kafka.KRaft, describedTopic(&sarama.ConfigEntry{Name: "retention.ms", Value: value, Source: sarama.SourceStaticBroker}), nil)
		brokers[int32(id)] = b.Addr()
	}
	all, err := admin.InspectLeftovers(t.Context(), brokers, []leftover.Setting{{Topic: "t", Key: "retention.ms", Value: "1000", Proven: true}})
	if err != nil || len(all) != 1 || all[0].Inherited != "-1" {
		t.Errorf("got %+v, %v; want -1 as the inherited value", all, err)
	}
}

func TestInspectLeftovers_ReportsABrokerThatDoesNotRespond(t *testing.T) {
	admin, b := mockTopicAdmin(t, kafka.KRaft, describedTopic(&sarama.ConfigEntry{Name: "retention.ms", Value: "-1", Source: sarama.SourceStaticBroker}), nil)
	found := []leftover.Setting{{Topic: "t", Key: "retention.ms", Value: "1000", Proven: true}}
	all, err := admin.InspectLeftovers(t.Context(), map[int32]string{1: b.Addr(), 2: "127.0.0.1:0"}, found)
	if len(all) != 1 || !errors.Is(err, ErrIncomplete) {
		t.Errorf("got %+v, %v; want one leftover and ErrIncomplete", all, err)
	}
}

func TestKeepLeftover_WritesARecordEvenIfTheControllerHasTheValue(t *testing.T) {
	admin, b := mockTopicAdmin(t, kafka.KRaft, nil, nil)
	err := admin.KeepLeftover(t.Context(), Leftover{Setting: leftover.Setting{Topic: "t", Key: "retention.ms", Value: "-1"}})
	if got, want := topicChanges(b), []string{"retention.ms=-1 ", "retention.ms=-1"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
