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

	"weir/jobs/kafkaclient"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/registry"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/demotion"
	"weir/provision/remote/timeout"
)

const (
	// ProbeTopic is the topic that verify writes to. The first run creates it, and it is then kept, because
	// creating and deleting it on every run would load the controller.
	ProbeTopic = kafkaclient.CheckTopic
	// probeRetention is used for both retention.ms and segment.ms, because only closed segments are deleted.
	probeRetention = 10 * time.Minute
	// probeReplicas is the replication factor if there are enough brokers.
	probeReplicas = 3
	// topicReady bounds the wait for every partition to have a leader. That took 5 s on a freshly started
	// cluster on busy machines.
	topicReady = 15 * time.Second
	// topicPoll is the polling interval during that wait.
	topicPoll = 100 * time.Millisecond
)

// probeTopic describes the probe topic as this run found or created it.
type probeTopic struct {
	// leaders and replicas hold the broker IDs of each partition's leader and replicas.
	leaders  map[int32]int32
	replicas map[int32][]int32
	// electable lists the partitions whose preferred replica is in sync but is not the leader.
	electable []int32
	// demotions holds only the demotions and the cordons. They are not queried if every broker leads its own partition.
	demotions cluster.View
	err       error
}

// probeTopicFor waits for the probe topic and fails the check if it does not become ready.
func (c *checker) probeTopicFor(ctx context.Context, r *recorder) (topic probeTopic, ok bool) {
	r.setActivity("waiting for the probe topic")
	if topic = c.probeTopicReady(ctx); topic.err != nil {
		r.fail(c.noProbeTopic(topic.err))
		return topic, false
	}
	return topic, true
}

// probeTopicReady ensures that the topic exists, has a partition for each broker, and that every eligible
// broker leads one. The result is shared by all checks.
func (c *checker) probeTopicReady(ctx context.Context) probeTopic {
	topic, err := c.probe.since(ctx, time.Time{}, func() (t probeTopic) {
		if t = c.prepareTopic(c.ctx); t.err == nil {
			c.anyResponded.Store(true)
		}
		return t
	})
	if err != nil {
		return probeTopic{err: fmt.Errorf("topic %s did not become ready in time: %w", ProbeTopic, err)}
	}
	return topic
}

func (c *checker) prepareTopic(ctx context.Context) probeTopic {
	ctx, cancel := context.WithTimeout(ctx, c.scaled(topicReady))
	defer cancel()
	changed := false // change the topic at most once per run; remaining problems become findings
	want := 0
	for {
		view, err := c.AnyMetadata(ctx)
		if err != nil {
			return probeTopic{err: err}
		}
		found := view.Of(ProbeTopic)
		topic, sharing := probeTopicOf(found), c.sharing(view)
		if len(topic.electable)+len(c.missingAssignments(found, sharing, cluster.View{})) > 0 {
			topic.demotions.Demotions, _ = c.Demotions(ctx, view.Brokers) // a failure exempts no broker
			topic.demotions.Cordons = c.Cordons(ctx, view.Brokers)
		}
		leaders, missing := topic.leaders, c.missingAssignments(found, sharing, topic.demotions)
		moved := slices.DeleteFunc(slices.Clone(topic.electable), func(p int32) bool { return topic.demotions.Demoted(topic.replicas[p][0]) })
		want = max(want, len(demotion.Exempt(topic.demotions, c.assignment(sharing, topic.demotions))))
		complete := len(found) >= want && (len(missing) == 0 || changed)
		switch {
		case complete && len(leaders) == len(found) && (len(moved) == 0 || changed):
			if !changed || c.leadershipPropagated(ctx, leaders) {
				return topic
			}
		case changed:
		case !complete:
			had := len(found)
			if err = c.createOrExtendTopic(ctx, found, missing); err == nil {
				want = had + len(missing)
			} else if had >= want { // the topic is usable, and brokers that lead nothing are reported later
				err = nil
			}
			changed = true
		case len(moved) > 0:
			// If the election fails, the broker that leads nothing is reported later.
			_ = c.elect(ctx, moved)
			changed = true
		}
		if err != nil {
			return probeTopic{err: err}
		}
		if timeout.Pause(ctx, topicPoll) != nil {
			return probeTopic{err: fmt.Errorf("only %d of %d partitions of topic %s have a leader after %s",
				len(leaders), max(want, len(found)), ProbeTopic, c.scaled(topicReady))}
		}
	}
}

func probeTopicOf(partitions []cluster.Partition) probeTopic {
	t := probeTopic{leaders: map[int32]int32{}, replicas: map[int32][]int32{}}
	for _, p := range partitions {
		if t.replicas[p.ID] = p.Replicas; !p.Offline() {
			t.leaders[p.ID] = p.Leader
		}
	}
	for _, p := range unpreferred(partitions) {
		t.electable = append(t.electable, p.ID)
	}
	return t
}

// leadershipPropagated reports whether every leader knows that it leads its partition. The controller notifies
// the brokers one at a time.
func (c *checker) leadershipPropagated(ctx context.Context, leaders map[int32]int32) bool {
	for partition, leader := range leaders {
		view, err := c.Metadata(ctx, brokerMachine(c.cluster, leader))
		if known, leads := probeTopicOf(view.Of(ProbeTopic)).leaders[partition]; err == nil && (!leads || known != leader) { // the probe messages will expose a broker that fails
			return false
		}
	}
	return true
}

