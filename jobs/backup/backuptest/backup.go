package backuptest

import (
	"context"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/writer"
)

// Store is an in-memory store.
type Store struct {
	mu      sync.Mutex
	Objects map[string][]byte
}

// Get implements [weir/jobs/backup/store.Reader].
func (s *Store) Get(_ context.Context, key string) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if data, ok := s.Objects[key]; ok {
		return slices.Clone(data), nil
	}
	return nil, fs.ErrNotExist
}

// List implements [weir/jobs/backup/store.Reader].
func (s *Store) List(_ context.Context, dir string) (names []string, _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key := range s.Objects {
		if rest, ok := strings.CutPrefix(key, dir+"/"); ok {
			names = append(names, strings.Split(rest, "/")[0])
		}
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

// Create implements [weir/jobs/backup/store.Store].
func (s *Store) Create(_ context.Context, key string, data []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.Objects[key] != nil {
		return fs.ErrExist
	}
	s.Objects[key] = slices.Clone(data)
	return nil
}

// Delete implements [weir/jobs/backup/store.Store].
func (s *Store) Delete(_ context.Context, key string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.Objects, key)
	return nil
}

// Damage flips a bit of an object. A second call repairs it.
func (s *Store) Damage(key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.Objects[key][len(s.Objects[key])/2] ^= 1
}

// Backup is a cluster with a writer that copies all of its topics.
type Backup struct {
	*Cluster
	Store   *Store
	Archive archive.Archive
	Options writer.Options
	// Writer is opened by the next checkpoint if it is nil.
	Writer *writer.Writer
	// Skew is the error of the writer's clock.
	Skew time.Duration
}

// New returns an empty backup.
func New() *Backup {
	c, s := NewCluster("source"), &Store{Objects: map[string][]byte{}}
	b := &Backup{Cluster: c, Store: s, Archive: archive.Archive{Store: s}, Options: writer.Options{
		Store: s, Client: c.Client(), Machine: "a", Patterns: []string{".*"}, Interval: time.Second, BufferBytes: 1 << 20,
		Rand: rand.New(rand.NewPCG(1, 1)), Log: slog.New(slog.DiscardHandler),
	}}
	started := c.Now
	b.Options.Now = func() time.Time { return c.Now.Add(b.Skew) }
	b.Options.Steady = &writer.SteadyClock{Uptime: func() time.Duration { return c.Now.Sub(started) }}
	return b
}

// Checkpoint writes a checkpoint, and returns it.
func (b *Backup) Checkpoint(t testing.TB) *archive.Checkpoint {
	t.Helper()
	var err error
	if b.Sleep(time.Second); b.Writer == nil {
		b.Writer, err = writer.Open(t.Context(), b.Options)
	}
	if err == nil {
		err = b.Writer.Checkpoint(t.Context())
	}
	if b.Sleep(time.Second); err != nil {
		t.Fatal(err)
	}
	return b.Head(t)
}

// Head returns the newest intact checkpoint.
func (b *Backup) Head(t testing.TB) *archive.Checkpoint {
	t.Helper()
	head, _, err := b.Archive.Head(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return head
}
