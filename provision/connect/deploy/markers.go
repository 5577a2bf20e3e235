package deploy

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/connect/connector"
	"weir/provision/connect/lag"
	"weir/provision/connect/mirror"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/remote/timeout"
)

const (
	// markerReplicas is the replication factor of a marker's topics in a cluster that has enough brokers.
	markerReplicas = 3
	// markerTimeout limits the wait for a new topic's leader.
	markerTimeout = time.Minute
	// registrySegmentMillis keeps the registry short, because the active segment is never compacted.
	registrySegmentMillis = "600000"
)

// copiedTopics returns the topics in which a mirror's connector has offsets, or nil if it does not exist.
func (d Deployment) copiedTopics(ctx context.Context, p *Plan, name string) ([]string, error) {
	if _, exists := p.view.Connector(name); !exists {
		return nil, nil
	}
	offsets, err := d.Workers.Offsets(ctx, name)
	return lag.MirrorPositions(offsets).Topics(), err
}

// withTarget calls do with a client and the markers of the set's removed mirrors, unless the set has never had a mirror.
func (d Deployment) withTarget(ctx context.Context, p *Plan, do func(client sarama.Client, removed []mirror.Marker) error) error {
	if !slices.ContainsFunc(union(p.previous.Owned, p.record.Owned), connector.IsMirror) {
		return nil
	}
	client, err := d.OpenTarget(ctx)
	if err != nil {
		return err
	}
	defer client.Close()
	producer := &client.Config().Producer
	producer.Return.Successes, producer.RequiredAcks = true, sarama.WaitForAll
	topics, err := client.Topics()
	if err != nil {
		return err
	}
	return do(client, slices.DeleteFunc(mirror.Active(topics), func(m mirror.Marker) bool {
		return !slices.Contains(p.previous.Owned, ownerOf(m)) || slices.Contains(p.record.Owned, ownerOf(m))
	}))
}

func ownerOf(m mirror.Marker) string { return connector.Mirror{Name: m.Mirror}.TopicsConnector() }

// recordRemovedMirrors records what each mirror has copied, which the workers report only while its connector exists.
func (d Deployment) recordRemovedMirrors(ctx context.Context, p *Plan) error {
	return d.withTarget(ctx, p, func(client sarama.Client, removed []mirror.Marker) error {
		for _, m := range removed {
			copied, err := d.copiedTopics(ctx, p, ownerOf(m))
			if err == nil && len(copied) > 0 {
				err = writeHistory(ctx, client, m, mirror.History{Copied: copied})
			}
			if _, exists := p.view.Connector(ownerOf(m)); err == nil && exists {
				err = mirror.Release(client, m.Mirror, copied)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// updateMarkers deletes the flags of removed mirrors, and publishes the patterns of the changed ones.
func (d Deployment) updateMarkers(ctx context.Context, p *Plan, changed []mirror.Marker) error {
	return d.withTarget(ctx, p, func(client sarama.Client, removed []mirror.Marker) (err error) {
		for _, m := range removed {
			err = errors.Join(err, d.Brokers.Delete(ctx, m.FlagTopic()))
		}
		for _, m := range changed {
			err = errors.Join(err, d.publish(ctx, client, m))
		}
		return err
	})
}

func (d Deployment) publish(ctx context.Context, client sarama.Client, m mirror.Marker) error {
	for _, name := range []string{m.HistoryTopic(), m.FlagTopic(), connector.RegistryTopic} {
		t := kafka.Topic{Name: name, Partitions: 1, ReplicationFactor: int16(min(markerReplicas, len(client.Brokers()))), Config: map[string]string{"cleanup.policy": "compact"}}
		if name == connector.RegistryTopic {
			t.Config["segment.ms"] = registrySegmentMillis
		}
		if err := d.Brokers.Create(ctx, t); err != nil && !errors.Is(err, sarama.ErrTopicAlreadyExists) {
			return err
		}
	}
	declared := d.Set.Mirrors[slices.IndexFunc(d.Set.Mirrors, func(one connector.Mirror) bool { return one.Name == m.Mirror })]
	return writeHistory(ctx, client, m, mirror.History{Patterns: declared.Topics})
}

func writeHistory(ctx context.Context, client sarama.Client, m mirror.Marker, h mirror.History) error {
	return rollout.Wait(ctx, timeout.Scaled(ctx, markerTimeout), func(context.Context) error { return m.Write(client, h) }, nil)
}
