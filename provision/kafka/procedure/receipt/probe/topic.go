package probe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure/demotion"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

const (
	// quiet is how long a canary topic must go without writes to count as abandoned. An active run writes to
	// every partition at least once a second.
	quiet = 3 * time.Second
	// topicTimeout is how long to wait for a topic to be created or deleted. Brokers normally see the change
	// within a second.
	topicTimeout = 15 * time.Second
)

// settings returns the canary topic's configuration. It overrides the brokers' retention, so that no record is
// deleted before the run ends.
func settings(minISR int) map[string]string {
	return map[string]string{
		"cleanup.policy":      "delete",
		"retention.ms":        strconv.FormatInt((7 * 24 * time.Hour).Milliseconds(), 10),
		"retention.bytes":     "-1",
		"segment.bytes":       strconv.Itoa(1 << 20), // the minimum that Kafka 4 accepts
		"min.insync.replicas": strconv.Itoa(minISR),
	}
}

// shape holds a topic's replication factor and min.insync.replicas.
type shape struct{ replicas, minISR int }

// minISRFor returns the min.insync.replicas with which a topic that has fewer replicas tolerates as many failures.
func (s shape) minISRFor(replicas int) int {
	return max(1, min(replicas, s.minISR-(s.replicas-replicas)))
}

// commonShape returns the most common shape among the cluster's user topics, so that the canary stalls whenever
// they do. Without any, it returns a shape that tolerates one broker being down.
func commonShape(v cluster.View) shape {
	topics := map[shape]int{}
	for i, p := range v.Partitions {
		if first := i == 0 || v.Partitions[i-1].Topic != p.Topic; first && !strings.HasPrefix(p.Topic, "__") {
			topics[shape{len(p.Replicas), p.MinISR}]++
		}
	}
	if len(topics) == 0 {
		return shape{3, 2}
	}
	return slices.MaxFunc(slices.Collect(maps.Keys(topics)), func(a, b shape) int {
		return cmp.Or(cmp.Compare(topics[a], topics[b]), cmp.Compare(a.replicas, b.replicas), cmp.Compare(a.minISR, b.minISR))
	})
}

// create creates the canary topic and waits until every partition has a leader.
func (p *Probe) create(ctx context.Context, v cluster.View) error {
	like := commonShape(v)
	without := func(brokers, others []int32) []int32 {
		return slices.DeleteFunc(brokers, func(id int32) bool { return slices.Contains(others, id) })
	}
	p.Admin.ReadCordons(ctx, &v)
	brokers := without(v.Assignable(), p.ExcludedBrokers)
	if min(like.replicas, len(brokers)) == 1 {
		brokers = without(brokers, p.EmptyBrokers)
	}
	if len(brokers) == 0 {
		return errors.New("no broker is eligible to host the canary topic")
	}
	assignment := demotion.Exempt(v, v.Sharing().Assign(brokers, like.replicas))
	if err := p.Admin.CreateAssigned(ctx, p.topic, assignment, settings(like.minISRFor(len(assignment[0])))); err != nil {
		return err
	}
	p.partitions = len(assignment)
	return rollout.Wait(ctx, timeout.Scaled(ctx, topicTimeout), func(ctx context.Context) error {
		v, err := p.Admin.View(ctx)
		if err != nil {
			return err
		}
		if led := slices.DeleteFunc(v.Of(p.topic), cluster.Partition.Offline); len(led) < len(assignment) {
			return fmt.Errorf("topic %s has leaders for %d of %d partitions", p.topic, len(led), len(assignment))
		}
		return nil
	}, nil)
}

// remove deletes topics and waits until they are gone, because partitions that are still being deleted would
// look offline. A ZooKeeper-mode cluster cannot finish a deletion while a broker is down.
func (p *Probe) remove(ctx context.Context, names ...string) error {
	for _, name := range names {
		if err := p.Admin.Delete(ctx, name); err != nil {
			return err
		}
	}
	return rollout.Wait(ctx, timeout.Scaled(ctx, topicTimeout), func(ctx context.Context) error {
		v, err := p.Admin.View(ctx)
		if err != nil {
			return err
		}
		for _, name := range names {
			if len(v.Of(name)) > 0 {
				return fmt.Errorf("topic %s is still being deleted", name)
			}
		}
		return nil
	}, nil)
}

// deleteStrays deletes what earlier canary topics have left on brokers that were down. After a failure, the next change tries again.
func (p *Probe) deleteStrays(ctx context.Context) {
	if !p.Admin.Version().UsesKRaft() {
		return
	}
	ctx, cancel := timeout.Limit(ctx, responseTimeout)
	defer cancel()
	v, _ := p.Admin.View(ctx)
	_ = parallel.Each(p.Admin.Machines().All, func(on remote.Runner) error {
		if id, has := p.Brokers[on.Machine()]; !has || !v.Registered(id) || v.Quorum == nil {
			return nil
		}
		return storage.Disk{Machine: on, Config: kafka.Spec{}.WithDefaults().ConfigFile()}.DeleteCanaryStrays(ctx)
	})
}

// Clear deletes the canary topics of killed runs and returns the cluster's state. It keeps topics that are
// still being written to, which belong to an active run.
func (p *Probe) Clear(ctx context.Context) (cluster.View, error) {
	v, err := p.Admin.View(ctx)
	if err != nil {
		return v, err
	}
	left := v.With(func(p cluster.Partition) bool { return strings.HasPrefix(p.Topic, cluster.ReceiptPrefix) })
	if len(left) == 0 {
		return v, nil
	}
	before, _ := p.Admin.ReplicaLogs(ctx, left)
	if timeout.Pause(ctx, timeout.Scaled(ctx, quiet)) != nil {
		return v, context.Cause(ctx)
	}
	after, _ := p.Admin.ReplicaLogs(ctx, left)
	written := map[string]bool{}
	for _, at := range left {
		written[at.Topic] = written[at.Topic] || !maps.Equal(before[at.String()], after[at.String()])
	}
	var names []string
	for _, name := range slices.Sorted(maps.Keys(written)) {
		if !written[name] {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return v, nil
	}
	if p.Warn != nil {
		p.Warn("deleting the canary topic that an earlier run left behind; this run's receipt does not cover that run")
	}
	return v, p.remove(ctx, names...)
}
