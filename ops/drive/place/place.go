// Package place keeps the state of a stack where its project says: in a directory, as Pulumi's file backend does, or
// where only Pulumi's CLI reads it.
package place

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"weir/ops/drive/cli"
	"weir/ops/drive/state"
	"weir/provision/runlog"
)

// Place keeps the state of a stack.
type Place interface {
	// StateFile returns the file with the state, or with a copy of it, and HistoryDir the directory with what was done
	// to the stack where Pulumi keeps that in files.
	StateFile() string
	HistoryDir() string
	// BackupDir is the directory in which Pulumi keeps a copy of the state after each operation.
	BackupDir() string
	// OnlyCLI says that only Pulumi's CLI reads and changes the state. It takes the lock itself.
	OnlyCLI() bool

	// Fetch makes the copy of a state that only the CLI reads. Without an answer, an earlier copy is used, and its age
	// is told.
	Fetch(ctx context.Context) error
	// Saved is called after a run that changed the state: it makes a copy again, or gives those who share the directory
	// access to what is new.
	Saved(ctx context.Context) error
	// Begin makes a stack that has nothing yet. One that somebody else made meanwhile is left alone.
	Begin(ctx context.Context) error
	// Edit has a function change the latest resources and operations, unless it returns false.
	Edit(ctx context.Context, change func(latest state.Object) bool) (changed bool, err error)
	// Leave makes a state that was copied elsewhere refuse to be used. In a directory it is renamed, and not removed.
	Leave(ctx context.Context, to string) error
	// Remove removes the state, with its history, backups and locks. It needs no sound state.
	Remove(ctx context.Context) error

	// Busy says at once whether another run changes the stack, or may do so.
	Busy() bool
	// Wait clears the locks of runs that are dead, and waits for live ones to end, up to lockWait. It says what it
	// clears or waits for.
	Wait(ctx context.Context) error
	// Lock also keeps other runs from the stack until the release, if the state is in a directory.
	Lock(ctx context.Context) (release func(), err error)
	// WhenFree is Wait for something for which the CLI takes the lock, and which it refuses while another run has that.
	WhenFree(ctx context.Context, do func() error) error
	// Holder returns the run that has the stack, which may be dead if it is another computer's; nil if none has it.
	Holder(ctx context.Context) (*LockedError, error)
	// Unlock removes all locks. A run that lives would go on without one.
	Unlock(ctx context.Context) error

	// History returns the latest entries of the stack's history, newest first.
	History(ctx context.Context, limit int) ([]Change, error)
	// Stacks returns the names of the project's stacks that have a state at this place.
	Stacks(ctx context.Context) ([]string, error)

	// export returns the state as a directory has it, or errNone.
	export(ctx context.Context) ([]byte, error)
	stack() Stack
}

// Stack is a stack whose state is kept, with what its place needs.
type Stack struct {
	Name, Project string
	// URL is the place's. Dir is the directory that it means; for others, that with copies of their states.
	URL, Dir string
	// Copied says that only Pulumi's CLI reads the state.
	Copied bool
	// Shared says that other accounts may use the directory.
	Shared bool
	// CLI is Pulumi's, for the stacks at this URL.
	CLI *cli.CLI
	// Runs has the logs of this computer's runs.
	Runs runlog.Dir
	// Say is called with messages for a person, a line each.
	Say func(string)
}

// At returns the place where the stack's state is kept.
func At(s Stack) Place {
	if s.Copied {
		return cloud{s}
	}
	return directory{s}
}

// errNone says that a place has no state of the stack.
var errNoState = errors.New("the stack has no state")

// StateFile returns the file in which Pulumi's file backend keeps a stack's state.
func StateFile(dir, project, stack string) string {
	return filepath.Join(dir, ".pulumi", "stacks", project, stack+".json")
}

// Names returns the names of a project's stacks that have a state in a directory.
func Names(dir, project string) (names []string) {
	files, _ := filepath.Glob(StateFile(dir, project, "*")) // the pattern is sound but for a strange directory
	for _, file := range files {
		names = append(names, strings.TrimSuffix(filepath.Base(file), ".json"))
	}
	return names
}

func (s Stack) stack() Stack { return s }

func (s Stack) OnlyCLI() bool { return s.Copied }

func (s Stack) StateFile() string { return StateFile(s.Dir, s.Project, s.Name) }

