package verify

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/IBM/sarama"

	jobs "weir/jobs/cluster"
	"weir/ops/inspect/verify/report"
	"weir/provision/broker"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/registry"
	"weir/provision/timeout"
)

const (
	// ProbeTopic is verify's own topic. It is made by the first run and kept: a
	// topic that comes and goes is work for the controller each time.
	ProbeTopic = jobs.CheckTopic
	// probeRetention is the retention of its messages, and the time after which a segment is
	// closed: only closed segments are removed.
	probeRetention = 10 * time.Minute
	// probeReplicas is the replication factor, where there are as many brokers.
	probeReplicas = 3
	// topicReady bounds the wait until every partition of it has a leader: a
	// cluster that was just started on busy machines took 5 s.
	topicReady = 15 * time.Second
	// topicPoll is the interval of the looks until then.
	topicPoll = 100 * time.Millisecond
)

// probeTopic is the probe topic as this run found or made it.
type probeTopic struct {
	// leaders are the leaders' broker ids by partition; replicas are all that keep it.
	leaders  map[int32]int32
	replicas map[int32][]int32
	err      error
}

// probeTopicFor has a check wait for the topic, and fail where it does not come.
func (c *checker) probeTopicFor(ctx context.Context, r *recorder) (topic probeTopic, ok bool) {
	r.setActivity("waiting for the probe topic")
	if topic = c.probeTopicReady(ctx); topic.err != nil {
		r.fail(c.noProbeTopic(topic.err))
		return topic, false
	}
	return topic, true
}

// probeTopicReady makes sure that the topic exists, that it has a partition for
// each broker, and that every broker that can leads one. All checks share it.
func (c *checker) probeTopicReady(ctx context.Context) probeTopic {
	topic, err := c.probe.since(ctx, time.Time{}, func() (t probeTopic) {
		if t.leaders, t.replicas, t.err = c.prepareTopic(c.ctx); t.err == nil {
			c.anyResponded.Store(true)
		}
		return t
	})
	if err != nil {
		return probeTopic{err: fmt.Errorf("topic %s was not there in time: %w", ProbeTopic, err)}
	}
	return topic
}

func (c *checker) prepareTopic(ctx context.Context) (leaders map[int32]int32, replicas map[int32][]int32, err error) {
	ctx, cancel := context.WithTimeout(ctx, c.scaled(topicReady))
	defer cancel()
	changed := false // one change a run: what it does not bring about is found
	want := len(c.cluster.Kafka.Brokers)
	for {
		found, err := c.describeTopic(ctx)
		if err != nil {
			return nil, nil, err
		}
		leaders, moved := leadersOf(found)
		missing := c.missingAssignments(found)
		complete := len(found.Partitions) >= want && (len(missing) == 0 || changed)
		switch {
		case complete && len(leaders) == len(found.Partitions) && (len(moved) == 0 || changed):
			if !changed || c.leadershipPropagated(ctx, leaders) {
				return leaders, replicasOf(found), nil
			}
		case changed:
		case !complete:
			had := len(found.Partitions)
			if err = c.createOrExtendTopic(ctx, found, missing); err == nil {
				want = had + len(missing)
			} else if had >= want { // who leads nothing then is found
				err = nil
			}
			changed = true
		case len(moved) > 0:
			// Where it fails, a broker is left that leads nothing: that is found.
			_ = c.elect(ctx, moved)
			changed = true
		}
		if err != nil {
			return nil, nil, err
		}
		if timeout.Pause(ctx, topicPoll) != nil {
			return nil, nil, fmt.Errorf("%d of %d partitions of topic %s have a leader after %s",
				len(leaders), max(want, len(found.Partitions)), ProbeTopic, topicReady)
		}
	}
}

func replicasOf(t *sarama.TopicMetadata) map[int32][]int32 {
	all := map[int32][]int32{}
	for _, p := range t.Partitions {
		all[p.ID] = p.Replicas
	}
	return all
}

// spread says whether every leader knows by itself that it leads: the controller
// tells one broker after the other.
func (c *checker) leadershipPropagated(ctx context.Context, leaders map[int32]int32) bool {
	for partition, leader := range leaders {
		resp, err := c.Metadata(ctx, brokerMachine(c.cluster, leader))
		if err != nil {
			continue // it is found wanting by what is sent through it
		}
		knows := slices.ContainsFunc(resp.Topics, func(t *sarama.TopicMetadata) bool {
			return t.Name == ProbeTopic && slices.ContainsFunc(t.Partitions, func(p *sarama.PartitionMetadata) bool {
				return p.ID == partition && p.Leader == leader
			})
		})
		if !knows {
			return false
		}
	}
	return true
}

// describeTopic returns the topic without partitions where it does not exist.
func (c *checker) describeTopic(ctx context.Context) (*sarama.TopicMetadata, error) {
	resp, err := c.AnyMetadata(ctx)
	if err != nil {
		return nil, err
	}
	for _, t := range resp.Topics {
		if t.Name == ProbeTopic {
			return t, nil
		}
	}
	return &sarama.TopicMetadata{Name: ProbeTopic}, nil
}

// leadersOf returns who leads, and the partitions that another broker than the
// preferred one leads although that one is in sync.
func leadersOf(t *sarama.TopicMetadata) (leaders map[int32]int32, moved []int32) {
	leaders = map[int32]int32{}
	for _, p := range t.Partitions {
		if p.Leader < 0 {
			continue
		}
		leaders[p.ID] = p.Leader
		if len(p.Replicas) > 0 && p.Leader != p.Replicas[0] && slices.Contains(p.Isr, p.Replicas[0]) {
			moved = append(moved, p.ID)
		}
	}
	slices.Sort(moved)
	return leaders, moved
}

