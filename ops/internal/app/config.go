package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack"
	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/containers"
	"weir/infra/stack/parse"
	"weir/infra/stack/stackfile"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/ops/internal/topics/traffic"
	"weir/provision/message/hint"
	"weir/provision/problem"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

// OpenedStack is a stack together with its validated config.
type OpenedStack struct {
	*drive.Stack
	Config config.Config
}

// Using returns a copy of s with the same config and a different stack handle.
func (s *OpenedStack) Using(stack *drive.Stack) *OpenedStack { return &OpenedStack{stack, s.Config} }

// Open reads and validates the stack's config, resolves its SSH secrets, and prompts for any key passphrases.
func (a *App) Open(ctx context.Context) (*OpenedStack, error) {
	p, err := a.Project()
	if err != nil {
		return nil, err
	}
	s, err := a.Engine(p) // fetches a remote state first, so that jobs keep the ports recorded in it
	if err != nil {
		return nil, err
	}
	config, err := Interruptible(ctx, func() (config.Config, error) { return a.ReadConfig(p) })
	if err != nil {
		return nil, err
	}
	if s, err = WithLogins(ctx, s, config); err != nil {
		return nil, err
	}
	if err := a.Unlock(catalog.Inventory(config, p.Root).Machines); err != nil {
		return nil, err
	}
	return &OpenedStack{s, config}, nil
}

// Engine returns a handle for running Pulumi operations on the stack.
func (a *App) Engine(p drive.Project) (*drive.Stack, error) {
	s, err := drive.New(p, a.Stack, asPlanned(stack.ProgramWithState(p.Root, p.StateFile(a.Stack), a.ExcludedMachines), filepath.Base(p.StackFile(a.Stack))), a.Console.Note)
	if err != nil {
		return nil, err
	}
	s.Resolver, s.Operate = cmp.Or(a.Resolver, s.Resolver), a.Operate
	slow, err := timeout.Parse(a.TimeoutFactor)
	return s.With(func(o *drive.Options) {
		o.TimeoutFactor = slow
		o.Sampler = traffic.Measure
		o.Network = a.Network
	}), err
}

// asPlanned wraps program so that it fails if the stack file was edited between the plan and the update. The
// engine rereads the file for each operation.
func asPlanned(program pulumi.RunFunc, file string) pulumi.RunFunc {
	var planned atomic.Pointer[string]
	return func(ctx *pulumi.Context) error {
		config, _ := ctx.GetConfig("weir:cluster")
		if ctx.DryRun() {
			planned.Store(&config)
		} else if was := planned.Load(); was != nil && *was != config {
			return fmt.Errorf("%s or an included file was edited after the plan was computed, so no further changes were made; rerun `ops up`", file)
		}
		return program(ctx)
	}
}

// ReadConfig reads and validates the stack's config.
func (a *App) ReadConfig(p drive.Project) (config.Config, error) {
	if err := p.CheckStackFileCluster(a.Stack); err != nil {
		return config.Config{}, exit.Usage(err)
	}
	file := p.StackFile(a.Stack)
	text, err := p.ReadStackFile(a.Stack)
	if errors.Is(err, fs.ErrNotExist) {
		others, _ := p.Declared(a.Stack)
		return config.Config{}, exit.Usage(hint.Wrap(fmt.Errorf("stack %s has no stack file (%s)%s", a.Stack, file, others), "%s", p.WriteFile(a.Stack)))
	}
	if _, tooLarge := errors.AsType[*problem.Error](err); tooLarge {
		return config.Config{}, exit.Usage(fmt.Errorf("%s: %w", file, err))
	}
	if err != nil {
		return config.Config{}, err
	}
	if err := p.CheckDeclaresCluster(a.Stack, text); err != nil {
		return config.Config{}, exit.Usage(err)
	}
	config, err := ParseConfig(p, a.Stack, text)
	if err == nil && len(a.ExcludedMachines) > 0 {
		config, err = parse.Without(config, source(p, a.Stack), text, a.ExcludedMachines)
	}
	if err != nil {
		return config, exit.Usage(fmt.Errorf("%s: %w", file, err))
	}
	return config, nil
}

// DeclaredConfig is like ReadConfig, but returns the last applied config if the cluster is a Cluster resource.
func (a *App) DeclaredConfig(ctx context.Context, p drive.Project) (config.Config, error) {
	if !p.HasOwnProgram() && !a.SelectsClusterResource() {
		return a.ReadConfig(p)
	}
	s, err := a.Engine(p) // fetches a remote state
	if err != nil {
		return config.Config{}, err
	}
	if !a.SelectsClusterResource() {
		return a.ReadConfig(p)
	}
	src := source(p, a.Stack)
	src.Exists = nil // the inputs may name the key files of the host that applied them
	return s.ComponentConfig(ctx, src)
}

