package connectcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/components/connect"
	"weir/provision/connect/connector"
	"weir/provision/connect/deploy"
	"weir/provision/connect/rest"
	"weir/provision/fleet/rollout"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

const (
	// stateTimeout limits the wait for a connector's tasks to reach a state, which may include a rebalance.
	stateTimeout = time.Minute
	// changeTimeout limits a command. A reset waits for three states.
	changeTimeout = 5 * time.Minute
)

// changeCommand returns a command that changes one connector.
func (a commands) changeCommand(use, short, long string, change func(context.Context, workers, rest.Connector) error) *cobra.Command {
	return &cobra.Command{
		Use: use + " CONNECTOR", Short: short, Long: long, Args: app.ExactlyOne, ValidArgsFunction: a.completeConnector,
		RunE: func(c *cobra.Command, args []string) error {
			return a.withWorkers(c.Context(), changeTimeout, func(ctx context.Context, w workers) error {
				found, err := w.connector(args[0])
				if err != nil {
					return err
				}
				return change(ctx, w, found)
			})
		},
	}
}

func (a commands) done(c rest.Connector, outcome string) error {
	_, err := fmt.Fprintf(a.Console.Out, "connector %s %s\n", c.Name, outcome)
	return err
}

func (a commands) pauseCommand() *cobra.Command {
	const long = "Pause a connector and its tasks. It stays paused across restarts and changes, until it is resumed."
	return a.changeCommand("pause", "Pause a connector", long, func(ctx context.Context, w workers, c rest.Connector) error {
		return a.LogChange(ctx, "pause connector "+c.Name, func() error {
			if err := w.setState(ctx, c.Name, rest.Paused); err != nil {
				return err
			}
			return a.done(c, "paused")
		})
	})
}

func (a commands) resumeCommand() *cobra.Command {
	return a.changeCommand("resume", "Resume a paused or stopped connector", "", func(ctx context.Context, w workers, c rest.Connector) error {
		return a.LogChange(ctx, "resume connector "+c.Name, func() error {
			if err := w.setState(ctx, c.Name, rest.Running); err != nil {
				return err
			}
			return a.done(c, "resumed")
		})
	})
}

func (a commands) restartCommand() *cobra.Command {
	var onlyFailed bool
	const long = `Restart a connector and its tasks, and wait until they are running. Each worker also restarts its
failed tasks automatically, with increasing delays.`
	command := a.changeCommand("restart", "Restart a connector and its tasks", long, func(ctx context.Context, w workers, c rest.Connector) error {
		return a.LogChange(ctx, "restart connector "+c.Name, func() error {
			if err := w.client.Restart(ctx, c.Name, onlyFailed); err != nil {
				return err
			}
			if _, err := deploy.Await(ctx, w.client, []string{c.Name}); err != nil {
				return err
			}
			return a.done(c, "restarted")
		})
	})
	command.Flags().BoolVar(&onlyFailed, "only-failed", false, "restart only failed tasks, and the connector if it has failed")
	return command
}

func (a commands) resetCommand() *cobra.Command {
	var k *app.Consent
	const long = `Stop a connector, delete its committed offsets and return it to its previous state. A source connector
then copies its input again, which duplicates records. A sink reads its topics from the beginning.
The connectors of a mirror are refused; use ops mirror recopy instead.`
	command := a.changeCommand("reset", "Delete a connector's offsets, so that it starts from the beginning", long, func(ctx context.Context, w workers, c rest.Connector) error {
		if err := checkResettable(c.Name); err != nil {
			return err
		}
		offsets, err := w.client.Offsets(ctx, c.Name)
		if err != nil {
			return err
		}
		fmt.Fprintf(a.Console.Out, "reset connector %s: offsets in %s are deleted, and it processes its input again\n", c.Name, phrase.Count(len(offsets), "partition"))
		return a.Change(ctx, k, "delete the offsets of connector "+c.Name, func() error {
			if err := w.reset(ctx, c); err != nil {
				return err
			}
			return a.done(c, "reset")
		})
	})
	k = app.ConsentFlags(command)
	return command
}

// checkResettable refuses a mirror's connectors, whose offsets must be deleted together with the copies.
func checkResettable(name string) error {
	if !connector.IsMirror(name) {
		return nil
	}
	mirror := strings.Split(name, ".")[1]
	return hint.Wrap(fmt.Errorf("connector %s belongs to mirror %s, and resetting a mirror would duplicate the records in its copies", name, mirror),
		"see docs/mirrors.md#repair-a-copy, and then run `ops mirror recopy %s TOPIC`", mirror)
}

// reset deletes the offsets, which requires a stopped connector. It restores the previous state even if that fails.
func (w workers) reset(ctx context.Context, c rest.Connector) error {
	err := w.setState(ctx, c.Name, rest.Stopped)
	if err == nil { // a sink's group cannot be deleted until its consumers have left
		err = rollout.Wait(ctx, timeout.Scaled(ctx, stateTimeout), func(ctx context.Context) error { return w.client.ResetOffsets(ctx, c.Name) }, nil)
	}
	previous := c.State
	if previous != rest.Paused && previous != rest.Stopped {
		previous = rest.Running
	}
	restored := hint.Wrap(w.setState(ctx, c.Name, previous), "the connector may be stopped; start it with `ops connector resume %s`", c.Name)
	return errors.Join(err, restored)
}

func (a commands) deleteCommand() *cobra.Command {
	var k *app.Consent
	const long = `Delete a connector that is not declared. Its offsets and the topics that it wrote are kept. To delete a
declared connector, remove it from the stack file.`
	command := a.changeCommand("delete", "Delete an undeclared connector", long, func(ctx context.Context, w workers, c rest.Connector) error {
		declared, err := connect.ReadDeclarations(ctx, w.client, w.view)
		if err != nil {
			return err
		}
		if declared.Declares(c.Name) {
			return hint.Wrap(fmt.Errorf("connector %s is declared", c.Name), "remove it from connect.connectors or connect.mirrors, and run `ops up`")
		}
		fmt.Fprintf(a.Console.Out, "delete connector %s: its offsets are kept\n", c.Name)
		if text := declared.DeletionWarning(c, w.view.Connectors); text != "" {
			a.Console.Warn(text)
		}
		return a.Change(ctx, k, "delete connector "+c.Name, func() error {
			if err := w.client.Delete(ctx, c.Name); err != nil {
				return err
			}
			return a.done(c, "deleted")
		})
	})
	k = app.ConsentFlags(command)
	return command
}

// setState requests a state, and waits until the connector and its tasks have reached it. Failed tasks
// stay failed.
func (w workers) setState(ctx context.Context, name, state string) error {
	if err := w.client.SetState(ctx, name, state); err != nil {
		return err
	}
	return rollout.Wait(ctx, timeout.Scaled(ctx, stateTimeout), func(ctx context.Context) error {
		v := w.client.View(ctx)
		if v.Err != nil {
			return v.Err
		}
		c, _ := v.Connector(name)
		all := c.Instances()
		if i := slices.IndexFunc(all, func(i rest.Task) bool { return i.State != state && (i.State != rest.Failed || state == rest.Stopped) }); i >= 0 {
			return fmt.Errorf("%s is still %s", all[i].Title(name), all[i].State)
		}
		return nil
	}, nil)
}
