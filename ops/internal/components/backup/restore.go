package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"weir/jobs/backup/restore"
	"weir/ops/internal/app"
	"weir/ops/internal/date"
	"weir/ops/internal/exit"
	"weir/ops/internal/ui/table"
	"weir/provision/hint"
	"weir/provision/inventory"
	"weir/provision/phrase"
)

func (a commands) restoreCommand() *cobra.Command {
	var r restore.Request
	var at string
	c := &cobra.Command{
		Use: "restore [BACKUP] --topic TOPIC", Short: "Restore topics and the positions of their consumer groups", Args: cobra.MaximumNArgs(1),
		Long: `Restore topics into this stack's cluster as they were at a given time, or with the newest stored data.
A topic is created with its stored settings; an existing one must be empty, and keeps its settings.
Each consumer group continues at the record that it would have read next.

Stop the topics' producers and consumers first. If the restore is interrupted, run the same command
again; no record is duplicated.`,
		Example: `  ops backup restore --topic orders
  ops backup restore --topic orders --time 2026-05-04T09:30:00Z --rename orders=orders-fixed
  ops backup restore s3://kafka-backups/prod --topic '.*' --stack new`,
	}
	k, format := app.ConsentFlags(c), app.OutputFlag(c)
	c.Flags().StringSliceVar(&r.Topics, "topic", nil, "restore these topics, given as names or regular expressions")
	c.Flags().StringVar(&at, "time", "", "restore the state at this `time` (2006-01-02T15:04:05Z, or 90m for 90 minutes ago)")
	c.Flags().StringToStringVar(&r.Rename, "rename", nil, "restore a topic under a new name, as `OLD=NEW`")
	c.Flags().BoolVar(&r.NoGroups, "no-groups", false, "do not restore the offsets of consumer groups")
	c.Flags().BoolVar(&r.IncludeExpired, "include-expired", false, "also restore the stored records that Kafka had deleted by that time")
	c.Flags().BoolVar(&r.SkipDamaged, "skip-damaged", false, "omit the records of damaged objects instead of stopping")
	app.Selects(c.Flags(), "topic", "time")
	c.RunE = func(c *cobra.Command, args []string) (err error) {
		if len(r.Topics) == 0 {
			return exit.Usage(hint.Wrap(errors.New("--topic is required"), "pass --topic '.*' for all topics; `ops backup list` shows them"))
		}
		if r.Now = a.Console.Now; at != "" {
			if r.At, err = date.ParsePast(at, r.Now()); err != nil {
				return exit.Usage(err)
			} else if r.At.After(r.Now()) {
				return exit.Usage(hint.Wrap(fmt.Errorf("the time %s is in the future", restore.FormatTime(r.At)), "check its time zone, or omit --time for the newest data"))
			}
		}
		return a.withBackup(c.Context(), args, true, func(o opened) error { return a.restore(c.Context(), o, r, k, *format) })
	}
	return c
}

func (a commands) restore(ctx context.Context, o opened, r restore.Request, k *app.Consent, format app.Format) error {
	c, closePool, err := kafkaClient(ctx, o.session)
	if err != nil {
		return err
	}
	defer closePool()
	if err := a.awaitCheckpoint(ctx, &o, r.At); err != nil {
		return err
	}
	r.Archive, r.Head, r.Client = o.Archive, o.head, c
	plan, err := r.Plan(ctx)
	if err != nil {
		return withHint(err, "no changes were made; check the cluster with `ops status`")
	}
	if k.DryRun || format == app.Table {
		err = a.Show(format, plan, func(w io.Writer, style table.Style) error { return writePlan(w, style, plan) })
	} else {
		err = writePlan(a.Console.Err, a.Console.ErrStyle, plan)
	}
	if err != nil {
		return err
	}
	shown := map[*restore.Topic]int{}
	a.warn(plan, shown)
	return a.Change(ctx, k, "restore "+phrase.Count(len(plan), "topic"), func() error {
		if err := a.run(ctx, r, plan); err != nil {
			return withHint(err, "run the same command again to resume the restore")
		}
		a.warn(plan, shown)
		a.warnHeld(o.session.Cluster, plan)
		return a.Show(format, plan, func(w io.Writer, _ table.Style) error { return writeResult(w, plan) })
	})
}

