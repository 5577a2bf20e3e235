package app

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"

	"weir/infra/stack/containers"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/provision/message/hint"
	"weir/provision/remote"
)

// StackOption returns the flag that makes another ops command act on the same cluster, or "" if no flag is
// needed.
func (a *App) StackOption() string {
	switch {
	case a.IsClient():
		return a.Client.option()
	case a.Inventory != "":
		return " --inventory " + remote.Quote(a.Inventory)
	case a.Stack == LocalStack && DefaultStack() == LocalStack:
		return ""
	}
	return " --stack " + a.Stack
}

// Relative returns path relative to the current directory, if that is shorter.
func Relative(path string) string {
	here, err := filepath.Abs(".")
	if err != nil {
		return path
	}
	if rel, err := filepath.Rel(here, path); err == nil && len(rel) < len(path) {
		return rel
	}
	return path
}

// LocalStack is the name of the built-in container stack, which needs no config.
const LocalStack = "local"

// DefaultStack returns the stack selected in Pulumi, falling back to the project's only stack and then to the
// local stack.
func DefaultStack() string {
	p, err := drive.Find(ProjectDir())
	if err != nil { // commands that need a project report the error
		return cmp.Or(os.Getenv("PULUMI_STACK"), LocalStack)
	}
	return cmp.Or(SelectedStack(p), p.OnlyStack(), LocalStack)
}

// SelectedStack returns the stack selected in Pulumi, or "".
func SelectedStack(p drive.Project) string {
	return cmp.Or(os.Getenv("PULUMI_STACK"), p.Selected(os.Getenv("PULUMI_HOME")))
}

// ProjectDir returns the directory in which the upward search for the project starts.
func ProjectDir() string { return cmp.Or(os.Getenv("WEIR_ROOT"), ".") }

// Project returns the project that contains WEIR_ROOT or the current directory.
func (a *App) Project() (drive.Project, error) { return a.projectBy(drive.Find) }

// NewProject is like Project, but for commands that create a stack file, which can run in any directory.
func (a *App) NewProject() (drive.Project, error) { return a.projectBy(drive.FindOrNew) }

func (a *App) projectBy(find func(dir string) (drive.Project, error)) (drive.Project, error) {
	if a.Inventory != "" {
		return drive.Project{}, exit.Usage(errors.New("this command requires a stack and does not support --inventory"))
	}
	if a.IsClient() {
		return drive.Project{}, exit.Usage(errors.New("this command requires the stack, and does not support --client-config or --bootstrap-server"))
	}
	p, err := find(cmp.Or(a.Dir, ProjectDir()))
	if a.AcceptsClient {
		err = hint.Wrap(err, "to connect with an application's credentials instead, pass --client-config (docs/applications.md)")
	}
	if err != nil {
		return p, exit.Usage(err)
	}
	if err := drive.CheckName(a.Stack); err != nil {
		return p, exit.Usage(err)
	}
	p.Cluster, p.Substitute = a.ClusterName, a.substitute
	p.Notify = a.Console.Note
	return p, nil
}

// SelectsClusterResource reports whether the selected cluster is a Cluster resource of a Pulumi program.
func (a *App) SelectsClusterResource() bool {
	p, err := a.Project()
	return err == nil && errors.As(p.CheckStackFileCluster(a.Stack), new(*drive.ComponentError))
}

// HasOwnProgram reports whether the project runs another Pulumi program than weir's.
func (a *App) HasOwnProgram() bool {
	p, err := a.Project()
	return err == nil && p.HasOwnProgram()
}

// ManagedByProgram reports whether only the Pulumi CLI can update the selected cluster, because the stack has resources that
// its stack file does not declare.
func (a *App) ManagedByProgram() bool {
	p, err := a.Project()
	if err != nil {
		return false
	}
	s, err := drive.Known(p, a.Stack)
	return err == nil && errors.As(s.CheckCustomProgram(), new(*drive.CustomProgramError))
}

// Target returns the selected cluster as the stack's state names it.
func (a *App) Target() hint.Target {
	t := hint.Target{Stack: a.Stack}
	if p, err := a.Project(); err == nil {
		t.Cluster = p.State(a.Stack).ClusterName()
	}
	return t
}

// CheckOwner returns a [containers.ForeignError] if the named cluster's containers belong to another project. It
// does nothing when an inventory file is used, because there is no project.
func (a *App) CheckOwner(ctx context.Context, cluster string) error {
	if a.Inventory != "" {
		return nil
	}
	p, err := a.Project()
	if err != nil {
		return err
	}
	return containers.CheckOwner(ctx, p.Root, cluster)
}

// containerState returns a function like [containers.State] that reports another project's containers as
// missing. It checks ownership only once.
func (a *App) containerState() func(ctx context.Context, cluster, machine string) (string, error) {
	var once sync.Once
	var foreign *containers.ForeignError
	return func(ctx context.Context, cluster, machine string) (string, error) {
		once.Do(func() { errors.As(a.CheckOwner(ctx, cluster), &foreign) })
		if foreign != nil {
			return "missing (" + foreign.Kind + " " + foreign.Name + " " + foreign.Reason + ")", nil
		}
		return containers.State(ctx, cluster, machine)
	}
}
