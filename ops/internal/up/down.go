package up

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/containers"
	"weir/ops/internal/app"
	"weir/ops/internal/draft"
	"weir/ops/internal/drive"
	"weir/ops/internal/drive/event"
	"weir/ops/internal/drive/statestore"
	"weir/ops/internal/exit"
	"weir/ops/internal/ui"
	"weir/provision/message/hint"
)

func (a commands) downCommand() *cobra.Command {
	var yes, yesDeleteData, forget bool
	c := &cobra.Command{
		Use:   "down",
		Short: "Remove the cluster, its containers and its state",
		Long: `Remove everything that ops up installed, the containers that it created (including their data), and
the stack's state. The command prompts for confirmation. The stack file is kept.

Data on your own machines is kept unless deleteData was applied earlier. In that case, confirm the
deletion by typing the cluster name or by passing --yes-delete-data, which implies --yes. While the
data is kept, the CA that TLS clients trust also stays in .weir on this host.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			t, err := a.target()
			if err != nil {
				return err
			}
			if err := t.CheckCustomProgram(); err != nil {
				return err
			}
			if !forget && len(t.config.Machines) > 0 {
				if t.Stack, err = app.WithLogins(c.Context(), t.Stack, t.config); err != nil {
					return err
				}
			}
			if run := a.RunInProgress(); run != "" {
				a.Console.Warn(run)
			}
			if err := a.checkContainerOwner(c.Context(), t, forget); err != nil {
				return err
			}
			if err := a.confirm(t, yes, yesDeleteData, forget); err != nil {
				return err
			}
			return a.down(c.Context(), t, forget)
		},
	}
	c.Flags().BoolVarP(&yes, "yes", "y", false, "skip the confirmation prompt")
	c.Flags().BoolVar(&yesDeleteData, "yes-delete-data", false, "skip the confirmation prompt and delete the data of components for which deleteData was applied")
	c.Flags().BoolVar(&forget, "forget", false, "remove only the stack's state, leaving machines and containers unchanged")
	return c
}

// target is a stack to be removed. Its config and state may be missing or corrupt.
type target struct {
	*drive.Stack
	// config is the parsed stack file, if it could be read. cluster is the cluster name from that config,
	// falling back to the stack name.
	config  config.Config
	cluster string
	// containers is true if every machine is a container, so that the stack can be removed without the engine.
	containers bool
	// foreign is true if the cluster's containers belong to another project. This project then has no
	// containers, but may still have a state.
	foreign bool
}

// checkContainerOwner notes whether the containers belong to another project. It fails if their owner is
// unknown and may be this project with its files lost, or if this project only shares the state of the
// containers' owner.
func (a commands) checkContainerOwner(ctx context.Context, t *target, forget bool) error {
	if !t.mayHaveContainers() {
		return nil
	}
	shared := t.SharedBackend()
	if !t.Exists() || forget {
		shared = ""
	}
	foreign := (*containers.ForeignError)(nil)
	if !errors.As(a.CheckOwner(ctx, t.cluster), &foreign) { // an unreachable container engine is reported during the removal
		if shared != "" && t.containersMissing(ctx) {
			return hint.Wrap(fmt.Errorf("nothing was removed: the state in %s is shared, and the stack's containers are not on this host", shared),
				"run `ops down` on the host that has the containers; if they no longer exist, pass --forget to remove only the state")
		}
		return nil
	}
	if foreign.Project == "" {
		return fmt.Errorf("nothing was removed: %w", foreign)
	}
	if shared != "" {
		return hint.Wrap(fmt.Errorf("nothing was removed: the state in %s is shared, and the stack's containers belong to the project in %s", shared, foreign.Project),
			"run `ops down` in that project, or pass --forget to remove only the state")
	}
	t.foreign = true
	a.Console.Note(fmt.Sprintf("%s %s %s and will not be removed", foreign.Kind, foreign.Name, foreign.Reason))
	return nil
}

// containersMissing reports whether the stack declares containers and none of them exists on this host.
func (t *target) containersMissing(ctx context.Context) bool {
	for _, m := range t.config.Machines {
		if !m.Container {
			continue
		}
		if state, err := containers.State(ctx, t.cluster, m.Name); err != nil || state != "missing" {
			return false
		}
	}
	return t.config.ContainerCount() > 0
}

// mayHaveContainers reports whether the stack file declares containers or could not be read.
func (t *target) mayHaveContainers() bool {
	return len(t.config.Machines) == 0 || t.config.ContainerCount() > 0
}

// target loads the stack to remove, tolerating a missing or invalid stack file.
func (a commands) target() (*target, error) {
	p, err := a.Project()
	if err != nil {
		return nil, err
	}
	s, err := a.Engine(p)
	if err != nil {
		return nil, err
	}
	_, containers := draft.Builtin(a.Stack)
	t := &target{Stack: s, cluster: a.Stack, containers: containers}
	if config, err := a.ReadConfig(p); err == nil {
		t.config, t.cluster, t.Stack = config, config.Name, app.WithHostKeys(s, config)
		t.containers = config.ContainerCount() == len(config.Machines)
		return t, a.Unlock(catalog.Inventory(config, p.Root).Machines)
	}
	if existing, made := t.machines(); len(made) > 0 {
		t.containers = len(existing) == 0
	}
	return t, nil
}

// machines returns the stack's existing machines and its containers. It prefers the state, because the stack
// file may list different machines or be lost.
func (t *target) machines() (existing, made []string) {
	saved := t.State()
	all, containers := saved.Machines("Host"), saved.Machines("Machine")
	known := len(all) > 0
	for _, m := range t.config.Machines {
		if m.Container {
			containers[m.Name] = true
		}
		if !known {
			all[m.Name] = true
		}
	}
	maps.DeleteFunc(all, func(name string, _ bool) bool { return containers[name] })
	return slices.Sorted(maps.Keys(all)), slices.Sorted(maps.Keys(containers))
}

// description returns a short description of everything that will be removed.
func (t *target) description() string {
	existing, made := t.machines()
	var all []string
	switch {
	case t.containers && t.foreign:
		return "state only, because it has no containers"
	case t.containers || len(made) > 0:
		all = append(all, "its containers and all their data")
	}
	if len(existing) > 0 {
		all = append(all, "the software installed on "+strings.Join(existing, ", "))
	}
	return cmp.Or(strings.Join(all, ", and "), "all resources in its state")
}

func (a commands) confirm(t *target, yes, yesDeleteData, forget bool) error {
	losingData := t.State().MachinesLosingData()
	if forget { // --forget does not touch any machine
		losingData = nil
	}
	t.DeleteData = !forget // the data is in containers, or its deletion is confirmed below
	if yesDeleteData {
		return nil
	}
	if len(losingData) > 0 {
		return a.confirmData(t, strings.Join(losingData, ", "))
	}
	if yes {
		return nil
	}
	what, option := t.description(), ""
	if forget {
		what, option = "state only; machines and containers are left unchanged", " --forget"
	}
	if !a.Console.Interactive {
		return exit.Usage(hint.Wrap(fmt.Errorf("removing stack %s (%s) requires confirmation, but stdin is not a terminal", t.Name, what),
			"repeat the command in a terminal, or confirm with `ops down --yes%s --stack %s`", option, t.Name))
	}
	question := fmt.Sprintf("Remove stack %s (%s)?", t.Name, what)
	if !forget && len(t.config.Machines) > 0 && t.config.ContainerCount() == 0 {
		question += " The servers will be stopped, but topic data is kept on the machines."
	}
	yes, err := a.Console.Confirm(question)
	if err != nil {
		return err
	}
	if !yes {
		return errors.New("nothing was removed")
	}
	return nil
}

// confirmData makes the user type the cluster's name before any data is deleted.
func (a commands) confirmData(t *target, machines string) error {
	if !a.Console.Interactive {
		return exit.Usage(hint.Wrap(fmt.Errorf("removing stack %s would permanently delete the data on %s because deleteData was applied; --yes does not confirm this", t.Name, machines),
			"to keep the data, first set deleteData to false and run `ops up --stack %s`; to delete it, run `ops down --yes-delete-data --stack %[1]s`", t.Name))
	}
	answer, err := a.Console.Prompt(fmt.Sprintf("Remove stack %s (%s) AND PERMANENTLY DELETE THE DATA on %s? Type the cluster name (%s) to confirm:", t.Name, t.description(), machines, t.cluster))
	if err != nil {
		return err
	}
	if answer != t.cluster {
		return errors.New("nothing was removed")
	}
	return nil
}

// down removes the stack. The run is logged unless the stack was never created.
func (a commands) down(ctx context.Context, t *target, forget bool) error {
	if !t.Exists() {
		return a.remove(ctx, t, forget)
	}
	return a.LogEngineRun(ctx, t.Stack, func(s *drive.Stack) error {
		t.Stack = s
		return a.remove(ctx, t, forget)
	})
}

func (a commands) remove(ctx context.Context, t *target, forget bool) error {
	progress, left := a.Console.NewProgress(), t.State().Leftovers(t.DeleteData)
	t.FollowUp, progress.FollowUp = event.ThisDown, event.ThisDown
	others, declared := t.Project.Declared(t.Name)
	known := declared || t.Exists()
	if !t.foreign || !t.containers || len(left) > 0 {
		if err := a.destroy(ctx, t, progress, forget); err != nil {
			return err
		}
	}
	var swept []string
	var errs []error
	authority := t.Project.CAFile(t.cluster)
	if _, made := t.machines(); forget && (t.containers || len(made) > 0) {
		for _, name := range made {
			left[name] = nil
		}
		errs = append(errs, t.Store.Remove(ctx)) // keep the containers' keys, because the containers remain
	} else {
		if !forget {
			var err error
			if swept, err = a.sweep(ctx, t); err != nil {
				return err
			}
		}
		if t.containers {
			errs = append(errs, os.RemoveAll(authority))
		}
		errs = append(errs, t.Forget(), t.Project.ClearStackDir(t.cluster))
	}
	if !forget && draft.IsGenerated(t.Project, t.Name) {
		errs = append(errs, os.Remove(t.Project.StackFile(t.Name)))
		a.Console.Note("also removed " + app.Relative(t.Project.StackFile(t.Name)) + " because it was never edited; `ops up` will regenerate it")
	}
	if err := errors.Join(append(errs, t.Project.RemoveSharedFiles())...); err != nil {
		return fmt.Errorf("remove the state of stack %s: %w", t.Name, err)
	}
	if !known && len(swept) == 0 {
		none := fmt.Sprintf("stack %s does not exist and has no containers%s", t.Name, others)
		if t.foreign {
			none = fmt.Sprintf("stack %s does not exist in this project%s", t.Name, others)
		}
		if _, ours := draft.Builtin(t.Name); !ours {
			return exit.Usage(errors.New(none))
		}
		_, err := fmt.Fprintln(a.Console.Out, none) // not an error: scripts remove built-in stacks whether or not they exist
		return err
	}
	text := "removed stack " + t.Name
	if len(swept) > 0 {
		text += "; also removed leftovers that were not in the state: " + strings.Join(swept, ", ")
	}
	fmt.Fprintln(a.Console.Out, text)
	a.showRemains(left, forget)
	if _, err := os.Stat(authority); err == nil {
		fmt.Fprintf(a.Console.Out, "kept the cluster's CA in %s for the next deployment; delete it once the data has been deleted\n", app.Relative(authority))
	} else if k := t.config.Kafka; k != nil && k.TLS != nil {
		a.Console.Note("the cluster's CA was removed too; for a new cluster, TLS clients will need the new CA from `ops certificate`")
	}
	return nil
}

// showRemains lists the items left on each machine. Machines with identical items share a line.
func (a commands) showRemains(left map[string][]string, forgotten bool) {
	machines := map[string][]string{}
	for _, m := range slices.Sorted(maps.Keys(left)) {
		what := strings.Join(left[m], ", ")
		if forgotten {
			what = "everything (no machine was changed)"
		}
		machines[what] = append(machines[what], m)
	}
	for _, what := range slices.Sorted(maps.Keys(machines)) {
		fmt.Fprintf(a.Console.Out, "left on %s: %s\n", strings.Join(machines[what], ", "), what)
	}
	if len(left) > 0 && !forgotten {
		fmt.Fprintln(a.Console.Out, "also left on the machines, if present: logs in /var/log/weir and cached software in /var/cache/weir")
	}
}

// destroy removes the stack's resources through the engine. For a container-only stack, a lost or corrupt state
// is not an error, because the containers can be removed directly.
func (a commands) destroy(ctx context.Context, t *target, progress *ui.Progress, forget bool) error {
	if !t.Exists() || forget {
		return nil
	}
	if err := t.Damaged(); err != nil {
		if t.containers {
			a.Console.Warn("cannot read the state; finding the containers by their labels instead")
			return nil
		}
		return hint.Wrap(err, "the state is required to determine what to remove from the machines; %s", t.RestoreHint())
	}
	defer progress.StartHeartbeat("planning the removal")()
	_, err := t.Destroy(ctx, progress.Event)
	if err == nil || !t.containers || drive.IsInterrupted(err) {
		return err
	}
	var locked *statestore.LockedError
	var others *drive.CustomProgramError
	if errors.As(err, &locked) || errors.As(err, &others) {
		return err
	}
	a.Console.Warn(err.Error())
	a.Console.Note("removing the containers directly instead")
	return nil
}

// sweep removes containers that are not in the state. Container engine errors are ignored unless the stack
// declares containers.
func (a commands) sweep(ctx context.Context, t *target) ([]string, error) {
	if t.foreign || !t.mayHaveContainers() {
		return nil, nil
	}
	var swept []string
	err := a.CheckOwner(ctx, t.cluster) // check again, because the prompt may have taken a long time
	if err == nil {
		swept, err = containers.Sweep(ctx, t.cluster)
	}
	if err != nil && t.config.ContainerCount() > 0 {
		return swept, fmt.Errorf("remove the containers of stack %s: %w", t.Name, err)
	}
	return swept, nil
}
