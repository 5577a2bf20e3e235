package kafkatest

import (
	"encoding/binary"
	"net"
	"slices"
	"strconv"
	"testing"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka"
	"weir/provision/kafka/client/brokertest"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/cluster"
	"weir/provision/remote/remotetest"
)

// Quorum returns an Admin for a mock KRaft cluster with brokers 1 and 2 and the given voters. All voters except
// lost are caught up. removed records the voters that get removed.
func Quorum(t *testing.T, lost int32, voters ...int32) (a *cluster.Admin, removed *[]int32) {
	t.Helper()
	removed = &[]int32{}
	controller := brokertest.Listen(t, func(request []byte) []byte {
		client := int(binary.BigEndian.Uint16(request[8:]))
		body, header := request[2+2+4+2+client+1:], []byte{0, 0, 0, 1, 0} // skip the API key, version, correlation ID, client ID and tags
		req := &kmsg.RemoveRaftVoterRequest{}
		if int16(binary.BigEndian.Uint16(request)) == req.Key() {
			if req.ReadFrom(body) != nil {
				return nil
			}
			*removed = append(*removed, req.VoterID)
			return (&kmsg.RemoveRaftVoterResponse{}).AppendTo(header)
		}
		p := kmsg.DescribeQuorumResponseTopicPartition{LeaderID: voters[0]}
		for _, id := range voters {
			voter := kmsg.DescribeQuorumResponseTopicPartitionReplicaState{ReplicaID: id, ReplicaDirectoryID: [16]byte{byte(id)}, LastCaughtUpTimestamp: 1}
			if id == lost {
				voter.LastCaughtUpTimestamp = -1
			}
			if !slices.Contains(*removed, id) {
				p.CurrentVoters = append(p.CurrentVoters, voter)
			}
		}
		all := &kmsg.DescribeQuorumResponse{Version: 2, Topics: []kmsg.DescribeQuorumResponseTopic{{Partitions: []kmsg.DescribeQuorumResponseTopicPartition{p}}}}
		return all.AppendTo(header)
	})
	mock := sarama.NewMockBroker(t, 1)
	t.Cleanup(mock.Close)
	address := remotetest.Serve(t, func(conn net.Conn) { route(conn, mock.Addr(), controller) })
	version := kafka.VersionOrDefault("4.4.0").In(kafka.KRaft)
	version.Negotiates = false
	metadata := &sarama.MetadataResponse{Version: sarama.NewMetadataRequest(version.Protocol, nil).Version, ControllerID: 1}
	metadata.AddBroker(address, 1)
	metadata.AddBroker(address, 2)
	metadata.AddTopicPartition("t", 0, 1, []int32{1, 2}, []int32{1, 2}, nil, sarama.ErrNoError)
	settings := &sarama.DescribeConfigsResponse{Version: 2, Resources: []*sarama.ResourceResponse{{
		Type: sarama.TopicResource, Name: "t", Configs: []*sarama.ConfigEntry{{Name: kafka.MinISRKey, Value: "1"}},
	}}}
	mock.SetHandlerByMap(map[string]sarama.MockResponse{
		"MetadataRequest":        sarama.NewMockWrapper(metadata),
		"DescribeConfigsRequest": sarama.NewMockWrapper(settings),
		"OffsetRequest":          sarama.NewMockOffsetResponse(t).SetOffset("t", 0, sarama.OffsetOldest, 0),
	})
	a, err := cluster.NewAdmin([]string{address}, version, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = a.Close() })
	return a, removed
}

// route passes each request of a connection to the broker, or to the controller if it is a quorum request, which
// sarama's mock does not support.
func route(conn net.Conn, broker, controller string) {
	for {
		request, err := rawrequest.ReadFrame(conn, nil, maxFrameBytes)
		if err != nil {
			return
		}
		to := broker
		key := kmsg.Key(binary.BigEndian.Uint16(request))
		if key == kmsg.DescribeQuorum || key == kmsg.RemoveRaftVoter {
			to = controller
		}
		response, err := forward(request, to)
		if err != nil || writeFrame(conn, response) != nil {
			return
		}
	}
}

const maxFrameBytes = 1 << 20

func forward(request []byte, to string) ([]byte, error) {
	upstream, err := net.Dial("tcp", to)
	if err != nil {
		return nil, err
	}
	defer upstream.Close() // the test checks only the client side
	if err := writeFrame(upstream, request); err != nil {
		return nil, err
	}
	return rawrequest.ReadFrame(upstream, nil, maxFrameBytes)
}

func writeFrame(conn net.Conn, frame []byte) error {
	_, err := conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...))
	return err
}

// BrokerWithQuorumLeader starts mock broker 0, which reports the given quorum leader, and returns its address.
// A negative leader means that there is none.
func BrokerWithQuorumLeader(t *testing.T, leader int32) (host string, port int) {
	t.Helper()
	controller := brokertest.Listen(t, func([]byte) []byte {
		all := &kmsg.DescribeQuorumResponse{Version: 2, Topics: []kmsg.DescribeQuorumResponseTopic{{Partitions: []kmsg.DescribeQuorumResponseTopicPartition{{LeaderID: leader}}}}}
		return all.AppendTo([]byte{0, 0, 0, 1, 0})
	})
	mock := sarama.NewMockBroker(t, 0)
	t.Cleanup(mock.Close)
	address := remotetest.Serve(t, func(conn net.Conn) { route(conn, mock.Addr(), controller) })
	mock.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{{ApiKey: 3, MaxVersion: 11}}),
		"MetadataRequest":    sarama.NewMockMetadataResponse(t).SetController(0).SetBroker(address, 0),
	})
	host, text, err := net.SplitHostPort(address)
	must(t, err)
	port, err = strconv.Atoi(text)
	must(t, err)
	return host, port
}
