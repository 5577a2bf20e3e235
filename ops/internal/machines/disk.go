package machines

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics"
	"weir/provision/inventory"
	"weir/provision/machine"
	"weir/provision/machine/journal"
	"weir/provision/machine/mount"
	"weir/provision/message/hint"
	"weir/provision/preflight"
	"weir/provision/remote"
	"weir/provision/workstation/runlog"
)

func (a commands) diskCommand() *cobra.Command {
	c := &cobra.Command{Use: "disk", Short: "Free a full disk, balance or empty a broker's log directories, or accept a new mount"}
	return app.Subcommands(c, a.freeCommand(), topics.BalanceDisksCommand(a.App), a.acceptMountCommand())
}

func (a commands) acceptMountCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "accept-mount MACHINE",
		Short: "Confirm that a machine's data directories are meant to be on other mounts",
		Long: `weir records the mount of each data directory, and refuses to start a server if the directory is on
another mount, because its disk may only be missing. This command records the current mounts instead.
It moves no data and restarts nothing. If a directory is now empty, the next ops repair treats its data
as lost.

A new disk at the same mount point needs no confirmation if it has a copy of the data, or if it is
empty and the previous one is detached. The command fails if /etc/fstab or a mount unit declares a
disk for one of the directories that is not mounted, or if ops up would refuse the new file system.`,
		Example:           "  ops disk accept-mount db-3",
		Args:              app.ExactlyOne,
		ValidArgsFunction: a.CompleteMachine,
	}
	consent := app.ConsentFlags(c)
	c.RunE = func(c *cobra.Command, args []string) error { return a.acceptMount(c.Context(), args[0], consent) }
	return c
}

func (a commands) acceptMount(ctx context.Context, name string, consent *app.Consent) error {
	s, err := a.Session(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	m, err := s.Cluster.Machine(name)
	if err != nil {
		return exit.Usage(err)
	}
	moved, err := movedDirs(ctx, s, name)
	if err != nil {
		return err
	}
	if len(moved) == 0 {
		a.Println("no data directory on " + name + " has changed its mount")
		return nil
	}
	if err := a.checkFileSystems(ctx, s.On(name), moved, s.Cluster.Backups...); err != nil {
		return err
	}
	for _, d := range moved {
		change := fmt.Sprintf("%s was on %s, and is now on %s", d.Path, d.Recorded, d.Mount)
		if d.Recorded == d.Mount {
			change = d.Problem()
		}
		a.Println(name + ": " + change)
	}
	if yes, err := a.Confirm(consent, "record the new mounts of "+name+", and give up any data that is only on the previous ones"); !yes {
		return err
	}
	return a.changeMachine(ctx, s, m, func(ctx context.Context, log *runlog.Log) error {
		if err := mount.Record(ctx, s.On(name), moved); err != nil {
			return err
		}
		log.Write(runlog.Entry{Resource: "mounts of " + name, Work: &runlog.Work{Action: machine.Change, Ended: true}})
		a.Println("recorded the mounts of " + name + "\n" + hint.Line("run `ops repair` to start its servers"))
		return nil
	})
}

// movedDirs returns the data directories of a machine that are not on their recorded mounts.
func movedDirs(ctx context.Context, s *opsconn.Session, name string) ([]mount.Directory, error) {
	dirs, err := s.Mounts(ctx, name)
	if err != nil {
		return nil, err
	}
	unmounted := slices.DeleteFunc(slices.Clone(dirs), func(d mount.Directory) bool { return d.Unmounted == "" })
	return slices.DeleteFunc(dirs, func(d mount.Directory) bool { return !d.Moved() }), mount.Refuse(name, unmounted)
}

// checkFileSystems returns an error if the preflight checks of ops up would refuse one of the directories' mounts. Without a
// stack file there are no such checks, so it only warns.
func (a commands) checkFileSystems(ctx context.Context, r remote.Runner, dirs []mount.Directory, backups ...inventory.Backup) error {
	observed, err := machine.Observe(ctx, r, machine.State{Cluster: "any", Component: "any"}) // only for the facts
	if err != nil {
		return err
	}
	var problems []string
	for _, d := range dirs {
		shared := slices.ContainsFunc(backups, func(b inventory.Backup) bool { return b.Machine == r.Machine() && b.To == d.Path })
		if problem := preflight.DataMountProblem(d.Path, d.Holder, observed.Facts.Container, shared); problem != "" {
			problems = append(problems, problem)
		}
	}
	if len(problems) == 0 {
		return nil
	}
	found := "machine " + r.Machine() + ": " + strings.Join(problems, "; ")
	if !a.checksStorage() {
		a.Console.Warn(found)
		return nil
	}
	return hint.Wrap(errors.New("nothing was recorded: "+found), "mount a writable local disk there, or add %s to os.skipChecks", preflight.StorageCheck)
}

// checksStorage reports whether there is a stack file that does not skip the storage check.
func (a commands) checksStorage() bool {
	p, err := a.Project()
	if err != nil {
		return false
	}
	config, err := a.ReadConfig(p)
	return err == nil && !slices.Contains(config.OS.SkipChecks, preflight.StorageCheck)
}

// changeMachine calls do with the machine's lock, and logs the run.
func (a commands) changeMachine(ctx context.Context, s *opsconn.Session, m inventory.Machine, do lockedChange) error {
	return a.changeMachines(ctx, s, []string{m.Name}, do)
}

// lockedChange receives a context that carries the locks.
type lockedChange func(context.Context, *runlog.Log) error

// changeMachines calls do with the locks of several machines, and logs the run.
func (a commands) changeMachines(ctx context.Context, s *opsconn.Session, names []string, do lockedChange) error {
	logs, stack, err := a.RunLogs()
	if err != nil {
		return err
	}
	return a.LogRun(ctx, logs, stack, func(log *runlog.Log) error {
		log.AddSecrets(s.Cluster.Secrets()...)
		return newFleet(a.App).Locked(ctx, hostsOf(s, names), func(ctx context.Context) error {
			for _, name := range names {
				journal.Record(ctx, s.On(name), a.CommandLine())
			}
			return do(ctx, log)
		})
	})
}

// hostsOf returns the hosts of the named machines.
func hostsOf(s *opsconn.Session, names []string) map[string]remote.Host {
	hosts := map[string]remote.Host{}
	for _, m := range s.Cluster.Machines {
		if slices.Contains(names, m.Name) {
			hosts[m.Name] = m.Host
		}
	}
	return hosts
}
