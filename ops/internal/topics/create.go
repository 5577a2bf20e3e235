package topics

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/config"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/client/appclient"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/internaltopic"
	"weir/provision/kafka/data/orphan"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

func (a commands) createTopicCommand() *cobra.Command {
	want := kafka.Topic{}
	var replicas int
	c := &cobra.Command{
		Use:   "create TOPIC",
		Short: "Create a topic without declaring it in the stack file",
		Long: `Create a topic and wait until all of its replicas are in sync.

The topic is not recreated if the cluster is reinstalled. To have weir create and manage a topic,
declare it under topics in the stack file and run ops up instead.

If the brokers' min.insync.replicas would require all replicas of the topic, a lower topic-level
value is set, so that the topic accepts writes while one broker is down. To override this, pass
--config min.insync.replicas=N.`,
		Example: `  ops topic create clicks --partitions 6 --config retention.ms=86400000`,
		Args:    app.ExactlyOne,
	}
	k := app.ConsentFlags(c)
	c.Flags().Int32Var(&want.Partitions, "partitions", 3, "number of partitions")
	c.Flags().IntVar(&replicas, "replication-factor", 0, "number of replicas per partition (default: 3, or the number of brokers if lower)")
	c.Flags().StringToStringVar(&want.Config, "config", nil, "topic settings as `name=value` pairs")
	c.RunE = func(c *cobra.Command, args []string) error {
		want.Name = args[0]
		return a.WithSession(c.Context(), app.ChangeTimeout, func(ctx context.Context, s *opsconn.Session) (err error) {
			known, view := *s.Cluster.Kafka, cluster.View{}
			brokers := len(known.Brokers)
			if s.IsClient() {
				if view, err = s.View(ctx); err != nil {
					return err
				}
				brokers = appclient.KnownBrokers(view)
			}
			want.ReplicationFactor = int16(cmp.Or(replicas, min(3, brokers)))
			if problems := kafka.ValidateTopic(want, brokers, known.Version); len(problems) > 0 {
				return exit.Usage(problems.Err())
			}
			if err := internaltopic.CheckCreate(want.Name, want.Partitions, want.Config); err != nil {
				return exit.Usage(err)
			}
			if s.IsClient() && replicas == 0 && brokers < 3 {
				if err := a.checkAllBrokersFound(ctx, s, view, want); err != nil {
					return err
				}
			}
			a.warnFewReplicas(want, brokers)
			if internaltopic.Is(want.Name) {
				a.warnSmallMessages(want.Config, config.TopicSizeKey)
			}
			if s.IsClient() {
				if known.MinInsyncReplicas, err = a.inheritedMinISR(ctx, s, view, want); err != nil {
					return err
				}
			}
			return a.createTopic(ctx, s, k, writable(want, inventory.Cluster{Kafka: &known}))
		})
	}
	return c
}

func (a commands) createTopic(ctx context.Context, s *opsconn.Session, k *app.Consent, want kafka.Topic) error {
	admin, err := s.Admin(ctx)
	if err != nil {
		return err
	}
	defer admin.Close()
	if _, err := admin.Describe(ctx, want.Name); err == nil {
		return topicExists(want.Name)
	} else if !errors.Is(err, kafka.ErrNoTopic) {
		return err
	}
	if err := orphan.CheckCreate(ctx, admin, want.Name); err != nil {
		return err
	}
	if k.DryRun { // otherwise the creation itself is rejected
		if err := admin.ValidateCreate(ctx, want); err != nil {
			return err
		}
	}
	fmt.Fprintf(a.Console.Out, "create topic %s: %s, %s%s\n", want.Name, phrase.Count(int(want.Partitions), "partition"),
		phrase.Count(int(want.ReplicationFactor), "replica"), settings(want.Config))
	a.warnNeedsAll(want, s.Cluster)
	if err := a.ConfirmDeclared(k, s.Cluster, want.Name, "run `ops repair` to create it with the declared settings"); err != nil {
		return err
	}
	return a.Change(ctx, k, "create topic "+want.Name, func() error {
		if err := admin.Create(ctx, want); err != nil && !cluster.IsStillProcessing(err) {
			return err
		}
		return a.topicReady(ctx, admin, want, "created")
	})
}

func topicExists(name string) error {
	return hint.Wrap(fmt.Errorf("topic %s already exists", name), "to inspect it, run `ops topic describe %s`", name)
}

// writable returns t with a min.insync.replicas that still allows writes while one broker is down, unless t
// sets that config explicitly.
func writable(t kafka.Topic, c inventory.Cluster) kafka.Topic {
	return t.Spared(kafka.VersionOrDefault(c.Kafka.Version), c.Kafka.MinInsyncReplicas)
}

func settings(config map[string]string) string {
	var out strings.Builder
	for _, k := range slices.Sorted(maps.Keys(config)) {
		fmt.Fprintf(&out, ", %s=%s", k, config[k])
	}
	return out.String()
}
