// Package reusable keeps the project directories of a user's reusable test clusters, and knows which runs hold them. It
// uses file locks, so a killed run holds nothing, and no process has to stay behind.
//
// A key represents everything that two runs must agree on. At most one cluster of a key accepts runs. The others are
// retired, and are removed when their last run exits.
package reusable

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/google/renameio/v2"

	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
	"weir/provision/workstation/filelock"
)

const (
	// lockTimeout allows for another run's first start, which may have to build the image and download Kafka.
	lockTimeout = time.Hour
	// lockDigits is the length of the prefix of a key that names its lock. Lock files cannot be removed safely, so
	// their number has to be limited.
	lockDigits = 2

	recordFile  = "reusable.json"
	retiredFile = "retired"
	runsDir     = "runs"
)

// Dir is the project directory of a reusable cluster. Only its user can enter it.
type Dir string

func parent() (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "weir", "reusable")
	return dir, os.MkdirAll(dir, 0o700)
}

// All returns the directories of the clusters whose key begins with prefix, including the retired ones.
func All(prefix string) (all []Dir, err error) {
	dir, err := parent()
	if err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if entry.IsDir() && strings.HasPrefix(entry.Name(), prefix) && len(entry.Name()) > lockDigits {
			all = append(all, Dir(filepath.Join(dir, entry.Name())))
		}
	}
	return all, err
}

// Lock keeps other processes from creating, joining or retiring a cluster with a key, which must be hexadecimal. It
// calls waiting if it has to wait, unless that is nil.
func Lock(ctx context.Context, key string, waiting func()) (release func(), err error) {
	dir, err := parent()
	if err != nil {
		return nil, err
	}
	return lockIn(ctx, dir, key, waiting)
}

// Lock is like the function Lock for this cluster's key.
func (d Dir) Lock(ctx context.Context, waiting func()) (release func(), err error) {
	return lockIn(ctx, filepath.Dir(string(d)), filepath.Base(string(d)), waiting)
}

func lockIn(ctx context.Context, dir, key string, waiting func()) (release func(), err error) {
	ctx, cancel := timeout.Limit(ctx, lockTimeout)
	defer cancel()
	return filelock.Acquire(ctx, filepath.Join(dir, key[:lockDigits]+".lock"), waiting)
}

// New creates a directory for a key, whose lock the caller must hold.
func New(key string) (Dir, error) {
	dir, err := parent()
	if err == nil {
		dir, err = os.MkdirTemp(dir, key+"-")
	}
	if err != nil {
		return "", err
	}
	return Dir(dir), os.Mkdir(Dir(dir).path(runsDir), 0o700)
}

func (d Dir) path(name string) string { return filepath.Join(string(d), name) }

// Save stores a description of the cluster as JSON.
func (d Dir) Save(record any) error {
	text, err := json.Marshal(record)
	if err != nil {
		return err
	}
	return renameio.WriteFile(d.path(recordFile), text, 0o600)
}

// Load reads what Save has stored.
func (d Dir) Load(record any) error {
	text, err := os.ReadFile(d.path(recordFile))
	if err != nil {
		return err
	}
	return json.Unmarshal(text, record)
}

// Hold counts this process as a run until it calls leave or exits. The caller must hold the key's lock.
func (d Dir) Hold(ctx context.Context) (leave func(), err error) {
	file := filepath.Join(d.path(runsDir), rand.Text())
	release, err := filelock.Acquire(ctx, file, nil)
	if err != nil {
		return nil, err
	}
	return func() {
		_ = os.Remove(file) // an unlocked file does not count either
		release()
	}, nil
}

// Runs returns the number of runs that hold the cluster.
func (d Dir) Runs() (n int) {
	entries, _ := os.ReadDir(d.path(runsDir)) // a directory that is being removed has none
	for _, entry := range entries {
		if filelock.IsHeld(filepath.Join(d.path(runsDir), entry.Name())) {
			n++
		}
	}
	return n
}

// LastUsed returns when a run last began or ended, or the zero time.
func (d Dir) LastUsed() time.Time {
	info, err := os.Stat(d.path(runsDir))
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}

// Retire keeps further runs from joining the cluster. The caller must hold the key's lock.
func (d Dir) Retire() error { return os.WriteFile(d.path(retiredFile), nil, 0o600) }

// IsRetired reports whether the cluster accepts no further runs.
func (d Dir) IsRetired() bool {
	_, err := os.Stat(d.path(retiredFile))
	return !errors.Is(err, os.ErrNotExist)
}

// PrepareFault retires the cluster, unless more than one run holds it; then it returns an error. It does nothing in
// the directory of any other project.
func (d Dir) PrepareFault(ctx context.Context) error {
	if _, err := os.Stat(d.path(recordFile)); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if !d.IsRetired() { // otherwise, another run may hold the lock while it starts the successor
		release, err := d.Lock(ctx, nil)
		if err != nil {
			return err
		}
		defer release()
	}
	if others := d.Runs() - 1; others > 0 {
		err := fmt.Errorf("cannot inject a fault, because this run shares its cluster with %s",
			phrase.Count(others, "other run"))
		return hint.Wrap(err, "give this test a private cluster: omit --reuse, or the option Reuse")
	}
	return d.Retire()
}
