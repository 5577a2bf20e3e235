package cluster

import (
	"errors"
	"net"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
)

func quickView() View {
	m := &sarama.MetadataResponse{}
	m.AddBroker("a:9092", 1)
	m.AddBroker("b:9092", 2)
	m.AddTopicPartition("t", 0, 2, []int32{1, 2}, []int32{1, 2}, nil, sarama.ErrNoError)
	return ViewOf(m)
}

func TestView_UnknownPartsAreNotFalse(t *testing.T) {
	v := quickView()
	if v.Knows(Demotions) || !v.Demoted(1) || !v.InMaintenance(1) || !v.Drained(1) || len(v.Unpreferred()) > 0 {
		t.Errorf("a view without demotions treats broker 1 as not demoted")
	}
	if _, block := v.CanStop(1); len(block) == 0 {
		t.Errorf("a view without min.insync.replicas lets a broker stop")
	}
	if added, err := v.assignNewPartitions("t", 1, true); added != nil || err != nil || v.restricts(2) {
		t.Errorf("got the assignment %v and %v, want Kafka to choose", added, err)
	}
}

func TestReader_Denials(t *testing.T) {
	for name, c := range map[string]struct {
		restricted     bool
		cluster, topic sarama.KError
		known          Part
		err            error
	}{
		"operator":                       {known: allParts},
		"operator denied on the cluster": {cluster: sarama.ErrClusterAuthorizationFailed, known: allParts},
		"operator denied on a topic":     {topic: sarama.ErrTopicAuthorizationFailed, err: sarama.ErrTopicAuthorizationFailed},
		"operator and a failing broker":  {cluster: sarama.ErrUnknown, err: sarama.ErrUnknown},
		"client":                         {restricted: true, known: allParts},
		"client denied on the cluster":   {restricted: true, cluster: sarama.ErrClusterAuthorizationFailed, known: TopicSettings | EligibleLeaders},
		"client denied on a topic":       {restricted: true, topic: sarama.ErrTopicAuthorizationFailed, known: Demotions | EligibleLeaders},
	} {
		t.Run(name, func(t *testing.T) {
			topic := &sarama.ResourceResponse{Type: sarama.TopicResource, Name: "t", ErrorCode: int16(c.topic)}
			if c.topic == sarama.ErrNoError {
				topic.Configs = []*sarama.ConfigEntry{{Name: kafka.MinISRKey, Value: "2"}}
			}
			mock := sarama.NewMockBroker(t, 1)
			defer mock.Close()
			mock.SetHandlerByMap(map[string]sarama.MockResponse{"DescribeConfigsRequest": sarama.NewMockWrapper(&sarama.DescribeConfigsResponse{
				Version: 2, Resources: []*sarama.ResourceResponse{{Type: sarama.BrokerResource, ErrorCode: int16(c.cluster)}, topic},
			})})
			b, version, quick := sarama.NewBroker(mock.Addr()), kafka.VersionOrDefault(kafka.Newest), quickView()
			defer b.Close()
			access := adminapi.Access{Client: "test", Version: version.Protocol, Dialer: &net.Dialer{}, Answer: time.Minute}
			v, err := Reader{access, version, c.restricted}.Read(t.Context(), b, quick, allParts)
			if !errors.Is(err, c.err) || err == nil && allParts&^v.unknown != c.known {
				t.Fatalf("got the parts %03b and %v, want %03b and %v", allParts&^v.unknown, err, c.known, c.err)
			}
			if err == nil && (v.Demoted(1) == v.Knows(Demotions) || v.Partitions[0].MinISR == 2 != v.Knows(TopicSettings)) || quick.Partitions[0].MinISR != 1 {
				t.Errorf("got %+v from %+v", v, quick)
			}
		})
	}
}
