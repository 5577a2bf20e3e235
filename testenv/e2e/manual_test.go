package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// manualSections lists the sections of the manual whose code blocks the tests run. Each has the number of its blocks in
// one language, so that a new block cannot go untested. A unit test in docs checks this list against the manual.
var manualSections = map[string]struct {
	page, language string
	blocks         int
}{
	"## On your own machines":                {"first-cluster.md", "sh", 4},
	"### kcat and older librdkafka clients":  {"clients.md", "sh", 1},
	"### A lost broker still has partitions": {"disaster-recovery.md", "sh", 6},
	"### Write a ZooKeeper snapshot":         {"disaster-recovery.md", "sh", 1},
	"### Restore a ZooKeeper ensemble":       {"disaster-recovery.md", "sh", 1},
	"## Offline (air-gapped) installation":   {"pulumi.md", "sh", 3},
	"## Go programs":                         {"pulumi.md", "go", 1},
	"## YAML programs":                       {"pulumi.md", "yaml", 1},
	"## YAML":                                {"pulumi-cluster.md", "yaml", 1},
}

// fromManual returns the code blocks between a heading in manualSections and the next heading.
func fromManual(t *testing.T, heading string) (blocks []string) {
	t.Helper()
	want, listed := manualSections[heading]
	if !listed {
		t.Fatalf("got the heading %q, want one in manualSections", heading)
	}
	text, err := os.ReadFile(filepath.Join(repositoryOf(t), "docs", want.page))
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(text), "\n"+heading+"\n")
	section, _, _ = strings.Cut(section, "\n##")
	for _, found := range regexp.MustCompile("(?s)```"+want.language+"\n(.*?) *```").FindAllStringSubmatch(section, -1) {
		blocks = append(blocks, found[1])
	}
	if len(blocks) != want.blocks {
		t.Fatalf("%s: got %d %s blocks under %q, want %d", want.page, len(blocks), want.language, heading, want.blocks)
	}
	return blocks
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
