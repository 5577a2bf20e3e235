package topics

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/config"
	"weir/ops/internal/ui/table"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/data/expiry"
	"weir/provision/remote/timeout"
)

func (a commands) configCommand() *cobra.Command {
	c := &cobra.Command{Use: "config", Short: "Show and change broker settings, topic settings and log levels at runtime"}
	return app.Subcommands(c, a.getConfigCommand(), a.setConfigCommand())
}

// allBrokers is the broker name that selects the cluster-wide dynamic defaults.
const allBrokers = "all"

// subject parses arguments such as "broker 1", "broker all" or "topic clicks".
func subject(kind, name string) (config.Subject, error) {
	switch {
	case kind == "topic":
		return config.Subject{Topic: true, Name: name}, nil
	case kind != "broker":
		return config.Subject{}, exit.Usage(fmt.Errorf("invalid resource type %q: expected broker, topic or loggers", kind))
	case name == allBrokers:
		return config.Subject{}, nil
	}
	id, err := strconv.ParseInt(name, 10, 32)
	if err != nil || id < 0 {
		return config.Subject{}, exit.Usage(fmt.Errorf("invalid broker %q: expected a broker id or \"all\"", name))
	}
	return config.Subject{Name: name, Broker: int32(id)}, nil
}

func (a commands) completeSubject(c *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	switch {
	case len(args) == 0:
		return []string{"broker", "topic", loggersKind}, cobra.ShellCompDirectiveNoFileComp
	case len(args) == 1 && args[0] == "topic":
		return a.Complete(c.Context(), Names)
	case len(args) == 1:
		return a.Complete(c.Context(), BrokerIDs)
	}
	return nil, cobra.ShellCompDirectiveNoFileComp
}

func (a commands) getConfigCommand() *cobra.Command {
	var all bool
	c := &cobra.Command{
		Use:   "get broker ID|topic NAME|loggers ID [SETTING...]",
		Short: "Show settings, their source, and whether changing them requires a restart",
		Long: `Show the settings that are set in a file or dynamically. With --all, also show the defaults.

To show the cluster-wide dynamic defaults, run ops config get broker all.

With loggers, show the log levels of a broker or dedicated controller. With --all, also show the
loggers that inherit their level.`,
		Example: `  ops config get broker 0
  ops config get topic clicks retention.ms
  ops config get loggers 0`,
		Args: app.AtLeast(2), ValidArgsFunction: a.completeSubject,
	}
	format := app.OutputFlag(c)
	c.Flags().BoolVar(&all, "all", false, "include settings that have their default value")
	c.RunE = func(c *cobra.Command, args []string) error {
		if args[0] == loggersKind {
			return a.getLoggers(c.Context(), *format, args[1], args[2:], all)
		}
		target, err := subject(args[0], args[1])
		if err != nil {
			return err
		}
		return a.WithSession(c.Context(), app.ReadTimeout, func(ctx context.Context, s *opsconn.Session) error {
			found, err := config.Get(ctx, s, target, args[2:]...)
			if err != nil {
				return err
			}
			if !all && len(args) == 2 {
				found = config.NonDefault(found)
			}
			return a.Show(*format, found, func(w io.Writer, style table.Style) error { return config.Write(w, found, style) })
		})
	}
	return c
}

func (a commands) setConfigCommand() *cobra.Command {
	var unset []string
	c := &cobra.Command{
		Use:   "set broker ID|topic NAME|loggers ID [SETTING=VALUE...]",
		Short: "Change dynamic broker settings, topic settings or log levels",
		Long: `Show the changes and the records that they expire, validate them with the broker, prompt for
confirmation, and apply them.

A broker setting goes to one broker first, and is restored unless that broker stays healthy for 10 s.
Throttles, secrets, and settings that expire records or must be equal on all brokers skip that step.
The flag --unset also works while the brokers are down.

Settings that require a restart are rejected. Add them to kafka.config in the stack file instead,
and ops up applies them with a rolling restart.

If a setting is also in server.properties, the next ops up reverts it. To keep the change, update
the stack file. Throttles, cordons, and ssl.*, sasl.* and listener.name.* settings need --unset.

With loggers, change log levels on one broker or dedicated controller, or on all of them. The
flag --unset restores the declared level of a logger and of the loggers below it. A change lasts
until the node restarts or ops up runs.`,
		Example: `  ops config set broker 1 num.replica.fetchers=2
  ops config set broker all max.connections=1000
  ops config set topic clicks retention.ms=3600000 --unset cleanup.policy
  ops config set loggers 1 kafka.authorizer.logger=DEBUG
  ops config set loggers all --unset root`,
		Args: app.AtLeast(2), ValidArgsFunction: a.completeSubject,
	}
	k := app.ConsentFlags(c)
	k.DeclaredFlag(c)
	k.ExpiryFlag(c)
	c.Flags().StringSliceVar(&unset, "unset", nil, "settings to reset to their defaults")
	c.RunE = func(c *cobra.Command, args []string) error {
		change, err := parseChange(args[2:], unset)
		if err != nil {
			return err
		}
		if args[0] == loggersKind {
			return a.setLoggers(c.Context(), k, args[1], change)
		}
		target, err := subject(args[0], args[1])
		if err != nil {
			return err
		}
		if target.Topic {
			return a.WithSession(c.Context(), app.ChangeTimeout, func(ctx context.Context, s *opsconn.Session) error {
				return a.alterTopic(ctx, s, k, target.Name, 0, change)
			})
		}
		return a.WithSession(c.Context(), brokerChangeTimeout, func(ctx context.Context, s *opsconn.Session) error {
			return a.setBroker(ctx, s, k, target, change)
		})
	}
	return c
}

