package topics

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/connection"
	"weir/ops/internal/date"
	"weir/ops/internal/exit"
	"weir/ops/internal/topics/group"
	"weir/ops/internal/ui/table"
	"weir/provision/hint"
	"weir/provision/phrase"
)

func (a commands) groupCommand() *cobra.Command {
	c := &cobra.Command{Use: "group", Short: "Manage consumer groups and show their lag"}
	return app.Subcommands(c, a.listGroupsCommand(), a.describeGroupCommand(), a.lagCommand(), a.resetGroupCommand(), a.deleteGroupCommand())
}

func (a commands) listGroupsCommand() *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List consumer groups and their state", Args: cobra.NoArgs}
	return app.Query(a.App, c, group.WriteList, func(ctx context.Context, s *connection.Session, _ []string) (group.List, []string, error) {
		list, err := group.ListAll(ctx, s)
		return list, list.Problems, err
	})
}

func (a commands) describeGroupCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "describe GROUP",
		Short: "Show a group's members, committed offsets and lag",
		Args:  app.ExactlyOne, ValidArgsFunction: a.CompleteFirst(GroupNames),
	}
	return app.Query(a.App, c, group.Write, func(ctx context.Context, s *connection.Session, args []string) (group.Description, []string, error) {
		d, err := group.Describe(ctx, s, args[0])
		return d, d.Problems, err
	})
}

func (a commands) lagCommand() *cobra.Command {
	c := &cobra.Command{
		Use:               "lag [GROUP...]",
		Short:             "Show consumer lag by group and partition",
		Args:              app.AtLeast(0),
		ValidArgsFunction: a.completeGroups,
	}
	return app.Query(a.App, c, group.WriteLag, group.DescribeLag)
}

func (a commands) resetGroupCommand() *cobra.Command {
	var target group.Target
	var offset, shift int64
	var when string
	var topics []string
	c := &cobra.Command{
		Use:   "reset GROUP",
		Short: "Reset a group's committed offsets",
		Long: `Show the new offset of each partition and how many records the group would reprocess or skip,
prompt for confirmation, and commit the new offsets.

The group must have no active members, so stop its consumers first. Without --topic, all of the
group's committed offsets are reset. With --topic, a group that does not exist is created.`,
		Example: `  ops group reset billing --to-earliest
  ops group reset billing --topic clicks --to-time 2026-11-20T08:00:00Z
  ops group reset billing --shift=-100 --dry-run`,
		Args: app.ExactlyOne, ValidArgsFunction: a.CompleteFirst(GroupNames),
	}
	k := app.ConsentFlags(c)
	format := app.OutputFlag(c)
	f := c.Flags()
	f.BoolVar(&target.Earliest, "to-earliest", false, "reset to the earliest offset")
	f.BoolVar(&target.Latest, "to-latest", false, "reset to the latest offset")
	f.Int64Var(&offset, "to-offset", 0, "reset every partition to this `offset`")
	f.Int64Var(&shift, "shift", 0, "shift the offsets by this many records; a negative value shifts backward")
	f.StringVar(&when, "to-time", "", "reset to the first record at or after this `time` (2006-01-02T15:04:05Z, or 90m for 90 minutes ago)")
	f.StringSliceVar(&topics, "topic", nil, "reset only these topics")
	app.Selects(f, "topic")
	_ = c.RegisterFlagCompletionFunc("topic", a.completeTopics)
	c.RunE = func(c *cobra.Command, args []string) error {
		if f.Changed("to-offset") {
			target.Offset = &offset
		}
		if f.Changed("shift") {
			target.Shift = &shift
		}
		if f.Changed("to-time") {
			at, err := date.ParsePast(when, a.Console.Now())
			if err != nil {
				return exit.Usage(err)
			}
			target.Time = &at
		}
		if err := target.Validate(); err != nil {
			return exit.Usage(err)
		}
		return a.WithSession(c.Context(), app.ChangeTimeout, func(ctx context.Context, s *connection.Session) error {
			return a.resetGroup(ctx, s, k, *format, args[0], target, topics)
		})
	}
	return c
}

func (a commands) resetGroup(ctx context.Context, s *connection.Session, k *app.Consent, f app.Format, name string, target group.Target, topics []string) error {
	d, err := group.Describe(ctx, s, name)
	if err != nil && (len(topics) == 0 || !errors.Is(err, group.ErrNoGroup)) {
		return err
	}
	if err != nil {
		a.Console.Warn(fmt.Sprintf("group %s does not exist, so the reset creates it", name))
	}
	if d.Type == group.Share {
		return hint.Wrap(fmt.Errorf("cannot reset group %s: share groups are not supported", name),
			"run kafka-share-groups.sh --reset-offsets on a broker machine")
	}
	if d.Live() {
		return errGroupActive(d)
	}
	moves, err := d.Plan(ctx, s, target, topics)
	if err != nil {
		return fmt.Errorf("group %s: %w", name, err)
	}
	err = a.Show(f, moves, func(w io.Writer, style table.Style) error { return group.WriteMoves(w, moves, style) })
	if err != nil {
		return err
	}
	return a.Change(ctx, k, fmt.Sprintf("reset %s of group %s", phrase.Count(len(moves), "offset"), name), func() error {
		if err := d.Reset(ctx, s, moves); err != nil {
			return err
		}
		fmt.Fprintf(a.Console.Err, "reset the offsets of group %s\n", name)
		return nil
	})
}

func (a commands) deleteGroupCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "delete GROUP",
		Short: "Delete an inactive consumer group",
		Long: `Delete a group and all of its committed offsets. The group must have no active members.

A consumer that later joins a group with the same name starts without committed offsets.`,
		Args: app.ExactlyOne, ValidArgsFunction: a.CompleteFirst(GroupNames),
	}
	k := app.ConsentFlags(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		return a.WithSession(c.Context(), app.ChangeTimeout, func(ctx context.Context, s *connection.Session) error {
			return a.deleteGroup(ctx, s, k, args[0])
		})
	}
	return c
}

func (a commands) deleteGroup(ctx context.Context, s *connection.Session, k *app.Consent, name string) error {
	d, err := group.Describe(ctx, s, name)
	if err != nil {
		return err
	}
	if d.Live() {
		return errGroupActive(d)
	}
	return a.Change(ctx, k, fmt.Sprintf("delete group %s and its committed offsets for %s", name, phrase.Count(len(d.Partitions), "partition")), func() error {
		if err := d.Delete(ctx, s); err != nil {
			return err
		}
		_, err := fmt.Fprintf(a.Console.Out, "group %s deleted\n", name)
		return err
	})
}

// errGroupActive returns the error for an attempt to change a group that has members.
func errGroupActive(d group.Description) error {
	return hint.Wrap(fmt.Errorf("group %s is still active (state %s, %s)", d.Name, d.State, phrase.Count(len(d.Members), "member")),
		"stop its consumers first; to list them, run `ops group describe %s`", d.Name)
}
