package tests

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/tests/keeper"
	"weir/ops/internal/tests/temporary"
	"weir/ops/internal/ui"
	"weir/provision/message/hint"
)

// cleanupGrace is how long the command has to clean up after it is interrupted. A second Ctrl-C still reaches
// it.
const cleanupGrace = time.Minute

// signalDelay is how long to wait for the signal that canceled the context to reach our own handler. It is far
// longer than needed.
const signalDelay = 100 * time.Millisecond

func (a commands) testCommand() *cobra.Command {
	var o keeper.Options
	var isKeeper bool
	var setupCode uint8
	c := &cobra.Command{
		Use:   "test [flags] -- COMMAND...",
		Short: "Run a command against a temporary Kafka cluster in containers",
		Long: `Start a Kafka cluster in containers on this host, run a command, and remove the cluster whether or
not the command succeeds. The exit status is the command's. If the cluster does not start, it
is 1 or 2, unless --setup-exit-code names a status that the command does not use.

The command receives the connection details in environment variables. KAFKA_BOOTSTRAP_SERVERS lists
the broker addresses, and KAFKA_CLIENT_PROPERTIES is the path of a properties file for Java clients.
With TLS, KAFKA_CA_FILE is the path of the CA certificate. With --user, KAFKA_USER, KAFKA_PASSWORD
and KAFKA_SASL_MECHANISM are also set, and KAFKA_CLIENTS_DIR has a directory of client files for each
user. If the command calls ops, for example ops fault kill kafka-2, that call operates on the
temporary cluster.

A container joins the network KAFKA_DOCKER_NETWORK, and connects to KAFKA_DOCKER_BOOTSTRAP_SERVERS.
KAFKA_CA_PEM holds the CA certificate itself. On a local engine, a container can also mount
KAFKA_CA_FILE, or KAFKA_CLIENTS_DIR at the same path. GOFLAGS gains -count=1, so that go test
reuses no result.

With --like or --include, the cluster has the declared topics, users and ACLs. Only files are read,
or the state of a Cluster resource.
If users are declared, KAFKA_FIXTURES_USER and KAFKA_FIXTURES_PASSWORD belong to an additional
administrator, for preparing test data.
If the command fails, the denied requests are printed with the lines that would allow them.

Ctrl-C interrupts the command. The cluster keeps running until the command has cleaned up.`,
		Example: `  ops test -- go test ./...
  ops test --like prod --user shop -- pytest
  ops test --brokers 3 -- sh -c 'ops fault kill kafka-1 && npm test'`,
		Args: func(c *cobra.Command, args []string) error {
			if isKeeper {
				return nil
			}
			return app.AtLeast(1)(c, args)
		},
		RunE: func(c *cobra.Command, args []string) error {
			if a.Offline = true; isKeeper {
				signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // otherwise, writing to a killed caller would end this process
				return temporary.Serve(c.Context(), a.Console.In, a.Console.Out, a.Routes)
			}
			if c.Flags().Changed("stack") && o.Like != a.Stack {
				a.Console.Warn("--stack has no effect on a test cluster; to copy that stack's topics, users and ACLs, pass --like " + a.Stack)
			}
			if err := temporary.CheckBrokers(o.Brokers); err != nil {
				return err
			}
			o.Say = a.Console.Note
			return a.test(c.Context(), o, args, exit.Code(setupCode))
		},
	}
	c.Flags().SetInterspersed(false) // flags after the command belong to the command
	c.Flags().IntVar(&o.Brokers, "brokers", 1, "`number` of brokers")
	c.Flags().StringVar(&o.Version, "kafka", "", "Kafka `version` (default: the latest)")
	c.Flags().BoolVar(&o.TLS, "tls", false, "use TLS for client connections")
	c.Flags().StringVar(&o.User, "user", "", "require SASL/SCRAM over TLS, and create a user with this `name`; with --like or --include, select a declared user")
	c.Flags().StringVar(&o.Like, "like", "", "copy the Kafka version, topics, users, ACLs and client-visible settings of this `stack`, given by name or as a file")
	c.Flags().StringArrayVar(&o.Include, "include", nil, "create the topics and users of this team `file`; can be repeated")
	c.Flags().Uint8Var(&setupCode, "setup-exit-code", 0, "exit with this `status`, from 1 to 255, if the cluster does not start")
	c.Flags().BoolVar(&isKeeper, keeper.Flag, false, "")
	_ = c.Flags().MarkHidden(keeper.Flag)
	c.Flags().StringToStringVar(&o.Config, "config", nil, "broker settings as `name=value` pairs")
	c.Flags().BoolVar(&o.ZooKeeper, "zookeeper", false, "use ZooKeeper instead of KRaft (Kafka 3.9 and earlier)")
	return c
}

func (a commands) test(ctx context.Context, o keeper.Options, command []string, setupCode exit.Code) error {
	path, err := exec.LookPath(command[0])
	if err != nil {
		return a.setupFailed(exit.Usage(err), setupCode)
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	began := time.Now()
	process, cluster, err := keeper.Start(ctx, self, o, false, "--slow="+a.TimeoutFactor)
	if err != nil {
		return a.setupFailed(err, setupCode)
	}
	defer func() {
		if err := process.Close(); err != nil {
			a.Console.Warn(fmt.Sprintf("the next run removes the remains of cluster %s: %v", cluster.Name, err))
		}
	}()
	a.Console.Note(fmt.Sprintf("Kafka is ready at %s after %.0f s (machines: %s)", cluster.Bootstrap, time.Since(began).Seconds(), strings.Join(cluster.Machines, ", ")))
	if err = a.run(ctx, process, path, command, cluster.Environment()); err != nil && ctx.Err() == nil {
		fmt.Fprint(a.Console.Err, process.Report(ctx, keeper.Denials))
	}
	return err
}

// setupFailed reports that the cluster did not start. A code of 0 keeps the error's usual exit code.
func (a commands) setupFailed(err error, code exit.Code) error {
	a.Console.Note("the test cluster did not start, so the command did not run")
	if code == exit.OK {
		return err
	}
	a.Console.Fail(hint.Message(err))
	return code
}

// run runs a command to completion and returns its exit code as an error. Canceling ctx interrupts the command.
func (a commands) run(ctx context.Context, process *keeper.Process, path string, command, environment []string) error {
	c := exec.CommandContext(ctx, path, command[1:]...)
	c.Env = append(os.Environ(), environment...)
	c.Stdin, c.Stdout, c.Stderr = a.Console.In, a.Console.Out, a.Console.Err
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt)
	defer signal.Stop(interrupts)
	c.Cancel, c.WaitDelay = func() error {
		select {
		case <-interrupts:
			if ui.Foreground() { // the terminal already signaled the command; a second signal would abort its cleanup
				return nil
			}
		case <-time.After(signalDelay):
		}
		return c.Process.Signal(os.Interrupt)
	}, cleanupGrace
	if err := c.Start(); err != nil {
		return err
	}
	process.Supervise(c.Process.Pid)
	err := c.Wait()
	process.Supervise(0)
	exitErr, ran := errors.AsType[*exec.ExitError](err)
	if !ran {
		return err
	}
	if status, ok := exitErr.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return exit.Code(shellSignal + int(status.Signal()))
	}
	return exit.Code(exitErr.ExitCode())
}

// shellSignal is added to the signal number to form the exit code, following the shell convention.
const shellSignal = 128
