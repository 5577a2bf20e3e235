package drive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/provider"
	"weir/ops/drive/cli"
	"weir/ops/drive/place"
	"weir/ops/drive/state"
)

// Options holds the settings of a run for the provider.
type Options = provider.Options

// Stack is one stack of the project.
type Stack struct {
	Project Project
	Name    string
	// DeleteData says that somebody confirmed that data may go, where deleteData
	// was applied; else it stays whatever was applied.
	DeleteData bool
	// AllowRevert is true if the operator confirmed that an outdated stack file may undo later changes.
	AllowRevert bool
	// Rest says which command completes or removes what an earlier run left unfinished.
	Rest Rest
	// Onlooking has a Plan neither wait for a run that changes the stack nor touch its state.
	Onlooking bool
	// Options are for the provider.
	Options Options

	// Place keeps the stack's state.
	Place place.Place

	program pulumi.RunFunc
	notify  func(string)
	cli     *cli.CLI
	// planned is the state file that the last Plan was made from; nil before a Plan and after an Up.
	planned *[]byte
}

// With returns the stack with other options.
func (s *Stack) With(change ...func(*Options)) *Stack {
	with := *s
	for _, c := range change {
		c(&with.Options)
	}
	return &with
}

// Rest says which command completes or removes what an earlier run left unfinished. The zero
// value means NextUp.
type Rest string

// The commands that do so. A run that only looks leaves it to the next up.
const (
	NextUp   Rest = "the next up resumes it"
	ThisUp   Rest = "this up resumes it"
	ThisDown Rest = "this down removes what it had begun"
)

func (r Rest) String() string { return string(cmp.Or(r, NextUp)) }

// New prepares to drive a stack, without changing anything. It calls say with messages for a
// person that are not events of the engine, a line each. A state that only Pulumi reads is copied, which
// takes a second or two.
func New(p Project, name string, program pulumi.RunFunc, notify func(string)) (*Stack, error) {
	s, err := known(p, name, program, notify)
	if err != nil {
		return nil, err
	}
	return s, s.Place.Fetch(context.Background())
}

// Known is like New, for a question that the last copy of the state answers.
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
			return nil, fmt.Errorf("%s, in which %s has the project's states kept, does not exist: is it mounted? Make it where no state was kept yet", dir, named)
		}
	}
	url := p.BackendURL(name)
	return &Stack{Project: p, Name: name, program: program, notify: notify, Place: p.placeAt(url, name, notify), cli: p.cli(url, notify), planned: new([]byte)}, nil
}

// Exists says whether the stack has a state, sound or not.
func (s *Stack) Exists() bool {
	_, err := os.Stat(s.Place.StateFile())
	return err == nil
}

// State returns what the stack's state holds, as [Project.State] does.
func (s *Stack) State() state.State {
	known, _ := state.Read(s.Place.StateFile())
	return known
}

// state returns the content of the stack's state file.
func (s *Stack) state() []byte {
	text, _ := os.ReadFile(s.Place.StateFile()) // the engine says what is wrong with it
	return text
}

// open makes the stack ready for an operation: its state exists, no other run works on it, and
// unfinished operations of an earlier run are cleared. It returns the salt for new secrets. Where the stack is to be
// changed, other runs wait for its release.
func (s *Stack) open(ctx context.Context, changes bool) (salt string, release func(), err error) {
	release = func() {}
	if err := cmp.Or(s.checkKeys(), s.checkNotMoved(), s.checkNotCompressed()); err != nil {
		return "", release, err
	}
	if err := s.Project.Prepare(); err != nil {
		return "", release, err
	}
	readOnly := s.Onlooking && s.Place.Busy()
	switch {
	case readOnly, s.Place.OnlyCLI(): // which takes the lock itself
	case s.Project.usesExternalSecrets(s.Name), !changes && !s.killed():
		err = s.Place.Wait(ctx)
	default:
		release, err = s.Place.Lock(ctx)
	}
	if err != nil {
		return "", release, err
	}
	if salt, err = s.ensureSalt(ctx, readOnly); err == nil {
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

// begin makes a stack that has nothing yet.
func (s *Stack) begin(ctx context.Context) error {
	if s.Exists() {
		return nil
	}
	if err := s.pinBackend(); err != nil {
		return err
	}
	return s.Place.Begin(ctx)
}

// killed says that an earlier run left operations as pending.
func (s *Stack) killed() bool { return len(s.State().Pending) > 0 }

// forgetPending ends the operations that a killed run left as pending.
func (s *Stack) clearPending(ctx context.Context) error {
	if !s.killed() {
		return nil
	}
	ended, err := s.Place.Edit(ctx, state.EndPending)
	if ended {
		s.notify("an earlier run was killed before it had finished; " + s.Rest.String())
		err = s.Place.Fetch(ctx) // or the plan would count as outdated
	}
	return err
}

// byCLI says that Pulumi's CLI works on the stack, and not the engine in this process: its state is where only the CLI
// reads it, or its secrets are opened by another key than the passphrase.
func (s *Stack) needsCLI() bool { return s.Place.OnlyCLI() || s.Project.usesExternalSecrets(s.Name) }

// ErrNoStack says that the stack was never brought up, or was taken down.
var ErrNoStack = errors.New("the stack does not exist")
