package adminapi

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/message/phrase"
)

// NoTopic is the name of a topic that never exists.
const NoTopic = "__weir-no-topic"

// MetadataWithoutTopics returns a request for the brokers, the controller and the cluster ID, whose response does not grow
// with the partitions. It names a topic that does not exist, because sarama sends an empty list as a request for all topics.
// Before Kafka 1.0, that would create the topic, so the request is for all topics.
func MetadataWithoutTopics(version sarama.KafkaVersion) *sarama.MetadataRequest {
	if !version.IsAtLeast(sarama.V1_0_0_0) {
		return sarama.NewMetadataRequest(version, nil)
	}
	return sarama.NewMetadataRequest(version, []string{NoTopic})
}

// CreateTopics creates topics in one request. failed holds the per-topic errors by name. err is set if the
// request failed as a whole.
func CreateTopics(client sarama.Client, topics map[string]*sarama.TopicDetail) (failed map[string]error, err error) {
	retry := client.Config().Admin
	for attempt := 0; ; attempt++ {
		failed, err = createTopics(client, topics)
		moved := errors.Is(err, sarama.ErrNotController) || errors.Is(err, io.EOF)
		if !moved || attempt >= retry.Retry.Max {
			return failed, err
		}
		time.Sleep(retry.Retry.Backoff)
		_, _ = client.RefreshController() // a failure surfaces in the next request
	}
}

func createTopics(client sarama.Client, topics map[string]*sarama.TopicDetail) (map[string]error, error) {
	controller, err := client.Controller()
	if err != nil {
		return nil, err
	}
	c := client.Config()
	const validateOnly = false
	resp, err := controller.CreateTopics(sarama.NewCreateTopicsRequest(c.Version, topics, c.Admin.Timeout, validateOnly))
	if err != nil {
		return nil, err
	}
	failed, retriable := map[string]error{}, 0
	for name := range topics {
		topicErr, known := resp.TopicErrors[name]
		switch {
		case !known:
			failed[name] = sarama.ErrIncompleteResponse
		case topicErr.Err == sarama.ErrNotController || topicErr.Err == sarama.ErrRequestTimedOut:
			failed[name], err = topicErr, topicErr
			retriable++
		case topicErr.Err != sarama.ErrNoError:
			failed[name] = topicErr
		}
	}
	if retriable < len(topics) { // the controller handled at least one topic
		err = nil
	}
	return failed, err
}

const (
	// electTimeout is how long the controller may wait for the brokers before it responds to an election
	// request.
	//
	// A ZooKeeper-mode controller can miss that the brokers have applied the election, and checks again only
	// when this timeout expires (KafkaApis.handleUpdateMetadataRequest in 3.9 skips an election that is not in
	// its timer yet). With the usual client timeout of one minute, such an election takes the full minute.
	electTimeout = time.Second
	// electPause is the delay between attempts, which gives a new controller time to take over.
	electPause = 100 * time.Millisecond
)

// Elect runs a preferred or unclean leader election for the partitions, ignoring any that need none. It retries
// for up to the client's read timeout.
func Elect(client sarama.Client, electionType sarama.ElectionType, partitions map[string][]int32) error {
	request := &sarama.ElectLeadersRequest{Version: 2, Type: electionType, TopicPartitions: partitions, TimeoutMs: int32(electTimeout.Milliseconds())}
	for end := time.Now().Add(client.Config().Net.ReadTimeout); ; time.Sleep(electPause) {
		err := elect(client, request)
		moved := errors.Is(err, sarama.ErrNotController) || errors.Is(err, io.EOF)
		if !moved && !errors.Is(err, sarama.ErrRequestTimedOut) || time.Now().After(end) {
			return err
		}
		if moved {
			_, _ = client.RefreshController() // a failure surfaces in the next request
		}
	}
}

// maxNamedPartitions is the maximum number of partitions listed in an error.
const maxNamedPartitions = 3

func elect(client sarama.Client, request *sarama.ElectLeadersRequest) error {
	controller, err := client.Controller()
	if err != nil {
		return err
	}
	_ = controller.Open(client.Config()) // no-op if already open; a failure surfaces in the next request
	resp, err := controller.ElectLeaders(request)
	if err != nil {
		return err
	}
	if resp.ErrorCode != sarama.ErrNoError {
		return resp.ErrorCode
	}
	failed := map[sarama.KError][]string{}
	for topic, partitions := range resp.ReplicaElectionResults {
		for id, r := range partitions {
			if r.ErrorCode != sarama.ErrNoError && r.ErrorCode != sarama.ErrElectionNotNeeded {
				failed[r.ErrorCode] = append(failed[r.ErrorCode], fmt.Sprintf("%s-%d", topic, id))
			}
		}
	}
	var errs []error
	for _, code := range slices.Sorted(maps.Keys(failed)) { // group by error, because hundreds of partitions may fail the same way
		slices.Sort(failed[code])
		errs = append(errs, fmt.Errorf("partition %s: %w", phrase.JoinTruncated(failed[code], maxNamedPartitions), code))
	}
	return errors.Join(errs...)
}

// Eligible lists the replicas of a partition that can be elected even though they are not in the ISR (KIP-966).
type Eligible struct {
	// Leaders lists the eligible leader replicas, which have every acknowledged record.
	Leaders []int32
	// LastKnown lists the last known leaders, which the controller falls back to if no other replica is
	// eligible.
	LastKnown []int32
}

// maxPages limits the number of pages fetched for one list of topics. A page holds up to 2,000 partitions
// (max.request.partition.size.limit).
const maxPages = 1000

// EligibleLeaders returns the eligible leader replicas of the given topics, by topic and partition, as reported
// by the broker at address (host:port). It requires KRaft mode.
func (a Access) EligibleLeaders(ctx context.Context, address string, topics []string) (map[string]map[int32]Eligible, error) {
	request := kmsg.NewPtrDescribeTopicPartitionsRequest()
	for _, topic := range topics {
		request.Topics = append(request.Topics, kmsg.DescribeTopicPartitionsRequestTopic{Topic: topic})
	}
	all := map[string]map[int32]Eligible{}
	for range maxPages {
		response, err := Call[*kmsg.DescribeTopicPartitionsResponse](ctx, a, address, request)
		if err != nil {
			return nil, err
		}
		if err := addEligible(all, response); err != nil {
			return nil, err
		}
		next := response.NextCursor
		if next == nil {
			return all, nil
		}
		request.Cursor = &kmsg.DescribeTopicPartitionsRequestCursor{Topic: next.Topic, Partition: next.Partition}
	}
	return nil, fmt.Errorf("broker at %s: DescribeTopicPartitions returned too many pages", address)
}

func addEligible(all map[string]map[int32]Eligible, response *kmsg.DescribeTopicPartitionsResponse) error {
	for _, t := range response.Topics {
		if t.Topic == nil {
			return sarama.ErrIncompleteResponse
		}
		err := ResponseError(t.ErrorCode, nil)
		if errors.Is(err, sarama.ErrUnknownTopicOrPartition) {
			continue // the topic has been deleted in the meantime
		}
		if err != nil {
			return fmt.Errorf("topic %s: %w", *t.Topic, err)
		}
		if all[*t.Topic] == nil {
			all[*t.Topic] = map[int32]Eligible{}
		}
		for _, p := range t.Partitions {
			all[*t.Topic][p.Partition] = Eligible{Leaders: p.EligibleLeaderReplicas, LastKnown: p.LastKnownELR}
		}
	}
	return nil
}
