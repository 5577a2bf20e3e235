package release_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/provision/release"
)

// resolvingMaven returns a client that resolves any POM to two JARs, and the file in which it counts its runs.
func resolvingMaven(t *testing.T) (client, runs string) {
	t.Helper()
	dir := t.TempDir()
	return script(t, dir, "echo run >>"+dir+`/runs
mkdir out; echo one >out/g.a-1.jar; echo two >out/g.b-2.jar
printf 'The following files have been resolved:\n   g:a:jar:1:compile\n   g:b:jar:2:runtime\n' >list`), filepath.Join(dir, "runs")
}

func lockIn(t *testing.T, s *release.Store, root string, c release.Coordinates) (l release.Lock, written []string, err error) {
	t.Helper()
	written, err = s.WithLocks(t.Context(), func() (err error) {
		l, err = c.Lock(root)
		return err
	})
	return l, written, err
}

func TestWithLocks_ResolvesOnce(t *testing.T) {
	s, root := newStore(t), t.TempDir()
	var runs string
	s.Maven, runs = resolvingMaven(t)
	c := release.Coordinates{Name: "n", Version: "1", Dir: "libs", Roots: []string{"g:a:1"}}
	if _, err := c.Lock(root); !errors.As(err, new(*release.UnlockedError)) {
		t.Fatalf("before resolving: got %v, want an UnlockedError", err)
	}
	first, written, err := lockIn(t, s, root, c)
	if err != nil || len(first.Items) != 2 || !slices.Equal(written, []string{"locks/n-1.yaml"}) {
		t.Fatalf("got %+v, wrote %v, %v; want two JARs in locks/n-1.yaml", first, written, err)
	}
	if err := s.Fetch(t.Context(), first); err != nil {
		t.Error(err)
	}
	teammate := newStore(t)
	teammate.Maven = s.Maven
	second, written, err := lockIn(t, teammate, root, c)
	if err != nil || len(written) > 0 || !slices.Equal(first.Items, second.Items) {
		t.Errorf("with another cache: got %+v, wrote %v, %v; want the same lock", second, written, err)
	}
	if got, _ := os.ReadFile(runs); string(got) != "run\n" {
		t.Errorf("Maven ran %q, want once", got)
	}
}

func TestCoordinates_PreferTheProjectsLock(t *testing.T) {
	s, root := newStore(t), t.TempDir()
	s.Maven, _ = resolvingMaven(t)
	c := release.Coordinates{Name: "kafka", Version: "3.9.2", Dir: "libs", Roots: []string{"g:a:1"}}
	if l, written, err := lockIn(t, s, root, c); err != nil || len(written) > 0 || len(l.Items) < 100 {
		t.Fatalf("got %d items, wrote %v, %v; want the built-in lock", len(l.Items), written, err)
	}
	// An older weir had no built-in lock for this version.
	if _, err := s.WithLocks(t.Context(), func() error { return &release.UnlockedError{Coordinates: c, Root: root} }); err == nil {
		t.Fatal("a release that stays unlocked must be an error")
	}
	if l, err := c.Lock(root); err != nil || len(l.Items) != 2 {
		t.Errorf("got %d items, %v; want the project's two", len(l.Items), err)
	}
}

func TestCoordinates_DeriveTheVersion(t *testing.T) {
	a := release.Coordinates{Name: "n", Roots: []string{"g:a:1"}}
	b := release.Coordinates{Name: "n", Roots: []string{"g:a:2"}}
	c := release.Coordinates{Name: "n", Roots: a.Roots, Exclude: []string{"g:b"}}
	if a.File() == b.File() || a.File() == c.File() {
		t.Errorf("different coordinates share a lock file: %s, %s, %s", a.File(), b.File(), c.File())
	}
}

func TestCoordinates_DetectChangedLockFiles(t *testing.T) {
	s, root := newStore(t), t.TempDir()
	s.Maven, _ = resolvingMaven(t)
	c := release.Coordinates{Name: "n", Version: "1", Dir: "libs", Roots: []string{"g:a:1"}}
	l, _, err := lockIn(t, s, root, c)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(root, c.File())
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	text := string(data)
	for _, tt := range []struct{ name, text, want string }{
		{"BOM and CRLF", "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"), ""},
		{"another checksum", strings.Replace(text, l.Items[0].SHA256, hash, 1), "was edited"},
		{"another artifact", strings.Replace(text, "maven: g:b:2", "maven: g:b:3", 1), "was edited"},
		{"a URL", strings.Replace(text, "maven: g:b:2", "url: https://example.invalid/b.jar", 1), "was edited"},
		{"truncated", text[:strings.LastIndex(text, "  - place")], "was edited or truncated"},
		{"no checksum line", text[strings.Index(text, "name:"):], "was edited"},
		{"a copy for another version", strings.Replace(text, `version: "1"`, `version: "2"`, 1), "describes n 2, not n 1"},
		{"conflict markers", "<<<<<<< HEAD\n" + text + "=======\n", "is damaged"},
		{"empty", "", "is damaged"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if err := os.WriteFile(file, []byte(tt.text), 0o644); err != nil {
				t.Fatal(err)
			}
			_, written, err := lockIn(t, s, root, c)
			if len(written) > 0 || (err == nil) != (tt.want == "") {
				t.Fatalf("wrote %v, got %v; want %q", written, err, tt.want)
			}
			if err != nil && (!strings.Contains(err.Error(), "locks/n-1.yaml "+tt.want) || strings.Count(err.Error(), "\n") != 1) {
				t.Errorf("got %q, want one line with %q, and a hint", err, tt.want)
			}
		})
	}
}

func TestWithLocks_ExplainsFailures(t *testing.T) {
	c := release.Coordinates{Name: "n", Version: "1", Dir: "libs", Roots: []string{"g:a:1"}}
	failing := func(line string) string {
		return script(t, t.TempDir(), "echo '[ERROR] "+line+" -> [Help 1]'; echo '[ERROR] more'; exit 1")
	}
	for _, tt := range []struct{ name, maven, root, want string }{
		{"no Maven", "no-such-mvn", t.TempDir(), "no-such-mvn, which resolves it, is not installed\nhint: install Maven"},
		{"no such version", failing("Could not find artifact g:a:jar:1 in central"), t.TempDir(), "g:a:jar:1 does not exist in the repositories"},
		{"a cached miss", failing("g:a:jar:1 was not found in central during a previous attempt"), t.TempDir(), "g:a:jar:1 does not exist in the repositories"},
		{"no network", failing("Could not transfer artifact"), t.TempDir(), "failed: Could not transfer artifact\nhint: "},
		{"no project", "no-such-mvn", "", "set WEIR_ROOT"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := newStore(t)
			s.Maven = tt.maven
			if _, written, err := lockIn(t, s, tt.root, c); err == nil || len(written) > 0 || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("wrote %v, got %v; want %q", written, err, tt.want)
			}
		})
	}
}

func TestWithLocks_OmitsExcludedDependencies_WithJVM(t *testing.T) {
	c := release.Coordinates{Name: "logging", Dir: "libs", Roots: []string{"org.slf4j:slf4j-reload4j:1.7.36"}, Exclude: []string{"ch.qos.reload4j:*"}}
	l, _, err := lockIn(t, newStore(t), t.TempDir(), c)
	if err != nil {
		t.Fatalf("this test needs Maven and the repositories it is configured for: %v", err)
	}
	if len(l.Items) != 2 || l.Items[0].Place != "libs/slf4j-api-1.7.36.jar" {
		t.Errorf("locked %v, want slf4j-api and slf4j-reload4j", l.Items)
	}
}
