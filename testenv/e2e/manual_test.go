package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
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
		t.Fatalf("%s: got no code block, want one in %s", page, language)
	}
	return string(found[1])
}

// inProject creates a standalone Pulumi project with the given files.
func inProject(t *testing.T, stack string, files map[string]string) project {
	t.Helper()
	s := newProject(t, stack).withContainers(t, "k-", 0)
	for name, text := range files {
		s.save(t, name, text)
	}
	return s
}

// save writes a file of the project, with the manual's path to weir replaced by the checkout's path.
func (s project) save(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(s.dir, name), []byte(strings.ReplaceAll(text, installedProvider, filepath.Join(repositoryOf(t), "bin"))), 0o600); err != nil {
		t.Fatal(err)
	}
}
