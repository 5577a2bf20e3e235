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

	"weir/infra/stack"
	"weir/ops/app"
	"weir/ops/draft"
	"weir/ops/drive"
	"weir/ops/drive/place"
	"weir/ops/exit"
	"weir/ops/ui"
)

func (a commands) downCommand() *cobra.Command {
	var yes, yesDeleteData, forget bool
	c := &cobra.Command{
		Use:   "down",
		Short: "Remove the cluster, its containers and its state",
		Long: `down removes what up installed, containers that up made with everything in them,
and the stack's state. It asks first. On machines of your own, data stays unless deleteData
was applied before: then it asks for the cluster's name, or takes --yes-delete-data, which
implies --yes. The authority by which clients with TLS know the brokers stays with the data,
in .weir on this computer. The stack's config stays.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			t, err := a.target()
			if err != nil {
				return err
			}
			if err := t.Others(); err != nil {
				return err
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
	c.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask")
	c.Flags().BoolVar(&yesDeleteData, "yes-delete-data", false, "do not ask, and delete the data for which deleteData was applied")
	c.Flags().BoolVar(&forget, "forget", false, "remove the stack's state alone, and leave machines and containers as they are")
	return c
}

// target is a stack to be removed. Its config and state may be missing or corrupt.
type target struct {
	*drive.Stack
	// config is the parsed stack file, if it could be read. cluster is the cluster name from that config,
	// falling back to the stack name.
	config  stack.Config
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
	foreign := (*stack.ForeignError)(nil)
	if !errors.As(a.CheckOwner(ctx, t.cluster), &foreign) { // an unreachable container engine is reported during the removal
		if shared != "" && t.containersMissing(ctx) {
			return fmt.Errorf("nothing was removed: the state at %s is shared, and its containers are not on this computer; "+
				"run bin/ops down on the computer that has them, or, if none has, give up the state alone with --forget", shared)
		}
		return nil
	}
	if foreign.Project == "" {
		return fmt.Errorf("nothing was removed: %w", foreign)
	}
	if shared != "" {
		return fmt.Errorf("nothing was removed: the state at %s is shared, and its containers belong to the project in %s; "+
			"run bin/ops down there, or give up the state alone with --forget", shared, foreign.Project)
	}
	t.foreign = true
	a.Console.Note(fmt.Sprintf("%s %s %s: it stays", foreign.Kind, foreign.Name, foreign.Reason))
	return nil
}

// containersMissing reports whether the stack declares containers and none of them exists on this host.
func (t *target) containersMissing(ctx context.Context) bool {
	for _, m := range t.config.Machines {
		if !m.Container {
			continue
		}
		if state, err := stack.ContainerState(ctx, t.cluster, m.Name); err != nil || state != "missing" {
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
		return t, a.Unlock(config.Inventory(p.Root).Machines)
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
		return "its state, as it has no containers"
	case t.containers || len(made) > 0:
		all = append(all, "its containers with all data in them")
	}
	if len(existing) > 0 {
		all = append(all, "what was installed on "+strings.Join(existing, ", "))
	}
	return cmp.Or(strings.Join(all, ", and "), "everything that its state lists")
}

func (a commands) confirm(t *target, yes, yesDeleteData, forget bool) error {
	losingData := t.State().MachinesLosingData()
	if forget { // --forget does not touch any machine
		losingData = nil
	}
	t.DeleteData = true // the data is in containers, or its deletion is confirmed below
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
		what, option = "its state alone; machines and containers stay as they are", " --forget"
	}
	if !a.Console.Interactive {
		return exit.Usage(fmt.Errorf("down removes stack %s: %s; there is no terminal to confirm on; pass --yes: ops down --yes%s --stack %[1]s", t.Name, what, option))
	}
	question := fmt.Sprintf("Remove stack %s: %s?", t.Name, what)
	if !forget && len(t.config.Machines) > 0 && t.config.ContainerCount() == 0 {
		question += " Its servers stop; topics and their records stay on the machines."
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
		return exit.Usage(fmt.Errorf("deleteData was applied to stack %s: down deletes the data on %s for good, which --yes does not confirm; "+
			"pass --yes-delete-data: ops down --yes-delete-data --stack %[1]s; or set deleteData to false and run: ops up --stack %[1]s", t.Name, machines))
	}
	answer, err := a.Console.Ask(fmt.Sprintf("Remove stack %s, %s, AND DELETE THE DATA on %s for good? Type the cluster's name, %s:", t.Name, t.description(), machines, t.cluster))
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
	progress, left := a.Console.NewProgress(), t.State().Remains(t.DeleteData)
	t.Rest, progress.Rest = drive.ThisDown, drive.ThisDown
	others, declared := t.Project.Declared(t.Name)
	known := declared || t.Exists()
	if !t.foreign || !t.containers || len(left) > 0 {
		if err := a.destroy(ctx, t, progress, forget); err != nil {
			return err
		}
	}
	var swept []string
	var errs []error
	authority := t.Project.AuthorityFile(t.cluster)
	if _, made := t.machines(); forget && (t.containers || len(made) > 0) {
		for _, name := range made {
			left[name] = nil
		}
		errs = append(errs, t.Place.Remove(ctx)) // keep the containers' keys, because the containers remain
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
		a.Console.Note(app.Relative(t.Project.StackFile(t.Name)) + " is removed too: nobody had edited it, and make up writes it again")
	}
	if err := errors.Join(append(errs, t.Project.Tidy())...); err != nil {
		return fmt.Errorf("remove the state of stack %s: %w", t.Name, err)
	}
	if !known && len(swept) == 0 {
		none := fmt.Sprintf("there is no stack %s, and no container of it%s", t.Name, others)
		if t.foreign {
			none = fmt.Sprintf("there is no stack %s in this project%s", t.Name, others)
		}
		if _, ours := draft.Builtin(t.Name); !ours {
			return exit.Usage(errors.New(none))
		}
		_, err := fmt.Fprintln(a.Console.Out, none) // not an error: scripts remove built-in stacks whether or not they exist
		return err
	}
	text := "stack " + t.Name + " is gone"
	if len(swept) > 0 {
		text += "; also removed, as no state listed it: " + strings.Join(swept, ", ")
	}
	fmt.Fprintln(a.Console.Out, text)
	a.showRemains(left, forget)
	if _, err := os.Stat(authority); err == nil {
		fmt.Fprintf(a.Console.Out, "left in %s: the authority by which clients with TLS know the brokers; the next up uses it again; remove it when the data is gone\n", app.Relative(authority))
	} else if k := t.config.Kafka; k != nil && k.TLS != nil {
		a.Console.Note("the authority by which clients with TLS knew the brokers is gone too: those of another cluster need its own (ops certificate)")
	}
	return nil
}

// showRemains lists the items left on each machine. Machines with identical items share a line.
func (a commands) showRemains(left map[string][]string, forgotten bool) {
	machines := map[string][]string{}
	for _, m := range slices.Sorted(maps.Keys(left)) {
		what := strings.Join(left[m], ", ")
		if forgotten {
			what = "everything, as no machine was touched"
		}
		machines[what] = append(machines[what], m)
	}
	for _, what := range slices.Sorted(maps.Keys(machines)) {
		fmt.Fprintf(a.Console.Out, "left on %s: %s\n", strings.Join(machines[what], ", "), what)
	}
	if len(left) > 0 && !forgotten {
		fmt.Fprintln(a.Console.Out, "left there too, where there are any: logs in /var/log/weir, and software for the next cluster in /var/cache/weir")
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
			a.Console.Warn("the state cannot be read; the containers are found by their labels instead")
			return nil
		}
		return fmt.Errorf("%w; without it, ops does not know what to remove from the machines; %s", err, t.RestoreHint())
	}
	defer progress.Beat("checking what is to be removed")()
	_, err := t.Destroy(ctx, progress.Event)
	if err == nil || !t.containers || drive.IsInterrupted(err) {
		return err
	}
	var locked *place.LockedError
	var others *drive.OthersError
	if errors.As(err, &locked) || errors.As(err, &others) {
		return err
	}
	a.Console.Warn(err.Error())
	a.Console.Note("removing the containers as they are")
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
		swept, err = stack.Sweep(ctx, t.cluster)
	}
	if err != nil && t.config.ContainerCount() > 0 {
		return swept, fmt.Errorf("remove the containers of stack %s: %w", t.Name, err)
	}
	return swept, nil
}
