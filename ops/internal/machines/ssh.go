package machines

import (
	"context"
	"os"
	"time"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/machines/exec"
	"weir/ops/internal/opsconn"
	"weir/provision/machine/journal"
	"weir/provision/remote"
	"weir/provision/workstation/runlog"
)

func (a commands) sshCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "ssh MACHINE [-- COMMAND...]",
		Short: "Open a shell on a machine using the stack's SSH settings",
		Long: `Open a shell or run a command on a machine, using the stack's keys, known hosts and jump hosts.
The exit status is that of the remote shell or command.

Like all other commands, this one uses the built-in SSH client. Keys and passwords stored as stack
secrets therefore work, and no key is written to disk. Port forwarding, agent forwarding and ~ escape
sequences are not supported.

The command line is recorded in the run log and in the machine's journal; input and output are not.`,
		Example: `  ops ssh weir-1
  ops ssh weir-1 -- df -h /var/lib/weir`,
		Args:              app.AtLeast(1),
		ValidArgsFunction: a.CompleteMachine,
		RunE:              func(c *cobra.Command, args []string) error { return a.ssh(c.Context(), args[0], args[1:]) },
	}
}

func (a commands) ssh(ctx context.Context, name string, command []string) error {
	cluster, err := a.Cluster(ctx)
	if err != nil {
		return err
	}
	added, _ := a.AddedMachines(ctx, cluster)
	cluster.Machines = append(cluster.Machines, added...)
	m, err := cluster.Machine(name)
	if err != nil {
		return exit.Usage(err)
	}
	a.redactArgs(cluster)
	return a.LogSession(ctx, func(log *runlog.Log) error {
		began, kind := time.Now(), "command"
		if len(command) == 0 {
			kind = "shell"
		}
		code, err := a.shell(ctx, m.Host, commandLine(command))
		if err != nil {
			return err
		}
		logCommand(log, kind, exec.Outcome{Machine: m.Name, ExitCode: code, Seconds: time.Since(began).Seconds()})
		return exit.Code(code).Err()
	})
}

// shell runs a command line, or a shell if it is empty, and returns its exit code.
func (a commands) shell(ctx context.Context, host remote.Host, line string) (int, error) {
	client, err := a.Network.Pool(opsconn.Interactive()).Get(ctx, host)
	if err != nil {
		return 0, err
	}
	journal.Record(ctx, client, a.CommandLine())
	terminal, restore, err := a.Console.EnterRawMode(os.Getenv, line == "")
	if err != nil {
		return 0, err
	}
	defer restore()
	return client.Shell(ctx, line, terminal)
}

// commandLine returns the command line for the remote shell. A single word is passed as is, for the shell to
// parse. Multiple words are treated as a program and its arguments, and are quoted.
func commandLine(words []string) string {
	if len(words) == 1 {
		return words[0]
	}
	return remote.QuoteAll(words...)
}
