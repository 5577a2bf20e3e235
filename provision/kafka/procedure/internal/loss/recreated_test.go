package loss

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/kafkatest"
	"weir/provision/remote/remotetest"
)

// adminWithTopicID returns an Admin for a mock ZooKeeper-mode cluster whose topic t has the given ID.
func adminWithTopicID(t *testing.T, id adminapi.DirectoryID) *cluster.Admin {
	t.Helper()
	mock := sarama.NewMockBroker(t, 1)
	t.Cleanup(mock.Close)
	response := &sarama.MetadataResponse{Version: 11, ControllerID: 1}
	response.AddBroker(mock.Addr(), 1)
	response.AddTopicPartition("t", 0, 1, []int32{1}, []int32{1}, nil, sarama.ErrNoError)
	response.Topics[0].Uuid = sarama.Uuid(id)
	mock.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest": sarama.NewMockWrapper(&sarama.ApiVersionsResponse{Version: 3, ApiKeys: []sarama.ApiVersionsResponseKey{{ApiKey: 3, MaxVersion: 11}, {ApiKey: 18, MaxVersion: 3}}}),
		"MetadataRequest":    sarama.NewMockWrapper(response),
	})
	a, err := cluster.NewAdmin([]string{mock.Addr()}, kafka.VersionOrDefault("3.9.2").In(kafka.ZooKeeper), nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = a.Close() })
	return a
}

func TestFindEmpty_RejectsReplicasOfRecreatedTopic(t *testing.T) {
	const held = "xx6YmiIOSxyS-2tvKXYYYA" // a topic ID written by Kafka 3.9.2
	same, err := adminapi.ParseDirectoryID(held)
	if err != nil {
		t.Fatal(err)
	}
	machine := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{Name: "m1"}))
	for _, c := range []struct {
		name    string
		is      adminapi.DirectoryID
		refused bool
	}{{"the same topic", same, false}, {"a recreated topic", adminapi.DirectoryID{7}, true}} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			kafkatest.Write(t, dir, "it's/t-0/partition.metadata version: 0\ntopic_id: "+held, "new/t-0/partition.metadata version: 0\ntopic_id: "+c.is.String(), "server.properties log.dirs="+dir+"/new\n")
			kafkatest.MarkUsed(t, dir+"/it's", time.Now().Add(-time.Hour))
			kafkatest.MarkUsed(t, dir+"/new", time.Now())
			r := Check{Admin: adminWithTopicID(t, c.is), Brokers: map[string]int32{"m1": 1}, Disks: map[string]storage.Disk{"m1": {Machine: machine, Dir: dir + "/it's", Config: dir + "/server.properties"}}}
			_, _, err := r.findEmpty(t.Context(), []rollout.Start{{Machine: "m1", Runs: true}})
			if !c.refused {
				if err != nil {
					t.Errorf("got %v, want it not refused", err)
				}
				return
			}
			if _, ends := errors.AsType[*backoff.PermanentError](err); !ends || !strings.Contains(err.Error(), "broker 1 on m1 has stale replicas of deleted and recreated topics") || !strings.Contains(err.Error(), dir+"/it's/t-0;") {
				t.Errorf("got %v, want the copy named, and no wait for it", err)
			}
		})
	}
}
