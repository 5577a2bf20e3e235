// Package docs contains tests that check the documentation against the code.
package docs

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/parse"
)

// pages returns the contents of all Markdown pages, keyed by path relative to this directory.
func pages(t *testing.T) map[string]string {
	t.Helper()
	texts := map[string]string{}
	for _, pattern := range []string{"*.md", "reference/*.md", "../*.md"} {
		files, err := filepath.Glob(pattern)
		if err != nil || len(files) == 0 {
			t.Fatalf("no pages %s: %v", pattern, err)
		}
		for _, file := range files {
			texts[file] = read(t, file)
		}
	}
	return texts
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

var (
	link    = regexp.MustCompile(`\]\(([^)\s]*)\)`)
	heading = regexp.MustCompile(`(?m)^#+ +(.*)$`)
	// rowAnchor matches the anchor of a table row.
	rowAnchor = regexp.MustCompile(`<a id="([^"]+)"></a>`)
	fence     = regexp.MustCompile("(?ms)^```(\\w*)\n(.*?)^```$")
	// punctuation matches the characters that an anchor omits.
	punctuation = regexp.MustCompile("[^a-z0-9 -]")
)

// anchorCache holds the anchors of each page, because hundreds of links point to the same large pages.
type anchorCache map[string][]string

func (c anchorCache) has(t *testing.T, page, anchor string) bool {
	t.Helper()
	if _, known := c[page]; !known {
		c[page] = anchors(read(t, page))
	}
	return slices.Contains(c[page], anchor)
}

func TestDocs_LinksResolve(t *testing.T) {
	targets := anchorCache{}
	for page, text := range pages(t) {
		for _, found := range link.FindAllStringSubmatch(fence.ReplaceAllString(text, ""), -1) {
			to, anchor, _ := strings.Cut(found[1], "#")
			if strings.Contains(to, "://") {
				continue
			}
			target := page
			if to != "" {
				target = filepath.Join(filepath.Dir(page), to)
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s links to %s, which does not exist", page, found[1])
			} else if anchor != "" && !targets.has(t, target, anchor) {
				t.Errorf("%s links to %s, and %s has no such heading or row", page, found[1], target)
			}
		}
	}
}

// codeRef matches a reference of the form "`Name` in `file.go`".
var codeRef = regexp.MustCompile("`([\\w.]+)`\\s+in\\s+`([\\w./-]+\\.go)`")

func TestDocs_MentionedIdentifiersExist(t *testing.T) {
	found := 0
	for page, text := range pages(t) {
		for _, to := range codeRef.FindAllStringSubmatch(text, -1) {
			found++
			name, file := to[1][strings.LastIndex(to[1], ".")+1:], to[2]
			declared := regexp.MustCompile(`(?m)^(func|type|var|const) (\([^)]*\) )?` + name + `\b`)
			if !declared.MatchString(read(t, filepath.Join("..", file))) {
				t.Errorf("%s refers to %s in %s, which does not declare it", page, to[1], file)
			}
		}
	}
	if found == 0 {
		t.Error("no page matches codeRef; the pattern may be out of date")
	}
}

// anchors returns the anchors of the table rows in text, and the names that Markdown renderers generate for its headings.
func anchors(text string) []string {
	var names []string
	for _, row := range rowAnchor.FindAllStringSubmatch(text, -1) {
		names = append(names, row[1])
	}
	for _, h := range heading.FindAllStringSubmatch(fence.ReplaceAllString(text, ""), -1) {
		plain := punctuation.ReplaceAllString(strings.ToLower(h[1]), "")
		names = append(names, strings.ReplaceAll(plain, " ", "-"))
	}
	return names
}

func TestDocs_ExampleStackFilesAreValid(t *testing.T) {
	examples := 0
	for page, text := range pages(t) {
		for _, block := range fence.FindAllStringSubmatch(text, -1) {
			if block[1] != "yaml" || !strings.Contains(block[2], "weir:cluster:") {
				continue
			}
			examples++
			c, err := parse.File(config.Source{Stack: "prod", Root: "/project", Home: "/home/fams"}, []byte(block[2]))
			if err != nil {
				t.Errorf("%s:\n%s\n%v", page, block[2], err)
			} else if warnings := catalog.Warnings(c); len(warnings) > 0 {
				t.Errorf("%s: the example has warnings: %v", page, warnings)
			}
		}
	}
	if examples == 0 {
		t.Error("no page has an example of a stack file")
	}
}

// code returns the contents of a page's fenced code blocks and inline code spans, joined by newlines.
func code(text string) string {
	var parts []string
	for _, block := range fence.FindAllStringSubmatch(text, -1) {
		parts = append(parts, block[2])
	}
	for _, span := range regexp.MustCompile("`([^`\n]+)`").FindAllStringSubmatch(fence.ReplaceAllString(text, ""), -1) {
		parts = append(parts, span[1])
	}
	return strings.Join(parts, "\n")
}

// `make down` needs only ops and the provider. It must not build the jobs, which takes minutes.
func TestMakeDown_DoesNotBuildJobs(t *testing.T) {
	c := exec.Command("make", "--no-print-directory", "-C", "..", "-n", "down", "YES=1")
	c.Env = append(os.Environ(), "MAKEFLAGS=") // do not inherit flags from a parent make
	out, err := c.CombinedOutput()
	if text := string(out); err != nil || !strings.Contains(text, "-o bin/ ./ops\n") || strings.Contains(text, "jobs") {
		t.Errorf("unexpected commands for make down (error %v):\n%s", err, out)
	}
}

// TestDocs_MakeTargetsAndCommandsExist checks that the make targets and ops commands in the pages exist.
func TestDocs_MakeTargetsAndCommandsExist(t *testing.T) {
	makefile, reference := read(t, "../Makefile")+read(t, "../.ci/suites.mk"), read(t, "reference/ops.md")
	typed := regexp.MustCompile(`(?m)(?:^ *|&& |\$\()(?:bin/)?(make|ops) ([a-z][a-z0-9]*(?:-[a-z]+)*)`)
	for page, text := range pages(t) {
		for _, found := range typed.FindAllStringSubmatch(code(text), -1) {
			switch program, word := found[1], found[2]; {
			case program == "make" && !regexp.MustCompile(`(?m)^([a-z]+ )*`+word+`( [a-z]+)*:`).MatchString(makefile):
				t.Errorf("%s mentions make %s, but the Makefile has no such target", page, word)
			case program == "ops" && !strings.Contains(reference, "\n## ops "+word+"\n"):
				t.Errorf("%s mentions ops %s, but there is no such command", page, word)
			}
		}
	}
}

// `make down` deletes a stack's data only if DELETE_DATA names that stack.
func TestMakeDown_DeleteDataRequiresStackName(t *testing.T) {
	for _, c := range []struct {
		name    string
		args    []string
		want    string
		refuses bool
	}{
		{"by default", nil, "bin/ops down --stack prod", false},
		{"with YES", []string{"YES=1"}, "bin/ops down --stack prod --yes", false},
		{"with the selected stack", []string{"DELETE_DATA=prod"}, "bin/ops down --stack prod  --yes-delete-data", false},
		{"with a different stack", []string{"DELETE_DATA=test"}, "set DELETE_DATA=prod", true},
		{"with a boolean instead of a stack name", []string{"YES=1", "DELETE_DATA=1"}, "set DELETE_DATA=prod", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			args := append([]string{"--dry-run", "--directory", "..", "--assume-old", "build", "down", "STACK=prod"}, c.args...)
			cmd := exec.CommandContext(t.Context(), "make", args...)
			cmd.Env = append(os.Environ(), "MAKEFLAGS=", "YES=", "DELETE_DATA=") // do not inherit these from a parent make
			out, err := cmd.CombinedOutput()
			matched := regexp.MustCompile(`(?m)^.*`+regexp.QuoteMeta(c.want)+` *$`).Match(out) || c.refuses && strings.Contains(string(out), c.want)
			if (err != nil) != c.refuses || !matched {
				t.Errorf("make %s: %v, want refused: %t, and %q:\n%s", strings.Join(args, " "), err, c.refuses, c.want, out)
			}
		})
	}
}

