package broker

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

	"weir/provision/phrase"
)

// CreateTopics makes topics with one request. failed has the errors of single topics, by name; err
// is what kept the controller from making any.
func CreateTopics(client sarama.Client, topics map[string]*sarama.TopicDetail) (failed map[string]error, err error) {
	retry := client.Config().Admin
	for attempt := 0; ; attempt++ {
		failed, err = createTopics(client, topics)
		moved := errors.Is(err, sarama.ErrNotController) || errors.Is(err, io.EOF)
		if !moved || attempt >= retry.Retry.Max {
			return failed, err
		}
		time.Sleep(retry.Retry.Backoff)
		_, _ = client.RefreshController() // what fails shows with the next request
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
	if retriable < len(topics) { // the controller was there
		err = nil
	}
	return failed, err
}

const (
	// electLimit is the time that the controller may wait for its brokers before it
	// answers.
	//
	// A controller in ZooKeeper's mode can miss that its brokers have followed the
	// election, and looks again only when this time is over
	// (KafkaApis.handleUpdateMetadataRequest of 3.9 passes over an election that its timer
	// does not have yet): with a minute, as clients ask for, each such election lasts one.
	electTimeout = time.Second
	// electPause is the pause before another request, so that a new controller can take
	// over.
	electPause = 100 * time.Millisecond
)

// Elect has the partitions led by their preferred replicas, or by any that is alive. Those that
// are led so are left alone. It asks again for as long as one answer may take.
func Elect(client sarama.Client, electionType sarama.ElectionType, partitions map[string][]int32) error {
	request := &sarama.ElectLeadersRequest{Version: 2, Type: electionType, TopicPartitions: partitions, TimeoutMs: int32(electTimeout.Milliseconds())}
	for end := time.Now().Add(client.Config().Net.ReadTimeout); ; time.Sleep(electPause) {
		err := elect(client, request)
		moved := errors.Is(err, sarama.ErrNotController) || errors.Is(err, io.EOF)
		if !moved && !errors.Is(err, sarama.ErrRequestTimedOut) || time.Now().After(end) {
			return err
		}
		if moved {
			_, _ = client.RefreshController() // what fails shows with the next request
		}
	}
}

// named is the number of partitions that an error names.
const maxNamedPartitions = 3

func elect(client sarama.Client, request *sarama.ElectLeadersRequest) error {
	controller, err := client.Controller()
	if err != nil {
		return err
	}
	_ = controller.Open(client.Config()) // one that is open stays so; what fails shows when it is asked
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
	for _, code := range slices.Sorted(maps.Keys(failed)) { // hundreds of partitions may fail alike
		slices.Sort(failed[code])
		errs = append(errs, fmt.Errorf("partition %s: %w", phrase.Few(failed[code], maxNamedPartitions), code))
	}
	return errors.Join(errs...)
}

// Eligible lists the replicas of one partition that may lead it without being in sync (KIP-966).
type Eligible struct {
	// Leaders have every acknowledged record.
	Leaders []int32
	// LastKnown led the partition last. The controller elects it where there is no other.
	LastKnown []int32
}

// mostPages bounds the answers about one list of topics. A broker puts 2,000 partitions into
// each (max.request.partition.size.limit).
const maxPages = 1000

// EligibleLeaders asks the broker at an address, host:port, for the eligible leader replicas of
// all partitions of these topics, by topic and partition. Only brokers in KRaft mode know them.
func (a Access) EligibleLeaders(ctx context.Context, address string, topics []string) (map[string]map[int32]Eligible, error) {
	request := kmsg.NewPtrDescribeTopicPartitionsRequest()
	for _, topic := range topics {
		request.Topics = append(request.Topics, kmsg.DescribeTopicPartitionsRequestTopic{Topic: topic})
	}
	all := map[string]map[int32]Eligible{}
	for range maxPages {
		resp, err := a.Exchange(ctx, address, request)
		if err != nil {
			return nil, err
		}
		response := resp.(*kmsg.DescribeTopicPartitionsResponse)
		if err := addEligible(all, response); err != nil {
			return nil, err
		}
		next := response.NextCursor
		if next == nil {
			return all, nil
		}
		request.Cursor = &kmsg.DescribeTopicPartitionsRequestCursor{Topic: next.Topic, Partition: next.Partition}
	}
	return nil, fmt.Errorf("broker at %s: it describes partitions without an end", address)
}

func addEligible(all map[string]map[int32]Eligible, response *kmsg.DescribeTopicPartitionsResponse) error {
	for _, t := range response.Topics {
		if t.Topic == nil {
			return sarama.ErrIncompleteResponse
		}
		err := responseError(t.ErrorCode, nil)
		if errors.Is(err, sarama.ErrUnknownTopicOrPartition) {
			continue // it was deleted meanwhile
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
