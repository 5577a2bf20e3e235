package topics

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/ops/app"
	"weir/ops/connect"
	"weir/ops/exit"
	"weir/ops/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
)

func (a commands) createTopicCommand() *cobra.Command {
	want := kafka.Topic{}
	var replicas int
	c := &cobra.Command{
		Use:   "create TOPIC",
		Short: "Create a topic that the stack does not declare",
		Long: `create makes a topic and waits until all of its replicas are in sync. To have a topic
again when the cluster is installed anew, declare it in the stack file, under topics: ops up
creates it and keeps it as declared.

A topic takes writes while one of its brokers is away: where the brokers' min.insync.replicas
is as many as it gets replicas, it gets a lower one of its own. --config min.insync.replicas=N
decides otherwise.`,
		Example: `  ops topic create clicks --partitions 6 --config retention.ms=86400000`,
		Args:    app.One,
	}
	k := app.ConsentFlags(c)
	c.Flags().Int32Var(&want.Partitions, "partitions", 3, "how many partitions")
	c.Flags().IntVar(&replicas, "replication-factor", 0, "how many replicas (default: three, or as many as there are brokers)")
	c.Flags().StringToStringVar(&want.Config, "config", nil, "settings, `name=value`")
	c.RunE = func(c *cobra.Command, args []string) error {
		want.Name = args[0]
		return a.WithSession(c.Context(), app.ChangeTimeout, func(ctx context.Context, s *connect.Session) error {
			brokers, version := 0, kafka.DefaultVersion
			if s.Cluster.Kafka != nil {
				brokers, version = len(s.Cluster.Kafka.Brokers), s.Cluster.Kafka.Version
			}
			want.ReplicationFactor = int16(replicas)
			if replicas == 0 {
				want.ReplicationFactor = int16(min(3, brokers))
			}
			if problems := kafka.ValidateTopic(want, brokers, version); len(problems) > 0 {
				return exit.Usage(problems.Err())
			}
			return a.createTopic(ctx, s, k, writable(want, s.Cluster))
		})
	}
	return c
}

func (a commands) createTopic(ctx context.Context, s *connect.Session, k *app.Consent, want kafka.Topic) error {
	admin, err := s.Admin(ctx)
	if err != nil {
		return err
	}
	defer admin.Close()
	if _, err := admin.Describe(ctx, want.Name); err == nil {
		return fmt.Errorf("topic %s exists already: ops topic describe %[1]s", want.Name)
	} else if !errors.Is(err, kafka.ErrNoTopic) {
		return err
	}
	fmt.Fprintf(a.Console.Out, "create topic %s: %s, %s%s\n", want.Name, table.Count(int(want.Partitions), "partition"),
		table.Count(int(want.ReplicationFactor), "replica"), settings(want.Config))
	a.warnNeedsAll(want, s.Cluster)
	if err := a.ConfirmDeclared(k, s.Cluster, want.Name, "ops up makes it as it is declared"); err != nil {
		return err
	}
	return a.Change(ctx, k, "create topic "+want.Name, func() error {
		if err := admin.Create(ctx, want); err != nil && !cluster.Unfinished(err) {
			return err
		}
		return a.topicReady(ctx, admin, want, "created")
	})
}

// writable returns t with a min.insync.replicas that still allows writes while one broker is down, unless t
// sets that config explicitly.
func writable(t kafka.Topic, c inventory.Cluster) kafka.Topic {
	return t.Spared(kafka.Assume(c.Kafka.Version), c.Kafka.MinInsyncReplicas)
}

func settings(config map[string]string) string {
	var out strings.Builder
	for _, k := range slices.Sorted(maps.Keys(config)) {
		fmt.Fprintf(&out, ", %s=%s", k, config[k])
	}
	return out.String()
}
