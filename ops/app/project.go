package app

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"

	"weir/infra/stack"
	"weir/ops/drive"
	"weir/ops/exit"
	"weir/provision/remote"
)

// StackOption returns the option by which another command is about the same cluster, or nothing
// where none is needed.
func (a *App) StackOption() string {
	switch {
	case a.Inventory != "":
		return " --inventory " + remote.Quote(a.Inventory)
	case a.Stack == LocalStack && DefaultStack() == LocalStack:
		return ""
	}
	return " --stack " + a.Stack
}

// Relative returns a path relative to the current directory, where that is shorter.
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

// LocalStack is the stack of containers that needs no config.
const LocalStack = "local"

// DefaultStack returns the stack that Pulumi selected, or the only one, or the local one.
func DefaultStack() string {
	p, err := drive.Find(ProjectDir())
	if err != nil { // commands that need a project report this
		return cmp.Or(os.Getenv("PULUMI_STACK"), LocalStack)
	}
	return cmp.Or(SelectedStack(p), p.Only(), LocalStack)
}

// SelectedStack returns the stack that Pulumi selected, or nothing.
func SelectedStack(p drive.Project) string {
	return cmp.Or(os.Getenv("PULUMI_STACK"), p.Selected(os.Getenv("PULUMI_HOME")))
}

// ProjectDir returns the directory from which the project is searched upwards.
func ProjectDir() string { return cmp.Or(os.Getenv("WEIR_ROOT"), ".") }

// Project returns the project that the current directory, or WEIR_ROOT, belongs to.
func (a *App) Project() (drive.Project, error) { return a.projectBy(drive.Find) }

// NewProject is like Project, for commands that write a stack file: they may run in any
// directory.
func (a *App) NewProject() (drive.Project, error) { return a.projectBy(drive.FindOrNew) }

func (a *App) projectBy(find func(dir string) (drive.Project, error)) (drive.Project, error) {
	if a.Inventory != "" {
		return drive.Project{}, exit.Usage(errors.New("this works on a stack, and not on an inventory file: leave --inventory out"))
	}
	p, err := find(ProjectDir())
	if err != nil {
		return p, exit.Usage(err)
	}
	if err := drive.CheckName(a.Stack); err != nil {
		return p, exit.Usage(err)
	}
	return p, nil
}

// CheckOwner returns a [stack.ForeignError] if the containers of a cluster's name belong to another
// project. With an inventory file there is no project, and nothing is checked.
func (a *App) CheckOwner(ctx context.Context, cluster string) error {
	if a.Inventory != "" {
		return nil
	}
	p, err := a.Project()
	if err != nil {
		return err
	}
	return stack.CheckOwner(ctx, p.Root, cluster)
}

// containerState returns a function like [stack.ContainerState], to which the containers of another
// project are not there. It asks once whose they are.
func (a *App) containerState() func(ctx context.Context, cluster, machine string) (string, error) {
	var once sync.Once
	var foreign *stack.ForeignError
	return func(ctx context.Context, cluster, machine string) (string, error) {
		once.Do(func() { errors.As(a.CheckOwner(ctx, cluster), &foreign) })
		if foreign != nil {
			return "missing, as " + foreign.Kind + " " + foreign.Name + " " + foreign.Reason, nil
		}
		return stack.ContainerState(ctx, cluster, machine)
	}
}
