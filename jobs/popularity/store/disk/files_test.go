package disk

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"weir/jobs/popularity/store"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func commitPosition(t *testing.T, s *Store, partition int32) error {
	c := s.NewCommit()
	return errors.Join(c.Position(partition, counted), c.Apply(t.Context()))
}

// restartedStore has the position of partition 0 in a table, and that of partition 1 in the log.
func restartedStore(t *testing.T) *Store {
	s := open(t, t.TempDir(), false)
	must(t, errors.Join(s.Begin(t.Context(), identity, map[int32]store.Position{0: begun}), s.Close(t.Context())))
	s = open(t, s.dir, false)
	s.db.TestOnlyWaitForCleaning()
	_, _, err := s.Identity(t.Context()) // opens the table
	must(t, errors.Join(err, commitPosition(t, s, 1)))
	return s
}

func TestCheckFiles_ReportsDamageOrStateSurvives(t *testing.T) {
	actions := map[string]func(path string, size int64) error{
		"delete": func(path string, _ int64) error { return os.Remove(path) },
		"empty":  func(path string, _ int64) error { return os.Truncate(path, 0) },
		"halve":  func(path string, size int64) error { return os.Truncate(path, size/2) },
	}
	for action, damage := range actions {
		for _, pattern := range []string{"LOCK", "*.sst", "*.log", "MANIFEST-*", "OPTIONS-*", "marker.format*", "marker.manifest*"} {
			t.Run(action+" "+pattern, func(t *testing.T) {
				s := restartedStore(t)
				isTable := pattern == "*.sst"
				if isTable { // a background read of a damaged table would exit the process
					must(t, s.Close(t.Context()))
				}
				files, _ := filepath.Glob(filepath.Join(s.dir, "db", pattern))
				path := files[len(files)-1]
				info, err := os.Stat(path)
				must(t, err)
				must(t, errors.Join(s.CheckFiles(), damage(path, info.Size())))
				if !isTable {
					must(t, commitPosition(t, s, 1)) // extends a truncated log again
				}
				found := s.CheckFiles()
				must(t, s.Close(t.Context()))
				if found != nil && (!IsDamage(found) || !strings.Contains(found.Error(), path)) {
					t.Fatalf("got %v, want damage of %s", found, path)
				}
				want := 2
				if found != nil {
					wantRejectedOnlyAsDamaged(t, s.dir)
					want = 0
				}
				if got, err := open(t, s.dir, found != nil).Positions(t.Context()); err != nil || len(got) != want {
					t.Errorf("after the result %v: got %v and %v, want %d positions", found, got, err, want)
				}
			})
		}
	}
}

// wantRejectedOnlyAsDamaged accepts a state that opens, because a lost log only makes it older.
func wantRejectedOnlyAsDamaged(t *testing.T, dir string) {
	t.Helper()
	s, err := Open(dir, false, discardLogger())
	if err == nil {
		_, _, err = s.Identity(t.Context())
		must(t, s.Close(t.Context()))
	}
	if err != nil && !IsDamage(err) {
		t.Errorf("got %v, want an error that is marked as damage", err)
	}
}

func TestCheckFiles_PassesDuringFlushesAndCompactions(t *testing.T) {
	s, done := restartedStore(t), make(chan error, 1)
	go func() {
		var err error
		for range 50 {
			err = errors.Join(err, commitPosition(t, s, 0), s.db.Flush(), s.db.Compact(t.Context(), []byte{0}, []byte{0xff}, false))
		}
		done <- err
	}()
	var alarm error
	for alarm == nil && len(done) == 0 {
		alarm = s.CheckFiles()
	}
	must(t, errors.Join(alarm, <-done, s.CheckFiles()))
}

func TestCheckFiles_IgnoresObsoleteLog(t *testing.T) {
	s := open(t, t.TempDir(), false)
	logs, _ := filepath.Glob(filepath.Join(s.dir, "db", "*.log"))
	must(t, errors.Join(commitPosition(t, s, 0), s.db.Flush(), os.RemoveAll(logs[0]), s.CheckFiles()))
	must(t, errors.Join(commitPosition(t, s, 1), s.db.Flush(), s.CheckFiles()))
}