// unled returns replicas for a new partition for each broker that is the preferred leader of
// none: a broker that was added later, or whose partition went to others when it was emptied
// before.
func (c *checker) missingAssignments(found *sarama.TopicMetadata) [][]int32 {
	return slices.DeleteFunc(assign(slices.Sorted(maps.Values(c.cluster.Kafka.Brokers))), func(wanted []int32) bool {
		return slices.ContainsFunc(found.Partitions, func(p *sarama.PartitionMetadata) bool {
			return len(p.Replicas) > 0 && p.Replicas[0] == wanted[0]
		})
	})
}

// makeTopic creates the topic with these partitions, or adds them.
func (c *checker) createOrExtendTopic(ctx context.Context, found *sarama.TopicMetadata, assignment [][]int32) error {
	if r := c.Registry(); r != nil {
		return c.createOrExtendLegacyTopic(ctx, r, found, assignment)
	}
	admin, err := c.Admin(ctx)
	if err != nil {
		return err
	}
	defer admin.Close() //nolint:errcheck // it was asked
	if had := len(found.Partitions); had > 0 {
		err = admin.Extend(ctx, ProbeTopic, had, assignment)
	} else {
		err = admin.CreateAssigned(ctx, ProbeTopic, assignment, probeSettings(len(assignment[0]), true))
	}
	// A controller that is slow to answer goes on all the same; whether it did
	// is what the caller looks at next.
	var netErr net.Error
	if err == nil || errors.Is(err, sarama.ErrTopicAlreadyExists) || cluster.Unfinished(err) || errors.As(err, &netErr) && netErr.Timeout() {
		return nil
	}
	return fmt.Errorf("create topic %s with replicas %v: %w", ProbeTopic, assignment, err)
}

// assign gives each broker one partition to lead, followed by the next ones.
func assign(brokers []int32) [][]int32 {
	replicas := min(probeReplicas, len(brokers))
	assignment := make([][]int32, len(brokers))
	for i := range brokers {
		for j := range replicas {
			assignment[i] = append(assignment[i], brokers[(i+j)%len(brokers)])
		}
	}
	return assignment
}

// makeOldTopic does so with Kafka's own tool on a machine.
func (c *checker) createOrExtendLegacyTopic(ctx context.Context, r *registry.Registry, found *sarama.TopicMetadata, assignment [][]int32) (err error) {
	if had := len(found.Partitions); had > 0 {
		all := make([][]int32, had) // the tool passes over those that are there
		for _, p := range found.Partitions {
			if int(p.ID) < had {
				all[p.ID] = p.Replicas
			}
		}
		err = r.Extend(ctx, ProbeTopic, append(all, assignment...))
	} else {
		err = r.CreateAssigned(ctx, ProbeTopic, assignment, probeSettings(len(assignment[0]), false))
	}
	if errors.Is(err, sarama.ErrTopicAlreadyExists) {
		return nil
	}
	return err
}

// probeSettings returns the probe topic's settings for a number of replicas; stamped says that
// records have a time.
func probeSettings(replicas int, stamped bool) map[string]string {
	milliseconds := strconv.FormatInt(probeRetention.Milliseconds(), 10)
	settings := map[string]string{
		"cleanup.policy": "delete",
		"retention.ms":   milliseconds,
		"segment.ms":     milliseconds,
		// One replica may be away, as in the topics that matter.
		minISRSetting: strconv.Itoa(max(1, replicas-1)),
	}
	if stamped { // by the leader: that is how its clock is seen
		settings["message.timestamp.type"] = "LogAppendTime"
	}
	return settings
}

// mendTopic makes the settings that differ what they should be: those of a topic
// that somebody changed, or that an older weir made.
func (c *checker) repairTopicConfig(ctx context.Context, current topicSettings, replicas int) error {
	change := broker.Change{Set: probeSettings(replicas, true)}
	maps.DeleteFunc(change.Set, func(k, v string) bool { now, known := current.effective[k]; return !known || now == v })
	if len(change.Set) == 0 {
		return nil
	}
	client, err := c.Client(ctx)
	if err != nil {
		return err
	}
	_, err = timeout.Bounded(ctx, func() (struct{}, error) {
		return struct{}{}, broker.AlterByAny(client, broker.Topic(ProbeTopic), change)
	})
	return err
}

// elect gives partitions of our own topic back to their preferred leaders:
// after a restart the brokers do so by themselves only minutes later.
func (c *checker) elect(ctx context.Context, partitions []int32) error {
	if r := c.Registry(); r != nil {
		return r.Elect(ctx, map[string][]int32{ProbeTopic: partitions})
	}
	ctx, cancel := context.WithTimeout(ctx, c.scaled(adminLimit))
	defer cancel()
	client, err := c.Client(ctx)
	if err != nil {
		return err
	}
	_, err = timeout.Bounded(ctx, func() (struct{}, error) {
		return struct{}{}, broker.Elect(client, sarama.PreferredElection, map[string][]int32{ProbeTopic: partitions})
	})
	return err
}

// unprobed says that there is no usable probe topic.
func (c *checker) noProbeTopic(err error) report.Finding {
	return report.Finding{
		Machine: strings.Join(brokerMachines(c.cluster), ", "), Found: err.Error(),
		Expected: fmt.Sprintf("topic %s with a partition led by each of %d brokers", ProbeTopic, len(c.cluster.Kafka.Brokers)),
		Next:     describe(c.cluster, ProbeTopic), All: true,
	}.WithCause(err, report.AllBrokers)
}

// has says that brokers of the declared version have a feature; one that weir does
// not know has all.
func has(c inventory.Cluster, f kafka.Feature) bool {
	return kafka.Assume(c.Kafka.Version).Features.Has(f)
}
