package inspect

import (
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"weir/ops/app"
	"weir/ops/exit"
	"weir/ops/inspect/runs"
	"weir/provision/runlog"
)

func (a commands) runsCommand() *cobra.Command {
	format := app.Table
	c := &cobra.Command{
		Use:   "runs",
		Short: "List what was done to the stack: who, when, what, how it ended",
		Long: `runs lists the runs that changed the stack, or could have: ops up, down, refresh, roll,
changes of topics, groups, settings, users, secrets and jobs, and changes made by pulumi
itself. The newest three hundred are kept, also of a stack that was removed. A run that was
killed is "cut off".

Runs of colleagues are listed too: the cluster's first three machines keep who did what. Each
computer has the logs of its own runs, which ops runs show prints.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			list, err := a.Runs(c.Context())
			switch {
			case err != nil:
				return err
			case format == app.JSON:
				return runs.WriteJSON(a.Console.Out, list)
			}
			return runs.WriteTable(a.Console.Out, list, time.Local, a.Console.OutStyle)
		},
	}
	c.Flags().VarP(&format, "output", "o", "table or json")
	c.AddCommand(a.showRunCommand())
	return c
}

func (a commands) showRunCommand() *cobra.Command {
	format := app.Table
	var lines bool
	c := &cobra.Command{
		Use:   "show RUN",
		Short: "Show one run: each step on each machine, gates waited for, errors",
		Long: `show prints one run: each step on each machine and how long it took, what the run
waited for, and why it failed. RUN is the run's name, the beginning of it, or "last".`,
		Example: `  ops runs show last
  ops runs show 20261123T0704 --diff`,
		Args: app.One,
		RunE: func(c *cobra.Command, args []string) error {
			logs, name, err := a.RunLogs()
			if err != nil {
				return err
			}
			run, entries, err := logs.Find(args[0])
			if err != nil {
				all, _ := a.Runs(c.Context())
				if args[0] == runlog.Last && len(all) > 0 {
					return exit.Usage(fmt.Errorf("this computer has made no run of stack %s: the last one was by %s, and its log is on the computer %s", name, all[0].Who, all[0].On))
				}
				if i := slices.IndexFunc(all, func(r runlog.Run) bool { return r.ID == args[0] }); i >= 0 {
					return exit.Usage(fmt.Errorf("run %s of %s: the log is on the computer %s", args[0], all[i].Who, all[i].On))
				}
				return exit.Usage(fmt.Errorf("stack %s: %w; bin/ops runs lists them", name, err))
			}
			d := runs.Detail{Run: run, Entries: entries}
			if format == app.JSON {
				return runs.WriteJSON(a.Console.Out, d)
			}
			for i := range d.Errors { // rewrite only the errors; the rest of the output quotes file contents
				d.Errors[i] = a.ExpandCommands(d.Errors[i])
			}
			for _, e := range d.Entries {
				if e.Failure != nil {
					e.Failure.Error = a.ExpandCommands(e.Failure.Error)
				}
			}
			return runs.Write(a.Console.Out, d, lines, time.Local, a.Console.OutStyle)
		},
	}
	c.Flags().VarP(&format, "output", "o", "table or json")
	c.Flags().BoolVar(&lines, "diff", false, "show how each file was changed")
	return c
}
