package topics

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/opsconn"
	"weir/provision/kafka"
	"weir/provision/kafka/data/orphan"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// recoverTimeout allows for tens of thousands of replicas, or for reading segments that have lost their index.
const recoverTimeout = time.Hour

func (a commands) recoverTopicsCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "recover [TOPIC...]",
		Short: "Restore topics that ZooKeeper has lost from the brokers' disks",
		Long: `Restore the znodes of the named topics, or of all topics that have directories on the brokers but are
missing from ZooKeeper. If ZooKeeper has lost all its data, also restore the cluster id.

Stop all brokers first, and start them afterwards with ops repair. Every broker's machine must be
reachable. If the command is interrupted, run it again.

Each topic keeps its id, and the most complete replica leads each partition. The disks do not record
the order of the replicas, so the preferred leaders are spread over the brokers. A topic whose
settings are lost gets an unlimited retention, and is compacted only if Kafka or weir needs that.

See ` + orphan.LossManual + `.`,
		Example: `  ops topic recover --dry-run
  ops topic recover orders`,
	}
	k := app.ConsentFlags(c)
	c.RunE = func(c *cobra.Command, names []string) error {
		return a.WithSession(c.Context(), recoverTimeout, func(ctx context.Context, s *opsconn.Session) error {
			return a.recoverTopics(ctx, s, k, names)
		})
	}
	return c
}

func (a commands) recoverTopics(ctx context.Context, s *opsconn.Session, k *app.Consent, names []string) error {
	admin, err := s.KafkaAdmin(kafka.VersionOrDefault(s.Cluster.Kafka.Version))
	if err != nil {
		return err
	}
	defer admin.Close()
	plan, err := orphan.PlanRecovery(ctx, admin, names)
	if err != nil {
		return err
	}
	for _, name := range plan.Skipped {
		a.Console.Warn("cannot restore topic " + name + ": " + orphan.Incomplete)
	}
	if plan.Loss == nil && len(plan.Topics) == 0 {
		a.Println("nothing to recover")
		return nil
	}
	for _, t := range plan.Topics {
		a.Println("restore topic " + t.Name + ": " + phrase.Count(len(t.States), "partition"))
	}
	if plan.Loss != nil {
		a.Println("restore the cluster id " + plan.Loss.ClusterID)
	}
	return a.Change(ctx, k, "restore ZooKeeper's data", func() error {
		// A broker may have started, or written records, during the prompt.
		plan, err := orphan.PlanRecovery(ctx, admin, names)
		if err != nil {
			return err
		}
		for _, t := range s.Cluster.Topics {
			plan.Declare(t.Name, t.Config)
		}
		for _, j := range s.Cluster.Jobs {
			plan.Compact(j.SnapshotTopic)
		}
		return a.runRecovery(ctx, plan)
	})
}

func (a commands) runRecovery(ctx context.Context, plan orphan.Recovery) error {
	var unset []string
	err := plan.Run(ctx, func(topic string, keptSettings bool) {
		if !keptSettings {
			unset = append(unset, topic)
		}
	})
	if err != nil {
		return hint.Wrap(err, "to continue, run the command again")
	}
	a.Println("restored " + phrase.Count(len(plan.Topics), "topic"))
	if len(unset) == 0 {
		a.Println(hint.Line("to start the brokers, run `ops repair`"))
		return nil
	}
	a.Console.Warn(fmt.Sprintf("the settings of %s were lost, so no records expire there until you set them again (%s)",
		phrase.JoinTruncated(unset, 10), orphan.LossManual))
	a.Println(hint.Line("to start the brokers and restore the declared settings, run `ops repair --revert-topics`"))
	return nil
}
