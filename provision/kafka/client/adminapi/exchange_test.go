package adminapi

import (
	"encoding/binary"
	"testing"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka/client/brokertest"
)

// responseHeader returns the header of the response to the first request on a connection.
func responseHeader(req kmsg.Request) []byte {
	if req.Key() == kmsg.ApiVersions.Int16() || !req.IsFlexible() {
		return []byte{0, 0, 0, 1}
	}
	return []byte{0, 0, 0, 1, 0}
}

// olderBroker starts a fake broker that supports request versions up to newest. For a newer version it replies
// with rejection, or closes the connection if that is nil.
func olderBroker(t *testing.T, newest int16, resp kmsg.Response, rejection []byte) (address string) {
	t.Helper()
	return brokertest.Listen(t, func(request []byte) []byte {
		head := responseHeader(kmsg.RequestForKey(int16(binary.BigEndian.Uint16(request))))
		switch version := int16(binary.BigEndian.Uint16(request[2:])); {
		case version <= newest:
			resp.SetVersion(version)
			return resp.AppendTo(head)
		case rejection == nil:
			return nil
		}
		return append(head, rejection...)
	})
}

func TestExchange_FallsBackToOlderVersion(t *testing.T) {
	state := []kmsg.DescribeQuorumResponseTopicPartitionReplicaState{{ReplicaID: 2, LastCaughtUpTimestamp: 7}}
	q, err := plain.DescribeQuorum(t.Context(), olderBroker(t, olderQuorumVersion, described(kmsg.DescribeQuorumResponseTopicPartition{LeaderID: 2, CurrentVoters: state}), nil))
	if err != nil || q.Leader != 2 || len(q.Voters) != 1 || q.Voters[0].Behind != 0 || q.Voters[0].Directory != (DirectoryID{}) {
		t.Errorf("the quorum of 3.3: got %+v, %v", q, err)
	}

	// For an unsupported ApiVersions version, a broker replies in a format that every client can read: the
	// error code and the versions that it supports (KIP-511).
	unknown := binary.BigEndian.AppendUint16(nil, uint16(sarama.ErrUnsupportedVersion))
	unknown = append(unknown, 0, 0, 0, 1, 0, 18, 0, 0, 0, 3)
	f, err := plain.Features(t.Context(), olderBroker(t, olderFeaturesVersion, &kmsg.ApiVersionsResponse{
		FinalizedFeatures: []kmsg.ApiVersionsResponseFinalizedFeature{{Name: "metadata.version", MinVersionLevel: 4, MaxVersionLevel: 4}},
	}, unknown))
	if err != nil || f.Finalised["metadata.version"] != 4 {
		t.Errorf("the features of 3.3: got %+v, %v", f, err)
	}
}
