package tests

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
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
	"weir/provision/remote/timeout"
)

// cleanupGrace is how long the command has to clean up after it is interrupted. A second Ctrl-C still reaches
// it.
const cleanupGrace = time.Minute

// signalDelay is how long to wait for the signal that canceled the context to reach our own handler. It is far
// longer than needed.
const signalDelay = 100 * time.Millisecond

func (a commands) testCommand() *cobra.Command {
	var o keeper.Options
	var isKeeper, list, stop bool
	var format *app.Format
	var setupCode uint8
	c := &cobra.Command{
		Use:   "test [flags] [-- COMMAND...]",
		Short: "Run a command against a temporary Kafka cluster in containers",
		Long: `Start a Kafka cluster in containers on this host, run a command, and remove the cluster whether or
not the command succeeds. --reuse keeps it for the next run instead. The exit status is the
command's. If the cluster does not start, it is 1 or 2, unless --setup-exit-code names a status
that the command does not use.

The command receives the connection details in environment variables. KAFKA_BOOTSTRAP_SERVERS lists
the broker addresses, and KAFKA_CLIENT_PROPERTIES is the path of a properties file for Java clients.
With TLS, KAFKA_CA_FILE is the path of the CA certificate. With --user, KAFKA_USER, KAFKA_PASSWORD
and KAFKA_SASL_MECHANISM are also set, and KAFKA_CLIENTS_DIR has a directory of client files for each
user. If the command calls ops, for example ops fault kill kafka-2, WEIR_ROOT and PULUMI_STACK make
that call operate on the temporary cluster.

A container joins the network KAFKA_DOCKER_NETWORK, and connects to KAFKA_DOCKER_BOOTSTRAP_SERVERS.
KAFKA_CA_PEM holds the CA certificate itself. On a local engine, a container can also mount
KAFKA_CA_FILE, or KAFKA_CLIENTS_DIR at the same path. GOFLAGS gains -count=1, so that go test
reuses no result.

With --like or --include, the cluster has the declared topics, users and ACLs. Only files are read,
or the state of a Pulumi program, which can have a Cluster resource or only topics and users.
If users are declared, KAFKA_FIXTURES_USER and KAFKA_FIXTURES_PASSWORD belong to an additional
administrator, for preparing test data.
If the command fails, the denied requests are printed with the lines that would allow them.

With --reuse, the cluster stays for 30 idle minutes, and serves every run of this user that has the
same options, files and build of weir. Concurrent runs share it. A run that finds it unused resets it
to the declared state. --list shows these clusters, and --stop ends them.

Without a command, the variables are printed as one line of JSON, and the cluster is held until
standard input is closed.

Ctrl-C interrupts the command. The cluster keeps running until the command has cleaned up.`,
		Example: `  ops test --reuse -- go test ./...
  ops test --like prod --user shop -- pytest
  ops test --brokers 3 -- sh -c 'ops fault kill kafka-1 && npm test'`,
		RunE: func(c *cobra.Command, args []string) error {
			if a.Offline = true; isKeeper {
				signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // otherwise, writing to a killed caller would end this process
				return temporary.Serve(c.Context(), a.Console.In, a.Console.Out, a.Network, a.Routes)
			}
			switch {
			case (list || stop) && len(args) > 0:
				return exit.Usage(errors.New("--list and --stop take no command"))
			case list:
				return a.listReusable(c.Context(), *format)
			case stop:
				return a.stopReusable(c.Context())
			case c.Flags().Changed("output"):
				return exit.Usage(errors.New("--output requires --list"))
			case len(args) == 0 && c.ArgsLenAtDash() == 0: // a script's variable may be empty
				return exit.Usage(errors.New("expected a command after --"))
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
	c.Flags().BoolVar(&o.Reuse, "reuse", false, "use the running cluster with the same options, and leave it running")
	c.Flags().BoolVar(&list, "list", false, "list this user's reusable clusters")
	c.Flags().BoolVar(&stop, "stop", false, "remove this user's reusable clusters, each after its current runs")
	c.MarkFlagsMutuallyExclusive("list", "stop")
	format = app.OutputFlag(c)
	return c
}

func (a commands) test(ctx context.Context, o keeper.Options, command []string, setupCode exit.Code) error {
	if len(command) > 0 {
		if _, err := exec.LookPath(command[0]); err != nil {
			return a.setupFailed(exit.Usage(err), setupCode)
		}
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	began := time.Now()
	process, cluster, err := keeper.Start(ctx, self, o, "--slow="+a.TimeoutFactor)
	if err != nil {
		return a.setupFailed(err, setupCode)
	}
	defer func() {
		if err := process.Close(); err != nil {
			a.Console.Warn(fmt.Sprintf("the next run removes the remains of cluster %s: %v", cluster.Name, err))
		}
	}()
	a.Console.Note(fmt.Sprintf("Kafka is ready at %s after %.1f s (machines: %s)", cluster.Bootstrap, time.Since(began).Seconds(), strings.Join(cluster.Machines, ", ")))
	if len(command) == 0 {
		return a.hold(ctx, cluster.Environment())
	}
	if err = a.run(ctx, process, command, cluster.Environment()); err != nil && ctx.Err() == nil {
		fmt.Fprint(a.Console.Err, process.Report(ctx, keeper.Denials))
	}
	return err
}

// hold prints the variables, and returns once the input is closed or ctx is done.
func (a commands) hold(ctx context.Context, environment []string) error {
	variables := map[string]string{}
	for _, pair := range environment {
		name, value, _ := strings.Cut(pair, "=")
		variables[name] = value
	}
	if err := json.NewEncoder(a.Console.Out).Encode(variables); err != nil {
		return err
	}
	a.Console.Note("holding the cluster until standard input is closed")
	_, _ = timeout.Bounded(ctx, func() (int64, error) { return io.Copy(io.Discard, a.Console.In) })
	return nil // an interrupt or a failed read ends the hold too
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
func (a commands) run(ctx context.Context, process *keeper.Process, command, environment []string) error {
	c := exec.CommandContext(ctx, command[0], command[1:]...)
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
