package docs

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/parse"
)

// generatedFile matches the path of a file on a machine, and some of its lines.
var generatedFile = regexp.MustCompile("(?m)^# (/\\S+).*\n((?:[^#`\n].*\n)+)")

func TestDemo_ShowsGeneratedFiles(t *testing.T) {
	c, err := parse.File(config.Source{Stack: "local", Root: "/project"}, []byte(read(t, "examples/Pulumi.local.yaml")))
	if err != nil {
		t.Fatal(err)
	}
	machines, err := catalog.Subjects(c, "/project")
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for _, state := range machines[0].States {
		for _, f := range state.Files {
			files[f.Path] = f.Content
		}
	}
	shown := generatedFile.FindAllStringSubmatch(read(t, "demo.md"), -1)
	if len(shown) != 3 {
		t.Fatalf("got %d files in demo.md, want 3", len(shown))
	}
	for _, f := range shown {
		for line := range strings.Lines(f[2]) {
			if !strings.Contains("\n"+files[f[1]], "\n"+line) {
				t.Errorf("%s: got\n%s\nwant the line %q of demo.md", f[1], files[f[1]], line)
			}
		}
	}
}

// A copy of an example must be as safe as a file from ops init.
func TestDocs_ExampleStacksHaveInitsSafeguards(t *testing.T) {
	examples := map[string][]string{}
	files, _ := filepath.Glob("examples/Pulumi.*.yaml") // the pattern is valid
	for _, file := range files {
		examples[file] = []string{read(t, file)}
	}
	for page, text := range pages(t) {
		examples[page] = slices.DeleteFunc(fence.FindAllString(text, -1), func(block string) bool { return !strings.Contains(block, "weir:cluster:") })
	}
	for source, texts := range examples {
		for _, text := range texts {
			disposable := strings.Contains(text, "container: true")
			if !disposable && !strings.Contains(text, "plain: true") && !strings.Contains(text, "diskReserve: ") {
				t.Errorf("%s: got a stack file without diskReserve, want the keys that ops init writes", source)
			}
		}
	}
}

var (
	tourStop = regexp.MustCompile(`(?m)^\d+\. .*$`)
	// sourceLink matches a link whose text ends with a path, and captures that path and the target.
	sourceLink = regexp.MustCompile("`([^`]+)`\\]\\(([^)]+)\\)")
)

// An installed manual has no source, so each link also shows its path. TestDocs_MentionedIdentifiersExist checks the names.
func TestDemo_TourLinksToTheCode(t *testing.T) {
	_, tour, _ := strings.Cut(read(t, "demo.md"), "\n## A tour of the code\n")
	tour, _, _ = strings.Cut(tour, "\n## ")
	var linked strings.Builder
	for _, stop := range tourStop.FindAllString(tour, -1) {
		links := sourceLink.FindAllStringSubmatch(stop, -1)
		if len(links) == 0 || !codeRef.MatchString(stop) {
			t.Errorf("got the stop %q, want a link of the form [`Name` in `file.go`](../file.go)", stop)
		}
		for _, l := range links {
			if got, want := l[2], "../"+l[1]; got != want {
				t.Errorf("got a link to %s, want %s", got, want)
			}
			linked.WriteString(read(t, l[2]))
		}
	}
	for _, want := range []string{"golang.org/x/crypto/ssh", "\npackage producer\n", "\npackage popularity\n", "testcontainers.ContainerRequest"} {
		if !strings.Contains(linked.String(), want) {
			t.Errorf("got no stop whose file contains %q, want at least one", want)
		}
	}
}
