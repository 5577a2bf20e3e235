package connectcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/components/connect"
	"weir/ops/internal/exit"
	"weir/ops/internal/ui/table"
	"weir/provision/connect/connector"
	"weir/provision/connect/mirror"
	"weir/provision/message/hint"
	"weir/provision/remote/parallel"
)

func (a commands) mirrorStatusCommand() *cobra.Command {
	var requireSafe, noCompare bool
	c := &cobra.Command{
		Use:   "status [MIRROR]",
		Short: "Show the lag of mirrored topics and groups, and whether it is safe to cut over",
		Long: `Show how many records of each topic have not been copied yet, and the lag of each consumer group in
both clusters. The source is queried from a worker's machine, with the mirror's credentials.

A mirror has caught up once the source's topics have received nothing for three seconds, each has a
copy without a gap that keeps timestamps and retains records at least as long, and the groups neither
have members nor move their offsets in the source.
The command then compares all records, as ops mirror verify does. It is safe to cut over if they are
equal, and no group would skip a record in this cluster.

The exit code is 1 if a cluster cannot be read. With --require-safe, it is 10 unless it is safe to cut over.`,
		Example: `  ops mirror status --no-compare
  ops mirror status old --require-safe --resume-file compared.json`,
		Args: cobra.MaximumNArgs(1),
	}
	format, resumeFile := app.OutputFlag(c), resumeFlag(c)
	c.Flags().BoolVar(&requireSafe, "require-safe", false, "exit with code 10 unless it is safe to cut over")
	c.Flags().BoolVar(&noCompare, "no-compare", false, "do not compare the records, and report at most that the mirror has caught up")
	c.MarkFlagsMutuallyExclusive("no-compare", "require-safe")
	c.MarkFlagsMutuallyExclusive("no-compare", "resume-file")
	c.RunE = func(c *cobra.Command, args []string) error {
		return a.withWorkers(c.Context(), verifyTimeout, func(ctx context.Context, w workers) error {
			a.Console.Progress("querying both clusters, which takes at least three seconds")
			all, err := a.mirrorStatuses(ctx, w, args, noCompare, *resumeFile)
			if err == nil {
				err = a.Show(*format, all, func(out io.Writer, style table.Style) error { return writeMirrors(out, all, noCompare, style) })
			}
			if err != nil {
				return err
			}
			return outcome(all, requireSafe)
		})
	}
	return c
}

func outcome(all []mirror.Status, requireSafe bool) error {
	if requireSafe && slices.ContainsFunc(all, func(s mirror.Status) bool { return !s.Safe }) {
		return exit.Unhealthy
	}
	var problems []string
	for _, s := range all {
		if s.Error != "" {
			problems = append(problems, "mirror "+s.Name+": "+s.Error)
		}
	}
	return app.Incomplete(problems)
}

// selectMirrors returns the named mirrors, or all.
func selectMirrors(ctx context.Context, w workers, names []string) (connect.Declarations, []connector.Mirror, error) {
	declared, err := connect.ReadDeclarations(ctx, w.client, w.view)
	mirrors := slices.DeleteFunc(declared.Mirrors(), func(m connector.Mirror) bool { return len(names) > 0 && !slices.Contains(names, m.Name) })
	switch {
	case err != nil || len(mirrors) > 0:
	case len(names) > 0:
		err = hint.Wrap(fmt.Errorf("mirror %q does not exist", names[0]), "list all mirrors with `ops mirror status`")
	default:
		err = hint.Wrap(errors.New("the cluster has no mirrors"), "declare one under connect.mirrors and run `ops up` (docs/mirrors.md)")
	}
	return declared, mirrors, err
}

// mirrorStatuses returns the status of the named mirrors, or of all.
func (a commands) mirrorStatuses(ctx context.Context, w workers, names []string, noCompare bool, resumeFile string) (all []mirror.Status, _ error) {
	declared, mirrors, err := selectMirrors(ctx, w, names)
	if err != nil {
		return nil, err
	} else if noCompare {
		return w.checkCutovers(ctx, declared, mirrors, nil), nil
	}
	err = a.withComparison(resumeFile, len(mirrors), func(comparison *mirror.Comparison) error {
		all = w.checkCutovers(ctx, declared, mirrors, comparison)
		return nil
	})
	return all, err
}

func (w workers) checkCutovers(ctx context.Context, declared connect.Declarations, mirrors []connector.Mirror, comparison *mirror.Comparison) []mirror.Status {
	check := func(cutover *mirror.Cutover) *mirror.Cutover {
		if err := w.withClusters(ctx, declared, cutover.Mirror, func(c mirror.Clusters) error { return cutover.Check(ctx, c) }); err != nil {
			cutover.Status.Fail(err)
		}
		return cutover
	}
	cutovers := parallel.Map(mirrors, func(m connector.Mirror) *mirror.Cutover {
		return check(mirror.NewCutover(m, mirror.NewStatus(m, w.view), comparison))
	})
	return parallel.Map(cutovers, func(cutover *mirror.Cutover) mirror.Status {
		if cutover.Status.Safe && len(cutovers) > 1 { // another mirror's comparison may have taken hours longer
			check(cutover)
		}
		return cutover.Status
	})
}

// withClusters connects to both ends of a mirror.
func (w workers) withClusters(ctx context.Context, declared connect.Declarations, m connector.Mirror, do func(mirror.Clusters) error) error {
	source, err := declared.OpenSource(ctx, m)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := w.session.Client(ctx)
	if err != nil {
		return err
	}
	return do(mirror.Clusters{Source: source, Target: target, Workers: w.client})
}

func writeMirrors(out io.Writer, all []mirror.Status, noCompare bool, style table.Style) error {
	for i, s := range all {
		if i > 0 {
			fmt.Fprintln(out)
		}
		fmt.Fprintf(out, "mirror %s from %s\n\n", table.Clean(s.Name), table.Clean(s.Source))
		for _, t := range mirrorTables(s, style) {
			if _, err := t.WriteTo(out); err != nil {
				return err
			}
			fmt.Fprintln(out)
		}
		if len(s.Groups) == 0 && s.Error == "" {
			fmt.Fprintln(out, "no group offsets are translated")
		}
		if s.Safe {
			fmt.Fprintln(out, style.Good("safe to cut over"))
			continue
		}
		if s.CaughtUp && noCompare {
			fmt.Fprintln(out, "caught up; the records were not compared")
			continue
		}
		fmt.Fprintln(out, style.Bad("not safe to cut over:"))
		for _, reason := range s.Blockers {
			fmt.Fprintln(out, "  "+table.Clean(reason))
		}
	}
	return nil
}

func mirrorTables(s mirror.Status, style table.Style) (tables []*table.Table) {
	number := func(n int64) string { return strconv.FormatInt(n, 10) }
	activity := map[bool]string{false: "idle", true: "active"}
	if len(s.Topics) > 0 {
		t := &table.Table{Style: style}
		t.Head("TOPIC", "PARTITIONS", "LAG", "PRODUCERS")
		for _, topic := range s.Topics {
			t.Row(topic.Name, strconv.Itoa(topic.Partitions), number(topic.Lag), activity[topic.Active])
		}
		tables = append(tables, t)
	}
	if len(s.Groups) > 0 {
		t := &table.Table{Style: style}
		t.Head("GROUP", "LAG IN SOURCE", "LAG HERE", "CONSUMERS")
		for _, g := range s.Groups {
			here := number(g.TargetLag)
			if g.Untranslated > 0 {
				here = "not translated"
			}
			t.Row(g.Name, number(g.SourceLag), here, activity[g.Active])
		}
		tables = append(tables, t)
	}
	return tables
}
