package broker

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// metadataTopic is the log that the controllers keep.
const metadataTopic = "__cluster_metadata"

// DirectoryID is Kafka's id of one log directory. A controller that lost its disk comes
// back with another one, and is another voter by it (KIP-853).
type DirectoryID [16]byte

// String is the id as Kafka's tools write it.
func (d DirectoryID) String() string { return base64.RawURLEncoding.EncodeToString(d[:]) }

// ParseDirectoryID reads an id as Kafka's tools write it. Cluster ids have the same form.
func ParseDirectoryID(text string) (d DirectoryID, err error) {
	all, err := base64.RawURLEncoding.DecodeString(text)
	if err == nil && len(all) != len(d) {
		err = fmt.Errorf("%q has %d bytes, want %d", text, len(all), len(d))
	}
	copy(d[:], all)
	return d, err
}

// Quorum are the controllers of a cluster, as their leader sees them.
type Quorum struct {
	// Leader is the active controller's id.
	Leader int32 `json:"leader"`
	Epoch  int32 `json:"epoch"`
	// Voters elect the leader; Observers only follow, as brokers do. Both are by id.
	Voters    []QuorumReplica `json:"voters"`
	Observers []QuorumReplica `json:"observers,omitempty"`
}

// Has says that a node keeps the metadata, be it with a vote or without.
func (q Quorum) Has(id int32) bool {
	return slices.ContainsFunc(slices.Concat(q.Voters, q.Observers), func(r QuorumReplica) bool { return r.ID == id })
}

// QuorumReplica is a node that keeps the metadata log.
type QuorumReplica struct {
	ID        int32       `json:"id"`
	Directory DirectoryID `json:"-"`
	// End is the offset up to which it has the log.
	End int64 `json:"end"`
	// Behind is the time since it last had all of the log; -1 where the leader has not
	// heard of it.
	Behind time.Duration `json:"behind"`
	// Listeners has the names of those by which the other nodes find it, separated by commas;
	// Kafka before 3.9 does not tell them.
	Listeners string `json:"-"`
}

// DescribeQuorum asks the broker at an address, host:port, which asks the leader. The error
// is sarama.ErrLeaderNotAvailable where there is no leader, or no answer in time.
func (a Access) DescribeQuorum(ctx context.Context, address string) (Quorum, error) {
	request := &kmsg.DescribeQuorumRequest{Version: quorumVersion, Topics: []kmsg.DescribeQuorumRequestTopic{
		{Topic: metadataTopic, Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}},
	}}
	raw, err := a.exchangeWithFallback(ctx, address, request, olderQuorumVersion, func(r kmsg.Response) int16 { return r.(*kmsg.DescribeQuorumResponse).ErrorCode })
	if err != nil {
		return Quorum{}, err
	}
	response := raw.(*kmsg.DescribeQuorumResponse)
	if err := responseError(response.ErrorCode, response.ErrorMessage); err != nil {
		return Quorum{}, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return Quorum{}, sarama.ErrIncompleteResponse
	}
	p := response.Topics[0].Partitions[0]
	if err := responseError(p.ErrorCode, p.ErrorMessage); err != nil {
		return Quorum{}, err
	}
	if p.LeaderID < 0 {
		return Quorum{}, sarama.ErrLeaderNotAvailable
	}
	return quorumOf(p, response.Nodes), nil
}

// quorumVersion is the version of the request that returns directory ids (KIP-853, 3.9),
// olderQuorumVersion the one that returns how far a replica lags (KIP-836, 3.3).
const (
	quorumVersion      = 2
	olderQuorumVersion = 1
)

