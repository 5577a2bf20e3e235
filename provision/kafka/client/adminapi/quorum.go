package adminapi

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// metadataTopic is the name of the KRaft metadata log.
const metadataTopic = "__cluster_metadata"

// DirectoryID is the Kafka ID of a log directory. A controller whose disk is replaced gets a new one, which
// makes it a different voter (KIP-853).
type DirectoryID [16]byte

// String formats the ID as Kafka's tools do.
func (d DirectoryID) String() string { return base64.RawURLEncoding.EncodeToString(d[:]) }

// ParseDirectoryID parses an ID in the format of Kafka's tools. Cluster IDs use the same format.
func ParseDirectoryID(text string) (d DirectoryID, err error) {
	all, err := base64.RawURLEncoding.DecodeString(text)
	if err == nil && len(all) != len(d) {
		err = fmt.Errorf("invalid id %q: decodes to %d bytes, expected %d", text, len(all), len(d))
	}
	copy(d[:], all)
	return d, err
}

// Quorum describes a cluster's controller quorum, as seen by its leader.
type Quorum struct {
	// Leader is the node ID of the active controller.
	Leader int32 `json:"leader"`
	Epoch  int32 `json:"epoch"`
	// Voters lists the nodes that elect the leader. Observers lists the nodes that only replicate the metadata
	// log, such as brokers. Both are sorted by ID.
	Voters    []QuorumReplica `json:"voters"`
	Observers []QuorumReplica `json:"observers,omitempty"`
	// LeaderPorts holds the ports of the leader's controller listeners, by name. Kafka before 3.9 does not report them.
	LeaderPorts map[string]uint16 `json:"-"`
	// Time is the leader's clock during the request, or zero if it is not reported.
	Time time.Time `json:"-"`
}

// Has reports whether a node is a voter or an observer.
func (q Quorum) Has(id int32) bool {
	return slices.ContainsFunc(slices.Concat(q.Voters, q.Observers), func(r QuorumReplica) bool { return r.ID == id })
}

// QuorumReplica describes a node that replicates the metadata log.
type QuorumReplica struct {
	ID        int32       `json:"id"`
	Directory DirectoryID `json:"-"`
	// End is the node's log end offset.
	End int64 `json:"end"`
	// Behind is the time since the node was last caught up, or -1 if the leader has not heard from it.
	Behind time.Duration `json:"behind"`
	// Listeners is the comma-separated list of the node's controller listener names. Kafka before 3.9 does not
	// report them.
	Listeners string `json:"-"`
	// Address is the host:port address of a voter's first controller listener, if it is reported.
	Address string `json:"-"`
}

// DescribeQuorum describes the quorum through the broker at address (host:port), which forwards the request to
// the leader. It returns sarama.ErrLeaderNotAvailable if there is no leader or the leader does not respond in
// time.
func (a Access) DescribeQuorum(ctx context.Context, address string) (Quorum, error) {
	request := &kmsg.DescribeQuorumRequest{Version: quorumVersion, Topics: []kmsg.DescribeQuorumRequestTopic{
		{Topic: metadataTopic, Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}},
	}}
	response, err := Call[*kmsg.DescribeQuorumResponse](ctx, a, address, request, olderQuorumVersion)
	if err != nil {
		return Quorum{}, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return Quorum{}, sarama.ErrIncompleteResponse
	}
	p := response.Topics[0].Partitions[0]
	if err := ResponseError(p.ErrorCode, p.ErrorMessage); err != nil {
		return Quorum{}, err
	}
	if p.LeaderID < 0 {
		return Quorum{}, sarama.ErrLeaderNotAvailable
	}
	return quorumOf(p, response.Nodes), nil
}

// quorumVersion is the DescribeQuorum version that returns directory IDs (KIP-853, 3.9). olderQuorumVersion is
// the one that returns replica lag (KIP-836, 3.3).
const (
	quorumVersion      = 2
	olderQuorumVersion = 1
)

// quorumOf converts a DescribeQuorum response. It computes lag relative to the leader's timestamp, because the
// local clock may differ.
func quorumOf(p kmsg.DescribeQuorumResponseTopicPartition, nodes []kmsg.DescribeQuorumResponseNode) Quorum {
	listeners, addresses := map[int32][]string{}, map[int32]string{}
	for _, n := range nodes {
		if len(n.Listeners) > 0 {
			addresses[n.NodeID] = net.JoinHostPort(n.Listeners[0].Host, strconv.Itoa(int(n.Listeners[0].Port)))
		}
		for _, l := range n.Listeners {
			listeners[n.NodeID] = append(listeners[n.NodeID], l.Name)
		}
		slices.Sort(listeners[n.NodeID])
	}
	q := Quorum{Leader: p.LeaderID, Epoch: p.LeaderEpoch}
	for _, n := range nodes {
		if n.NodeID == p.LeaderID {
			q.LeaderPorts = map[string]uint16{}
			for _, l := range n.Listeners {
				q.LeaderPorts[l.Name] = l.Port
			}
		}
	}
	now := int64(-1)
	for _, v := range p.CurrentVoters {
		if v.ReplicaID == p.LeaderID {
			now = v.LastCaughtUpTimestamp
		}
	}
	if now > 0 {
		q.Time = time.UnixMilli(now)
	}
	read := func(all []kmsg.DescribeQuorumResponseTopicPartitionReplicaState) (replicas []QuorumReplica) {
		for _, r := range all {
			replica := QuorumReplica{ID: r.ReplicaID, Directory: r.ReplicaDirectoryID, End: r.LogEndOffset, Behind: -1, Listeners: strings.Join(listeners[r.ReplicaID], ",")}
			if replica.Address = addresses[r.ReplicaID]; r.LastCaughtUpTimestamp >= 0 {
				replica.Behind = time.Duration(max(0, now-r.LastCaughtUpTimestamp)) * time.Millisecond
			}
			replicas = append(replicas, replica)
		}
		slices.SortFunc(replicas, func(a, b QuorumReplica) int { return cmp.Compare(a.ID, b.ID) })
		return replicas
	}
	q.Voters, q.Observers = read(p.CurrentVoters), read(p.Observers)
	return q
}

