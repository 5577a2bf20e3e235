package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/internal/leftover"
	"weir/provision/message/hint"
)

// LeftoverManual is the section of the manual that describes leftover settings.
const LeftoverManual = "docs/troubleshooting.md#a-recreated-topic-has-old-settings"

// createClean calls create, and then clears the settings that a deleted topic has left under the name. The new topic is still
// empty, so no record can expire.
func (a *Admin) createClean(ctx context.Context, topic string, config map[string]string, create func() error) error {
	found := slices.DeleteFunc(slices.Clone(a.readOnce(ctx).beforeCreation), func(s leftover.Setting) bool { return s.Topic != topic })
	if err := create(); err != nil || len(found) == 0 {
		return err
	}
	if err := complete(ctx, func(ctx context.Context) error { return a.clearCreated(ctx, topic, config, found) }); err != nil {
		return hint.Wrap(fmt.Errorf("topic %s was created, but may have the settings of a deleted topic: %w", topic, err), "run "+hint.DirectRepair+" (%s)", LeftoverManual)
	}
	return nil
}

func (a *Admin) clearCreated(ctx context.Context, topic string, config map[string]string, found []leftover.Setting) error {
	v, err := a.TopicView(ctx, topic)
	if err != nil {
		return err
	}
	all, err := a.inspectLeftovers(ctx, v.Brokers, found)
	if err != nil && !errors.Is(err, ErrIncomplete) {
		return err
	}
	var unwanted []Leftover
	unwritten := map[string]string{}
	for _, l := range all {
		if value, wanted := config[l.Key]; !wanted {
			unwanted = append(unwanted, l)
		} else { // a controller that has the leftover writes no record for the same value
			unwritten[l.Key] = value
		}
	}
	if err := a.ClearLeftovers(ctx, topic, unwanted); err != nil {
		return err
	}
	return a.alterTwice(ctx, topic, adminapi.Change{Unset: slices.Sorted(maps.Keys(unwritten))}, adminapi.Change{Set: unwritten})
}

// deleteClean unsets a topic's settings and then calls remove, so that none is left over. If that fails, it restores them.
// Settings that it cannot unset are cleared before the next start of a node.
func (a *Admin) deleteClean(ctx context.Context, topic string, remove func(context.Context) error) error {
	config := a.removableSettings(ctx, topic)
	if len(config) == 0 || ctx.Err() != nil {
		return remove(ctx)
	}
	ctx = context.WithoutCancel(ctx) // an interrupt must not leave the topic without its settings
	_ = a.alterTopic(ctx, topic, adminapi.Change{Unset: slices.Sorted(maps.Keys(config))})
	err := remove(ctx)
	if err == nil {
		return nil
	}
	found, _, _ := a.FindLeftovers(ctx, a.machines.Sources())
	for _, s := range found {
		if s.Topic == topic && s.Proven { // the broker that described the topic had this leftover
			delete(config, s.Key)
		}
	}
	if failed := a.completeChange(ctx, topic, adminapi.Change{Set: config}); failed != nil {
		return hint.Wrap(fmt.Errorf("%w; the topic's settings could not be restored: %w", err, failed),
			"if the topic still exists, set them again with `ops config set topic %s`: %s", topic, assignments(config))
	}
	return err
}

// illegalTopic is a name that no topic can have. An attempt to delete it shows whether the controller allows deletions.
const illegalTopic = "weir deletion check"

// removableSettings returns the settings to unset before a deletion, or none if it is known to fail. Kafka needs the settings of
// tiered storage to delete the remote segments.
func (a *Admin) removableSettings(ctx context.Context, topic string) map[string]string {
	if !a.version.UsesKRaft() && !a.readOnce(ctx).hasLog {
		return nil
	}
	config, _ := query(ctx, a, "describing topic "+topic, func(client sarama.Client, admin sarama.ClusterAdmin) (map[string]string, error) {
		b, err := client.Controller()
		if err != nil {
			return nil, err
		}
		settings, err := adminapi.SettingsOf(b, adminapi.Topic(topic))
		config := adminapi.ConfigResult{Subject: adminapi.Topic(topic), Settings: settings}.Overrides()
		maps.DeleteFunc(config, func(key, _ string) bool { return strings.HasPrefix(key, "remote.") })
		if err != nil || len(config) == 0 {
			return nil, err
		}
		if err := admin.DeleteTopic(illegalTopic); !errors.Is(err, sarama.ErrUnknownTopicOrPartition) && !errors.Is(err, sarama.ErrTopicAuthorizationFailed) {
			return nil, err
		}
		return config, nil
	})
	if minISR, err := strconv.Atoi(config[kafka.MinISRKey]); err == nil && a.mayHaveELR(ctx, topic, minISR) {
		delete(config, kafka.MinISRKey)
	}
	return config
}

// mayHaveELR reports whether a topic can have eligible leader replicas, in which case it must keep its min.insync.replicas until it is
// deleted. A change clears the ELR, but not the controller's index of it (ReplicationControlManager.removeTopicElrs in Kafka 4.4.0).
// Once the topic is gone, the controller resigns whenever such a broker tries to register after an unclean shutdown.
func (a *Admin) mayHaveELR(ctx context.Context, topic string, minISR int) bool {
	v, err := a.TopicView(ctx, topic)
	// The configured value also covers a partition with fewer replicas; see Partition.StaleELR.
	return err != nil || slices.ContainsFunc(v.Partitions, func(p Partition) bool { return len(p.ISR) < minISR })
}