// parseChange parses SETTING=VALUE arguments.
func parseChange(args, unset []string) (config.Change, error) {
	change := config.Change{Set: map[string]string{}, Unset: unset}
	for _, arg := range args {
		name, value, found := strings.Cut(arg, "=")
		if !found || name == "" {
			return change, exit.Usage(fmt.Errorf("invalid argument %q: expected SETTING=VALUE", arg))
		}
		change.Set[name] = value
	}
	if len(change.Names()) == 0 {
		return change, exit.Usage(errors.New("at least one SETTING=VALUE argument or --unset SETTING is required"))
	}
	return change, nil
}

func (a commands) setBroker(ctx context.Context, s *opsconn.Session, k *app.Consent, target config.Subject, change config.Change) error {
	view, err := s.View(ctx)
	if err != nil {
		return a.unsetWithoutBroker(ctx, s, k, target, change, err)
	}
	// Describing the cluster-wide defaults does not list the supported configs, so get those from an arbitrary
	// broker.
	describeTarget := target
	if target.Name == "" {
		brokerID, _, _ := s.ControllerEndpoint(view)
		describeTarget = config.Subject{Name: strconv.Itoa(int(brokerID)), Broker: brokerID}
	}
	now, err := config.Get(ctx, s, describeTarget, change.Names()...)
	if err != nil {
		return a.unsetWithoutBroker(ctx, s, k, target, change, err)
	}
	if err := change.CheckReadOnly(now); err != nil {
		return exit.Usage(err)
	}
	for _, one := range now {
		a.showSetting(target, one, change)
		if one.Secret {
			a.Redact(change.Set[one.Name])
		}
	}
	if err := config.Alter(ctx, s, target, change, true); err != nil {
		return err
	}
	if err := config.Validate(ctx, s, target, change.Set); err != nil {
		return exit.Usage(err)
	}
	a.warnBrokerDefaults(ctx, s, view, change.Set)
	predict := func() ([]expiry.Expiry, error) { return brokerExpiries(ctx, s, view, target, change) }
	return a.changeSettings(ctx, k, "change the settings of "+target.String(), predict, func() error {
		if err := a.applyToBrokers(ctx, s, target, change); err != nil {
			return err
		}
		if target.Name != "" {
			waitForSettings(ctx, s, target, change, now)
		}
		_, err = fmt.Fprintf(a.Console.Out, "updated the settings of %s\n", target)
		return err
	})
}

// settingsTimeout bounds the wait for a broker to receive its new configs from ZooKeeper or the controller.
const settingsTimeout = 5 * time.Second

// waitForSettings waits until a broker reports its new configs. A timeout is ignored, because the change has
// been applied regardless.
func waitForSettings(ctx context.Context, s *opsconn.Session, target config.Subject, change config.Change, before []config.Setting) {
	_ = rollout.Wait(ctx, timeout.Scaled(ctx, settingsTimeout), func(ctx context.Context) error {
		now, err := config.Get(ctx, s, target, change.Names()...)
		if err == nil && !change.DynamicSetting(before, now) {
			err = errors.New("the broker still reports the old values")
		}
		return err
	}, nil)
}

func (a commands) showSetting(target config.Subject, now config.Setting, change config.Change) {
	after, set := change.Set[now.Name]
	if !set {
		after = "(unset)"
	}
	fmt.Fprintf(a.Console.Out, "%s: %s: %s (%s) -> %s\n", target, now.Name, table.Clean(now.Value), now.Source, after)
	if set && slices.Contains(adminapi.BrokerThrottles, now.Name) {
		a.Console.Warn("`ops verify` fails on an undeclared throttle while no replicas move; to keep a replication rate, declare it under kafka.config (docs/topics.md#replication-throttles)")
	}
	if set && (now.Source == "file" && now.Value != after || now.File != "" && now.File != after) {
		revert := "the next `ops up` will revert this change unless you add it to kafka.config in the stack file"
		if !kafka.IsReverted(now.Name) {
			revert = fmt.Sprintf("to revert this change, run `ops config set broker %s --unset %s`", cmp.Or(target.Name, "all"), now.Name)
		}
		a.Console.Note(now.Name + " is also set in server.properties; " + revert)
	}
}
