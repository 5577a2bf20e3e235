package topics

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"weir/ops/internal/app"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/demotion"
	"weir/provision/message/phrase"
)

// EnforceDemotions demotes the brokers in maintenance in the topics that were created since the last command, and updates the
// cordons of brokers that were down. It leaves an unreachable cluster to the health checks.
func EnforceDemotions(ctx context.Context, a *app.App, c inventory.Cluster) error {
	s, err := opsconn.Open(ctx, c, a.Connection())
	if err != nil {
		return err
	}
	defer s.Close()
	if c.Kafka == nil {
		return nil
	}
	if found, err := s.Demotions(ctx, s.BrokerAddresses()); err != nil || len(found) == 0 && !hasMaintenanceCordon(s.Cordons(ctx, s.BrokerAddresses())) {
		return nil
	}
	admin, err := s.Admin(ctx)
	if err != nil {
		return err
	}
	defer admin.Close()
	view, err := admin.View(ctx)
	if err == nil && len(demotion.Pending(view)) > 0 {
		defer a.Journal(ctx, "move leadership off demoted brokers")()
		view, err = commands{a}.enforceDemotions(ctx, admin, view)
	}
	if err != nil {
		return err
	}
	return demotion.UpdateCordons(ctx, admin, view)
}

func hasMaintenanceCordon(cordons map[int32]adminapi.Cordon) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(cordons)), func(c adminapi.Cordon) bool { return c.ForMaintenance })
}

// enforceDemotions carries out the demotions that are pending in view, and returns the resulting view.
func (a commands) enforceDemotions(ctx context.Context, admin *cluster.Admin, view cluster.View) (cluster.View, error) {
	if len(demotion.Pending(view)) == 0 {
		return view, nil
	}
	result, err := demotion.Enforce(ctx, admin, view)
	if err != nil {
		return view, fmt.Errorf("move leadership off the demoted brokers: %w", err)
	}
	if blocked := result.Err(); blocked != nil {
		a.Console.Warn("a demoted broker may lead: " + blocked.Error())
	}
	if n := max(result.Reordered, result.Elected); n > 0 {
		a.Console.Note("moved the brokers in maintenance last in " + phrase.Count(n, "partition"))
	}
	return admin.View(ctx)
}

// offerDemotions is like enforceDemotions, but prompts first.
func (a commands) offerDemotions(ctx context.Context, admin *cluster.Admin, view cluster.View, k *app.Consent) (_ cluster.View, err error) {
	if n := len(demotion.Pending(view)); n > 0 {
		what := "move the brokers in maintenance last in " + phrase.Count(n, "partition")
		a.Println(what)
		err = a.Change(ctx, k, what, func() (err error) {
			view, err = a.enforceDemotions(ctx, admin, view)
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
		_, err = a.enforceDemotions(ctx, admin, view)
	}
	return err
}
