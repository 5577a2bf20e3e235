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

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/machines/logs"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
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
		Short: "Show service logs from all machines, merged by time",
		Long: `Read the journals of the cluster's services on all machines, or on the named machines, and merge
them by time. If a machine is unreachable, the command reports it, shows the logs of the other
machines, and exits with status 1. To show only new lines, use --follow --lines 0.

--since accepts a duration (15m), a time in this host's time zone ("2026-01-02 03:04", today), or
any other value that journalctl accepts (1 hour ago).`,
		Example: `  ops logs -f
  ops logs --since 10m --service kafka weir-1 weir-2`,
		ValidArgsFunction: a.CompleteMachine,
		RunE: func(c *cobra.Command, args []string) error {
			f.linesSet = c.Flags().Changed("lines")
			return a.logs(c.Context(), f, args)
		},
	}
	flags := c.Flags()
	flags.BoolVarP(&f.follow, "follow", "f", false, "stream new log lines")
	flags.StringVar(&f.since, "since", "", "show only lines newer than this time or duration")
	flags.StringVar(&f.service, "service", "", "show only this `service`, such as kafka, controller, zookeeper, connect or a job name")
	flags.StringSliceVar(&f.units, "unit", nil, "show this systemd `unit` instead of the cluster's services")
	flags.IntVarP(&f.lines, "lines", "n", 0, fmt.Sprintf("maximum number of recent lines to show per machine (default %d, or %d with --since)", logLines, logs.MaxLines))
	flags.VarP(&f.format, "output", "o", "output format: table or json (one object per line)")
	return c
}

func (a commands) logs(ctx context.Context, f logFlags, machines []string) error {
	s, declared, err := a.MachineSession(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	q, err := f.query(s, declared, machines, a.Console.Now())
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
		a.Console.Note(fmt.Sprintf("older lines from machine %s were omitted; use --lines or --since to show them", m))
	}
	for _, lost := range failed {
		a.Console.Fail(lost.Err.Error())
	}
	if len(failed) > 0 {
		return exit.Failed
	}
	return ctx.Err()
}

// query returns the query for the flags. declared has the services of the machines that an unfinished update has added.
func (f logFlags) query(s *opsconn.Session, declared inventory.Cluster, machines []string, now time.Time) (logs.Query, error) {
	q := logs.Query{Lines: f.lines, Machines: machines}
	var err error
	if q.Since, err = logs.Since(f.since, now); err != nil {
		return q, err
	}
	switch {
	case f.lines < 0 || f.lines > logs.MaxLines:
		return q, fmt.Errorf("invalid --lines %d: must be between 0 and %d", f.lines, logs.MaxLines)
	case f.linesSet && f.lines == 0 && !f.follow:
		return q, errors.New("--lines 0 requires --follow")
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
		units := logs.Declared(s.Cluster, machine, f.service)
		for _, unit := range logs.Declared(declared, machine, f.service) {
			if !slices.Contains(units, unit) {
				units = append(units, unit)
			}
		}
		return units
	}
	if !slices.ContainsFunc(q.Machines, func(m string) bool { return len(q.Units(m)) > 0 }) {
		return q, fmt.Errorf("service %q is not declared on %s; available services: %s",
			f.service, strings.Join(q.Machines, ", "), strings.Join(logs.Services(s.Cluster, q.Machines), ", "))
	}
	return q, nil
}

// chosenMachines returns the named machines without duplicates, or all machines if names is empty. It returns
// an error for an unknown name.
func chosenMachines(s *opsconn.Session, names []string) ([]string, error) {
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
			return nil, fmt.Errorf("unknown machine %q; available machines: %s", name, strings.Join(all, ", "))
		case !slices.Contains(chosen, name):
			chosen = append(chosen, name)
		}
	}
	return chosen, nil
}

func (a commands) follow(ctx context.Context, s *opsconn.Session, q logs.Query, show func(logs.Entry)) error {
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
func (a commands) entryWriter(s *opsconn.Session, f app.Format) func(logs.Entry) {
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
