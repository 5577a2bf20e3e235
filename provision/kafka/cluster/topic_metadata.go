package cluster

import (
	"context"
	"errors"
	"slices"

	"github.com/IBM/sarama"
)

// topicMetadata is like metadata, but its response has only the named topics that exist. Its cost does not
// depend on the number of other topics, except on the first call and after an inconclusive response.
func (a *Admin) topicMetadata(client sarama.Client, admin sarama.ClusterAdmin, names []string) (*sarama.Broker, *sarama.MetadataResponse, error) {
	b, resp, err := a.namedMetadata(client, names)
	if err != nil {
		return nil, nil, err
	}
	if resp == nil {
		if b, resp, err = a.metadata(client, admin); err != nil {
			return nil, nil, err
		}
		if len(resp.Topics) > 0 {
			a.sentinel.Store(&resp.Topics[0].Name)
		}
	}
	wanted := map[string]bool{}
	for _, name := range names {
		wanted[name] = true
	}
	resp.Topics = slices.DeleteFunc(resp.Topics, func(t *sarama.TopicMetadata) bool { return !wanted[t.Name] || isUnknown(t) })
	return b, resp, nil
}

// namedMetadata requests the named topics and the sentinel topic from the controller. It returns no response if the
// metadata of all topics is needed to decide whether they exist.
func (a *Admin) namedMetadata(client sarama.Client, names []string) (*sarama.Broker, *sarama.MetadataResponse, error) {
	sentinel := a.sentinel.Load()
	if sentinel == nil {
		return nil, nil, nil
	}
	b, err := client.Controller()
	if err != nil {
		return nil, nil, nil // metadata falls back to the other brokers
	}
	names = slices.Compact(slices.Sorted(slices.Values(append(slices.Clip(names), *sentinel))))
	resp, err := b.GetMetadata(sarama.NewMetadataRequest(a.access.Version, names)) // does not allow automatic creation
	if err != nil {
		a.sentinel.Store(nil) // the next attempt tries every broker
		return nil, nil, err
	}
	registered := slices.ContainsFunc(resp.Brokers, func(other *sarama.Broker) bool { return other.ID() == b.ID() })
	controls := a.version.UsesKRaft() || resp.ControllerID == b.ID()
	exists := func(t *sarama.TopicMetadata) bool { return t.Err == sarama.ErrNoError }
	failed := func(t *sarama.TopicMetadata) bool { return !exists(t) && !isUnknown(t) }
	if !registered || !controls || !slices.ContainsFunc(resp.Topics, exists) || slices.ContainsFunc(resp.Topics, failed) {
		return nil, nil, nil
	}
	return b, resp, nil
}

func isUnknown(t *sarama.TopicMetadata) bool {
	return errors.Is(t.Err, sarama.ErrUnknownTopicOrPartition)
}

// TopicView is like [Admin.View], but has only the partitions of one topic, and no quorum.
func (a *Admin) TopicView(ctx context.Context, name string) (View, error) {
	if a.registry != nil {
		v, err := a.registry.View(ctx)
		v.Partitions = v.Of(name)
		return v, err
	}
	return a.topicViews.do(ctx, name, func(ctx context.Context, names []string) ([]View, []error) {
		views := make([]View, len(names))
		v, err := query(ctx, a, "fetching cluster metadata", func(client sarama.Client, admin sarama.ClusterAdmin) (View, error) {
			b, resp, err := a.topicMetadata(client, admin, names)
			if err != nil {
				return View{}, err
			}
			return a.completeView(ctx, b, resp, false)
		})
		if err != nil {
			return views, slices.Repeat([]error{err}, len(names))
		}
		for i, name := range names {
			views[i] = v
			views[i].Partitions = v.Of(name)
		}
		return views, make([]error, len(names))
	})
}
