package adminapi

import (
	"encoding/binary"
	"errors"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka/client/brokertest"
)

// fakeBroker starts a broker that replies with resp to the first request on each connection. It decodes the
// latest request into req.
func fakeBroker(t *testing.T, req kmsg.Request, resp kmsg.Response) (address string) {
	t.Helper()
	return brokertest.Listen(t, func(request []byte) []byte {
		const header = 2 + 2 + 4 + 2 + len("weir") + 1 // API key, version, correlation ID, client ID and tags
		if int16(binary.BigEndian.Uint16(request)) != req.Key() || req.ReadFrom(request[header:]) != nil {
			return nil
		}
		return resp.AppendTo(responseHeader(req))
	})
}

var plain = Access{Client: "weir", Version: sarama.V3_9_2_0, Negotiates: true, Dialer: &net.Dialer{}, Answer: 5 * time.Second}

func described(p kmsg.DescribeQuorumResponseTopicPartition) *kmsg.DescribeQuorumResponse {
	return &kmsg.DescribeQuorumResponse{Version: quorumVersion, Topics: []kmsg.DescribeQuorumResponseTopic{
		{Topic: metadataTopic, Partitions: []kmsg.DescribeQuorumResponseTopicPartition{p}},
	}}
}

func TestDescribeQuorum_ComputesLagFromLeaderClock(t *testing.T) {
	replica := func(id int32, caughtUp int64) kmsg.DescribeQuorumResponseTopicPartitionReplicaState {
		return kmsg.DescribeQuorumResponseTopicPartitionReplicaState{ReplicaID: id, ReplicaDirectoryID: [16]byte{byte(id)}, LogEndOffset: 7, LastCaughtUpTimestamp: caughtUp}
	}
	resp := described(kmsg.DescribeQuorumResponseTopicPartition{
		LeaderID: 2, LeaderEpoch: 5,
		CurrentVoters: []kmsg.DescribeQuorumResponseTopicPartitionReplicaState{replica(3, -1), replica(2, 1_000_000), replica(1, 998_500)},
		Observers:     []kmsg.DescribeQuorumResponseTopicPartitionReplicaState{replica(4, 1_000_000)},
	})
	got, err := plain.DescribeQuorum(t.Context(), fakeBroker(t, &kmsg.DescribeQuorumRequest{Version: quorumVersion}, resp))
	if err != nil {
		t.Fatal(err)
	}
	of := func(id int32, behind time.Duration) QuorumReplica {
		return QuorumReplica{ID: id, Directory: DirectoryID{byte(id)}, End: 7, Behind: behind}
	}
	want := []QuorumReplica{of(1, 1500*time.Millisecond), of(2, 0), of(3, -1)}
	if got.Leader != 2 || got.Epoch != 5 || !slices.Equal(got.Voters, want) || !slices.Equal(got.Observers, []QuorumReplica{of(4, 0)}) {
		t.Errorf("got %+v, want leader 2 in epoch 5, voters %+v, and observer 4", got, want)
	}
}

func TestDescribeQuorum_FailsWithoutLeader(t *testing.T) {
	address := fakeBroker(t, &kmsg.DescribeQuorumRequest{Version: quorumVersion}, described(kmsg.DescribeQuorumResponseTopicPartition{LeaderID: -1}))
	if _, err := plain.DescribeQuorum(t.Context(), address); !errors.Is(err, sarama.ErrLeaderNotAvailable) {
		t.Errorf("got %v, want that there is no leader", err)
	}
}

func TestAddVoter_SendsEndpoint(t *testing.T) {
	why := "it is too far behind"
	req := &kmsg.AddRaftVoterRequest{}
	address := fakeBroker(t, req, &kmsg.AddRaftVoterResponse{ErrorCode: int16(sarama.ErrRequestTimedOut), ErrorMessage: &why})
	err := plain.AddVoter(t.Context(), address, Voter{Cluster: "X", ID: 3, Directory: DirectoryID{9}, Listener: "CONTROLLER", Host: "10.0.0.3", Port: 9093}, nil)
	if !errors.Is(err, sarama.ErrRequestTimedOut) || !strings.Contains(err.Error(), why) {
		t.Errorf("got %v, want a timeout, as %s", err, why)
	}
	want := kmsg.AddRaftVoterRequestListener{Name: "CONTROLLER", Host: "10.0.0.3", Port: 9093}
	if *req.ClusterID != "X" || req.VoterID != 3 || req.VoterDirectoryID != [16]byte{9} || len(req.Listeners) != 1 || req.Listeners[0].Host != want.Host || req.Listeners[0].Port != want.Port {
		t.Errorf("the broker was asked %+v, want voter 3 at %+v", req, want)
	}
}

func TestRemoveVoter_MakesBrokerFindNewLeader(t *testing.T) {
	var knowsLeader atomic.Bool
	address := brokertest.Listen(t, func(raw []byte) []byte {
		request := kmsg.RequestForKey(int16(binary.BigEndian.Uint16(raw)))
		request.SetVersion(int16(binary.BigEndian.Uint16(raw[2:])))
		var response kmsg.Response = &kmsg.RemoveRaftVoterResponse{}
		if request.Key() == kmsg.DescribeQuorum.Int16() {
			knowsLeader.Store(true)
			response = described(kmsg.DescribeQuorumResponseTopicPartition{LeaderID: 2})
		} else if !knowsLeader.Load() {
			response = &kmsg.RemoveRaftVoterResponse{ErrorCode: int16(sarama.ErrNotLeaderForPartition)}
		}
		response.SetVersion(request.GetVersion())
		return response.AppendTo(responseHeader(request))
	})
	if err := plain.RemoveVoter(t.Context(), address, Voter{ID: 1}); err != nil {
		t.Errorf("got %v, want no error", err)
	}
}
