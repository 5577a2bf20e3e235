package runlog

import (
	"bufio"
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const (
	// maxLogs is the number of logs retained per stack. It covers a few weeks of work, even if a script changes
	// many topics.
	maxLogs = 300
	// sizeLimit is the maximum number of bytes read from one log. The initial installation of 100 machines
	// writes tens of megabytes.
	sizeLimit = 256 << 20

	suffix = ".jsonl"
)

// Dir is the directory that holds a stack's run logs.
type Dir string

// In returns the run log directory of a stack in the project at root.
func In(root, stack string) Dir { return Dir(filepath.Join(root, ".weir", stack, "runs")) }

// Sessions returns the directory for the logs of shells, remote commands and console clients. They are kept apart, so that
// an open shell does not count as a change in progress, and frequent commands do not displace the logs of changes.
func (d Dir) Sessions() Dir { return Dir(filepath.Join(string(d), "sessions")) }

// idTime is the format of the timestamp that starts a run ID. It has millisecond precision so that runs within
// the same second sort in order.
const idTime = "20060102T150405.000Z"

// Begin creates the log for a new run and prunes the oldest logs. The run counts as running until the log is
// closed or the process exits.
func (d Dir) Begin(b Begin, now func() time.Time) (*Log, error) {
	if err := os.MkdirAll(string(d), 0o700); err != nil {
		return nil, fmt.Errorf("run log: %w", err)
	}
	id := now().UTC().Format(idTime) + "-" + strings.ToLower(rand.Text()[:4])
	l, err := Open(d.file(id))
	if err != nil {
		return nil, err
	}
	l.now = now
	if err := l.hold(); err != nil {
		return nil, errors.Join(fmt.Errorf("run log %s: %w", l.Path(), err), l.Close())
	}
	l.Write(Entry{Begin: &b})
	return l, d.prune()
}

func (d Dir) file(id string) string { return filepath.Join(string(d), id+suffix) }

// ids returns the IDs of all logs, newest first. IDs start with a timestamp, so they sort chronologically.
func (d Dir) ids() ([]string, error) {
	files, err := os.ReadDir(string(d))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var ids []string
	for _, f := range files {
		if id, ok := strings.CutSuffix(f.Name(), suffix); ok && f.Type().IsRegular() {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	slices.Reverse(ids)
	return ids, err
}

func (d Dir) prune() error {
	ids, err := d.ids()
	if err != nil || len(ids) <= maxLogs {
		return err
	}
	var errs []error
	for _, id := range ids[maxLogs:] {
		if err := os.Remove(d.file(id)); !errors.Is(err, fs.ErrNotExist) { // another run may be pruning concurrently
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// Runs returns all retained runs, newest first.
func (d Dir) Runs() ([]Run, error) {
	ids, err := d.ids()
	if err != nil {
		return nil, err
	}
	runs := make([]Run, 0, len(ids))
	for _, id := range ids {
		entries, running, err := Read(d.file(id))
		if errors.Is(err, fs.ErrNotExist) {
			continue // pruned since the directory was listed
		}
		if err != nil {
			return nil, err
		}
		runs = append(runs, runOf(id, entries, running))
	}
	return runs, nil
}

// Last is an alias for the ID of the most recent run.
const Last = "last"

// Find returns the run or session whose ID starts with prefix, along with its entries. It returns an error unless
// exactly one matches.
func (d Dir) Find(prefix string) (Run, []Entry, error) {
	runs, runsErr := d.ids()
	sessions, sessionsErr := d.Sessions().ids()
	if err := errors.Join(runsErr, sessionsErr); err != nil {
		return Run{}, nil, err
	}
	ids := slices.Concat(runs, sessions)
	slices.Sort(ids)
	slices.Reverse(ids)
	found := slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return !strings.HasPrefix(id, prefix) })
	if prefix == Last && len(ids) > 0 {
		found = ids[:1]
	}
	switch len(found) {
	case 1:
	case 0:
		return Run{}, nil, fmt.Errorf("run %s does not exist", prefix)
	default:
		return Run{}, nil, fmt.Errorf("ambiguous run id: %d runs start with %s: %s", len(found), prefix, strings.Join(found, ", "))
	}
	if slices.Contains(sessions, found[0]) {
		d = d.Sessions()
	}
	entries, running, err := Read(d.file(found[0]))
	return runOf(found[0], entries, running), entries, err
}

// Read returns the entries of a log and reports whether the process that started it is still running. It skips
// partial lines left by a kill or a full disk.
func Read(path string) (entries []Entry, running bool, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, false, err
	}
	defer f.Close()
	lines := bufio.NewReader(io.LimitReader(f, sizeLimit))
	for {
		line, err := lines.ReadBytes('\n')
		var e Entry
		if json.Unmarshal(bytes.TrimSpace(line), &e) == nil {
			entries = append(entries, e)
		}
		if errors.Is(err, io.EOF) {
			return entries, held(f), nil
		}
		if err != nil {
			return entries, false, fmt.Errorf("run log: %w", err)
		}
	}
}
