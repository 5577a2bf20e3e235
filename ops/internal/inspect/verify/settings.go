package verify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/config"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/data/internaltopic"
	"weir/provision/kafka/procedure/reconfigure"
	"weir/provision/remote"
)

// Topic configs that the checks inspect.
const (
	minISRSetting  = "min.insync.replicas"
	policySetting  = "cleanup.policy"
	uncleanSetting = "unclean.leader.election.enable"
)

// adminLimit bounds requests to the controller. The controller may be the unresponsive node, and its response
// is not worth a check's entire timeout.
const adminLimit = 4 * time.Second

// topicConfigSources is the number of brokers that are queried for the topics' configs. Every broker has all of them, and
// each response takes kilobytes per topic, so further brokers only add redundancy.
const topicConfigSources = 3

// settings holds the effective configs and the reassignments in progress.
type settings struct {
	// topics holds each topic's configs: all of them for declared topics, and only the configs for writes,
	// tiering and restores for other topics, and the policy of internal topics.
	topics map[string]topicSettings
	// throttled holds the undeclared broker-level throttles, by machine.
	throttled map[string][]string
	// trials holds the broker that overrides each setting because of an unfinished trial.
	trials map[string]int32
	// sizeLimits holds each broker's message.max.bytes, by machine.
	sizeLimits map[string]sarama.ConfigEntry
	// untiered lists the machines whose brokers run without tiered storage.
	untiered []string
	// moving holds the partitions that are being reassigned, by topic. It is nil if the controller did not
	// report them.
	moving map[string][]int32
	// unevenRacks is true if the racks have different numbers of brokers.
	unevenRacks bool
	// demoted lists the brokers that are exempt from leading.
	demoted []int32
	// rebuilding is true if a broker is demoted for a rebuild.
	rebuilding bool
	// restoring lists the topics with an unfinished restore.
	restoring []string
	// err is set if the topics' configs are unknown, and unchecked has a finding for each other query that failed.
	err       error
	unchecked []report.Finding
}

// topicSettings holds a topic's effective configs and the subset that is overridden at the topic level.
type topicSettings struct {
	effective, overrides map[string]string
	// rebuilding is true if the topic has replicas that a rebuild throttles. The configs omit them.
	rebuilding bool
}

// minISR returns the topic's min.insync.replicas, or 0 if it is unknown.
func (t topicSettings) minISR() int {
	n, _ := strconv.Atoi(t.effective[minISRSetting])
	return n
}

// settings fetches the configs of the topics in a from the responsive brokers. It reuses a query that started
// at or after from.
func (c *checker) settings(ctx context.Context, from time.Time, a clusterMetadata) (settings, error) {
	return c.configs.since(ctx, from, func() settings { return c.querySettings(a) })
}

func (c *checker) querySettings(a clusterMetadata) settings {
	s := settings{topics: map[string]topicSettings{}, throttled: map[string][]string{}, moving: map[string][]int32{}, sizeLimits: map[string]sarama.ConfigEntry{}}
	if !has(c.cluster, kafka.IncrementalConfig) {
		s.queryRegistry(c, names(a.topics))
		return s // old brokers do not report configs, or omit their source
	}
	var mu sync.Mutex
	var failed []error
	var wg sync.WaitGroup
	queried := 0
	for _, b := range a.kafka.Brokers {
		if !b.Answers {
			mu.Lock()
			s.unchecked = append(s.unchecked, uncheckedBroker(b.Machine, "the broker's settings", errors.New(b.Error)))
			mu.Unlock()
			continue
		}
		var topics []string
		if queried++; queried <= topicConfigSources {
			topics = names(a.topics)
		}
		wg.Go(func() {
			found, err := c.queryBrokerSettings(b.Machine, topics)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failed = append(failed, fmt.Errorf("broker on %s: %w", b.Machine, err))
				s.unchecked = append(s.unchecked, uncheckedBroker(b.Machine, "the broker's settings", err))
				return
			}
			if found.refused != nil {
				s.unchecked = append(s.unchecked, refusedSettings(b.Machine, found.refused))
			}
			if len(found.throttled) > 0 {
				s.throttled[b.Machine] = found.throttled
			}
			if found.untiered {
				s.untiered = append(s.untiered, b.Machine)
			}
			maps.Copy(s.topics, found.topics)
			s.trials, s.sizeLimits[b.Machine] = found.trials, found.sizeLimit
		})
	}
	wg.Wait()
	if len(s.topics) == 0 {
		s.err = errors.Join(failed...)
	}
	slices.SortFunc(s.unchecked, func(a, b report.Finding) int { return cmp.Compare(a.Machine, b.Machine) })
	s.queryProcedures(c, *a.kafka)
	return s
}

// evalTrials reports the overrides that an interrupted ops config set has left.
func evalTrials(c inventory.Cluster, s settings) (f []report.Finding) {
	for _, name := range slices.Sorted(maps.Keys(s.trials)) {
		id, name := s.trials[name], remote.Quote(status.Sanitize(name))
		f = append(f, report.Finding{
			Machine: brokerMachine(c, id), Found: fmt.Sprintf("broker %d may override %s, because a change for all brokers has not finished", id, name),
			Expected: "no unfinished change", Next: fmt.Sprintf("repeat that command, or run `ops config set broker %d --unset %s`", id, name),
			Cause: true, Persistent: true, Tolerated: true,
		})
	}
	return f
}

