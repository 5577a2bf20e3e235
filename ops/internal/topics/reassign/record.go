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

	"weir/provision/kafka/client/adminapi"
	"weir/provision/message/hint"
)

// Record lists a run's moves and throttles. It is written to disk before they are applied to the cluster, so
// that the next run can clean up after a killed one.
type Record struct {
	Moves     []Move     `json:"moves"`
	Throttles []Throttle `json:"throttles"`
	// Stalled is true if the run gave up on the moves, so that the next run applies its own throttle to them.
	Stalled bool `json:"stalled,omitempty"`
}

// empty reports whether the record has no moves or throttles.
func (r Record) empty() bool { return len(r.Moves)+len(r.Throttles) == 0 }

// Drained returns the brokers that the run has cordoned for a drain.
func (r Record) Drained() (ids []int32) {
	for _, t := range r.Throttles {
		if t.Name == adminapi.Cordoned {
			ids = append(ids, t.Broker)
		}
	}
	return ids
}

// Leftovers describes the throttles and cordons of an earlier run. Once a cordon is removed, nothing else shows that its drain is unfinished.
func (r Record) Leftovers() string {
	if len(r.Drained()) == 0 {
		return "the throttles that an earlier reassignment left behind"
	}
	command := "ops drain"
	for _, id := range r.Drained() {
		command += fmt.Sprint(" ", id)
	}
	return "the cordons and throttles that an unfinished drain left behind; to resume the drain, run `" + command + "`"
}

// ReadRecord returns the record in dir without locking it. The result is empty for an unreadable one, which [OpenLog] reports.
func ReadRecord(dir string) Record {
	r, err := readRecord(RecordFile(dir))
	if err != nil {
		return Record{}
	}
	return r
}

// Log is the file that stores the record. Only one run can hold it at a time.
type Log struct {
	file *os.File
	path string
	// batch is the record of the current batch.
	batch Record
	// held are the settings that stay on record across batches: the cordons of a drain, and failed removals.
	held []Throttle
}

// BusyError is returned when another run on this host holds the record.
type BusyError struct{ Path string }

func (e *BusyError) Error() string {
	return fmt.Sprintf("another reassignment for this stack is running on this host and has locked %s; wait for it to finish", e.Path)
}

const recordName = "reassign.json"

// RecordFile returns the path of the record in dir.
func RecordFile(dir string) string { return filepath.Join(dir, recordName) }

// HasRecord reports whether a run is in progress or has left a record behind.
func HasRecord(dir string) bool {
	_, err := os.Stat(RecordFile(dir))
	return err == nil
}

// OpenLog locks and reads the record in dir, creating dir if needed. It uses flock, so the kernel releases the
// lock if the process is killed.
func OpenLog(dir string) (*Log, Record, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, Record{}, err
	}
	path := RecordFile(dir)
	file, err := os.OpenFile(path+".lock", os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, Record{}, err
	}
	if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		file.Close()
		return nil, Record{}, &BusyError{path}
	}
	l := &Log{file: file, path: path}
	r, err := readRecord(path)
	if err != nil {
		l.Close()
		return nil, Record{}, hint.Wrap(fmt.Errorf("read the record of the previous reassignment from %s: %w", path, err),
			"check the throttles listed in the file, then delete the file")
	}
	l.batch = r
	return l, r, nil
}

// readRecord returns an empty record if the file does not exist.
func readRecord(path string) (r Record, err error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return r, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &r)
	}
	return r, err
}

// hold replaces some of the held settings with others.
func (l *Log) hold(released, held []Throttle) error {
	isReleased := func(t Throttle) bool { return slices.Contains(released, t) }
	l.held = append(slices.DeleteFunc(l.held, isReleased), held...)
	rest := l.batch
	rest.Throttles = slices.DeleteFunc(slices.Clone(rest.Throttles), isReleased)
	return l.Write(rest)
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
	return renameio.WriteFile(l.path, text, 0o600, renameio.IgnoreUmask(), renameio.WithTempDir(filepath.Dir(l.path))) // atomic, so a kill leaves either the old or the new record
}

// Close releases the lock.
func (l *Log) Close() error {
	// Keep the lock file. If it were removed, two runs could lock different files with the same name.
	return l.file.Close()
}