// maxCheckpointWait is the longest interval for which a restore waits.
const maxCheckpointWait = 2 * time.Minute

// awaitCheckpoint lets a running service store what it has buffered, such as the last records of a topic that was just deleted.
func (a commands) awaitCheckpoint(ctx context.Context, o *opened, at time.Time) (err error) {
	lease, deadline := o.head.LeaseUntil.Sub(o.head.Time), o.head.LeaseUntil
	if !at.IsZero() && !at.After(o.head.Time) || lease > 3*maxCheckpointWait || time.Until(deadline) <= 0 || time.Until(deadline) > 2*lease {
		return nil
	}
	a.Console.Note("waiting for the backup's next checkpoint, which has the newest records")
	for known := o.head.Number; err == nil && o.head.Number == known && time.Now().Before(deadline); {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(time.Second):
			o.head, _, err = o.Head(ctx)
		}
	}
	return err
}

func (a commands) run(ctx context.Context, r restore.Request, plan []*restore.Topic) error {
	report, end := a.startProgress("preparing the topics")
	defer end()
	return r.Run(ctx, plan, func(t *restore.Topic, done float64) {
		report(fmt.Sprintf("restoring %s (topic %d of %d): %.0f%%", t.Target, slices.Index(plan, t)+1, len(plan), 100*done))
	})
}

func withHint(err error, otherwise string) error {
	if refusal, ok := errors.AsType[*restore.Refusal](err); ok {
		otherwise = refusal.Hint
	}
	return hint.Wrap(err, "%s", otherwise)
}

// warn prints the warnings that have not been shown yet.
func (a commands) warn(plan []*restore.Topic, shown map[*restore.Topic]int) {
	for _, t := range plan {
		for _, warning := range t.Warnings[shown[t]:] {
			a.Console.Warn(t.Target + ": " + table.Clean(warning))
		}
		shown[t] = len(t.Warnings)
	}
}

func (a commands) warnHeld(c inventory.Cluster, plan []*restore.Topic) {
	for _, t := range plan {
		for _, limit := range t.Held {
			next := fmt.Sprintf("once they are no longer needed, run `ops topic alter %s --config %s`", t.Target, limit)
			if slices.ContainsFunc(c.Topics, func(declared inventory.Topic) bool { return declared.Name == t.Target }) {
				next = "the next `ops up` applies the declared limit, so raise it in the stack file to keep them"
			}
			a.Console.Warn(fmt.Sprintf("%s: %s would delete restored records now, so it was set to -1; %s", t.Target, limit, next))
		}
	}
}

func writePlan(w io.Writer, style table.Style, plan []*restore.Topic) error {
	t := &table.Table{Style: style}
	t.Head("TOPIC", "RESTORE AS", "ACTION", "PARTITIONS", "RECORDS", "AS OF", "GROUPS")
	for _, one := range plan {
		groups := "none"
		if len(one.Groups) > 0 {
			groups = table.Clean(phrase.List(one.Groups))
		}
		t.Row(one.Source, one.Target, string(one.Action), strconv.Itoa(one.Partitions), fmt.Sprint("up to ", one.Offsets), restore.FormatTime(one.Time), groups)
	}
	_, err := t.WriteTo(w)
	return err
}

func writeResult(w io.Writer, plan []*restore.Topic) (err error) {
	for _, t := range plan {
		_, err = fmt.Fprintf(w, "restored %s: %s, %s\n", t.Target, phrase.Count(t.Records, "record"), phrase.Count(len(t.Groups), "consumer group"))
	}
	return err
}