// quorumOf reads times by the leader's own: its clock need not be ours.
func quorumOf(p kmsg.DescribeQuorumResponseTopicPartition, nodes []kmsg.DescribeQuorumResponseNode) Quorum {
	listeners := map[int32][]string{}
	for _, n := range nodes {
		for _, l := range n.Listeners {
			listeners[n.NodeID] = append(listeners[n.NodeID], l.Name)
		}
		slices.Sort(listeners[n.NodeID])
	}
	q := Quorum{Leader: p.LeaderID, Epoch: p.LeaderEpoch}
	now := int64(-1)
	for _, v := range p.CurrentVoters {
		if v.ReplicaID == p.LeaderID {
			now = v.LastCaughtUpTimestamp
		}
	}
	read := func(all []kmsg.DescribeQuorumResponseTopicPartitionReplicaState) (replicas []QuorumReplica) {
		for _, r := range all {
			replica := QuorumReplica{ID: r.ReplicaID, Directory: r.ReplicaDirectoryID, End: r.LogEndOffset, Behind: -1, Listeners: strings.Join(listeners[r.ReplicaID], ",")}
			if r.LastCaughtUpTimestamp >= 0 {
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

// Voter is a controller that is to vote, or no more.
type Voter struct {
	// Cluster is Kafka's id of it: another cluster refuses. Where it is empty, none does.
	Cluster   string
	ID        int32
	Directory DirectoryID
	// Listener, Host and Port are where the other controllers reach it.
	Listener, Host string
	Port           uint16
}

func (v Voter) cluster() *string {
	if v.Cluster == "" {
		return nil
	}
	return &v.Cluster
}

// AddVoter has an observer vote. It returns once the others have agreed.
func (a Access) AddVoter(ctx context.Context, address string, v Voter) error {
	request := kmsg.NewPtrAddRaftVoterRequest()
	request.ClusterID, request.VoterID, request.VoterDirectoryID = v.cluster(), v.ID, v.Directory
	request.TimeoutMillis = int32(dialer{ctx, a}.responseTimeout().Milliseconds())
	request.Listeners = []kmsg.AddRaftVoterRequestListener{{Name: v.Listener, Host: v.Host, Port: v.Port}}
	raw, err := a.Exchange(ctx, address, request)
	if err != nil {
		return err
	}
	response := raw.(*kmsg.AddRaftVoterResponse)
	return responseError(response.ErrorCode, response.ErrorMessage)
}

// RemoveVoter takes a controller's vote away.
func (a Access) RemoveVoter(ctx context.Context, address string, v Voter) error {
	request := kmsg.NewPtrRemoveRaftVoterRequest()
	request.ClusterID, request.VoterID, request.VoterDirectoryID = v.cluster(), v.ID, v.Directory
	raw, err := a.Exchange(ctx, address, request)
	if err != nil {
		return err
	}
	response := raw.(*kmsg.RemoveRaftVoterResponse)
	return responseError(response.ErrorCode, response.ErrorMessage)
}

// told returns an answer's error. Codes that sarama has no name for have Kafka's own text.
func responseError(code int16, message *string) error {
	err := sarama.KError(code)
	switch {
	case err == sarama.ErrNoError:
		return nil
	case message == nil || *message == "":
		return err
	}
	return fmt.Errorf("%w: %s", err, *message)
}

// Levels is the range of a feature's levels that a broker's software supports (KIP-584).
type Levels struct{ Min, Max int16 }

// Has says that a level is among them.
func (l Levels) Has(level int16) bool { return l.Min <= level && level <= l.Max }

// Features holds a broker's answer about its cluster's features, by name.
type Features struct {
	// Supported has the levels that the broker itself supports.
	Supported map[string]Levels
	// Finalised are the levels in force in the whole cluster. One that is missing is 0.
	Finalised map[string]int16
}

// featuresVersion is the first request that tells features whose lowest level is 0, as
// nearly all are (KAFKA-17011, 3.9); sarama has none so new. olderFeaturesVersion is for brokers
// before that, which have no such features.
const (
	featuresVersion      = 4
	olderFeaturesVersion = 3
)

// Features asks the broker at an address, host:port, for its cluster's features.
func (a Access) Features(ctx context.Context, address string) (Features, error) {
	request := kmsg.NewPtrApiVersionsRequest()
	request.Version, request.ClientSoftwareName, request.ClientSoftwareVersion = featuresVersion, "weir", "1"
	raw, err := a.exchangeWithFallback(ctx, address, request, olderFeaturesVersion, func(r kmsg.Response) int16 { return r.(*kmsg.ApiVersionsResponse).ErrorCode })
	if err != nil {
		return Features{}, err
	}
	response := raw.(*kmsg.ApiVersionsResponse)
	if err := responseError(response.ErrorCode, nil); err != nil {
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

// raiseVersion knows ways of an update (KIP-778, 3.3), of which we have the one that only
// raises.
const raiseVersion = 1

// Raise finalises higher levels of features, all or none, by way of the broker at an
// address, host:port. The controllers refuse what some broker cannot work with.
func (a Access) Raise(ctx context.Context, address string, levels map[string]int16) error {
	request := kmsg.NewPtrUpdateFeaturesRequest()
	request.Version, request.TimeoutMillis = raiseVersion, int32(dialer{ctx, a}.responseTimeout().Milliseconds())
	for _, name := range slices.Sorted(maps.Keys(levels)) {
		update := kmsg.NewUpdateFeaturesRequestFeatureUpdate()
		update.Feature, update.MaxVersionLevel = name, levels[name]
		request.FeatureUpdates = append(request.FeatureUpdates, update)
	}
	raw, err := a.Exchange(ctx, address, request)
	if err != nil {
		return err
	}
	response := raw.(*kmsg.UpdateFeaturesResponse)
	if err := responseError(response.ErrorCode, response.ErrorMessage); err != nil {
		return err
	}
	for _, r := range response.Results {
		if err := responseError(r.ErrorCode, r.ErrorMessage); err != nil {
			return fmt.Errorf("%s: %w", r.Feature, err)
		}
	}
	return nil
}
