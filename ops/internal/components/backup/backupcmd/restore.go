package backupcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"weir/infra/stack/config"
	"weir/jobs/backup/restore"
	"weir/jobs/backup/store"
	"weir/ops/internal/app"
	"weir/ops/internal/components/backup"
	"weir/ops/internal/date"
	"weir/ops/internal/exit"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/job"
	"weir/provision/kafka/data/internaltopic"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

func (a commands) restoreCommand() *cobra.Command {
	var r restore.Request
	var at, since string
	c := &cobra.Command{
		Use: "restore [BACKUP] --topic TOPIC", Short: "Restore topics and the positions of their consumer groups", Args: cobra.MaximumNArgs(1),
		Long: `Restore topics into this stack's cluster as they were at a given time, or with the newest stored data.
A topic is created with its stored settings; an existing one must be empty, and keeps its settings.
Each consumer group continues at the record that it would have read next.

The plan shows the time up to which each topic is complete. The restore is refused if that is before
--time, if the backup has a gap or damage, or if an existing topic would discard or redistribute
records. At the end, all records and group offsets are read back and compared.

Stop the topics' producers and consumers first. If the restore is interrupted, run the same command
again; no record is duplicated.`,
		Example: `  ops backup restore --topic orders
  ops backup restore --topic orders --time 2026-05-04T09:30:00Z --rename orders=orders-fixed
  ops backup restore s3://kafka-backups/prod --topic '.*' --stack new`,
	}
	k, format := app.ConsentFlags(c), app.OutputFlag(c)
	c.Flags().StringSliceVar(&r.Topics, "topic", nil, "restore these topics, given as names or regular expressions")
	c.Flags().StringVar(&at, "time", "", "restore the state at this `time` (2006-01-02T15:04:05Z, or 90m for 90 minutes ago)")
	c.Flags().StringVar(&since, "since", "", "omit the records that the backup had at this `time`, for example if they are archived")
	c.Flags().StringToStringVar(&r.Rename, "rename", nil, "restore a topic under a new name, as `OLD=NEW`")
	c.Flags().BoolVar(&r.NoGroups, "no-groups", false, "do not restore the offsets of consumer groups")
	c.Flags().BoolVar(&r.IncludeExpired, "include-expired", false, "also restore the stored records that Kafka had deleted by that time")
	c.Flags().BoolVar(&r.SkipDamaged, "skip-damaged", false, "omit the records of damaged objects instead of stopping")
	c.Flags().BoolVar(&r.AcceptDataLoss, "accept-data-loss", false, "restore a topic although the plan shows that it will be incomplete")
	app.Selects(c.Flags(), "topic", "time", "since")
	c.RunE = func(c *cobra.Command, args []string) (err error) {
		if len(r.Topics) == 0 {
			return exit.Usage(hint.Wrap(errors.New("--topic is required"), "pass --topic '.*' for all topics; `ops backup list` shows them"))
		}
		for _, old := range slices.Sorted(maps.Keys(r.Rename)) {
			if name := r.Rename[old]; name != old && internaltopic.Is(name) {
				return exit.Usage(hint.Wrap(fmt.Errorf("cannot restore %s into internal topic %s", old, name), "choose another name (%s)", internaltopic.Manual))
			}
		}
		if r.Now = a.Console.Now; at != "" {
			if r.At, err = date.ParsePast(at, r.Now()); err != nil {
				return exit.Usage(err)
			} else if r.At.After(r.Now()) {
				return exit.Usage(hint.Wrap(fmt.Errorf("the time %s is in the future", restore.FormatTime(r.At)), "check its time zone, or omit --time for the newest data"))
			}
		}
		if since != "" {
			if r.Since, err = date.ParsePast(since, r.Now()); err != nil {
				return exit.Usage(err)
			}
		}
		return a.withBackup(c.Context(), args, true, func(o backup.Opened) error { return a.restore(c.Context(), o, r, k, *format) })
	}
	return c
}

func (a commands) restore(ctx context.Context, o backup.Opened, r restore.Request, k *app.Consent, format app.Format) error {
	c, closePool, err := backup.KafkaClient(ctx, o.Session)
	if err != nil {
		return err
	}
	defer closePool()
	r.Archive, r.Client = o.Archive, c
	clock, err := o.Session.Clock(ctx)
	if err != nil {
		r.TimeUnknown = true
		a.Console.Warn(err.Error() + ", so all restored records count as older than retention.ms")
	}
	r.Now = func() time.Time { return a.Console.Now().Add(clock.MaxOffset) }
	r.OnCreated = func(topics []string) { a.KeepOwnership(ctx, o.Session, topics...) }
	plan, err := a.plan(ctx, o, &r)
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
	a.warnOfCalculators(o.Session.Cluster, plan)
	if r.At.IsZero() && o.Stopped(ctx) {
		a.Console.Warn(o.StoppedText() + "; newer records are not restored\n" + hint.Line("if the cluster still has the topic, first start the service with `ops repair`, or restart it if it hangs (docs/runbooks.md#a-backup-is-failing)"))
	}
	if err := r.Check(plan); err != nil {
		return withHint(err, "")
	}
	return a.Change(ctx, k, "restore "+phrase.Count(len(plan), "topic"), func() error {
		if err := o.Session.ClearLeftovers(ctx, a.Console.Warn); err != nil { // a target may have the name of a deleted topic
			a.Console.Warn(err.Error())
		}
		if err := a.run(ctx, r, plan); err != nil {
			return withHint(err, "run the same command again to resume the restore")
		}
		a.warn(plan, shown)
		a.warnHeld(o.Session.Cluster, plan)
		return a.Show(format, plan, func(w io.Writer, _ table.Style) error { return writeResult(w, plan) })
	})
}