// missingAssignments returns the replica assignment of a new partition for each broker that is neither demoted nor the
// preferred leader of any partition. This happens if a broker was added later, or was drained and lost its
// partition. Kafka requires the replication factor of the first partition, which may come from a smaller cluster.
func (c *checker) missingAssignments(found []cluster.Partition, sharing cluster.Sharing, demotions cluster.View) [][]int32 {
	missing := slices.DeleteFunc(demotion.Exempt(demotions, c.assignment(sharing, demotions)), func(wanted []int32) bool {
		return slices.ContainsFunc(found, func(p cluster.Partition) bool { return len(p.Replicas) > 0 && p.Replicas[0] == wanted[0] })
	})
	if factor := len(probeTopicOf(found).replicas[0]); factor > 0 {
		for i, replicas := range missing {
			missing[i] = replicas[:min(len(replicas), factor)]
		}
	}
	return missing
}

// createOrExtendTopic creates the topic with the given assignment, or adds those partitions if it exists.
func (c *checker) createOrExtendTopic(ctx context.Context, found []cluster.Partition, assignment [][]int32) error {
	if r := c.Registry(); r != nil {
		return c.createOrExtendLegacyTopic(ctx, r, found, assignment)
	}
	admin, err := c.Admin(ctx)
	if err != nil {
		return err
	}
	defer admin.Close()
	if had := len(found); had > 0 {
		err = admin.Extend(ctx, ProbeTopic, had, assignment)
	} else {
		err = admin.CreateAssigned(ctx, ProbeTopic, assignment, probeSettings(len(assignment[0]), true))
	}
	// A controller may complete the request even after a timeout. The caller checks the result next.
	var netErr net.Error
	if err == nil || errors.Is(err, sarama.ErrTopicAlreadyExists) || cluster.IsStillProcessing(err) || errors.As(err, &netErr) && netErr.Timeout() {
		return nil
	}
	return fmt.Errorf("create topic %s with replicas %v: %w", ProbeTopic, assignment, err)
}

// createOrExtendLegacyTopic is like createOrExtendTopic, but runs Kafka's own tool on a machine.
func (c *checker) createOrExtendLegacyTopic(ctx context.Context, r *registry.Registry, found []cluster.Partition, assignment [][]int32) (err error) {
	if had := len(found); had > 0 {
		all := make([][]int32, had) // the tool expects entries for existing partitions but ignores them
		for _, p := range found {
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

// probeSettings returns the probe topic's configs for the given replication factor. stamped is true if the
// brokers support record timestamps.
func probeSettings(replicas int, stamped bool) map[string]string {
	milliseconds := strconv.FormatInt(probeRetention.Milliseconds(), 10)
	settings := map[string]string{
		"cleanup.policy": "delete",
		"retention.ms":   milliseconds,
		"segment.ms":     milliseconds,
		// Tolerate one replica being down, as production topics do.
		minISRSetting: strconv.Itoa(max(1, replicas-1)),
	}
	if stamped { // broker-assigned timestamps expose the leader's clock
		settings["message.timestamp.type"] = "LogAppendTime"
	}
	return settings
}

// repairTopicConfig resets any configs that differ from probeSettings, because they were changed manually or
// set by an older version of weir.
func (c *checker) repairTopicConfig(ctx context.Context, current topicSettings, replicas int) error {
	change := adminapi.Change{Set: probeSettings(replicas, true)}
	maps.DeleteFunc(change.Set, func(k, v string) bool { now, known := current.effective[k]; return !known || now == v })
	if len(change.Set) == 0 {
		return nil
	}
	client, err := c.Client(ctx)
	if err != nil {
		return err
	}
	_, err = timeout.Bounded(ctx, func() (struct{}, error) {
		return struct{}{}, adminapi.AlterViaAnyBroker(client, adminapi.Topic(ProbeTopic), change)
	})
	return err
}

// elect runs a preferred leader election for partitions of the probe topic. After a restart, Kafka does so
// automatically only minutes later.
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
		return struct{}{}, adminapi.Elect(client, sarama.PreferredElection, map[string][]int32{ProbeTopic: partitions})
	})
	return err
}

// noProbeTopic returns the finding for a missing or unusable probe topic.
func (c *checker) noProbeTopic(err error) report.Finding {
	return report.Finding{
		Machine: strings.Join(brokerMachines(c.cluster), ", "), Found: err.Error(),
		Expected: fmt.Sprintf("topic %s with a partition led by each of %d brokers", ProbeTopic, len(c.cluster.Kafka.Brokers)),
		Next:     describe(c.cluster, ProbeTopic), All: true,
	}.WithCause(err, report.AllBrokers)
}

// has reports whether the declared Kafka version has a feature. An unknown version is assumed to have all
// features.
func has(c inventory.Cluster, f kafka.Feature) bool {
	return kafka.VersionOrDefault(c.Kafka.Version).Features.Has(f)
}
