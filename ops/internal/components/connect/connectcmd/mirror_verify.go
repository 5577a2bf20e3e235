package connectcmd

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/date"
	"weir/ops/internal/exit"
	"weir/ops/internal/ui/table"
	"weir/provision/connect/mirror"
)

func (a commands) mirrorVerifyCommand() *cobra.Command {
	var only mirror.Selection
	var since string
	c := &cobra.Command{
		Use:   "verify [MIRROR]",
		Short: "Compare the records of mirrored topics with their source",
		Long: `Read both clusters, and compare the keys, values, headers, timestamps and order of the committed
records in each partition. Name the first difference in each partition.

The comparison covers the records that exist when the command starts, so producers can keep running.
Records that have expired in either cluster are not a difference. In a compacted topic, only the
last record of each key is compared.

The exit code is 10 if there is a difference, or if a topic is not copied.`,
		Example: `  ops mirror verify
  ops mirror verify old --topic orders --since 2h
  ops mirror verify --resume-file compared.json`,
		Args: cobra.MaximumNArgs(1),
	}
	format, resumeFile := app.OutputFlag(c), resumeFlag(c)
	c.Flags().StringSliceVar(&only.Topics, "topic", nil, "compare only these topics")
	app.Selects(c.Flags(), "topic")
	c.Flags().StringVar(&since, "since", "", "start at the first record at or after this `time` (2006-01-02T15:04:05Z, or 90m for 90 minutes ago)")
	c.MarkFlagsMutuallyExclusive("since", "resume-file")
	c.RunE = func(c *cobra.Command, args []string) (err error) {
		if c.Flags().Changed("since") {
			if only.Since, err = date.ParsePast(since, a.Console.Now()); err != nil {
				return exit.Usage(err)
			}
		}
		return a.withWorkers(c.Context(), verifyTimeout, func(ctx context.Context, w workers) error {
			var all []mirror.Verification
			err := a.withComparison(*resumeFile, 1, func(comparison *mirror.Comparison) (err error) {
				all, err = a.verifyMirrors(ctx, w, args, only, comparison)
				return err
			})
			if err == nil {
				err = a.Show(*format, all, func(out io.Writer, style table.Style) error { return writeVerifications(out, all, style) })
			}
			if err == nil && slices.ContainsFunc(all, func(v mirror.Verification) bool { return !v.Equal }) {
				return exit.Unhealthy
			}
			return err
		})
	}
	return c
}

func (a commands) verifyMirrors(ctx context.Context, w workers, names []string, only mirror.Selection, comparison *mirror.Comparison) (all []mirror.Verification, _ error) {
	declared, mirrors, err := selectMirrors(ctx, w, names)
	if err != nil {
		return nil, err
	}
	for _, m := range mirrors {
		a.Console.Progress("comparing the topics of mirror " + m.Name)
		err := w.withClusters(ctx, declared, m, func(c mirror.Clusters) error {
			v, err := mirror.Verify(ctx, m, c, only, comparison)
			all = append(all, v)
			return err
		})
		if err != nil {
			return nil, fmt.Errorf("mirror %s: %w", m.Name, err)
		}
	}
	return all, nil
}

func writeVerifications(out io.Writer, all []mirror.Verification, style table.Style) error {
	for i, v := range all {
		if i > 0 {
			fmt.Fprintln(out)
		}
		fmt.Fprintf(out, "mirror %s\n\n", table.Clean(v.Name))
		t, reasons := &table.Table{Style: style}, v.Problems
		t.Head("TOPIC", "RECORDS", "SIZE", "RESULT")
		for _, topic := range v.Topics {
			t.Row(topic.Name, strconv.FormatInt(topic.Records, 10), table.Bytes(topic.Bytes), verdict(topic))
			reasons = slices.Concat(reasons, topic.Differences)
		}
		if _, err := t.WriteTo(out); err != nil {
			return err
		}
		if v.Equal {
			fmt.Fprintf(out, "\n%s (%.1f s)\n", style.Good("the copies equal their source"), v.Seconds)
			continue
		}
		fmt.Fprintln(out, "\n"+style.Bad("the copies differ from their source:"))
		for _, reason := range reasons {
			fmt.Fprintln(out, "  "+table.Clean(reason))
		}
	}
	return nil
}

func verdict(t mirror.VerifiedTopic) string {
	switch {
	case len(t.Differences) > 0:
		return "differs"
	case t.Blocked:
		return "incomplete"
	case t.Resumed:
		return "equal (resumed)"
	case t.Compacted:
		return "equal by key"
	}
	return "equal"
}
