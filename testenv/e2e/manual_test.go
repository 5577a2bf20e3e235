package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"weir/testenv"
)

// fromManual returns the first code block in the given language from a page of the manual.
func fromManual(t *testing.T, page, language string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(repositoryOf(t), "docs", page))
	if err != nil {
		t.Fatal(err)
	}
	found := regexp.MustCompile("(?s)```" + language + "\n(.*?)```").FindSubmatch(text)
	if found == nil {
		t.Fatalf("%s has no program in %s", page, language)
	}
	return string(found[1])
}

// inProject creates a standalone Pulumi project with the given files and returns a shell in it.
func inProject(t *testing.T, stack string, files map[string]string) shell {
	t.Helper()
	p, err := newProject(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	dir, err := languageHost()
	if err != nil {
		t.Fatal(err)
	}
	sweep := func() {
		if _, err := testenv.Sweep(cleanupContext(t), stack); err != nil {
			t.Error(err)
		}
	}
	sweep() // clean up after a killed run
	t.Cleanup(sweep)
	s := shell{p, stack, dir + string(os.PathListSeparator) + os.Getenv("PATH")}
	for name, text := range files {
		s.save(t, name, text)
	}
	return s
}

// save writes a file of the project, with the manual's path to weir replaced by the checkout's path.
func (s shell) save(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(s.p.dir, name), []byte(strings.ReplaceAll(text, installedProvider, filepath.Join(repositoryOf(t), "bin"))), 0o600); err != nil {
		t.Fatal(err)
	}
}
