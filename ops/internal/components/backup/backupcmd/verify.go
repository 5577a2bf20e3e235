package backupcmd

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/restore"
	"weir/ops/internal/app"
	"weir/ops/internal/components/backup"
	"weir/ops/internal/components/backup/audit"
	"weir/ops/internal/exit"
	"weir/ops/internal/ui/table"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

func (a commands) verifyCommand() *cobra.Command {
	var live bool
	var r audit.Request
	c := &cobra.Command{
		Use: "verify [BACKUP]", Short: "Read every object of a backup, and optionally compare it with the cluster", Args: cobra.MaximumNArgs(1),
		Long: `Read every object, check its checksums, and decode its records. With --live, also compare the keys,
values, headers, timestamps and order with the records that the cluster still has.

If a declared backup has a damaged segment, its service then copies that topic again.

The exit code is 10 if there is a gap, a difference, or a damaged object whose records have not all
been copied again. With --live, it is also 10 if the backup is minutes behind, if its service does not
respond, or if Kafka has deleted records that it does not have. A topic whose first copy is running is
listed, but is not a failure.`,
		Example: `  ops backup verify
  ops backup verify main --live --topic orders`,
	}
	format := app.OutputFlag(c)
	c.Flags().BoolVar(&live, "live", false, "compare the records with the topics in the cluster")
	c.Flags().StringSliceVar(&r.Topics, "topic", nil, "read only the segments of these topics, given as names or regular expressions")
	app.Selects(c.Flags(), "topic")
	c.RunE = func(c *cobra.Command, args []string) error {
		return a.withBackup(c.Context(), args, live, func(o backup.Opened) error {
			result, err := a.verify(c.Context(), o, r, live)
			if err != nil {
				return err
			}
			err = a.Show(*format, result, func(w io.Writer, style table.Style) error { return writeVerification(w, style, result) })
			if a.requestRepairs(c.Context(), o, result); err == nil && !result.Intact {
				return exit.Unhealthy
			}
			return err
		})
	}
	return c
}

func (a commands) verify(ctx context.Context, o backup.Opened, r audit.Request, live bool) (audit.Result, error) {
	if live {
		c, closePool, err := backup.KafkaClient(ctx, o.Session)
		if err != nil {
			return audit.Result{}, err
		}
		defer closePool()
		r.Live, r.StaleBefore, r.NextHead, r.Now = c, a.staleBefore(o), a.nextHead(ctx, o), a.Console.Now
	}
	report, end := a.startProgress("reading the backup")
	defer end()
	r.Archive, r.Head, r.Newest, r.Progress = o.Archive, o.Newest, o.Newest.Number+int64(len(o.Damaged)), report
	result, err := r.Run(ctx)
	if err == nil && live && o.Stopped(ctx) {
		result.Intact, result.Problems = false, append(result.Problems, o.StoppedText())
	}
	return result, err
}

// staleBefore returns the time up to which a running service must have stored each topic.
func (a commands) staleBefore(o backup.Opened) time.Time {
	return a.Console.Now().Add(-backup.StaleAfter - o.Newest.LeaseUntil.Sub(o.Newest.Time))
}

func (a commands) nextHead(ctx context.Context, o backup.Opened) func() (*archive.Checkpoint, error) {
	await := a.awaiter(ctx, &o)
	return func() (*archive.Checkpoint, error) {
		if newer, err := await(); !newer {
			return nil, err
		}
		return o.Newest, nil
	}
}

func (a commands) requestRepairs(ctx context.Context, o backup.Opened, result audit.Result) {
	for _, t := range result.Topics {
		if t.Unreported == nil || o.Declared == nil {
			continue
		}
		query := url.Values{"sequence": {t.Unreported.Sequence}, "number": {fmt.Sprint(t.Unreported.Number)}}
		if err := backup.CallService(ctx, o.Session, *o.Declared, http.MethodPost, "/check?"+query.Encode()); err != nil {
			a.Console.Warn(fmt.Sprintf("cannot report the damage of %s: %s", t.Name, table.Clean(err.Error())))
		} else {
			a.Console.Note(fmt.Sprintf("reported the damage of %s to the service; `ops backup list %s` shows its repair", t.Name, o.Declared.Name))
		}
	}
}

func writeVerification(w io.Writer, style table.Style, r audit.Result) error {
	t := &table.Table{Style: style}
	t.Head("TOPIC", "GENERATION", "STATE", "OBJECTS", "RECORDS", "COMPARED", "RESULT")
	problems, objects := r.Problems, r.Checkpoints
	for _, one := range r.Topics {
		row, outcome := t.Row, "ok"
		if objects += one.Segments; len(one.Problems) > 0 {
			row, outcome = t.BadRow, "FAILED"
		}
		if one.Replaced {
			row, outcome = t.Row, "damaged, but copied again"
		}
		row(one.Name, fmt.Sprint(one.Generation), one.State, fmt.Sprint(one.Segments), fmt.Sprint(one.Records), fmt.Sprint(one.Compared), outcome)
		for _, problem := range one.Problems {
			problems = append(problems, one.Name+": "+problem)
		}
	}
	_, err := t.WriteTo(w)
	fmt.Fprintln(w)
	for _, problem := range problems {
		fmt.Fprintln(w, table.Clean(problem))
	}
	for _, name := range r.Copying {
		fmt.Fprintf(w, "%s: still being copied, so only its stored part was verified\n", table.Clean(name))
	}
	if r.Intact {
		fmt.Fprintf(w, "the backup passed: %s read, complete up to %s\n", phrase.Count(objects, "object"), restore.FormatTime(r.CompleteAt))
	} else {
		fmt.Fprintf(w, "the backup FAILED: %s read\n%s\n", phrase.Count(objects, "object"), hint.Line("see docs/backups.md#gaps-and-damage"))
	}
	return err
}
