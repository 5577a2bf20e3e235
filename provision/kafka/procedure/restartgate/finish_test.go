package restartgate

import (
	"fmt"
	"net"
	"slices"
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
)

// Finish must restore the preferred leader no matter when it rejoins the ISR. Here, broker 1 rejoins after a
// varying number of metadata requests.
func TestFinish_ElectsPreferredLeaderThatRejoinsLate(t *testing.T) {
	for polls := range 12 {
		t.Run(fmt.Sprint(polls), func(t *testing.T) {
			one, two := sarama.NewMockBroker(t, 1), sarama.NewMockBroker(t, 2)
			defer one.Close()
			defer two.Close()
			seen := func(isr ...int32) *sarama.MetadataResponse {
				resp := &sarama.MetadataResponse{Version: 7, ControllerID: 1}
				resp.AddBroker(one.Addr(), 1)
				resp.AddBroker(two.Addr(), 2)
				resp.AddTopicPartition("t", 0, 2, []int32{1, 2}, isr, nil, sarama.ErrNoError)
				return resp
			}
			responses := slices.Repeat([]any{seen(2)}, polls)
			responses = append(responses, seen(1, 2))
			all := map[string]sarama.MockResponse{
				"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{
					{ApiKey: 3, MaxVersion: 7}, {ApiKey: 32, MaxVersion: 2}, {ApiKey: 43, MaxVersion: 2},
				}),
				"MetadataRequest": sarama.NewMockSequence(responses...),
				"DescribeConfigsRequest": sarama.NewMockSequence(&sarama.DescribeConfigsResponse{Version: 2, Resources: []*sarama.ResourceResponse{
					{Type: sarama.TopicResource, Name: "t", Configs: []*sarama.ConfigEntry{{Name: kafka.MinISRKey, Value: "1"}}},
				}}),
				"ElectLeadersRequest": sarama.NewMockSequence(&sarama.ElectLeadersResponse{
					Version: 2, ReplicaElectionResults: map[string]map[int32]*sarama.PartitionResult{"t": {0: {}}},
				}),
			}
			one.SetHandlerByMap(all)
			two.SetHandlerByMap(all)
			version, _ := kafka.LookUp(kafka.DefaultVersion)
			admin, err := cluster.NewAdmin([]string{one.Addr()}, version.In(kafka.ZooKeeper), &net.Dialer{}, nil)
			if err != nil {
				t.Fatal(err)
			}
			defer admin.Close()
			roll := Roll{Admin: admin, Brokers: map[string]int32{"a": 1, "b": 2}}
			for err = roll.Completion().Run(t.Context(), roll.Healthy); err != nil; err = roll.Completion().Run(t.Context(), roll.Healthy) {
				if polls--; polls < 0 { // every attempt sends at least one metadata request
					t.Fatal(err)
				}
			}
			elected := func(r sarama.RequestResponse) bool { _, is := r.Request.(*sarama.ElectLeadersRequest); return is }
			if !slices.ContainsFunc(one.History(), elected) {
				t.Error("the roll ended, and broker 1 was not told to lead")
			}
		})
	}
}
