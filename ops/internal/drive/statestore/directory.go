package statestore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/google/renameio/v2"
	"github.com/google/uuid"

	"weir/ops/internal/drive/cli"
	"weir/ops/internal/drive/newfile"
	"weir/ops/internal/drive/state"
	"weir/provision/message/hint"
	"weir/provision/remote/timeout"
	"weir/provision/workstation/runlog"
)

// directory is a Pulumi file backend that uses the project-scoped layout.
type directory struct{ Stack }

func (directory) Fetch(context.Context) error { return nil } // the state is already local

func (d directory) Saved(context.Context) error {
	d.share()
	return nil
}

// Begin is the equivalent of `pulumi stack init`. It writes an empty checkpoint; the first operation generates
// the salt for the stack's secrets.
func (d directory) Begin(context.Context) error {
	text := fmt.Sprintf(`{"version":3,"checkpoint":{"stack":"organization/%s/%s"}}`, d.Project, d.Name)
	if err := d.write([]byte(text + "\n")); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("initialize stack %s: %w", d.Name, err)
	}
	d.shareUp(d.StateFile())
	return nil
}

// write creates the state file of a stack that does not exist in the directory yet.
func (d directory) write(text []byte) error {
	file, layout := d.StateFile(), filepath.Join(d.Dir, ".pulumi", "meta.yaml")
	if _, err := os.Stat(layout); errors.Is(err, fs.ErrNotExist) {
		if older, _ := filepath.Glob(filepath.Join(d.Dir, ".pulumi", "stacks", "*.json*")); len(older) > 0 {
			return hint.Wrap(fmt.Errorf("%s contains stacks in Pulumi's legacy layout, which would become inaccessible", d.Dir),
				"run pulumi state upgrade on that backend first")
		}
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	if err := newfile.Write(layout, []byte("version: 1\n"), 0o600); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return newfile.Write(file, text, 0o600)
}

func (d directory) export(context.Context) ([]byte, error) {
	text, err := os.ReadFile(d.StateFile())
	if errors.Is(err, fs.ErrNotExist) {
		err = errNoState
	}
	return text, err
}

func (d directory) Edit(_ context.Context, change func(state.Object) bool) (bool, error) {
	file := d.StateFile()
	text, err := os.ReadFile(file)
	if err != nil {
		return false, err
	}
	text, err = editState(text, change, "checkpoint", "latest")
	if text == nil || err != nil {
		return false, err
	}
	return true, renameio.WriteFile(file, text, 0o600, renameio.WithExistingPermissions(), renameio.WithTempDir(filepath.Dir(file)))
}

func (d directory) Leave(context.Context, string) error {
	if err := os.Rename(d.StateFile(), d.StateFile()+MovedSuffix); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func (d directory) Remove(ctx context.Context) error {
	if _, err := os.Stat(d.StateFile()); err == nil { // lock first, because another run may have started
		release, err := d.Lock(ctx)
		if err != nil {
			return err
		}
		defer release()
	}
	return d.removeFiles()
}

func (d directory) Stacks(context.Context) ([]string, error) { return Names(d.Dir, d.Project), nil }

// Lock waits for other runs to finish and takes the file backend's lock. If another run takes a lock at the
// same time, it backs off, as Pulumi does, and retries.
func (d directory) Lock(ctx context.Context) (release func(), err error) {
	file := filepath.Join(d.lockDir(), uuid.NewString()+".json")
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return nil, d.explainAccess(err)
	}
	release = func() {
		d.share()
		_ = os.Remove(file)
	}
	for deadline := time.Now().Add(2 * lockWait); ; {
		held, err := d.tryLock(ctx, file)
		if held == nil && err == nil {
			return release, nil
		}
		_ = os.Remove(file)
		switch {
		case err != nil:
		case time.Now().After(deadline):
			err = held.asError(d.Name, held.PID, "")
		case timeout.Pause(ctx, rand.N(lockPoll)) != nil:
			err = &InterruptedError{d.Name, ctx.Err()}
		default:
			continue
		}
		release()
		return nil, err
	}
}

// tryLock waits until the stack is unlocked and writes a lock file. It returns the lock of any run that did the
// same concurrently.
func (d directory) tryLock(ctx context.Context, file string) (held *lock, err error) {
	if err := d.Wait(ctx); err != nil {
		return nil, err
	}
	me := runlog.Begin{}.WithCurrentProcess()
	text, err := json.Marshal(cli.Lock{PID: me.PID, Who: me.Who, On: me.On, Since: time.Now(), Space: pidSpace()})
	if err != nil {
		return nil, err
	}
	// Write the temporary file elsewhere. Pulumi treats every file in the lock directory as a lock, and a
	// partial file as a corrupt one.
	if err := renameio.WriteFile(file, text, 0o600, renameio.WithTempDir(filepath.Join(d.Dir, ".pulumi"))); err != nil {
		return nil, d.explainAccess(err)
	}
	d.shareUp(file) // other users must be able to read the lock
	return d.liveLock(file)
}

func (d directory) Wait(ctx context.Context) error {
	return d.wait(ctx, func() (*lock, error) { return d.liveLock("") })
}

func (d directory) Busy() bool {
	held, _ := d.liveLock("") // Wait reports unreadable locks
	return held != nil
}

func (d directory) Holder(context.Context) (*LockedError, error) {
	held, err := d.liveLock("")
	if held == nil || err != nil {
		return nil, err
	}
	return held.asError(d.Name, held.PID, ""), nil
}

func (d directory) Unlock(context.Context) error { return os.RemoveAll(d.lockDir()) }

// liveLock returns a lock other than own whose holder is, or may be, alive. It removes stale locks, and returns
// nil if no lock remains.
func (d directory) liveLock(own string) (*lock, error) {
	files, err := filepath.Glob(filepath.Join(d.lockDir(), "*.json"))
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		if file == own {
			continue
		}
		l, err := readLock(file)
		switch {
		case errors.Is(err, os.ErrNotExist):
			continue
		case errors.Is(err, os.ErrPermission):
			return nil, fmt.Errorf("cannot read a stack lock that belongs to another user: %w", err)
		case err == nil && (!l.here || l.alive || d.Shared && !l.sure && !d.diedHere(l.Lock)):
			return l, nil
		}
		if err := os.Remove(file); err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, fmt.Errorf("remove stale lock: %w", err)
		}
		_ = os.Remove(file + ".attrs") // the backend's sidecar metadata file
		d.Notify("removed a stale lock left by a killed run" + l.when())
	}
	return nil, nil
}

