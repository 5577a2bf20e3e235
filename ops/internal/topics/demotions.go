package topics

import (
	"context"

	"weir/ops/internal/app"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/demotion"
	"weir/provision/message/phrase"
)

// offerDemotions is like [demotion.EnforcePending], but prompts first.
func (a commands) offerDemotions(ctx context.Context, admin *cluster.Admin, view cluster.View, k *app.Consent) (_ cluster.View, err error) {
	if n := len(demotion.Pending(view)); n > 0 {
		what := "move the brokers in maintenance last in " + phrase.Count(n, "partition")
		a.Println(what)
		err = a.Change(ctx, k, what, func() (err error) {
			view, err = demotion.EnforcePending(ctx, admin, view, a.Console.Note, a.Console.Warn)
			return err
		})
	}
	return view, err
}

// enforceAfterChange enforces any demotions after a topic has got new partitions. Without any, it reads only that topic.
func (a commands) enforceAfterChange(ctx context.Context, admin *cluster.Admin, topic string) error {
	if view, _ := admin.TopicView(ctx, topic); len(view.Demotions) == 0 {
		if !view.Knows(cluster.Demotions) && len(view.Brokers) > 1 {
			a.Console.Note("cannot check whether a broker in maintenance leads the new partitions; that requires DescribeConfigs on the cluster")
		}
		return nil
	}
	view, err := admin.View(ctx)
	if err == nil {
		_, err = demotion.EnforcePending(ctx, admin, view, a.Console.Note, a.Console.Warn)
	}
	return err
}
