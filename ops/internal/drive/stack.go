package drive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/provider"
	"weir/ops/internal/drive/cli"
	"weir/ops/internal/drive/event"
	"weir/ops/internal/drive/state"
	"weir/ops/internal/drive/statestore"
	"weir/provision/workstation/secretref"
)

// Options holds the provider's settings for a run.
type Options = provider.Options

// Stack is a handle on one stack of a project.
type Stack struct {
	Project Project
	Name    string
	// DeleteData indicates that the user confirmed deleting the data of resources with deleteData applied. If
	// it is false, data is always kept.
	DeleteData bool
	// AllowRevert is true if the operator confirmed that an outdated stack file may undo later changes.
	AllowRevert bool
	// FollowUp describes which command will complete or clean up an earlier unfinished run.
	FollowUp event.FollowUp
	// ReadOnly makes Plan read-only: it neither waits for a run in progress nor modifies that run's state.
	ReadOnly bool
	// Options are passed to the provider.
	Options Options
	// Resolver reads the stack's secret references.
	Resolver *secretref.Resolver

	// Store is the backend that stores the stack's state.
	Store statestore.Store
	// Operate, if set, replaces the Pulumi engine.
	Operate Operate

	program pulumi.RunFunc
	notify  func(string)
	cli     *cli.CLI
	// planned is the content of the state file at the last Plan. It is nil before a Plan and after an Up.
	planned *[]byte
	// generatedKeys is shared by all copies of the handle; see [engine.Keys].
	generatedKeys *sync.Map
}

// With returns a copy of the stack with the given changes applied to its options.
func (s *Stack) With(change ...func(*Options)) *Stack {
	with := *s
	for _, c := range change {
		c(&with.Options)
	}
	return &with
}

// New returns a handle on a stack, without changing anything. notify receives single-line messages for the user
// that are not engine events. With a remote backend, New downloads a copy of the state, which takes a second or
// two.
func New(p Project, name string, program pulumi.RunFunc, notify func(string)) (*Stack, error) {
	s, err := known(p, name, program, notify)
	if err != nil {
		return nil, err
	}
	if err := s.Store.Fetch(context.Background()); err != nil {
		return s, err
	}
	if !s.Store.OnlyCLI() && !p.HasOwnProgram() {
		return s, nil // the embedded engine tries both passphrases, but the CLI accepts only one
	}
	p.Environment.override = p.overridingPassphrase(name)
	if p.Environment.override == "" {
		return s, nil
	}
	return known(p, name, program, notify)
}

// Known is like New, but uses the last downloaded copy of the state.
func Known(p Project, name string) (*Stack, error) { return known(p, name, nil, func(string) {}) }

func known(p Project, name string, program pulumi.RunFunc, notify func(string)) (*Stack, error) {
	if err := CheckName(name); err != nil {
		return nil, err
	}
	if dir := p.dirAt(p.sharedURL(name)); dir != "" && !p.hasLocalState(name) {
		if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
			named := p.file()
			if p.backend() == "" {
				named = "PULUMI_BACKEND_URL"
			}
			return nil, fmt.Errorf("state directory %s (set in %s) does not exist; check that it is mounted, or create it if this is a new backend", dir, named)
		}
	}
	url := p.BackendURL(name)
	return &Stack{
		Project: p, Name: name, program: program, notify: notify, Store: p.storeAt(url, name, notify), cli: p.cli(url, notify),
		planned: new([]byte), generatedKeys: new(sync.Map), Resolver: new(secretref.Resolver),
	}, nil
}

// Exists reports whether the stack has a state file, even a corrupt one.
func (s *Stack) Exists() bool {
	_, err := os.Stat(s.Store.StateFile())
	return err == nil
}

// State returns the stack's state, like [Project.State].
func (s *Stack) State() state.State {
	known, _ := state.Read(s.Store.StateFile())
	return known
}

// state returns the raw contents of the stack's state file.
func (s *Stack) state() []byte {
	text, _ := os.ReadFile(s.Store.StateFile()) // the engine reports an unreadable state
	return text
}

// open prepares the stack for an operation. It creates the state if needed, waits for other runs, and clears
// the pending operations of a killed run. It returns the salt for new secrets. If changes is true, other runs
// are locked out until release is called.
func (s *Stack) open(ctx context.Context, changes bool) (salt string, release func(), err error) {
	release = func() {}
	if err := cmp.Or(s.checkKeys(), s.checkNotMoved(), s.checkNotCompressed()); err != nil {
		return "", release, err
	}
	if err := s.Project.Prepare(); err != nil {
		return "", release, err
	}
	readOnly := s.ReadOnly && s.Store.Busy()
	switch {
	case readOnly, s.Store.OnlyCLI(): // no lock: the plan is read-only, or the CLI takes the lock itself
	case s.Project.usesExternalSecrets(s.Name), s.Options.Repair.OfProgram(), !changes && !s.killed():
		err = s.Store.Wait(ctx)
	default:
		release, err = s.Store.Lock(ctx)
	}
	if err != nil {
		return "", release, err
	}
	if salt, err = s.ensureSalt(ctx, readOnly || s.Options.Repair.OfProgram()); err == nil {
		err = s.begin(ctx)
	}
	if err == nil && !readOnly {
		err = s.clearPending(ctx)
	}
	if err != nil {
		release()
	}
	return salt, release, err
}

// begin initializes the state of a new stack.
func (s *Stack) begin(ctx context.Context) error {
	if s.Exists() {
		return nil
	}
	if err := s.pinBackend(); err != nil {
		return err
	}
	return s.Store.Begin(ctx)
}

// killed reports whether an earlier run left pending operations in the state.
func (s *Stack) killed() bool { return len(s.State().Pending) > 0 }

// clearPending resolves the pending operations left by a killed run.
func (s *Stack) clearPending(ctx context.Context) error {
	if !s.killed() {
		return nil
	}
	ended, err := s.Store.Edit(ctx, state.EndPending)
	if ended {
		s.notify("an earlier run was killed before it finished; " + s.FollowUp.String())
		err = s.Store.Fetch(ctx) // refresh the local copy, or the plan would appear outdated
	}
	return err
}

// needsCLI reports whether operations must run through the Pulumi CLI instead of the in-process engine. This is
// the case with a remote backend or an external secrets provider.
func (s *Stack) needsCLI() bool { return s.Store.OnlyCLI() || s.Project.usesExternalSecrets(s.Name) }

// ErrNoStack indicates that the stack was never created, or has been removed.
var ErrNoStack = errors.New("does not exist")
