package topics

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/topic"
)

func (a commands) topicCommand() *cobra.Command {
	c := &cobra.Command{Use: "topic", Short: "List, describe, create, alter and delete topics, reassign replicas, elect leaders, delete records"}
	return app.Subcommands(c,
		a.listTopicsCommand(), a.describeTopicCommand(), a.createTopicCommand(), a.alterTopicCommand(),
		a.deleteTopicCommand(), a.deleteRecordsCommand(), a.reassignTopicsCommand(), a.electLeadersCommand(),
		a.recoverTopicsCommand(),
	)
}

func (a commands) listTopicsCommand() *cobra.Command {
	var internal bool
	c := &cobra.Command{
		Use:   "list",
		Short: "List topics with their partition count, replication status and total size",
		Args:  cobra.NoArgs,
	}
	c.Flags().BoolVar(&internal, "internal", false, "include Kafka's internal topics")
	return app.Query(a.App, c, topic.WriteList, func(ctx context.Context, s *opsconn.Session, _ []string) (topic.List, []string, error) {
		list, err := topic.ListAll(ctx, s, internal)
		a.noteUnknown(list.Unknown)
		return list, list.Problems, err
	})
}

func (a commands) describeTopicCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "describe TOPIC",
		Short: "Show a topic's partitions, leaders, replicas, offsets and settings",
		Args:  app.ExactlyOne, ValidArgsFunction: a.CompleteFirst(Names),
	}
	return app.Query(a.App, c, topic.Write, func(ctx context.Context, s *opsconn.Session, args []string) (topic.Description, []string, error) {
		d, err := topic.Describe(ctx, s, args[0])
		a.noteUnknown(d.Unknown)
		return d, d.Problems, err
	})
}

func (a commands) noteUnknown(unknown []string) {
	if len(unknown) > 0 {
		a.Console.Note("not shown: " + strings.Join(unknown, "; "))
	}
}

// noteHiddenGroups precedes a list of all groups, from which Kafka silently omits those that a client may not describe.
func (a commands) noteHiddenGroups() {
	if a.IsClient() {
		a.noteUnknown([]string{"groups that you may not describe"})
	}
}
