// Package root defines the top-level ops command and assembles its subcommands.
//
// Prefer to add a command under its noun. A new top-level command needs a place in tasks, in groups.go.
// testdata/released.txt lists the commands and flags that must keep working.
package root

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/ops/internal/subnet"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/message/hint"
	"weir/provision/network"
	"weir/provision/remote/timeout"
	"weir/provision/workstation/secretref"
)

// Execute runs a command line and returns its exit code.
func Execute(ctx context.Context, args []string, routes func() (subnet.Routing, error), in io.Reader, out, errOut io.Writer) exit.Code {
	a := &app.App{Console: app.NewConsole(in, out, errOut), Args: args, Routes: routes, Resolver: new(secretref.Resolver)}
	a.Network = network.New()
	defer a.Network.Close() // the command has reported its result
	root := New(a)
	root.SetArgs(args)
	root.SetOut(out)
	root.SetErr(errOut)
	command, err := root.ExecuteContextC(a.WithJournal(a.Network.WithDistance(ctx)))
	var code exit.Code
	switch {
	case err == nil:
		return exit.OK
	case errors.As(err, &code):
		return code
	}
	a.Console.Fail(hint.Message(withAlternative(err, command)))
	if !a.CommandStarted || errors.As(err, new(exit.UsageError)) {
		return exit.InvalidUsage
	}
	return exit.Failed
}

// New returns the ops command with all its subcommands. It also configures a's console to expand the ops
// commands in messages, so that they can be run as printed.
func New(a *app.App) *cobra.Command {
	root := &cobra.Command{
		Use:   "ops",
		Short: "Deploy and operate Kafka clusters on your own machines",
		Long: `Deploy and operate Kafka clusters on your own machines, over SSH.

Each cluster is a stack, declared in the stack file Pulumi.<stack>.yaml.

In an incident, run ops status first for a quick view, then ops doctor to find the cause. Afterwards,
run ops verify to prove that the cluster is healthy.

` + exitCodes,
		SilenceErrors: true, SilenceUsage: true,
		PersistentPreRunE: func(c *cobra.Command, _ []string) error {
			factor, err := timeout.Parse(a.TimeoutFactor)
			if err != nil {
				return fmt.Errorf("invalid value for --slow or %s: %w", timeout.Variable, err)
			}
			c.SetContext(timeout.With(c.Context(), factor))
			if err := cmp.Or(selectClient(a, c), checkClusterFlag(a, c)); err != nil {
				return err
			}
			a.CommandStarted, a.Args = true, commandFirst(a.Args, strings.Fields(c.CommandPath())[1:])
			return resolveStack(a, c)
		},
	}
	root.SetFlagErrorFunc(flagError)
	root.PersistentFlags().StringVarP(&a.Stack, "stack", "s", app.DefaultStack(),
		"name of the stack; defaults to $PULUMI_STACK, then the stack chosen with pulumi stack select, then the project's only stack, then local")
	root.PersistentFlags().StringVar(&a.ClusterName, "cluster", "",
		"`name` of the cluster, if the stack's Pulumi program has several weir:index:Cluster resources")
	root.PersistentFlags().StringVar(&a.Inventory, "inventory", "",
		"use an inventory `file` exported by ops stack inventory instead of a stack; supported by commands that only need the machines and Kafka")
	app.Selects(root.PersistentFlags(), "inventory", "cluster")
	addClientFlags(root, a)
	root.PersistentFlags().StringVar(&a.Via, "via", "", "tunnel broker and ZooKeeper connections over SSH through this machine")
	_ = root.RegisterFlagCompletionFunc("via", a.CompleteMachine)
	_ = root.RegisterFlagCompletionFunc("stack", func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
		p, err := drive.Find(app.ProjectDir())
		if err != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return p.Stacks(), cobra.ShellCompDirectiveNoFileComp
	})
	root.PersistentFlags().StringVar(&a.TimeoutFactor, "slow", os.Getenv(timeout.Variable),
		"multiply the timeouts for machines and brokers by this `factor`; defaults to $"+timeout.Variable+" or 1")
	addCommands(root, a)
	addHelp(root)
	relaxFlagParsing(root)
	a.Console.ExpandCommands = func(text string) string { return renderCommands(a, adminapi.Humanize(text)) }
	for _, c := range slices.Concat(root.Commands(), find(root, "stack").Commands()) {
		hintStack(c)
	}
	return root
}

