package machines

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"weir/ops/app"
	"weir/ops/connect"
	"weir/ops/exit"
	"weir/ops/machines/logs"
	"weir/ops/ui/table"
)

// logFlags holds the flags of the logs command.
type logFlags struct {
	follow         bool
	since, service string
	units          []string
	lines          int
	linesSet       bool // distinguishes an explicit --lines 0 from the default
	format         app.Format
}

// logLines is the default for --lines, per machine.
const logLines = 100

func (a commands) logsCommand() *cobra.Command {
	f := logFlags{format: app.Table}
	c := &cobra.Command{
		Use:   "logs [machine...]",
		Short: "Show the services' logs of all machines as one, in the order of time",
		Long: `logs reads the journals of the cluster's services on all machines, or on those named,
and merges them by time. If a machine does not answer, it is named, the others are shown,
and logs exits 1. With --follow, --lines 0 shows new lines only.

--since takes a duration (15m), a time in the zone of this computer ("2026-01-02 03:04", today), or
what else journalctl takes (1 hour ago).`,
		Example: `  ops logs -f
  ops logs --since 10m --service kafka weir-1 weir-2`,
		ValidArgsFunction: a.CompleteMachine,
		RunE: func(c *cobra.Command, args []string) error {
			f.linesSet = c.Flags().Changed("lines")
			return a.logs(c.Context(), f, args)
		},
	}
	flags := c.Flags()
	flags.BoolVarP(&f.follow, "follow", "f", false, "follow new lines")
	flags.StringVar(&f.since, "since", "", "only lines since then")
	flags.StringVar(&f.service, "service", "", "only this `service`: zookeeper, kafka, controller, or a job's name")
	flags.StringSliceVar(&f.units, "unit", nil, "this systemd `unit` instead of the cluster's own")
	flags.IntVarP(&f.lines, "lines", "n", 0, fmt.Sprintf("at most this many lines of each machine, the newest (%d; with --since %d)", logLines, logs.MaxLines))
	flags.VarP(&f.format, "output", "o", "table or json, an object a line")
	return c
}

func (a commands) logs(ctx context.Context, f logFlags, machines []string) error {
	s, err := a.Unguarded(ctx)
	if err != nil {
		return err
	}
	defer s.Close() //nolint:errcheck // best-effort cleanup
	q, err := f.query(s, machines, a.Console.Now())
	if err != nil {
		return exit.Usage(err)
	}
	show := a.entryWriter(s, f.format)
	if f.follow {
		return a.follow(ctx, s, q, show)
	}
	entries, truncated, failed := logs.Read(ctx, s, q)
	for _, e := range entries {
		show(e)
	}
	for _, m := range truncated {
		a.Console.Note(fmt.Sprintf("machine %s has older lines; --lines or --since shows them", m))
	}
	for _, lost := range failed {
		a.Console.Fail(lost.Err.Error())
	}
	if len(failed) > 0 {
		return exit.Failed
	}
	return ctx.Err()
}

func (f logFlags) query(s *connect.Session, machines []string, now time.Time) (logs.Query, error) {
	q := logs.Query{Lines: f.lines, Machines: machines}
	var err error
	if q.Since, err = logs.Since(f.since, now); err != nil {
		return q, err
	}
	switch {
	case f.lines < 0 || f.lines > logs.MaxLines:
		return q, fmt.Errorf("--lines %d is not within 0 to %d", f.lines, logs.MaxLines)
	case f.linesSet && f.lines == 0 && !f.follow:
		return q, errors.New("--lines 0 shows nothing without --follow")
	case f.linesSet:
	case f.since != "":
		q.Lines = logs.MaxLines
	default:
		q.Lines = logLines
	}
	if q.Machines, err = chosenMachines(s, machines); err != nil {
		return q, err
	}
	q.Units = func(machine string) []string {
		if len(f.units) > 0 {
			return f.units
		}
		return logs.Declared(s.Cluster, machine, f.service)
	}
	if !slices.ContainsFunc(q.Machines, func(m string) bool { return len(q.Units(m)) > 0 }) {
		return q, fmt.Errorf("no service %q is declared on %s; declared are %s",
			f.service, strings.Join(q.Machines, ", "), strings.Join(logs.Services(s.Cluster, q.Machines), ", "))
	}
	return q, nil
}

// chosenMachines returns the named machines without duplicates, or all machines if names is empty. It returns
// an error for an unknown name.
func chosenMachines(s *connect.Session, names []string) ([]string, error) {
	var all []string
	for _, m := range s.Cluster.Machines {
		all = append(all, m.Name)
	}
	if len(names) == 0 {
		return all, nil
	}
	var chosen []string
	for _, name := range names {
		switch {
		case !slices.Contains(all, name):
			return nil, fmt.Errorf("there is no machine %q; the machines are %s", name, strings.Join(all, ", "))
		case !slices.Contains(chosen, name):
			chosen = append(chosen, name)
		}
	}
	return chosen, nil
}

func (a commands) follow(ctx context.Context, s *connect.Session, q logs.Query, show func(logs.Entry)) error {
	failed := false
	err := logs.Follow(ctx, s, q, show, func(lost logs.Failure) {
		failed = true
		a.Console.Fail(lost.Err.Error())
	})
	if errors.Is(err, logs.ErrNoMachinesLeft) || err == nil && failed {
		return exit.Failed
	}
	return err
}

// entryWriter returns a function that prints log entries as text or JSON.
func (a commands) entryWriter(s *connect.Session, f app.Format) func(logs.Entry) {
	if f == app.JSON {
		e := json.NewEncoder(a.Console.Out)
		return func(entry logs.Entry) { _ = e.Encode(entry) } // a closed pipe terminates the process anyway
	}
	width := 0
	for _, m := range s.Cluster.Machines {
		width = max(width, len(m.Name))
	}
	style := a.Console.OutStyle
	return func(e logs.Entry) {
		for line := range strings.SplitSeq(strings.TrimRight(e.Message, "\n"), "\n") {
			fmt.Fprintf(a.Console.Out, "%s %-*s %s %s\n", style.Faint(e.At.Local().Format("2006-01-02 15:04:05.000")),
				width, e.Machine, style.Faint(e.Unit+":"), table.Printable(line))
		}
	}
}
