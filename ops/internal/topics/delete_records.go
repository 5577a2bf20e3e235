package topics

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/date"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/config"
	"weir/ops/internal/topics/topic"
	"weir/provision/kafka/data/internaltopic"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

func (a commands) deleteRecordsCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "delete-records TOPIC",
		Short: "Delete a topic's records before an offset or a time",
		Long: `Show how many records each partition loses and which groups have not read them. With
--yes-delete-data, also delete them. The counts are of offsets, so they include transaction markers.

With --before-time, each partition is cut at its first record with that or a later timestamp, so
older records that follow it are kept. A duration counts back from the cluster's time, and
--before-time 0s empties the topic.`,
		Example: `  ops topic delete-records clicks --before-time 7d --dry-run
  ops topic delete-records clicks --partition 2 --before-offset 1200 --yes-delete-data`,
		Args: app.ExactlyOne, ValidArgsFunction: a.CompleteFirst(Names),
	}
	k, format, f := app.ConsentFlags(c), app.OutputFlag(c), c.Flags()
	k.DeleteDataFlag(c, "delete the records")
	f.Lookup("yes").Hidden = true // accepted only so that the error can explain it
	offset := f.Int64("before-offset", 0, "delete the records before this `offset`")
	when := f.String("before-time", "", "delete the records before this `time` (2006-01-02T15:04:05Z, or 7d for 7 days ago)")
	ids := f.Int32SliceP("partition", "p", nil, "delete records only in these partitions")
	app.Selects(f, "partition", "before-time")
	c.MarkFlagsOneRequired("before-offset", "before-time")
	c.MarkFlagsMutuallyExclusive("before-offset", "before-time")
	c.RunE = func(c *cobra.Command, args []string) (err error) {
		if *when != "" {
			_, err = date.ParsePast(*when, a.Console.Now())
		}
		switch {
		case err != nil:
			return exit.Usage(err)
		case *offset < 0:
			return exit.Usage(errors.New("--before-offset must not be negative"))
		case internaltopic.Is(args[0]):
			return exit.Usage(fmt.Errorf("cannot delete the records of internal topic %s (%s)", args[0], internaltopic.Manual))
		}
		return a.WithSession(c.Context(), app.ChangeTimeout, func(ctx context.Context, s *opsconn.Session) error {
			if err := s.RequireOnTopic(ctx, args[0], "Delete"); err != nil {
				return err
			}
			if err := checkDeletePolicy(ctx, s, args[0]); err != nil {
				return err
			}
			before, err := a.deletionTime(ctx, s, *when)
			if err != nil {
				return err
			}
			d, err := topic.PlanDeletion(ctx, s, args[0], *ids, *offset, before)
			if err != nil {
				return err
			}
			return a.deleteRecords(ctx, s, k, *format, d)
		})
	}
	return c
}

// deletionTime resolves a valid --before-time by the cluster's clock. It returns zero if the flag is unset.
func (a commands) deletionTime(ctx context.Context, s *opsconn.Session, when string) (time.Time, error) {
	if when == "" {
		return time.Time{}, nil
	}
	clock, clockErr := s.Clock(ctx)
	now := a.Console.Now().Add(clock.MinOffset)
	before, err := date.ParsePast(when, now)
	if err != nil {
		return before, exit.Usage(err)
	}
	// No clock can make 0s delete more than it asks for, which is everything.
	if clockErr != nil && date.IsRelative(when) && !before.Equal(now) {
		err := fmt.Errorf("cannot resolve --before-time %s: %w", when, clockErr)
		return before, hint.Wrap(err, "pass a date and time, such as 2006-01-02T15:04:05Z, or use --before-offset")
	}
	if before.After(a.Console.Now().Add(clock.MaxOffset)) {
		return before, exit.Usage(fmt.Errorf("--before-time %s is in the future", when))
	}
	return before, nil
}

// checkDeletePolicy returns an error if Kafka would reject the deletion. If the policy cannot be read, Kafka decides.
func checkDeletePolicy(ctx context.Context, s *opsconn.Session, name string) error {
	if s.RequireOnTopic(ctx, name, "DescribeConfigs") != nil {
		return nil
	}
	found, err := config.Get(ctx, s, config.Subject{Topic: true, Name: name}, "cleanup.policy")
	if err != nil || !strings.Contains(found[0].Value, "compact") || strings.Contains(found[0].Value, "delete") {
		return nil
	}
	return hint.Wrap(fmt.Errorf("cannot delete records of topic %s, because its cleanup.policy is compact", name),
		"write tombstones for their keys, or add delete to cleanup.policy, which also enables retention")
}

func (a commands) deleteRecords(ctx context.Context, s *opsconn.Session, k *app.Consent, f app.Format, d topic.Deletion) error {
	problems := countUnread(ctx, s, d)
	if err := a.Show(f, d, d.Write); err != nil {
		return err
	}
	if d.Records == 0 {
		a.Console.Note("there are no records to delete")
		return nil
	}
	what := phrase.Count(d.Records, "record") + " of topic " + d.Topic
	a.Console.Warn("this permanently deletes " + what + ", even if a mirror or backup has not copied them")
	a.warnUnread(d, "them", problems)
	if len(d.UnreadBy) > 0 {
		a.Console.Note("with auto.offset.reset=latest, the default, such a group skips the remaining records too (docs/topics.md#delete-records)")
	}
	a.warnOfDependents(ctx, s, d.Topic)
	if !k.DryRun && !k.DeleteData {
		return exit.Usage(hint.Wrap(errors.New("no changes were made: deleting records requires --yes-delete-data"), "review the plan above, and add that flag if the records are no longer needed"))
	}
	return a.Change(ctx, k, "delete "+what, func() error {
		if err := d.Apply(ctx, s); err != nil {
			return err
		}
		_, err := fmt.Fprintln(a.Console.Err, "deleted "+what)
		return err
	})
}
