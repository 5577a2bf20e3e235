package topics

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cenkalti/backoff/v5"
	"github.com/spf13/cobra"

	"weir/ops/app"
	"weir/ops/connect"
	"weir/ops/topics/topic"
	"weir/ops/ui/table"
	"weir/provision/kafka/cluster"
	"weir/provision/rollout"
	"weir/provision/timeout"
)

func (a commands) electLeadersCommand() *cobra.Command {
	var unclean bool
	c := &cobra.Command{
		Use:   "elect [TOPIC...]",
		Short: "Give partitions back to their preferred leaders",
		Long: `elect gives partitions back to their preferred leader, the first of their replicas, where
that is in sync. It lists those whose preferred leader is not in sync, and exits 1 if there
are any.

--unclean is for partitions without a leader, whose in-sync replicas are lost for good.
For each it shows the replica with the most records, how many those are and what is lost;
then it asks, and makes that replica the leader.`,
		Example: `  ops topic elect
  ops topic elect --unclean clicks --dry-run`,
		ValidArgsFunction: a.completeTopics,
		Args:              app.AtLeast(0),
	}
	k := app.ConsentFlags(c)
	c.Flags().BoolVar(&unclean, "unclean", false, "elect replicas that are not in sync for partitions without a leader: records that these lack are lost")
	c.RunE = func(c *cobra.Command, args []string) error {
		return a.WithSession(c.Context(), app.ChangeTimeout, func(ctx context.Context, s *connect.Session) error {
			admin, err := s.Admin(ctx)
			if err != nil {
				return err
			}
			defer admin.Close()
			if unclean {
				return a.electUnclean(ctx, s, admin, args, k)
			}
			view, err := admin.View(ctx)
			if err != nil {
				return err
			}
			if view, err = filterTopics(view, args); err != nil {
				return err
			}
			return a.elect(ctx, admin, view, k)
		})
	}
	return c
}

func (a commands) elect(ctx context.Context, admin *cluster.Admin, view cluster.View, k *app.Consent) error {
	moves := view.Unpreferred()
	count := 0
	for _, p := range view.Partitions {
		if slices.Contains(moves[p.Topic], p.ID) {
			fmt.Fprintf(a.Console.Out, "%s: leader %d -> %d\n", p, p.Leader, p.Replicas[0])
			count++
		}
	}
	stuck := outOfSync(view)
	if count == 0 {
		if len(stuck) == 0 {
			fmt.Fprintln(a.Console.Out, "every partition has its preferred leader")
		}
		return notPreferred(stuck)
	}
	return a.Change(ctx, k, "move "+table.Count(count, "leader"), func() error {
		if err := admin.Elect(ctx, moves); err != nil {
			return err
		}
		fmt.Fprintf(a.Console.Out, "%s moved\n", table.Count(count, "leader"))
		return notPreferred(stuck)
	})
}

// filterTopics restricts view to the given topics. If topics is empty, it returns view unchanged.
func filterTopics(view cluster.View, topics []string) (cluster.View, error) {
	if len(topics) == 0 {
		return view, nil
	}
	for _, t := range topics {
		if len(view.Of(t)) == 0 {
			return view, view.NoTopic(t)
		}
	}
	view.Partitions = view.With(func(p cluster.Partition) bool { return slices.Contains(topics, p.Topic) })
	return view, nil
}

// outOfSync counts, for each broker, the partitions for which it is the preferred leader but not in the ISR.
func outOfSync(view cluster.View) map[int32]int {
	stuck := map[int32]int{}
	for _, p := range view.Partitions {
		if !p.Preferred() && !slices.Contains(p.ISR, p.Replicas[0]) {
			stuck[p.Replicas[0]]++
		}
	}
	return stuck
}

func notPreferred(stuck map[int32]int) error {
	var problems []string
	for _, id := range slices.Sorted(maps.Keys(stuck)) {
		problems = append(problems, fmt.Sprintf("broker %d is not in sync for %s that it should lead", id, table.Count(stuck[id], "partition")))
	}
	if len(problems) == 0 {
		return nil
	}
	return fmt.Errorf("not all have their preferred leader: %v", problems)
}

// electUnclean runs an unclean leader election for leaderless partitions, choosing the replica with the most
// records.
func (a commands) electUnclean(ctx context.Context, s *connect.Session, admin *cluster.Admin, topics []string, k *app.Consent) error {
	view, err := waitForLeaders(ctx, admin, topics)
	if err != nil {
		return err
	}
	leaders, unrecoverable := topic.UncleanLeaders(ctx, s, admin, view)
	if len(leaders) == 0 {
		if unrecoverable == nil {
			fmt.Fprintln(a.Console.Out, "every partition has a leader")
		}
		return unrecoverable
	}
	var elect []cluster.Partition
	for _, l := range leaders {
		fmt.Fprintln(a.Console.Out, l)
		elect = append(elect, l.Partition)
	}
	return a.Change(ctx, k, "have "+table.Count(len(elect), "partition")+" led by copies that are not in sync, and lose what they lack", func() error {
		if err := admin.ElectUnclean(ctx, elect); err != nil {
			return err
		}
		if err := rollout.Wait(ctx, timeout.Of(ctx, topicTimeout), func(ctx context.Context) error { return checkLeaders(ctx, admin, elect) }, nil); err != nil {
			return err
		}
		fmt.Fprintf(a.Console.Out, "%s led again\n", table.Count(len(elect), "partition"))
		return unrecoverable
	})
}

// leadersTimeout exceeds the session timeout of a dead broker: 18 s with ZooKeeper
// (zookeeper.session.timeout.ms) and 9 s with KRaft.
const leadersTimeout = 30 * time.Second

// waitForLeaders waits until every leader responds and returns the metadata for the given topics. A dead broker
// remains listed as a leader until its session expires.
func waitForLeaders(ctx context.Context, admin *cluster.Admin, topics []string) (view cluster.View, err error) {
	err = rollout.Wait(ctx, timeout.Of(ctx, leadersTimeout), func(ctx context.Context) (err error) {
		if view, err = admin.View(ctx); err != nil {
			return err
		}
		if view, err = filterTopics(view, topics); err != nil {
			return backoff.Permanent(err)
		}
		for id, responds := range admin.ProbeLeaders(ctx, view) {
			if !responds {
				return fmt.Errorf("broker %d does not answer, but the cluster still lists it as a leader: if it hangs, stop it, then run this again", id)
			}
		}
		return nil
	}, nil)
	return view, err
}

// checkLeaders returns an error if any of the partitions has no leader.
func checkLeaders(ctx context.Context, admin *cluster.Admin, partitions []cluster.Partition) error {
	view, err := admin.View(ctx)
	if err != nil {
		return err
	}
	for _, p := range partitions {
		for _, current := range view.Of(p.Topic) {
			if current.ID == p.ID && current.Offline() {
				return fmt.Errorf("partition %s has no leader yet", p)
			}
		}
	}
	return nil
}