// Voter identifies a controller to add to or remove from the quorum.
type Voter struct {
	// Cluster is the Kafka cluster ID. If it is set, any other cluster rejects the request.
	Cluster   string
	ID        int32
	Directory DirectoryID
	// Listener, Host and Port are the endpoint at which the other controllers reach it.
	Listener, Host string
	Port           uint16
}

func (v Voter) cluster() *string {
	if v.Cluster == "" {
		return nil
	}
	return &v.Cluster
}

// AddVoter promotes an observer to a voter. It returns once the quorum has committed the change. otherPorts holds further
// listeners on the voter's host, by name.
func (a Access) AddVoter(ctx context.Context, address string, v Voter, otherPorts map[string]uint16) error {
	request := kmsg.NewPtrAddRaftVoterRequest()
	request.ClusterID, request.VoterID, request.VoterDirectoryID = v.cluster(), v.ID, v.Directory
	request.TimeoutMillis = int32(dialer{ctx, a}.responseTimeout().Milliseconds())
	request.Listeners = []kmsg.AddRaftVoterRequestListener{{Name: v.Listener, Host: v.Host, Port: v.Port}}
	for _, name := range slices.Sorted(maps.Keys(otherPorts)) {
		if name != v.Listener {
			request.Listeners = append(request.Listeners, kmsg.AddRaftVoterRequestListener{Name: name, Host: v.Host, Port: otherPorts[name]})
		}
	}
	return a.changeVoters(ctx, address, request)
}

// RemoveVoter removes a controller from the quorum.
func (a Access) RemoveVoter(ctx context.Context, address string, v Voter) error {
	request := kmsg.NewPtrRemoveRaftVoterRequest()
	request.ClusterID, request.VoterID, request.VoterDirectoryID = v.cluster(), v.ID, v.Directory
	return a.changeVoters(ctx, address, request)
}

// changeVoters sends a request that only the quorum's leader accepts. A broker keeps forwarding such requests to a
// former leader, until a DescribeQuorum makes it look for the new one (RequestChannel.shouldReturnNotController, 4.4).
func (a Access) changeVoters(ctx context.Context, address string, request kmsg.Request) error {
	_, err := Call[kmsg.Response](ctx, a, address, request)
	if !errors.Is(err, sarama.ErrNotLeaderForPartition) {
		return err
	}
	if _, err := a.DescribeQuorum(ctx, address); err != nil {
		return err
	}
	_, err = Call[kmsg.Response](ctx, a, address, request)
	return err
}

// Levels is the range of a feature's levels that a broker supports (KIP-584).
type Levels struct{ Min, Max int16 }

// Has reports whether level is within the range.
func (l Levels) Has(level int16) bool { return l.Min <= level && level <= l.Max }

// Features holds the feature levels that a broker reports, by feature name.
type Features struct {
	// Supported holds the levels that the broker itself supports.
	Supported map[string]Levels
	// Finalised holds the cluster-wide finalized levels. A missing feature has level 0.
	Finalised map[string]int16
}

// featuresVersion is the first ApiVersions version that reports features with a minimum level of 0, which is
// nearly all of them (KAFKA-17011, 3.9). Sarama does not support it. olderFeaturesVersion is for older brokers,
// which have no such features.
const (
	featuresVersion      = 4
	olderFeaturesVersion = 3
)

// Features returns the feature levels reported by the broker at address (host:port).
func (a Access) Features(ctx context.Context, address string) (Features, error) {
	request := kmsg.NewPtrApiVersionsRequest()
	request.Version, request.ClientSoftwareName, request.ClientSoftwareVersion = featuresVersion, "weir", "1"
	response, err := Call[*kmsg.ApiVersionsResponse](ctx, a, address, request, olderFeaturesVersion)
	if err != nil {
		return Features{}, err
	}
	f := Features{Supported: map[string]Levels{}, Finalised: map[string]int16{}}
	for _, s := range response.SupportedFeatures {
		f.Supported[s.Name] = Levels{s.MinVersion, s.MaxVersion}
	}
	for _, s := range response.FinalizedFeatures {
		f.Finalised[s.Name] = s.MaxVersionLevel
	}
	return f, nil
}

// raiseVersion is the first UpdateFeatures version with an upgrade type (KIP-778, 3.3). weir uses only the type
// that raises a level.
const raiseVersion = 1

// Raise atomically finalizes higher feature levels through the broker at address (host:port). The controllers
// reject any level that some broker does not support.
func (a Access) Raise(ctx context.Context, address string, levels map[string]int16) error {
	request := kmsg.NewPtrUpdateFeaturesRequest()
	request.Version, request.TimeoutMillis = raiseVersion, int32(dialer{ctx, a}.responseTimeout().Milliseconds())
	for _, name := range slices.Sorted(maps.Keys(levels)) {
		update := kmsg.NewUpdateFeaturesRequestFeatureUpdate()
		update.Feature, update.MaxVersionLevel = name, levels[name]
		request.FeatureUpdates = append(request.FeatureUpdates, update)
	}
	response, err := Call[*kmsg.UpdateFeaturesResponse](ctx, a, address, request)
	if err != nil {
		return err
	}
	for _, r := range response.Results {
		if err := ResponseError(r.ErrorCode, r.ErrorMessage); err != nil {
			return fmt.Errorf("%s: %w", r.Feature, err)
		}
	}
	return nil
}