// lockWrite is a generous upper bound on the time it takes to write a lock file.
const lockWrite = time.Second

// readLock reads a lock file, retrying briefly in case it is still being written. It fails if the file was
// truncated by a crash; no run holds such a lock.
func readLock(file string) (*lock, error) {
	var l cli.Lock
	for end := time.Now().Add(lockWrite); ; time.Sleep(lockWrite / 20) {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		if err = json.Unmarshal(text, &l); err == nil || time.Now().After(end) {
			return newLock(l), err
		}
	}
}

func (l *lock) when() string {
	if l == nil || l.Since.IsZero() {
		return ""
	}
	return fmt.Sprintf(" (pid %d, started %s)", l.PID, l.Since.Local().Format("Jan 2 15:04:05"))
}

// share gives a shared directory's group the same access to this user's files as it has to the directory
// itself, regardless of the umask. Errors are ignored; explainAccess advises users who are denied access.
func (s Stack) share() {
	if !s.Shared {
		return
	}
	_ = filepath.WalkDir(filepath.Join(s.Dir, ".pulumi"), func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return fs.SkipDir // owned by another user, or already removed
		}
		shareOne(s.Dir, path)
		return nil
	})
}

// shareUp is like share, but only for one file and its parent directories.
func (s Stack) shareUp(file string) {
	for path := file; s.Shared && len(path) > len(s.Dir); path = filepath.Dir(path) {
		shareOne(s.Dir, path)
	}
}

// shareOne gives path the group and group permissions of the shared directory. Only the file's owner can do
// this.
func shareOne(dir, path string) {
	root, err1 := os.Stat(dir)
	is, err2 := os.Lstat(path)
	if err1 != nil || err2 != nil || root.Mode()&0o020 == 0 {
		return
	}
	owner, ok1 := root.Sys().(*syscall.Stat_t)
	of, ok2 := is.Sys().(*syscall.Stat_t)
	if !ok1 || !ok2 || int(of.Uid) != os.Getuid() {
		return
	}
	if of.Gid != owner.Gid && os.Lchown(path, -1, int(owner.Gid)) != nil {
		return // this user is not a member of the group
	}
	more := root.Mode() & 0o060
	if is.IsDir() {
		more = root.Mode() & (0o070 | fs.ModeSetgid)
	}
	if is.Mode()|more != is.Mode() {
		_ = os.Chmod(path, is.Mode()|more)
	}
}

// explainAccess adds advice on sharing a directory between users to a permission error.
func (s Stack) explainAccess(err error) error {
	if !errors.Is(err, fs.ErrPermission) || !s.Shared {
		return err
	}
	return fmt.Errorf("%w; to share the directory, give it a group that all users belong to (install -d -g "+
		"GROUP -m 2770 %s), then have the file's owner run `ops up` to fix its permissions", err, s.Dir)
}
