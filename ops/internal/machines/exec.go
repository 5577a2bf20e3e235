package machines

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/machines/exec"
	"weir/ops/internal/opsconn"
	"weir/provision/message/hint"
	"weir/provision/workstation/runlog"
)

// execTimeout is the default for --timeout.
const execTimeout = time.Minute

func (a commands) execCommand() *cobra.Command {
	var machines []string
	o := exec.Options{}
	var format *app.Format
	c := &cobra.Command{
		Use:   "exec [MACHINE...] -- COMMAND...",
		Short: "Run a command on all machines in parallel",
		Long: `Run a command in parallel on all machines, or on the machines named before --, and print the output
grouped by machine. Only 1 MiB of each machine's output is kept; for more, use ops ssh.

A single argument is interpreted by the remote shell. Multiple arguments are treated as a program
and its arguments, and are passed unchanged. Standard input is empty.

Exits with status 1 if the command fails on any machine or a machine is unreachable.

The command line is recorded in the run log and in each machine's journal; the output is not.`,
		Example: `  ops exec -- df -h /var/lib/weir
  ops exec weir-1 weir-2 --root -- 'ss -ltnp | grep :9092'`,
		Args: app.AtLeast(1),
		RunE: func(c *cobra.Command, args []string) error {
			if o.Timeout <= 0 {
				return exit.Usage(errors.New("--timeout must be positive"))
			}
			return a.exec(c.Context(), machines, args, c.ArgsLenAtDash(), o, *format)
		},
	}
	flags := c.Flags()
	flags.StringSliceVar(&machines, "machine", nil, "run only on this `machine`")
	app.Selects(flags, "machine")
	_ = c.RegisterFlagCompletionFunc("machine", a.CompleteMachine)
	flags.BoolVar(&o.Root, "root", false, "run as root instead of the SSH user")
	flags.DurationVar(&o.Timeout, "timeout", execTimeout, "time limit for the command on each machine")
	format = app.OutputFlag(c)
	return c
}

// splitArgs splits words at "--" into machine names and a command. If none of the words before "--" is a
// machine, they are treated as part of the command.
func splitArgs(s *opsconn.Session, words []string, dash int) (machines, line []string, err error) {
	if dash <= 0 || dash == len(words) {
		return nil, words, nil
	}
	if _, err = chosenMachines(s, words[:dash]); err == nil {
		return words[:dash], words[dash:], nil
	}
	for _, word := range words[:dash] {
		if _, wordErr := chosenMachines(s, []string{word}); wordErr == nil {
			return nil, nil, exit.Usage(err)
		}
	}
	return nil, words, nil
}

// exec runs a command on the selected machines. dash is the number of words before "--", or -1 if there is no
// "--".
func (a commands) exec(ctx context.Context, names, words []string, dash int, o exec.Options, f app.Format) error {
	s, _, err := a.MachineSession(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	if err := a.Guard(ctx, s); err != nil {
		return err
	}
	if _, err := chosenMachines(s, words[:1]); err == nil && dash < 0 {
		return exit.Usage(hint.Wrap(fmt.Errorf("%s is a machine name, not a command", words[0]),
			"separate the machines from the command with --, as in `ops exec %s -- uptime`", words[0]))
	}
	also, line, err := splitArgs(s, words, dash)
	if err != nil {
		return err
	}
	names, o.Line = append(names, also...), commandLine(line)
	machines, err := chosenMachines(s, names)
	if err != nil {
		return exit.Usage(err)
	}
	a.redactArgs(s.Cluster)
	o.Action = a.CommandLine()
	return a.LogSession(ctx, func(log *runlog.Log) error {
		outcomes := exec.Run(ctx, s, machines, o)
		for _, outcome := range outcomes {
			logCommand(log, "command", outcome)
		}
		return a.showOutcomes(outcomes, f)
	})
}

func (a commands) showOutcomes(outcomes []exec.Outcome, f app.Format) (err error) {
	if f == app.Table {
		err = exec.Write(a.Console.Out, outcomes, a.Console.OutStyle)
	} else {
		err = a.ShowRaw(f, outcomes)
	}
	for _, o := range outcomes {
		if o.Dropped > 0 {
			a.Console.Warn(fmt.Sprintf("the output of %[1]s is incomplete; to get all of it, use `ops ssh %[1]s -- COMMAND`", o.Machine))
		}
	}
	if err == nil && exec.Failed(outcomes) > 0 {
		err = exit.Failed
	}
	return err
}
