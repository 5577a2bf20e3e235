package topics

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"
	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/topic"
	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/safety"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

func (a commands) electLeadersCommand() *cobra.Command {
	var unclean bool
	c := &cobra.Command{
		Use:   "elect [TOPIC...]",
		Short: "Run a preferred leader election",
		Long: `Move the leadership of each partition to its preferred leader (the first replica) if that replica
is in the ISR. If any preferred leader is not in the ISR, report it and exit with status 1.

Use --unclean for offline partitions whose in-sync replicas are permanently lost. For each
partition, the command shows the replica with the latest leader epoch and the longest log, how many
records it has, and what would be lost. It then prompts for confirmation and elects that replica.`,
		Example: `  ops topic elect
  ops topic elect --unclean clicks --dry-run`,
		ValidArgsFunction: a.completeTopics,
		Args:              app.AtLeast(0),
	}
	k := app.ConsentFlags(c)
	k.DeleteDataFlag(c, "same as --yes")
	c.Flags().BoolVar(&unclean, "unclean", false, "elect out-of-sync replicas for offline partitions; records missing from those replicas are lost")
	c.RunE = func(c *cobra.Command, args []string) error {
		return a.WithSession(c.Context(), app.ChangeTimeout, func(ctx context.Context, s *opsconn.Session) error {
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
			if _, err = filterTopics(view, args); err != nil {
				return err
			}
			if view, err = a.offerDemotions(ctx, admin, view, k); err != nil {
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
			fmt.Fprintln(a.Console.Out, "every partition is already led by its preferred leader")
		}
		return notPreferred(stuck)
	}
	return a.Change(ctx, k, "elect the preferred leader for "+phrase.Count(count, "partition"), func() error {
		defer fleet.WatchCrashes(ctx, admin.Machines().All, kafka.Unit, a.Console.Warn)()
		if err := safety.Elect(ctx, admin, safety.Election, view.Select(moves)); err != nil {
			return err
		}
		fmt.Fprintf(a.Console.Out, "elected the preferred leader for %s\n", phrase.Count(count, "partition"))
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
		if !p.Preferred() && !slices.Contains(p.ISR, p.Replicas[0]) && (p.Offline() || !view.Demoted(p.Replicas[0])) {
			stuck[p.Replicas[0]]++
		}
	}
	return stuck
}

func notPreferred(stuck map[int32]int) error {
	var problems []string
	for _, id := range slices.Sorted(maps.Keys(stuck)) {
		problems = append(problems, fmt.Sprintf("broker %d is not in the ISR of %s", id, phrase.Count(stuck[id], "partition")))
	}
	if len(problems) == 0 {
		return nil
	}
	return fmt.Errorf("some preferred leaders could not be elected: %s", strings.Join(problems, "; "))
}

// electUnclean runs an unclean leader election for leaderless partitions, choosing the replica with the most
// recent log.
func (a commands) electUnclean(ctx context.Context, s *opsconn.Session, admin *cluster.Admin, topics []string, k *app.Consent) error {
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
	return a.Change(ctx, k, "elect out-of-sync leaders for "+phrase.Count(len(elect), "partition")+" and lose the records missing from those replicas", func() error {
		// The election may reorder the replicas, which Kafka rejects while a killed drain has left one of their brokers cordoned.
		if err := a.CleanUpReassignment(ctx, s); err != nil {
			a.Console.Warn("cannot clean up after an earlier reassignment: " + err.Error())
		}
		if err := a.electWithoutLostBrokers(ctx, admin, view, elect); err != nil {
			return err
		}
		if err := rollout.Wait(ctx, timeout.Scaled(ctx, topicTimeout), func(ctx context.Context) error { return checkLeaders(ctx, admin, elect) }, nil); err != nil {
			return err
		}
		fmt.Fprintf(a.Console.Out, "%s back online\n", phrase.Count(len(elect), "partition"))
		return unrecoverable
	})
}

// electWithoutLostBrokers runs the elections. Kafka rejects an assignment with a cordoned broker, and only that broker can lift its
// cordon. If it is down and the new leader must be moved to the front, it therefore has to leave the partition.
func (a commands) electWithoutLostBrokers(ctx context.Context, admin *cluster.Admin, view cluster.View, elect []cluster.Partition) error {
	if err := admin.ElectUnclean(ctx, elect); !errors.Is(err, sarama.ErrInvalidReplicaAssignment) {
		return err
	}
	for _, p := range elect {
		err := admin.ElectUnclean(ctx, []cluster.Partition{p})
		for _, lost := range p.Replicas {
			if errors.Is(err, sarama.ErrInvalidReplicaAssignment) && !view.Registered(lost) {
				err = a.electWithout(ctx, admin, p, lost, err)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// electWithout removes a broker from a partition, and elects its leader. It returns rejection if Kafka rejects that assignment too.
func (a commands) electWithout(ctx context.Context, admin *cluster.Admin, p cluster.Partition, lost int32, rejection error) error {
	p.Replicas = append([]int32{p.Leader}, slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool { return id == lost || id == p.Leader })...)
	if results, err := admin.Reorder(ctx, []cluster.Partition{p}); err != nil || results.Err() != nil {
		return cmp.Or(err, rejection)
	}
	a.Console.Warn(fmt.Sprintf("broker %d leaves %s, because it is down, and cordoned or unregistered; to add a replica later, run `ops topic reassign %s --replication-factor %d`",
		lost, p, p.Topic, len(p.Replicas)+1))
	return admin.ElectUnclean(ctx, []cluster.Partition{p})
}

// leadersTimeout exceeds the session timeout of a dead broker: 18 s with ZooKeeper
// (zookeeper.session.timeout.ms) and 9 s with KRaft.
const leadersTimeout = 30 * time.Second

// waitForLeaders waits until every leader responds and returns the metadata for the given topics. A dead broker
// remains listed as a leader until its session expires.
func waitForLeaders(ctx context.Context, admin *cluster.Admin, topics []string) (view cluster.View, err error) {
	err = rollout.Wait(ctx, timeout.Scaled(ctx, leadersTimeout), func(ctx context.Context) (err error) {
		if view, err = admin.View(ctx); err != nil {
			return err
		}
		if view, err = filterTopics(view, topics); err != nil {
			return backoff.Permanent(err)
		}
		for id, responds := range admin.ProbeLeaders(ctx, view) {
			if !responds {
				return fmt.Errorf("broker %d is unresponsive but is still listed as a leader; if it is hung, stop it and rerun this command", id)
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
	offline := map[string]bool{}
	for _, p := range view.With(cluster.Partition.Offline) {
		offline[p.String()] = true
	}
	for _, p := range partitions {
		if offline[p.String()] {
			return fmt.Errorf("partition %s has no leader yet", p)
		}
	}
	return nil
}
