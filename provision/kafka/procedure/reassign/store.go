package reassign

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/google/renameio/v2"

	"weir/provision/fleet/replicated"
	"weir/provision/message/hint"
)

const recordName = "reassign.json"

// Store locates the copies of a cluster's [Record]. Those on the brokers' machines let any workstation resume a run. The local one
// serves an operator without root access, and is the only one that earlier versions of weir wrote.
type Store struct {
	// Dir is the directory of the local copy, or "" for none.
	Dir      string
	Machines []string
	Run      replicated.Run
}

// storedRecord is one copy of a record.
type storedRecord struct {
	Record
	// ClusterID distinguishes the record from one of an earlier cluster on the same machines.
	ClusterID string    `json:"clusterId,omitempty"`
	Updated   time.Time `json:"updated"`
	// Holder identifies the workstation whose run is using the record. It is empty once that run has exited.
	Holder string `json:"holder,omitempty"`
}

// of returns the record if it belongs to a cluster, and otherwise an empty one.
func (r storedRecord) of(clusterID string) Record {
	if r.ClusterID != "" && r.ClusterID != clusterID {
		return Record{}
	}
	return r.Record
}

// ReadRecord returns the newest record without locking it. It ignores an unreadable local copy, which [OpenLog] reports.
func (s *Session) ReadRecord(ctx context.Context) Record {
	local, _ := s.Store.readLocal()
	r := s.Store.newest(ctx, local)
	if r.Empty() && len(r.Joining) == 0 {
		return Record{}
	}
	view, _ := s.View(ctx) // a stopped cluster is presumably the same one
	return r.of(cmp.Or(view.ClusterID, r.ClusterID))
}

// LocalRecord returns the copy in dir, without contacting the cluster.
func LocalRecord(dir string) Record {
	r, _ := Store{Dir: dir}.readLocal()
	return r.Record
}

func (s Store) copies() replicated.File[storedRecord] {
	return replicated.File[storedRecord]{Name: recordName, Subject: "reassignments", Machines: s.Machines, Run: s.Run}
}

// newest returns the newest of r and the machines' copies.
func (s Store) newest(ctx context.Context, r storedRecord) storedRecord {
	for _, other := range s.copies().Read(ctx) {
		if other.Updated.After(r.Updated) && other.valid() {
			r = other
		}
	}
	return r
}

func (s Store) path() string { return filepath.Join(s.Dir, recordName) }

// readLocal returns an empty record if the file does not exist.
func (s Store) readLocal() (r storedRecord, err error) {
	info, err := os.Stat(s.path())
	if s.Dir == "" || errors.Is(err, fs.ErrNotExist) {
		return r, nil
	}
	text, readErr := os.ReadFile(s.path())
	if err = cmp.Or(err, readErr, json.Unmarshal(text, &r)); err != nil {
		return storedRecord{}, hint.Wrap(fmt.Errorf("read the record of the previous reassignment from %s: %w", s.path(), err),
			"check the throttles listed in the file, then delete the file")
	}
	if r.Updated.IsZero() {
		r.Updated = info.ModTime()
	}
	return r, nil
}

// writeLocal replaces the file atomically, or removes it if the record is empty.
func (s Store) writeLocal(r storedRecord) error {
	if s.Dir == "" {
		return nil
	}
	if r.Empty() {
		if err := os.Remove(s.path()); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return renameio.WriteFile(s.path(), text, 0o600, renameio.IgnoreUmask(), renameio.WithTempDir(s.Dir))
}

// lock excludes the other runs of this workstation, and returns its name for [storedRecord.Holder]. The kernel releases the lock if
// the process is killed. The file is never removed, because two runs could then lock different files with the same name.
func (s Store) lock() (holder string, unlock func() error, err error) {
	if s.Dir == "" {
		return rand.Text(), func() error { return nil }, nil
	}
	if err := os.MkdirAll(s.Dir, 0o700); err != nil {
		return "", nil, err
	}
	file, err := os.OpenFile(s.path()+".lock", os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return "", nil, err
	}
	if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		file.Close()
		return "", nil, &BusyError{"this host and has locked " + s.path()}
	}
	name, _ := io.ReadAll(file) // a lost name only makes the next run wait for the lease
	if len(name) == 0 {
		name = []byte(rand.Text())
		_, _ = file.Write(name)
	}
	return string(name), file.Close, nil
}
