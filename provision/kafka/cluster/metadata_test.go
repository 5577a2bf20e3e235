package cluster

import (
	"errors"
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
)

// A starting broker reports no topics at first, but its log directories show which topics exist or used to.
func TestDescribe_ConfirmsMissingTopicWithController(t *testing.T) {
	for _, c := range []struct {
		name   string
		answer sarama.KError
		gone   bool
	}{
		{"topic could be created", sarama.ErrNoError, true},
		{"creation is blocked only by a policy", sarama.ErrPolicyViolation, true},
		{"topic exists", sarama.ErrTopicAlreadyExists, false},
		{"the controller has no registered brokers yet", sarama.ErrInvalidReplicationFactor, false},
		{"the controller times out", sarama.ErrRequestTimedOut, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			broker := sarama.NewMockBroker(t, 1)
			defer broker.Close()
			broker.SetHandlerByMap(map[string]sarama.MockResponse{
				"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{
					{ApiKey: 3, MaxVersion: 7}, {ApiKey: 19, MaxVersion: 4}, {ApiKey: 35, MaxVersion: 1}}),
				"MetadataRequest":        sarama.NewMockMetadataResponse(t).SetController(1).SetBroker(broker.Addr(), 1),
				"DescribeLogDirsRequest": sarama.NewMockDescribeLogDirsResponse(t).SetLogDirs("/d", map[string]int{"t": 1}),
				"CreateTopicsRequest": sarama.NewMockWrapper(&sarama.CreateTopicsResponse{
					Version: 4, TopicErrors: map[string]*sarama.TopicError{"t": {Err: c.answer}},
				}),
			})
			version, _ := kafka.LookUp(kafka.DefaultVersion)
			admin, err := NewAdmin([]string{broker.Addr()}, version, nil, nil)
			if err != nil {
				t.Fatal(err)
			}
			defer admin.Close()
			if _, err = admin.Describe(t.Context(), "t"); err == nil || errors.Is(err, kafka.ErrNoTopic) != c.gone {
				t.Errorf("got %v, want that there is no such topic: %t", err, c.gone)
			}
		})
	}
}