// plan lets a running service store what the restore needs, such as the last records of a topic that was just deleted.
func (a commands) plan(ctx context.Context, o backup.Opened, r *restore.Request) (plan []*restore.Topic, err error) {
	await := a.awaiter(ctx, &o)
	if r.At.IsZero() || r.At.After(o.Newest.Time) {
		_, err = await()
	}
	for newer := true; newer && err == nil; newer, err = await() {
		r.Head, r.Damaged = o.Newest, o.Damaged
		if plan, err = r.Plan(ctx); err != nil || !slices.ContainsFunc(plan, (*restore.Topic).Lagging) {
			break
		}
	}
	return plan, err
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
	} else if errors.Is(err, store.ErrArchived) {
		return err // withStoreHint has the remedy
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

// warnOfCalculators names the choice that a restored input requires, because its visits may have been counted.
func (a commands) warnOfCalculators(c inventory.Cluster, plan []*restore.Topic) {
	for _, j := range c.Jobs {
		restored := slices.ContainsFunc(plan, func(t *restore.Topic) bool { return t.Target == j.Topic })
		if restored && j.Kind == config.Popularity {
			const format = "%s: job %s may have counted these visits, and stops if the topic is recreated\n%s"
			next := hint.Line("stop the job before the restore; afterward, run " + job.NewTopicAdvice(j.Name))
			a.Console.Warn(fmt.Sprintf(format, j.Topic, j.Name, next))
		}
	}
}

func (a commands) warnHeld(c inventory.Cluster, plan []*restore.Topic) {
	for _, t := range plan {
		for _, limit := range t.Held {
			next := fmt.Sprintf("once they are no longer needed, run `ops topic alter %s --config %s --yes-delete-data`", t.Target, limit)
			if slices.ContainsFunc(c.Topics, func(declared inventory.Topic) bool { return declared.Name == t.Target }) {
				next = "`ops up` refuses to expire them without --yes-delete-data; to keep them, raise the declared limit"
			}
			a.Console.Warn(fmt.Sprintf("%s: %s would delete restored records now, so it was set to -1; %s", t.Target, limit, next))
		}
	}
}

func writePlan(w io.Writer, style table.Style, plan []*restore.Topic) error {
	t := &table.Table{Style: style}
	t.Head("TOPIC", "RESTORE AS", "ACTION", "PARTITIONS", "RECORDS", "COMPLETE UP TO", "GROUPS")
	for _, one := range plan {
		groups := "none"
		if len(one.Groups) > 0 {
			groups = table.Clean(phrase.List(one.Groups))
		}
		row, complete := t.Row, restore.FormatTime(one.Time)
		if len(one.Losses) > 0 {
			row, complete = t.BadRow, "incomplete"
		}
		row(one.Source, one.Target, string(one.Action), strconv.Itoa(one.Partitions), fmt.Sprint("up to ", one.Offsets), complete, groups)
	}
	_, err := t.WriteTo(w)
	for _, one := range plan {
		for _, line := range details(one) {
			fmt.Fprintf(w, "%s: %s\n", one.Target, table.Clean(line))
		}
	}
	return err
}

func details(t *restore.Topic) (lines []string) {
	for _, l := range t.Losses {
		lines = append(lines, "incomplete: "+l.Cause)
	}
	if !t.Since.IsZero() {
		lines = append(lines, "--since omits records from before "+restore.FormatTime(t.Since))
	}
	for _, e := range t.Expiries {
		if e.Held {
			lines = append(lines, fmt.Sprintf("%s would expire about %d of %s (%s) immediately, so the restore sets it to -1", e.Setting, e.Records, phrase.Count(t.Offsets, "record"), table.Bytes(e.Bytes)))
		} else {
			lines = append(lines, fmt.Sprintf("%s keeps only the last value of each key among up to %s (%s)", e.Setting, phrase.Count(e.Records, "record"), table.Bytes(e.Bytes)))
		}
	}
	return append(lines, t.Notes...)
}

func writeResult(w io.Writer, plan []*restore.Topic) (err error) {
	for _, t := range plan {
		outcome := "complete up to " + restore.FormatTime(t.Time)
		if len(t.Losses) > 0 {
			outcome = "INCOMPLETE"
		} else if !t.Since.IsZero() {
			outcome = "complete from " + restore.FormatTime(t.Since) + " up to " + restore.FormatTime(t.Time)
		}
		_, err = fmt.Fprintf(w, "restored %s: %s, %s; read back, and %s\n", t.Target, phrase.Count(t.Records, "record"), phrase.Count(len(t.Groups), "consumer group"), outcome)
	}
	return err
}
