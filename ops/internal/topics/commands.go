// Package topics implements the commands that manage topics, consumer groups, records and configs.
package topics

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/group"
	"weir/provision/fleet/rollout"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/remote/timeout"
)

// commands is the receiver for this package's commands.
type commands struct{ *app.App }

// Commands returns the commands that manage topics, consumer groups, records and configs.
func Commands(a *app.App) []*cobra.Command {
	c := commands{a}
	return []*cobra.Command{c.topicCommand(), c.balanceCommand(), c.drainCommand(), c.groupCommand(), c.transactionCommand(), c.configCommand(), c.consoleCommand()}
}

// topicTimeout bounds the wait for the replicas of a changed topic. Empty replicas are ready in about a second.
const topicTimeout = 30 * time.Second

// warnNeedsAll warns if a topic would reject writes while one of its brokers is down, unless the stack file
// declares that as intended.
func (a commands) warnNeedsAll(t kafka.Topic, c inventory.Cluster) {
	if !c.MeantToNeedAll(t.Name) && t.NeedsAll(kafka.VersionOrDefault(c.Kafka.Version), c.Kafka.MinInsyncReplicas) {
		a.Console.Warn("topic " + t.Name + " " + kafka.NeedsAllWarning(int(t.ReplicationFactor)))
	}
}

// topicReady waits until all replicas of a changed topic are ready, and enforces any demotions.
func (a commands) topicReady(ctx context.Context, admin *cluster.Admin, want kafka.Topic, done string) error {
	err := rollout.Wait(ctx, timeout.Scaled(ctx, topicTimeout), func(ctx context.Context) error { return admin.TopicReady(ctx, want) }, nil)
	if err != nil {
		return fmt.Errorf("topic %s was %s but is not ready yet: %w", want.Name, done, err)
	}
	if err := a.enforceAfterChange(ctx, admin, want.Name); err != nil {
		return fmt.Errorf("topic %s was %s, but a broker in maintenance may lead it: %w", want.Name, done, err)
	}
	_, err = fmt.Fprintf(a.Console.Out, "topic %s %s\n", want.Name, done)
	return err
}

// Names lists the topics of the cluster.
func Names(ctx context.Context, s *opsconn.Session) ([]string, error) {
	view, err := s.View(ctx)
	return view.TopicNames(), err
}

// GroupNames lists the consumer groups of the cluster.
func GroupNames(ctx context.Context, s *opsconn.Session) ([]string, error) {
	list, err := group.ListAll(ctx, s)
	var names []string
	for _, g := range list.Groups {
		names = append(names, g.Name)
	}
	return names, err
}

func (a commands) completeTopics(c *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
	return a.Complete(c.Context(), Names)
}

func (a commands) completeGroups(c *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
	return a.Complete(c.Context(), GroupNames)
}

// BrokerIDs lists the IDs of the declared brokers.
func BrokerIDs(_ context.Context, s *opsconn.Session) ([]string, error) {
	if s.Cluster.Kafka == nil {
		return nil, opsconn.ErrNoKafka
	}
	var ids []string
	for _, id := range slices.Sorted(maps.Values(s.Cluster.Kafka.Brokers)) {
		ids = append(ids, strconv.Itoa(int(id)))
	}
	return ids, nil
}
