package app

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack"
	"weir/ops/drive"
	"weir/ops/exit"
	"weir/provision/remote"
	"weir/provision/timeout"
)

// Opened is a stack with its config, which was checked.
type Opened struct {
	*drive.Stack
	Config stack.Config
}

// Using returns the same config with another handle on the stack.
func (s *Opened) Using(stack *drive.Stack) *Opened { return &Opened{stack, s.Config} }

// Open reads and checks the stack's config, and asks for passphrases.
func (a *App) Open() (*Opened, error) {
	p, err := a.Project()
	if err != nil {
		return nil, err
	}
	s, err := a.Engine(p) // which copies a shared state: jobs keep the ports that they have there
	if err != nil {
		return nil, err
	}
	config, err := a.ReadConfig(p)
	if err != nil {
		return nil, err
	}
	if err := a.Unlock(config.Inventory(p.Root).Machines); err != nil {
		return nil, err
	}
	return &Opened{WithHostKeys(s, config), config}, nil
}

// WithHostKeys returns the stack with the ways in which the stack file has machines logged in to now.
func WithHostKeys(s *drive.Stack, config stack.Config) *drive.Stack {
	if config.Secrets.SSHPrivateKey.Set() && config.SSH.PrivateKeyFile == "" {
		ctx, cancel := context.WithTimeout(context.Background(), secretTimeout)
		defer cancel()
		if opened, err := WithSecrets(ctx, s, config); err == nil { // else whoever needs the key says so
			config = opened
		}
	}
	var hosts []remote.Host
	for _, m := range config.Inventory(s.Project.Root).Machines {
		if !m.Host.Container {
			hosts = append(hosts, m.Host)
		}
	}
	return s.With(func(o *drive.Options) { o.Pinned = hosts })
}

// secretTimeout limits the wait for a secret key: the passphrase takes a second, a cloud's key some more.
const secretTimeout = 20 * time.Second

// Engine returns the stack for Pulumi's engine.
func (a *App) Engine(p drive.Project) (*drive.Stack, error) {
	s, err := drive.New(p, a.Stack, asPlanned(stack.ProgramWithState(p.Root, p.StateFile(a.Stack), a.Without), filepath.Base(p.StackFile(a.Stack))), a.Console.Note)
	if err != nil {
		return nil, err
	}
	slow, err := timeout.Parse(a.Slow)
	return s.With(func(o *drive.Options) { o.Slow = slow }), err
}

// asPlanned returns a program that fails where the stack file was edited between the plan and the
// change: the engine reads the file again for each.
func asPlanned(program pulumi.RunFunc, file string) pulumi.RunFunc {
	var planned atomic.Pointer[string]
	return func(ctx *pulumi.Context) error {
		config, _ := ctx.GetConfig("weir:cluster")
		if ctx.DryRun() {
			planned.Store(&config)
		} else if was := planned.Load(); was != nil && *was != config {
			return fmt.Errorf("%s was edited since the plan was made: nothing more is changed; run bin/ops up again", file)
		}
		return program(ctx)
	}
}

// ReadConfig reads and checks the stack's config.
func (a *App) ReadConfig(p drive.Project) (stack.Config, error) {
	file := p.StackFile(a.Stack)
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		others, _ := p.Declared(a.Stack)
		return stack.Config{}, exit.Usage(fmt.Errorf("stack %s has no config %s%s; %s", a.Stack, file, others, p.WriteFile(a.Stack)))
	}
	if err != nil {
		return stack.Config{}, err
	}
	config, err := ParseConfig(p, a.Stack, text)
	if err == nil && len(a.Without) > 0 {
		config, err = config.Without(source(p, a.Stack), text, a.Without)
	}
	if err != nil {
		return config, exit.Usage(fmt.Errorf("%s: %w", file, err))
	}
	return config, nil
}

// ParseConfig reads the config of a stack from the text of its file.
func ParseConfig(p drive.Project, name string, text []byte) (stack.Config, error) {
	return stack.ParseFile(source(p, name), text)
}

// ParseUnpinned is ParseConfig for a file in which host keys may be missing.
func ParseUnpinned(p drive.Project, name string, text []byte) (stack.Config, error) {
	src := source(p, name)
	src.Unpinned = true
	return stack.ParseFile(src, text)
}

// readUnpinned reads the stack's config, in which host keys may be missing.
func (a *App) readUnpinned(p drive.Project) (config stack.Config, err error) {
	text, err := os.ReadFile(p.StackFile(a.Stack))
	if err != nil {
		return config, err
	}
	return ParseUnpinned(p, a.Stack, text)
}

// Unconfirmed returns the machines whose host keys nobody has confirmed yet. It returns none where the config
// cannot be read: [App.ReadConfig] says why.
func (a *App) Unconfirmed(p drive.Project) (all []remote.Host) {
	config, err := a.readUnpinned(p)
	if err != nil {
		return nil
	}
	for _, m := range config.Machines {
		if h := config.Host(p.Root, m); !m.Container && !slices.Contains(a.Without, m.Name) && !h.KeyKnown() {
			all = append(all, h)
		}
	}
	return all
}

func source(p drive.Project, name string) stack.Source {
	home, _ := os.UserHomeDir() // without one, a path with ~ is a problem of its own
	return stack.Source{Stack: name, Root: p.Root, Home: home, Exists: stack.Readable, JobPorts: stack.PortsIn(p.StateFile(name))}
}

// Review prints warnings about a stack's config, and fails where a job's program refuses its flags, or
// where the containers belong to another project.
func (a *App) Review(ctx context.Context, s *Opened) error {
	if s.Config.ContainerCount() > 0 {
		if foreign := (*stack.ForeignError)(nil); errors.As(a.CheckOwner(ctx, s.Config.Name), &foreign) {
			return exit.Usage(foreign) // where no engine answers, up says so
		}
	}
	file := s.Project.StackFile(s.Name)
	a.WarnOfConfig(s.Config, file)
	text, _ := os.ReadFile(file) // without it, no line is named
	if err := stack.Located(text, s.Config.CheckJobs(ctx, s.Project.Root)).Err(); err != nil {
		return exit.Usage(fmt.Errorf("%s: %w", file, err))
	}
	return nil
}

// WarnOfConfig prints warnings about a config, with their lines in the stack file.
func (a *App) WarnOfConfig(config stack.Config, file string) {
	text, _ := os.ReadFile(file) // without it, no line is named
	for _, w := range stack.Located(text, config.Warnings()) {
		a.Console.Warn(w.String())
	}
}

// WithSecrets returns the config with decrypted secrets: keep it out of logs.
func WithSecrets(ctx context.Context, s *drive.Stack, config stack.Config) (stack.Config, error) {
	if config.Secrets == (stack.Secrets{}) {
		return config, nil
	}
	values, err := s.Secrets(ctx)
	if err != nil {
		return config, err
	}
	for key, value := range values {
		config.Secrets.Put(key, stack.NewSecret(value))
	}
	return config, nil
}

// OwnMachines reports whether the stack has machines that weir did not create.
func (s *Opened) HasExistingMachines() bool {
	return s.Config.ContainerCount() < len(s.Config.Machines)
}
