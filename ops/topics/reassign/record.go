package reassign

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/google/renameio/v2"
)

// Record lists the moves and throttles of a run. It is on disk before they are in the cluster:
// so the next run knows what a killed one left.
type Record struct {
	Moves     []Move     `json:"moves"`
	Throttles []Throttle `json:"throttles"`
}

// empty says that nothing was left.
func (r Record) empty() bool { return len(r.Moves)+len(r.Throttles) == 0 }

// Log is the file of the record, held by one run at a time.
type Log struct {
	file *os.File
	path string
	// batch is the record of the current batch.
	batch Record
	// held are the settings that stay on record across batches: the cordons of a drain, and failed removals.
	held []Throttle
}

// BusyError says that another run on this computer holds the record.
type BusyError struct{ Path string }

func (e *BusyError) Error() string {
	return fmt.Sprintf("another reassignment of this stack is under way on this computer (it holds %s); wait for it to end", e.Path)
}

const recordName = "reassign.json"

// HasRecord says that a run is under way, or left something.
func HasRecord(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, recordName))
	return err == nil
}

// OpenLog takes the record in a directory, which is made, and reads it. The kernel holds the
// lock, so that a killed run leaves none.
func OpenLog(dir string) (*Log, Record, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, Record{}, err
	}
	path := filepath.Join(dir, recordName)
	file, err := os.OpenFile(path+".lock", os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, Record{}, err
	}
	if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		file.Close()
		return nil, Record{}, &BusyError{path}
	}
	l := &Log{file: file, path: path}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return l, Record{}, nil
	}
	var r Record
	if err == nil {
		err = json.Unmarshal(text, &r)
	}
	if err != nil {
		l.Close()
		return nil, Record{}, fmt.Errorf("read what the last reassignment left, %s: %w; check the throttles that it names, then remove it", path, err)
	}
	l.batch = r
	return l, r, nil
}

// hold replaces some of the held settings with others.
func (l *Log) hold(released, held []Throttle) error {
	isReleased := func(t Throttle) bool { return slices.Contains(released, t) }
	l.held = append(slices.DeleteFunc(l.held, isReleased), held...)
	return l.Write(Record{Moves: l.batch.Moves, Throttles: slices.DeleteFunc(slices.Clone(l.batch.Throttles), isReleased)})
}

func (l *Log) holds(t Throttle) bool { return slices.Contains(l.held, t) }

// Write replaces the record of the current batch. If that is empty and no setting is held, the file is removed.
func (l *Log) Write(r Record) error {
	l.batch = r
	r.Throttles = slices.Concat(r.Throttles, l.held)
	if r.empty() {
		err := os.Remove(l.path)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	}
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return renameio.WriteFile(l.path, text, 0o600, renameio.IgnoreUmask(), renameio.WithTempDir(filepath.Dir(l.path))) // a kill leaves the old one or the new one
}

// Close gives the record to the next run.
func (l *Log) Close() error {
	// The lock's file stays: removed, it could be locked by two.
	return l.file.Close()
}
