package verify

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/connect"
	"weir/ops/inspect/verify/observe"
	"weir/provision/broker"
	"weir/provision/kafka"
)

// The settings that checks look at.
const (
	minISRSetting  = "min.insync.replicas"
	uncleanSetting = "unclean.leader.election.enable"
)

// adminLimit bounds what the controller is asked for, which may be the one that does
// not answer; what it would say is not worth a check's whole time.
const adminLimit = 4 * time.Second

// settings holds the settings in force, and the moves of replicas under way.
type settings struct {
	// topics are each topic's settings; of declared ones all, of others what
	// writing needs.
	topics map[string]topicSettings
	// throttled are the brokers' own throttles, by machine.
	throttled map[string][]string
	// moving are the partitions whose replicas move, by topic; nil where the controller does not tell.
	moving map[string][]int32
	err    error
}

// topicSettings are in force, and those of them that were made for the topic.
type topicSettings struct{ effective, overrides map[string]string }

// minISR returns the number of replicas that must be in sync for a write, or 0 if it is not
// known.
func (t topicSettings) minISR() int {
	n, _ := strconv.Atoi(t.effective[minISRSetting])
	return n
}

// settings asks the brokers that answered for the settings of the topics that they
// told of; a look that began after from will do.
func (c *checker) settings(ctx context.Context, from time.Time, a clusterMetadata) (settings, error) {
	return c.configs.since(ctx, from, func() settings { return c.querySettings(a) })
}

func (c *checker) querySettings(a clusterMetadata) settings {
	s := settings{topics: map[string]topicSettings{}, throttled: map[string][]string{}, moving: map[string][]int32{}}
	if !has(c.cluster, kafka.IncrementalConfig) {
		s.queryRegistry(c, names(a.topics))
		return s // such a broker tells no settings, or not where they come from
	}
	var mu sync.Mutex
	var failed []error
	var wg sync.WaitGroup
	for _, b := range a.kafka.Brokers {
		if !b.Answers {
			continue
		}
		wg.Go(func() {
			found, err := c.queryBrokerSettings(b.Machine, names(a.topics))
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failed = append(failed, fmt.Errorf("broker on %s: %w", b.Machine, err))
				return
			}
			if len(found.throttled) > 0 {
				s.throttled[b.Machine] = found.throttled
			}
			maps.Copy(s.topics, found.topics)
		})
	}
	wg.Wait()
	if len(s.topics) == 0 {
		s.err = errors.Join(failed...)
	}
	ctx, cancel := context.WithTimeout(c.ctx, c.scaled(adminLimit))
	defer cancel()
	s.moving, _ = c.Reassigning(ctx)
	return s
}

// askRegistry knows what topics were set to; what is in force by default is what was
// declared.
func (s *settings) queryRegistry(c *checker, topics []string) {
	r := c.Registry()
	if r == nil {
		return
	}
	for _, name := range topics {
		t, err := r.Describe(c.ctx, name)
		if err != nil && !errors.Is(err, kafka.ErrNoTopic) {
			s.err = err
			return
		}
		inForce := map[string]string{minISRSetting: strconv.Itoa(c.cluster.Kafka.MinInsyncReplicas)}
		maps.Copy(inForce, t.Config)
		s.topics[name] = topicSettings{effective: inForce, overrides: t.Config}
	}
}

type brokerSettings struct {
	topics    map[string]topicSettings
	throttled []string
}

// askBroker asks one broker for its own throttles and for the topics' settings.
func (c *checker) queryBrokerSettings(machine string, topics []string) (brokerSettings, error) {
	self := broker.One(c.cluster.Kafka.Brokers[machine])
	queries := []broker.ConfigQuery{{Subject: self, Names: broker.BrokerThrottles}}
	for _, topic := range topics {
		q := broker.ConfigQuery{Subject: broker.Topic(topic)}
		if !c.declares(topic) && topic != ProbeTopic {
			q.Names = slices.Concat([]string{minISRSetting}, broker.TopicThrottles)
		}
		queries = append(queries, q)
	}
	responses, err := connect.WithBroker(c.ctx, c.Session, machine, func(b *sarama.Broker) ([]broker.ConfigResult, error) {
		return broker.Settings(b, queries...)
	})
	out := brokerSettings{topics: map[string]topicSettings{}}
	if err != nil {
		return out, err
	}
	for _, a := range responses {
		switch {
		case a.Err != nil: // a topic that went meanwhile
		case a.Subject == self:
			for _, e := range a.Settings {
				if e.Value != "" && e.Source != sarama.SourceDefault && slices.Contains(broker.BrokerThrottles, e.Name) {
					out.throttled = append(out.throttled, e.Name+"="+observe.Word(e.Value))
				}
			}
		default:
			t := topicSettings{effective: map[string]string{}, overrides: map[string]string{}}
			for _, e := range a.Settings {
				t.effective[e.Name] = e.Value
				if e.Source == sarama.SourceTopic {
					t.overrides[e.Name] = e.Value
				}
			}
			out.topics[a.Subject.Name] = t
		}
	}
	return out, nil
}

// declares says that the inventory lists a topic.
func (c *checker) declares(topic string) bool {
	for _, t := range c.cluster.Topics {
		if t.Name == topic {
			return true
		}
	}
	return false
}