// refusedSettings returns the finding for a response with an error. Retrying does not help if an ACL is missing.
func refusedSettings(machine string, err error) report.Finding {
	if errors.Is(err, sarama.ErrTopicAuthorizationFailed) || errors.Is(err, sarama.ErrClusterAuthorizationFailed) {
		return report.Unsupported(machine, "all settings", err.Error(), "grant DescribeConfigs to the principal that weir uses")
	}
	return uncheckedBroker(machine, "all settings", err)
}

// queryProcedures finds the reassignments in progress and the unfinished restores, for declared and undeclared topics.
func (s *settings) queryProcedures(c *checker, k status.Kafka) {
	ctx, cancel := c.bounded(c.ctx, adminLimit, "no response within")
	defer cancel()
	marked := slices.DeleteFunc(slices.Sorted(maps.Keys(s.topics)), func(name string) bool {
		return s.topics[name].overrides[kafka.RestoreMarker] != kafka.RestoreSettings[kafka.RestoreMarker]
	})
	var err error
	if s.restoring, err = k.Restoring(ctx, c.Session, marked); err != nil {
		s.unchecked = append(s.unchecked, c.uncheckedCluster("for unfinished restores", err))
	}
	moving, err := c.Reassignments(ctx)
	for _, r := range moving {
		s.moving[r.Topic] = append(s.moving[r.Topic], r.Partition)
	}
	if err != nil {
		s.moving = nil
	}
	if err != nil && has(c.cluster, kafka.ReplicaMoves) {
		s.unchecked = append(s.unchecked, c.uncheckedCluster("for reassignments and leftover throttles", err))
	}
}

// queryRegistry reads the topic overrides from ZooKeeper. It assumes that the broker defaults are as declared.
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
	untiered  bool
	sizeLimit sarama.ConfigEntry
	trials    map[string]int32
	// refused is the first error for a single topic or for the broker.
	refused error
}

// queryBrokerSettings fetches one broker's throttles and size limit, whether it has tiered storage, and the configs of the given topics.
func (c *checker) queryBrokerSettings(machine string, topics []string) (brokerSettings, error) {
	self := adminapi.OneBroker(c.cluster.Kafka.Brokers[machine])
	queries := []adminapi.ConfigQuery{{Subject: self, Names: slices.Concat(adminapi.BrokerThrottles, []string{kafka.TieredStorageKey, config.BrokerSizeKey})}, {Subject: adminapi.AllBrokers()}}
	declared := map[string]bool{ProbeTopic: true}
	for _, t := range c.cluster.Topics {
		declared[t.Name] = true
	}
	for _, topic := range topics {
		q := adminapi.ConfigQuery{Subject: adminapi.Topic(topic)}
		if !declared[topic] {
			q.Names = slices.Concat([]string{minISRSetting, config.TopicSizeKey, kafka.TieredTopicKey, kafka.RestoreMarker}, adminapi.TopicThrottles)
			if internaltopic.Reserved(topic) {
				q.Names = append(q.Names, policySetting)
			}
		}
		queries = append(queries, q)
	}
	responses, err := opsconn.WithBroker(c.ctx, c.Session, machine, func(b *sarama.Broker) ([]adminapi.ConfigResult, error) {
		return adminapi.Settings(b, queries...)
	})
	out := brokerSettings{topics: map[string]topicSettings{}}
	if err != nil {
		return out, err
	}
	for _, a := range responses {
		switch {
		case errors.Is(a.Err, sarama.ErrUnknownTopicOrPartition): // the topic was deleted in the meantime
		case a.Err != nil:
			out.refused = cmp.Or(out.refused, a.Err)
		case a.Subject == adminapi.AllBrokers():
			out.trials = reconfigure.Unfinished(a.Records)
		case a.Subject == self:
			for _, e := range a.Settings {
				if e.Name == config.BrokerSizeKey {
					out.sizeLimit = *e
				}
				out.untiered = out.untiered || e.Name == kafka.TieredStorageKey && !kafka.IsTrue(e.Value)
				undeclared := e.Source == sarama.SourceDynamicDefaultBroker && c.cluster.Kafka.Throttles[e.Name] == ""
				if e.Value != "" && (undeclared || e.Source == sarama.SourceDynamicBroker) && slices.Contains(adminapi.BrokerThrottles, e.Name) {
					out.throttled = append(out.throttled, e.Name+"="+status.Sanitize(e.Value))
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
			_, rebuild := adminapi.SplitReplicas(t.overrides[adminapi.FollowerReplicas])
			t.rebuilding = rebuild != ""
			adminapi.WithoutRebuild(t.effective)
			adminapi.WithoutRebuild(t.overrides)
			out.topics[a.Subject.Name] = t
		}
	}
	return out, nil
}
