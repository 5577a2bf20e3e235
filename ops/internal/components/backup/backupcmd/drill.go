package backupcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"time"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/components/backup"
	"weir/ops/internal/components/backup/drill"
	"weir/ops/internal/exit"
	"weir/ops/internal/ui/table"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

func (a commands) drillCommand() *cobra.Command {
	r := drill.Request{Bytes: 128 << 20}
	c := &cobra.Command{
		Use: "drill [BACKUP]", Short: "Restore a sample into temporary topics, and estimate the time of a full restore", Args: cobra.MaximumNArgs(1),
		Long: `Restore the newest records of the largest topic and of two random ones, read them back, and compare
them with their source. Report the rate, and the estimated time to restore all topics from this host.

The command is safe to schedule. It does not prompt, has one temporary topic at a time, and changes
no other topic or consumer group. It deletes that topic even after a failure or an interrupt.

The exit code is 10 if a sample cannot be restored, differs from its source, or is minutes behind,
if its topic has a gap or known damage, or if the backup's service does not respond.`,
		Example: `  ops backup drill
  ops backup drill main --topic orders --sample-mib 1024`,
	}
	format := app.OutputFlag(c)
	c.Flags().StringSliceVar(&r.Topics, "topic", nil, "sample these topics, given as names or regular expressions")
	c.Flags().Var(app.SizeFlag(&r.Bytes, phrase.MiB), "sample-mib", "restore about this much of each topic, in MiB or with a unit")
	app.Selects(c.Flags(), "topic")
	c.RunE = func(c *cobra.Command, args []string) error {
		if r.Bytes < int64(phrase.MiB) {
			return exit.Usage(errors.New("--sample-mib must be at least 1 MiB"))
		}
		return a.withBackup(c.Context(), args, true, func(o backup.Opened) error {
			result, err := a.drill(c.Context(), o, r)
			if err != nil {
				return err
			}
			if err = a.Show(*format, result, func(w io.Writer, style table.Style) error { return writeDrill(w, style, result) }); err == nil && !result.Passed {
				return exit.Unhealthy
			}
			return err
		})
	}
	return c
}

func (a commands) drill(ctx context.Context, o backup.Opened, r drill.Request) (drill.Result, error) {
	c, closePool, err := backup.KafkaClient(ctx, o.Session)
	if err != nil {
		return drill.Result{}, err
	}
	defer closePool()
	a.Console.IgnoreBrokenPipe() // it would skip the cleanup
	report, end := a.startProgress("choosing the samples")
	defer end()
	r.Archive, r.Head, r.Damaged, r.Client, r.StaleBefore = o.Archive, o.Newest, o.Damaged, c, a.staleBefore(o)
	r.NextHead, r.Now, r.Rand, r.Progress = a.nextHead(ctx, o), a.Console.Now, rand.New(rand.NewPCG(rand.Uint64(), 0)), report
	result, err := r.Run(ctx)
	if err == nil && o.Stopped(ctx) {
		for _, s := range result.Samples {
			result.Passed, s.Problems = false, append(s.Problems, o.StoppedText())
		}
	}
	return result, err
}

// minSampleBytes is the size below which the latency of the requests determines a drill's rate.
const minSampleBytes = 4 << 20

func writeDrill(w io.Writer, style table.Style, r drill.Result) error {
	t, notes := &table.Table{Style: style}, ""
	var sampled int64
	t.Head("TOPIC", "RECORDS", "COMPARED", "SIZE", "TIME", "RESULT")
	for _, s := range r.Samples {
		sampled += s.Bytes
		row, outcome := t.Row, "ok"
		for _, problem := range s.Problems {
			row, outcome, notes = t.BadRow, "FAILED", notes+s.Topic+": "+table.Clean(problem)+"\n"
		}
		if r.SameCluster && s.Compared == 0 && len(s.Problems) == 0 {
			notes += s.Topic + ": the cluster no longer has these records, so the sample was compared only with the backup\n"
		}
		row(s.Topic, fmt.Sprint(s.Records), fmt.Sprint(s.Compared), table.Bytes(s.Bytes), fmt.Sprintf("%.1fs", s.Seconds), outcome)
	}
	if !r.SameCluster {
		notes += "the backup is from another cluster, so the samples were compared only with the backup\n"
	}
	if r.Passed && sampled < minSampleBytes && sampled < r.TotalBytes {
		notes += "the samples are too small to measure the rate, so the estimate is too high\n"
	}
	_, err := t.WriteTo(w)
	if r.Passed {
		fmt.Fprintf(w, "\n%sthe drill passed at %s/s; restoring all topics (%s) would take about %v\n", notes, table.Bytes(r.BytesPerSecond), table.Bytes(r.TotalBytes),
			time.Duration(math.Ceil(r.EstimatedSeconds))*time.Second)
	} else {
		fmt.Fprintf(w, "\n%sthe drill FAILED\n%s\n", notes, hint.Line("see docs/backups.md#gaps-and-damage"))
	}
	return err
}