// ConfigWithoutKeys is like DeclaredConfig, but also succeeds on a host without the SSH key or the host keys.
func (a *App) ConfigWithoutKeys(ctx context.Context, p drive.Project) (config.Config, error) {
	config, declaredErr := a.DeclaredConfig(ctx, p)
	if declaredErr == nil || a.SelectsClusterResource() {
		return config, declaredErr
	}
	text, err := p.ReadStackFile(a.Stack)
	if err != nil {
		return config, declaredErr
	}
	src := source(p, a.Stack)
	src.Exists = nil
	src.Unpinned = true
	config, err = parse.File(src, text)
	if err != nil {
		return config, declaredErr
	}
	return config, nil
}

// ParseConfig parses the contents of a stack file.
func ParseConfig(p drive.Project, name string, text []byte) (config.Config, error) {
	return parse.File(source(p, name), text)
}

// ParseUnpinned is like ParseConfig, but allows missing host keys.
func ParseUnpinned(p drive.Project, name string, text []byte) (config.Config, error) {
	src := source(p, name)
	src.Unpinned = true
	return parse.File(src, text)
}

// readUnpinned is like ReadConfig, but allows missing host keys.
func (a *App) readUnpinned(p drive.Project) (config config.Config, err error) {
	if err := p.CheckStackFileCluster(a.Stack); err != nil {
		return config, err
	}
	text, err := p.ReadStackFile(a.Stack)
	if err != nil {
		return config, err
	}
	return ParseUnpinned(p, a.Stack, text)
}

// Unconfirmed returns the machines whose host keys have not been confirmed yet, with the credentials for their jump
// hosts. It returns nil if the config is invalid; [App.ReadConfig] reports the error.
func (a *App) Unconfirmed(ctx context.Context, p drive.Project) ([]remote.Host, error) {
	config, err := Interruptible(ctx, func() (config.Config, error) { return a.readUnpinned(p) })
	if err != nil {
		return nil, nil
	}
	unconfirmed := func() (all []remote.Host) {
		for _, m := range config.Machines {
			if h := config.Host(p.Root, m); !m.Container && !slices.Contains(a.ExcludedMachines, m.Name) && !h.KeyKnown() {
				all = append(all, h)
			}
		}
		return all
	}
	if all := unconfirmed(); !slices.ContainsFunc(all, func(h remote.Host) bool { return h.Jump != nil }) {
		return all, nil
	}
	s, err := a.Engine(p)
	if err == nil {
		config, err = WithSecrets(ctx, s, config)
	}
	if err != nil {
		return nil, err
	}
	return unconfirmed(), a.Unlock(catalog.Inventory(config, p.Root).Machines)
}

func source(p drive.Project, name string) config.Source {
	home, _ := os.UserHomeDir() // if there is no home directory, parsing reports any path that uses ~
	return config.Source{
		Stack: name, Root: p.Root, Home: home, Exists: config.Readable,
		JobPorts: catalog.Jobs().PortsIn(p.StateFile(name)),
	}
}

// Review prints the warnings for a stack's config. It fails if a job rejects its flags, if the containers
// belong to another project, or if a secret reference cannot be resolved.
func (a *App) Review(ctx context.Context, s *OpenedStack) error {
	if s.Config.ContainerCount() > 0 {
		if foreign := (*containers.ForeignError)(nil); errors.As(a.CheckOwner(ctx, s.Config.Name), &foreign) {
			return exit.Usage(foreign) // ops up reports an unreachable container engine later
		}
	}
	file := s.Project.StackFile(s.Name)
	if file != a.substitute.File { // the user cannot edit a substitute
		a.WarnOfConfig(s.Config, file)
	}
	text, _ := os.ReadFile(file) // best effort; only needed for line numbers
	if err := stackfile.Located(text, catalog.CheckJobs(ctx, s.Config, s.Project.Root)).Err(); err != nil {
		return exit.Usage(fmt.Errorf("%s: %w", file, err))
	}
	return s.Resolve(ctx, catalog.UsedSecrets(s.Config))
}

// RefuseUnsafe fails if the stack file has a setting that may be deployed, but must not be applied.
func (a *App) RefuseUnsafe(s *OpenedStack) error {
	file := s.Project.StackFile(s.Name)
	text, _ := os.ReadFile(file) // best effort; only needed for line numbers
	if err := stackfile.Located(text, catalog.Unsafe(s.Config)).Err(); err != nil {
		return exit.Usage(fmt.Errorf("%s: %w", Relative(file), err))
	}
	return nil
}

// WarnOfConfig prints a config's warnings with their line numbers in the stack file.
func (a *App) WarnOfConfig(config config.Config, file string) {
	text, _ := os.ReadFile(file) // best effort; only needed for line numbers
	for _, w := range stackfile.Located(text, catalog.Warnings(config)) {
		a.Console.Warn(w.String())
	}
}

// HasExistingMachines reports whether the stack has machines that weir did not create.
func (s *OpenedStack) HasExistingMachines() bool {
	return s.Config.ContainerCount() < len(s.Config.Machines)
}
