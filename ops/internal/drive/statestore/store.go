// Package statestore stores a stack's state in the project's backend: either a directory in the layout of Pulumi's
// file backend, or a remote backend that is accessed through the Pulumi CLI.
package statestore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"weir/ops/internal/drive/cli"
	"weir/ops/internal/drive/state"
	"weir/provision/workstation/runlog"
)

// Store is a backend that stores one stack's state.
type Store interface {
	// StateFile returns the path of the state or its local copy. HistoryDir returns the directory in which a
	// file backend stores the stack's history.
	StateFile() string
	HistoryDir() string
	// BackupDir returns the directory in which Pulumi backs up the state after each operation.
	BackupDir() string
	// OnlyCLI reports whether the state can only be accessed through the Pulumi CLI, which does its own
	// locking.
	OnlyCLI() bool

	// Fetch downloads a local copy of a remote state. If the backend is unreachable, it keeps the previous copy
	// and reports its age.
	Fetch(ctx context.Context) error
	// Saved must be called after a run has changed the state. It refreshes the local copy, or makes new files
	// in a shared directory accessible to the group.
	Saved(ctx context.Context) error
	// Begin initializes an empty stack. It does nothing if the stack was created concurrently.
	Begin(ctx context.Context) error
	// Edit applies change to the latest deployment, and saves the result unless change returns false.
	Edit(ctx context.Context, change func(latest state.Object) bool) (changed bool, err error)
	// Leave marks a state that was copied to another backend as unusable. In a directory, the state is renamed
	// rather than deleted.
	Leave(ctx context.Context, to string) error
	// Remove deletes the state, history, backups and locks, even if the state is corrupt.
	Remove(ctx context.Context) error

	// Busy reports, without waiting, whether another run is or may be changing the stack.
	Busy() bool
	// Wait clears stale locks and waits up to lockWait for live runs to finish. It reports each lock that it
	// clears or waits for.
	Wait(ctx context.Context) error
	// Lock is like Wait. In a directory backend, it also locks out other runs until release is called.
	Lock(ctx context.Context) (release func(), err error)
	// WhenFree calls do, a CLI command that takes the lock itself, and retries like Wait while another run
	// holds the lock.
	WhenFree(ctx context.Context, do func() error) error
	// Holder returns the run that holds the lock, or nil. A holder on another host may be dead.
	Holder(ctx context.Context) (*LockedError, error)
	// Unlock removes all locks. A live run would continue without its lock.
	Unlock(ctx context.Context) error

	// History returns the latest entries of the stack's history, newest first.
	History(ctx context.Context, limit int) ([]Change, error)
	// Stacks returns the names of the project's stacks that have a state in this backend.
	Stacks(ctx context.Context) ([]string, error)

	// export returns the state in the file backend's format, or errNoState.
	export(ctx context.Context) ([]byte, error)
	stack() Stack
}

// Stack identifies a stack and holds the settings that its backend needs.
type Stack struct {
	Name, Project string
	// URL is the backend's URL. Dir is the directory of a file backend, or the directory for local copies of a
	// remote backend's states.
	URL, Dir string
	// Remote is true for a remote backend, whose state is copied through the Pulumi CLI.
	Remote bool
	// Shared is true if other users may access the directory.
	Shared bool
	// CLI is the Pulumi CLI, configured for this backend.
	CLI *cli.CLI
	// Runs is the directory of the local run logs.
	Runs runlog.Dir
	// Notify receives single-line messages for the user.
	Notify func(string)
}

// At returns the backend that stores the stack's state.
func At(s Stack) Store {
	if s.Remote {
		return cloud{s}
	}
	return directory{s}
}

// errNoState indicates that the backend has no state for the stack.
var errNoState = errors.New("the stack has no state")

// StateFile returns the path at which Pulumi's file backend stores a stack's state.
func StateFile(dir, project, stack string) string {
	return filepath.Join(dir, ".pulumi", "stacks", project, stack+".json")
}

// Names returns the names of a project's stacks that have a state in dir.
func Names(dir, project string) (names []string) {
	files, _ := filepath.Glob(StateFile(dir, project, "*")) // fails only if dir contains glob metacharacters
	for _, file := range files {
		names = append(names, strings.TrimSuffix(filepath.Base(file), ".json"))
	}
	return names
}

func (s Stack) stack() Stack { return s }

func (s Stack) OnlyCLI() bool { return s.Remote }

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

// MovedSuffix is appended to the name of a state file that was moved to another backend.
const MovedSuffix = ".moved"

// removeFiles deletes all of the stack's files from the file backend.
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

// editState applies change to the deployment found at path in a JSON state, and returns the new state. It
// returns nil if nothing changed.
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

// runCLI runs a CLI command on the stack.
func (s Stack) runCLI(ctx context.Context, args ...string) error {
	_, err := s.CLI.Output(ctx, append(args, "--stack", s.Name)...)
	return err
}

// Copy copies a state to another backend and verifies the copy. It overwrites the leftovers of an interrupted
// copy.
func Copy(ctx context.Context, from, to Store) error {
	src, dst := from.stack(), to.stack()
	defer dst.share()
	left, err := to.export(ctx)
	begun := !errors.Is(err, errNoState)
	switch {
	case begun && err != nil:
		return err
	case begun && !src.interrupted(left):
		return fmt.Errorf("stack %s already exists in %s", dst.Name, dst.URL)
	case !src.Remote && !dst.Remote:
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
		return fmt.Errorf("the copy of stack %[3]s in %[1]s has %[2]d resources, expected %[4]d; the original state is unchanged", dst.URL, countResources(is), dst.Name, countResources(was))
	}
	return nil
}

// interrupted reports whether a state in the destination backend was left by an interrupted copy, that is,
// whether it is empty or identical to this one.
func (s Stack) interrupted(left []byte) bool {
	dst, err1 := state.Parse(left)
	src, err2 := state.Read(s.StateFile())
	return err1 == nil && err2 == nil && (len(dst.Resources) == 0 || dst.Manifest == src.Manifest)
}

// copyFile copies the state file to another directory backend.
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

// exported returns the output of `pulumi stack export`.
func (s Stack) exported(ctx context.Context) ([]byte, error) {
	text, err := s.CLI.Output(ctx, "stack", "export", "--stack", s.Name)
	return []byte(text), err
}

// replace imports an exported state with `pulumi stack import`.
func (s Stack) replace(ctx context.Context, exported []byte) error {
	_, err := s.CLI.OutputWithStdin(ctx, string(exported), "stack", "import", "--stack", s.Name)
	return err
}

// countResources returns the number of resources in an exported state, or -1 if it is invalid.
func countResources(text []byte) int {
	var exported struct {
		Deployment struct{ Resources []json.RawMessage }
	}
	if json.Unmarshal(text, &exported) != nil {
		return -1
	}
	return len(exported.Deployment.Resources)
}
