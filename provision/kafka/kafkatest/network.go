package kafkatest

import (
	"context"
	"fmt"
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/client/brokertest"
	"weir/provision/remote/remotetest"
	"weir/provision/remote/timeout"
)

// Role is how a node of a [Network] responds to DescribeQuorum.
type Role int

// The roles. Except on a Stopped or CutOff node, the broker serves metadata.
const (
	// Leader is the active controller, followed by every Follower.
	Leader Role = iota
	// DeposedLeader still leads in an older epoch, without followers.
	DeposedLeader
	// Follower denies being the leader.
	Follower
	// Stopped refuses connections.
	Stopped
	// CutOff drops packets.
	CutOff
	// FollowerOfUndeclared follows a leader that is not among the network's nodes.
	FollowerOfUndeclared
)

// Network is a KRaft cluster in combined mode whose brokers cannot forward requests to the active
// controller, as happens after the previous one was cut off. It dials only its own mock nodes.
type Network struct {
	// Cluster has node N on machine mN, counting from 0. Node N reports the topic "from-N".
	Cluster inventory.Cluster
	targets map[string]string
	roles   map[string]Role
}

// NewNetwork starts one node for each role. If a node leads, brokers hold forwarded requests as real
// ones do; otherwise they report the timeout at once, to keep tests short.
func NewNetwork(t *testing.T, roles ...Role) *Network {
	t.Helper()
	const brokerPort = 9092
	n := &Network{targets: map[string]string{}, roles: map[string]Role{}}
	n.Cluster.Kafka = &inventory.Kafka{Version: "4.4.0", Mode: string(kafka.KRaft), Brokers: map[string]int32{}, Port: brokerPort}
	forwarding := describeQuorum(t, kmsg.DescribeQuorumResponseTopicPartition{ErrorCode: int16(sarama.ErrRequestTimedOut)})
	for _, role := range roles {
		if role == Leader {
			forwarding = remotetest.Serve(t, func(net.Conn) { <-t.Context().Done() })
		}
	}
	for i, role := range roles {
		id, name, host := int32(i), fmt.Sprintf("m%d", i), fmt.Sprintf("m%d.invalid", i)
		n.Cluster.Machines = append(n.Cluster.Machines, inventory.Machine{Name: name, Address: host})
		n.Cluster.Kafka.Brokers[name], n.roles[host] = id, role
		mock := sarama.NewMockBroker(t, id)
		t.Cleanup(mock.Close)
		metadata := sarama.NewMockMetadataResponse(t).SetLeader(fmt.Sprintf("from-%d", i), 0, id)
		for other := range roles {
			metadata.SetBroker(fmt.Sprintf("m%d.invalid:%d", other, brokerPort), int32(other))
		}
		mock.SetHandlerByMap(map[string]sarama.MockResponse{
			"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{{ApiKey: 3, MaxVersion: 11}}),
			"MetadataRequest":    metadata,
		})
		n.targets[fmt.Sprintf("%s:%d", host, brokerPort)] = remotetest.Serve(t, func(conn net.Conn) { route(conn, mock.Addr(), forwarding) })
		registry, quorum := describeCluster(t, role), describeQuorum(t, quorumAccordingTo(id, roles))
		n.targets[fmt.Sprintf("%s:%d", host, kafka.DefaultControllerPort)] = remotetest.Serve(t, func(conn net.Conn) { route(conn, registry, quorum) })
	}
	return n
}

func quorumAccordingTo(id int32, roles []Role) kmsg.DescribeQuorumResponseTopicPartition {
	if roles[id] != Leader && roles[id] != DeposedLeader {
		return kmsg.DescribeQuorumResponseTopicPartition{ErrorCode: int16(sarama.ErrNotLeaderForPartition)}
	}
	p := kmsg.DescribeQuorumResponseTopicPartition{LeaderID: id, LeaderEpoch: 1}
	if roles[id] == Leader {
		p.LeaderEpoch++
	}
	for i, role := range roles {
		voter := kmsg.DescribeQuorumResponseTopicPartitionReplicaState{ReplicaID: int32(i), LastCaughtUpTimestamp: -1}
		if voter.ReplicaID == id || roles[id] == Leader && role == Follower {
			voter.LastCaughtUpTimestamp = 1
		}
		p.CurrentVoters = append(p.CurrentVoters, voter)
	}
	return p
}

func describeQuorum(t *testing.T, p kmsg.DescribeQuorumResponseTopicPartition) (address string) {
	t.Helper()
	return brokertest.Listen(t, func([]byte) []byte {
		response := &kmsg.DescribeQuorumResponse{Version: 2, Topics: []kmsg.DescribeQuorumResponseTopic{{Partitions: []kmsg.DescribeQuorumResponseTopicPartition{p}}}}
		return response.AppendTo([]byte{0, 0, 0, 1, 0})
	})
}

func describeCluster(t *testing.T, role Role) (address string) {
	t.Helper()
	response := &kmsg.DescribeClusterResponse{Version: 1, ControllerID: -1}
	if role == FollowerOfUndeclared {
		response.ControllerID = 3000
	}
	return brokertest.Listen(t, func([]byte) []byte { return response.AppendTo([]byte{0, 0, 0, 1, 0}) })
}

// DialContext connects to a node's broker or controller listener.
func (n *Network) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	host, _, _ := net.SplitHostPort(address)
	target, known := n.targets[address]
	switch {
	case n.roles[host] == CutOff:
		return nil, timeout.NoResponse(ctx, time.Second)
	case n.roles[host] == Stopped || !known:
		return nil, &net.OpError{Op: "dial", Net: network, Err: syscall.ECONNREFUSED}
	}
	return new(net.Dialer).DialContext(ctx, network, target)
}