// Running `make up` counts as confirmation, so it passes --yes.
func TestMakeUp_DoesNotPrompt(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "make", "--dry-run", "--directory", "..", "--assume-old", "build", "--assume-old", "setup", "up", "STACK=prod")
	cmd.Env = append(os.Environ(), "MAKEFLAGS=")
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "bin/ops up --stack prod --yes\n") {
		t.Errorf("want ops up with --yes, got %v:\n%s", err, out)
	}
}

// testedSection matches the entries of manualSections, which lists the code blocks that the end-to-end tests run.
var testedSection = regexp.MustCompile(`"(#+ [^"]+)": +\{"([^"]+)", "(\w+)", (\d+)\}`)

// The suites that run these commands are not part of .ci/run, so an edit of the manual could break them unnoticed.
func TestDocs_KeepTheCommandsThatTestsRun(t *testing.T) {
	entries := testedSection.FindAllStringSubmatch(read(t, "../testenv/e2e/manual_test.go"), -1)
	if len(entries) == 0 {
		t.Error("got no match for testedSection, want the entries of manualSections")
	}
	for _, entry := range entries {
		heading, page, language, want := entry[1], entry[2], entry[3], entry[4]
		_, section, _ := strings.Cut(read(t, page), "\n"+heading+"\n")
		section, _, _ = strings.Cut(section, "\n##")
		if got := strconv.Itoa(strings.Count(section, "```"+language+"\n")); got != want {
			t.Errorf("%s: got %s %s blocks under %q, want %s", page, got, language, heading, want)
		}
	}
}

var quotation = regexp.MustCompile("(?s)<!-- (examples/\\S+) -->\n```\\w+\n(.*?)```")

// The end-to-end suites run the examples, so a quotation must match its file, apart from the indentation.
func TestDocs_QuoteTheExamples(t *testing.T) {
	words, found := func(text string) string { return strings.Join(strings.Fields(text), " ") }, 0
	for page, text := range pages(t) {
		for _, quoted := range quotation.FindAllStringSubmatch(text, -1) {
			if found++; !strings.Contains(words(read(t, quoted[1])), words(quoted[2])) {
				t.Errorf("%s quotes lines that are not in %s:\n%s", page, quoted[1], quoted[2])
			}
		}
	}
	if found == 0 {
		t.Error("no page matches quotation; the pattern may be out of date")
	}
}
