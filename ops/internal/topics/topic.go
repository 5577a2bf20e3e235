package topics

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/connection"
	"weir/ops/internal/topics/topic"
	"weir/ops/internal/ui/table"
)

func (a commands) topicCommand() *cobra.Command {
	c := &cobra.Command{Use: "topic", Short: "List, describe, create, alter, reassign and delete topics"}
	return app.Subcommands(c,
		a.listTopicsCommand(), a.describeTopicCommand(), a.createTopicCommand(), a.alterTopicCommand(),
		a.deleteTopicCommand(), a.reassignTopicsCommand(), a.balanceDisksCommand(), a.electLeadersCommand(),
	)
}

func (a commands) listTopicsCommand() *cobra.Command {
	var internal bool
	c := &cobra.Command{
		Use:   "list",
		Short: "List topics with their partition count, replication status and total size",
		Args:  cobra.NoArgs,
	}
	format := app.OutputFlag(c)
	c.Flags().BoolVar(&internal, "internal", false, "include Kafka's internal topics")
	c.RunE = func(c *cobra.Command, _ []string) error {
		return a.WithSession(c.Context(), app.ReadTimeout, func(ctx context.Context, s *connection.Session) error {
			list, err := topic.ListAll(ctx, s, internal)
			if err != nil {
				return err
			}
			err = a.Show(*format, list, func(w io.Writer, style table.Style) error { return topic.WriteList(w, list, style) })
			if err != nil {
				return err
			}
			return app.Incomplete(list.Problems)
		})
	}
	return c
}

func (a commands) describeTopicCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "describe TOPIC",
		Short: "Show a topic's partitions, leaders, replicas, offsets and settings",
		Args:  app.ExactlyOne, ValidArgsFunction: a.completeTopic,
	}
	format := app.OutputFlag(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		return a.WithSession(c.Context(), app.ReadTimeout, func(ctx context.Context, s *connection.Session) error {
			d, err := topic.Describe(ctx, s, args[0])
			if err != nil {
				return err
			}
			err = a.Show(*format, d, func(w io.Writer, style table.Style) error { return topic.Write(w, d, style) })
			if err != nil {
				return err
			}
			return app.Incomplete(d.Problems)
		})
	}
	return c
}