// checkClusterFlag rejects --cluster if the command would ignore it. Most importantly, ops down removes a whole stack.
func checkClusterFlag(a *app.App, c *cobra.Command) error {
	if a.ClusterName == "" {
		return nil
	}
	if a.Inventory != "" {
		return errors.New("--cluster cannot be used with --inventory, because an inventory describes one cluster")
	}
	if words := strings.Fields(c.CommandPath())[1:]; len(words) > 0 && !selectsCluster(subject(words)) {
		err := fmt.Errorf("the %s command does not support --cluster", subject(words))
		if slices.Contains(stackCommands, subject(words)) {
			return hint.Wrap(err, "it applies to a whole stack; to change one cluster of a Pulumi program, edit the program and run pulumi up")
		}
		return err
	}
	return nil
}

// hintStack makes c suggest --stack if it is given a stack name as an unexpected argument.
func hintStack(c *cobra.Command) {
	check := c.Args
	if check == nil {
		return
	}
	c.Args = func(c *cobra.Command, args []string) error {
		err := check(c, args)
		if err == nil || len(args) != 1 {
			return err
		}
		p, found := drive.Find(app.ProjectDir())
		if _, declared := p.Declared(args[0]); found != nil || !declared {
			return err
		}
		return hint.Wrap(fmt.Errorf("unexpected argument %q for the %s command", args[0], c.Name()),
			"to select a stack, use --stack %s", args[0])
	}
}

// resolveStack adjusts the default stack if none was named. Commands that create a stack use the local stack.
// So do commands that change or remove one without a prompt in a weir checkout, because existing scripts rely
// on that. Otherwise, those commands fail if the project has several stacks and no local stack.
func resolveStack(a *app.App, c *cobra.Command) error {
	p, err := drive.Find(app.ProjectDir())
	if err != nil || c.Flags().Changed("stack") || app.SelectedStack(p) != "" {
		return nil
	}
	known := p.Known()
	if slices.Contains(known, app.LocalStack) && a.Stack == app.LocalStack {
		return nil
	}
	noPrompt := c.Flags().Changed("yes") || c.Flags().Changed("yes-delete-data") || c.Flags().Changed("yes-finalize") || c.Flags().Changed("yes-rebalance")
	switch c.CommandPath() {
	case "ops init", "ops adopt", "ops stack recover":
		a.Stack = app.LocalStack
	case "ops up", "ops down", "ops secret set": // other commands report that the local stack does not exist
		switch {
		case noPrompt && p.Checkout():
			if a.Stack != app.LocalStack {
				a.Console.Note("no stack specified, using " + app.LocalStack + "; to use the project's other stack, pass --stack " + a.Stack)
			}
			a.Stack = app.LocalStack
		case a.Stack == app.LocalStack && len(known) > 0:
			return exit.Usage(hint.Wrap(fmt.Errorf("no stack specified, and this project has several: %s", strings.Join(known, ", ")),
				"select one with --stack"))
		}
	}
	return nil
}

// commandFirst moves the words of a command before its flags, because readers of the run log identify it by its first words.
func commandFirst(args, command []string) []string {
	rest := slices.Clone(args)
	for _, word := range command {
		i := slices.Index(rest, word)
		if i < 0 { // an alias
			return args
		}
		rest = slices.Delete(rest, i, i+1)
	}
	return slices.Concat(command, rest)
}

// find returns the command at a path below c, which must exist.
func find(c *cobra.Command, path string) *cobra.Command {
	for name := range strings.FieldsSeq(path) {
		all := c.Commands()
		c = all[slices.IndexFunc(all, func(sub *cobra.Command) bool { return sub.Name() == name })]
	}
	return c
}
