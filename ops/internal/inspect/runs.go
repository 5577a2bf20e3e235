package inspect

import (
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/inspect/runs"
	"weir/provision/message/hint"
	"weir/provision/workstation/runlog"
)

func (a commands) runsCommand() *cobra.Command {
	format := app.Table
	c := &cobra.Command{
		Use:   "runs",
		Short: "List the stack's run history",
		Long: `List the runs that changed the stack or could have changed it: ops up, down, refresh and roll;
changes to topics, groups, configs, users, secrets and jobs; and changes made directly with the
Pulumi CLI. The list also has the sessions of ops exec, ssh and console. The last 300 runs and the
last 300 sessions are retained, even after the stack is removed. A run that was killed is shown as
"cut off".

The list includes other users' runs, because the history is also stored on the cluster's first
three machines. The full log of a run is stored only on the host that started it. To print it, use
"ops runs show".`,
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
	c.Flags().VarP(&format, "output", "o", "output format: table or json")
	c.AddCommand(a.showRunCommand())
	return c
}

func (a commands) showRunCommand() *cobra.Command {
	format := app.Table
	var lines bool
	c := &cobra.Command{
		Use:   "show RUN",
		Short: "Show the steps, gates and errors of a run",
		Long: `Show the log of a run: each step on each machine with its duration, the gates that the run waited
for, and any errors. RUN is a run id, a prefix of a run id, or "last".`,
		Example: `  ops runs show last
  ops runs show 20261123T0704 --diff`,
		Args: app.ExactlyOne,
		RunE: func(c *cobra.Command, args []string) error {
			logs, name, err := a.RunLogs()
			if err != nil {
				return err
			}
			run, entries, err := logs.Find(args[0])
			if err != nil {
				all, _ := a.Runs(c.Context())
				if args[0] == runlog.Last && len(all) > 0 {
					return exit.Usage(fmt.Errorf("stack %s has no runs on this host: the last run was started by %s, and its log is on host %s", name, all[0].Who, all[0].On))
				}
				if i := slices.IndexFunc(all, func(r runlog.Run) bool { return r.ID == args[0] }); i >= 0 {
					return exit.Usage(fmt.Errorf("run %s was started by %s, and its log is on host %s", args[0], all[i].Who, all[i].On))
				}
				return exit.Usage(hint.Wrap(fmt.Errorf("stack %s: %w", name, err), "list the runs with `ops runs`"))
			}
			d := runs.Detail{Run: run, Entries: entries}
			if format == app.JSON {
				return runs.WriteJSON(a.Console.Out, d)
			}
			for i := range d.Errors { // rewrite only the messages; the rest of the output quotes file contents
				d.Errors[i] = a.ExpandCommands(d.Errors[i])
			}
			for i, e := range d.Entries {
				d.Entries[i].Warning = a.ExpandCommands(e.Warning)
				if e.Gate != nil {
					e.Gate.Reason = a.ExpandCommands(e.Gate.Reason)
				}
				if e.Failure != nil {
					e.Failure.Error = a.ExpandCommands(e.Failure.Error)
				}
			}
			return runs.Write(a.Console.Out, d, lines, time.Local, a.Console.OutStyle)
		},
	}
	c.Flags().VarP(&format, "output", "o", "output format: table or json")
	c.Flags().BoolVar(&lines, "diff", false, "show a diff of each changed file")
	return c
}
