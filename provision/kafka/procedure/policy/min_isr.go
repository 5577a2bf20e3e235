package policy

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/machine"
	"weir/provision/remote/parallel"
)

// topicAdmin is the part of an admin client that reads and changes topics.
type topicAdmin interface {
	Describe(ctx context.Context, name string) (kafka.Topic, error)
	Change(ctx context.Context, name string, c kafka.TopicChange) error
}

// relaxTopics lowers each topic-level min.insync.replicas that exceeds its declared value. Topics are updated after the
// brokers, so they would otherwise reject writes during the restarts. A failure only warns, because the restarts may be
// what repairs the cluster.
func (c Change) relaxTopics(ctx context.Context, admin topicAdmin) {
	names := slices.Sorted(maps.Keys(c.TopicMinISR))
	errs := parallel.Map(names, func(name string) error { return c.relaxTopic(ctx, admin, name) }) // concurrent descriptions share requests
	if i := slices.IndexFunc(errs, func(err error) bool { return err != nil }); i >= 0 && ctx.Err() == nil {
		c.Warn("cannot check or lower the " + kafka.MinISRKey + " of topic " + names[i] + " before the brokers restart, so any decrease is applied afterwards: " + errs[i].Error())
	}
}

func (c Change) relaxTopic(ctx context.Context, admin topicAdmin, name string) error {
	limited, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	current, err := admin.Describe(limited, name)
	if errors.Is(err, kafka.ErrNoTopic) {
		return nil
	}
	want := c.TopicMinISR[name]
	if err != nil || current.MinISR(want) <= want {
		return err
	}
	if err := admin.Change(ctx, name, kafka.TopicChange{Set: map[string]string{kafka.MinISRKey: strconv.Itoa(want)}}); err != nil {
		return err
	}
	c.OnEvent(machine.Event{Step: machine.Step{
		Phase: machine.Switch, Action: machine.Change, Kind: "topic", Target: name, Detail: kafka.MinISRKey + "=" + strconv.Itoa(want) + ", before the first restart",
	}})
	return nil
}