func (s Stack) HistoryDir() string {
	return filepath.Join(s.Dir, ".pulumi", "history", s.Project, s.Name)
}

func (s Stack) BackupDir() string {
	return filepath.Join(s.Dir, ".pulumi", "backups", s.Project, s.Name)
}

func (s Stack) lockDir() string {
	return filepath.Join(s.Dir, ".pulumi", "locks", "organization", s.Project, s.Name)
}

// MovedSuffix is that of the files of states that are kept elsewhere now.
const MovedSuffix = ".moved"

// removeFiles removes all that the file backend keeps of the stack.
func (s Stack) removeFiles() error {
	var errs []error
	file := s.StateFile()
	for _, path := range []string{
		s.HistoryDir(), s.lockDir(), s.BackupDir(),
		file, file + ".attrs", file + ".bak", file + ".bak.attrs", file + MovedSuffix, strings.TrimSuffix(file, ".json") + ".pulumi-tags",
	} {
		errs = append(errs, os.RemoveAll(path))
	}
	return errors.Join(errs...)
}

// edited returns a state after a change of its latest resources and operations, to which a path leads in it. It returns
// nothing where they stay as they are.
func editState(text []byte, change func(state.Object) bool, path ...string) ([]byte, error) {
	var saved state.Object
	if err := json.Unmarshal(text, &saved); err != nil {
		return nil, fmt.Errorf("read the state: %w", err)
	}
	latest := saved
	for _, key := range path {
		latest, _ = latest[key].(state.Object)
	}
	if !change(latest) {
		return nil, nil
	}
	return json.Marshal(saved)
}

// ask runs a command of the CLI on the stack.
func (s Stack) runCLI(ctx context.Context, args ...string) error {
	_, err := s.CLI.Output(ctx, append(args, "--stack", s.Name)...)
	return err
}

// Copy copies a state to another place, and compares the two. What an interrupted copy left there is replaced.
func Copy(ctx context.Context, from, to Place) error {
	src, dst := from.stack(), to.stack()
	defer dst.share()
	left, err := to.export(ctx)
	begun := !errors.Is(err, errNoState)
	switch {
	case begun && err != nil:
		return err
	case begun && !src.interrupted(left):
		return fmt.Errorf("there is a stack %s at %s already", dst.Name, dst.URL)
	case !src.Copied && !dst.Copied:
		return src.copyFile(directory{dst})
	case !begun:
		if err := dst.runCLI(ctx, "stack", "init"); err != nil {
			return err
		}
	}
	was, err := src.exported(ctx)
	if err != nil {
		return err
	}
	if err := dst.replace(ctx, was); err != nil {
		return err
	}
	is, err := dst.exported(ctx)
	if err != nil {
		return err
	}
	if countResources(is) != countResources(was) {
		return fmt.Errorf("%s has %d resources of stack %s, and %d were sent: nothing was changed here", dst.URL, countResources(is), dst.Name, countResources(was))
	}
	return nil
}

// interrupted reports whether a state at another place is what an interrupted copy left: an empty one, or
// a copy of the state here.
func (s Stack) interrupted(left []byte) bool {
	dst, err1 := state.Parse(left)
	src, err2 := state.Read(s.StateFile())
	return err1 == nil && err2 == nil && (len(dst.Resources) == 0 || dst.Manifest == src.Manifest)
}

// copyFile copies the state from one directory to another.
func (s Stack) copyFile(to directory) error {
	text, err := os.ReadFile(s.StateFile())
	if err == nil {
		err = os.RemoveAll(to.StateFile())
	}
	if err != nil {
		return err
	}
	return to.write(text)
}

// exported returns the state as the CLI exports it.
func (s Stack) exported(ctx context.Context) ([]byte, error) {
	text, err := s.CLI.Output(ctx, "stack", "export", "--stack", s.Name)
	return []byte(text), err
}

// replace has the CLI import an exported state.
func (s Stack) replace(ctx context.Context, exported []byte) error {
	_, err := s.CLI.OutputWithStdin(ctx, string(exported), "stack", "import", "--stack", s.Name)
	return err
}

// counted returns the number of resources of an exported state.
func countResources(text []byte) int {
	var exported struct {
		Deployment struct{ Resources []json.RawMessage }
	}
	if json.Unmarshal(text, &exported) != nil {
		return -1
	}
	return len(exported.Deployment.Resources)
}
