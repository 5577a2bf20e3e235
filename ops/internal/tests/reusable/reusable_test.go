package reusable

import (
	"os"
	"slices"
	"strings"
	"testing"
)

func newCluster(t *testing.T, key string) Dir {
	dir, err := New(key)
	if err == nil {
		err = dir.Save("record")
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func hold(t *testing.T, dir Dir) (leave func()) {
	leave, err := dir.Hold(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(leave)
	return leave
}

func TestAll_SelectsByKey(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	first, other := newCluster(t, "abc1"), newCluster(t, "abc2")
	unlock, err := Lock(t.Context(), "abc1", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer unlock()
	for prefix, want := range map[string][]Dir{"": {first, other}, "abc1": {first}, "abc3": nil} {
		if got, err := All(prefix); err != nil || !slices.Equal(got, want) {
			t.Errorf("%q: got %v and error %v, want %v", prefix, got, err, want)
		}
	}
	if info, err := os.Stat(string(first)); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("got %v and error %v, want mode 700", info, err)
	}
}

func TestRuns_OmitsKilledRun(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	dir := newCluster(t, "abc")
	if err := os.WriteFile(dir.path(runsDir+"/killed"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	leave := hold(t, dir)
	held := dir.Runs()
	leave()
	if held != 1 || dir.Runs() != 0 {
		t.Errorf("got %d and then %d runs, want 1 and 0", held, dir.Runs())
	}
}

func TestPrepareFault_NeedsOnlyRun(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	dir := newCluster(t, "abc")
	hold(t, dir)
	leave := hold(t, dir)
	err := dir.PrepareFault(t.Context())
	if err == nil || !strings.Contains(err.Error(), "with 1 other run") || dir.IsRetired() {
		t.Errorf("got error %v and retired %t, want a refusal without a change", err, dir.IsRetired())
	}
	leave()
	if err := dir.PrepareFault(t.Context()); err != nil || !dir.IsRetired() {
		t.Errorf("got error %v and retired %t, want a retired cluster", err, dir.IsRetired())
	}
}

func TestPrepareFault_IgnoresOtherProjects(t *testing.T) {
	dir := t.TempDir()
	err := Dir(dir).PrepareFault(t.Context())
	if entries, _ := os.ReadDir(dir); err != nil || len(entries) > 0 {
		t.Errorf("got the files %v and error %v, want neither", entries, err)
	}
}
