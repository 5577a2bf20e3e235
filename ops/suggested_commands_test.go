package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/root"
	"weir/provision/kafka/remedy"
)

// quoted matches an ops command between backticks, the form that messages use. The match also ends at a formatting
// verb or at the end of the string, because the rest of the command is only known at run time.
var quoted = regexp.MustCompile("`ops ([^`%\n]*)")

// unquoted matches an ops command in help text, examples and scripts, up to the end of its clause.
var unquoted = regexp.MustCompile("(?m)(\\bbin/|^|[ ({])ops ([a-z][^;:,()`\"'\n#%]*)")

// comment matches a comment in a line of shell script.
var comment = regexp.MustCompile(`(?m)(^|\s)#.*$`)

// hintLine matches a line that starts like a hint. A shell script prints its hints with echo, so it does not match.
var hintLine = regexp.MustCompile(`(?m)^[ \t]*hint: `)

// Every command in a string literal or in the manual's code must exist, along with its flags.
func TestSuggestedCommandsExist(t *testing.T) {
	root := root.New(&app.App{Console: app.NewConsole(nil, io.Discard, io.Discard)})
	texts := stringLiterals(t)
	maps.Copy(texts, manualCode(t))
	var quotedCount, unquotedCount int
	for place, text := range texts {
		check := func(line string, exact bool) {
			if wrong := checkCommandLine(root, strings.Fields(line), exact); wrong != "" {
				t.Errorf("%s suggests %q: %s", place, "ops "+line, wrong)
			}
		}
		for _, found := range quoted.FindAllStringSubmatch(text, -1) {
			quotedCount++
			check(found[1], true)
		}
		for _, found := range unquoted.FindAllStringSubmatch(text, -1) {
			if _, _, err := root.Find(strings.Fields(found[2])[:1]); err != nil && found[1] != "bin/" {
				continue // prose about ops, not a command
			}
			unquotedCount++
			check(found[2], false)
		}
	}
	const minCount = 300
	if quotedCount < minCount || unquotedCount < minCount {
		t.Errorf("found %d quoted and %d unquoted commands, want at least %d of each; the patterns may be out of date", quotedCount, unquotedCount, minCount)
	}
}

// A remedy assembles its commands at run time, so the string literals show only parts of them.
func TestRemedies_CommandsParse(t *testing.T) {
	root := root.New(&app.App{Console: app.NewConsole(nil, io.Discard, io.Discard)})
	for action := remedy.StartNodes; action <= remedy.AddController; action++ {
		text := remedy.Remedy{Action: action, Machines: []string{"m1", "m2"}, Unreachable: []string{"m2"}}.String()
		commands := quoted.FindAllStringSubmatch(text, -1)
		if len(commands) == 0 {
			t.Errorf("remedy %d has no command: %q", action, text)
		}
		for _, found := range commands {
			c, args, err := root.Find(strings.Fields(found[1]))
			if err == nil {
				err = c.ParseFlags(args)
			}
			if err != nil || !c.Runnable() {
				t.Errorf("cannot run ops %s: %v", found[1], err)
			}
		}
	}
}

// Only render.go knows the path of ops, and only package hint formats hints. testenv is exempt because it runs
// bin/ops itself.
func TestMessages_DoNotHardcodePathOrHintPrefix(t *testing.T) {
	for place, text := range stringLiterals(t) {
		if strings.HasPrefix(place, "../testenv/") {
			continue
		}
		if strings.Contains(text, "bin/ops") && !strings.HasPrefix(place, "../ops/internal/root/render.go:") {
			t.Errorf("%s: %q contains bin/ops; write the command as `ops ...`", place, text)
		}
		if hintLine.MatchString(text) && !strings.HasPrefix(place, "../provision/hint/") {
			t.Errorf("%s: %q contains a hint line; use hint.Wrap or hint.Line", place, text)
		}
	}
}

// checkCommandLine returns a description of the first unknown subcommand or flag in words, or "". Unless exact is
// true, the name of a command group may be followed by prose.
func checkCommandLine(c *cobra.Command, words []string, exact bool) string {
	afterFlag := false
	for _, word := range words {
		name, _, _ := strings.Cut(strings.TrimLeft(word, "-"), "=")
		name = strings.TrimRight(name, "].|")
		afterFlag = afterFlag || strings.HasPrefix(word, "-")
		switch {
		case word == "--" || word == "|" || word == "&&":
			return ""
		case strings.HasPrefix(word, "--"):
			c.InitDefaultHelpFlag()
			if c.Flags().Lookup(name) == nil && c.InheritedFlags().Lookup(name) == nil {
				return c.CommandPath() + " has no flag --" + name
			}
		case c.HasSubCommands():
			next, _, err := c.Find([]string{name})
			switch {
			case err == nil && next != c:
				c = next
			case c.HasParent() && c.Runnable() && (!exact || afterFlag):
				return "" // the remaining words are prose or flag values
			default:
				return c.CommandPath() + " has no subcommand " + strconv.Quote(name)
			}
		}
	}
	return ""
}

// stringLiterals returns the string literals in all non-test code, keyed by source position.
func stringLiterals(t *testing.T) map[string]string {
	t.Helper()
	texts := map[string]string{}
	for _, dir := range []string{"../ops", "../infra", "../provision", "../jobs", "../testenv"} {
		err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			positions := token.NewFileSet()
			file, err := parser.ParseFile(positions, path, nil, parser.SkipObjectResolution)
			if err != nil {
				return err
			}
			ast.Inspect(file, func(n ast.Node) bool {
				if l, ok := n.(*ast.BasicLit); ok && l.Kind == token.STRING {
					if text, err := strconv.Unquote(l.Value); err == nil {
						texts[positions.Position(l.Pos()).String()] = text
					}
				}
				return true
			})
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return texts
}

// manualCode returns the code blocks and code spans in the manual, keyed by page.
func manualCode(t *testing.T) map[string]string {
	t.Helper()
	texts := map[string]string{}
	pages, err := filepath.Glob("../docs/*.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range append(pages, "../README.md", "../CONTRIBUTING.md") {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		var code []string
		for _, part := range regexp.MustCompile("(?s)```\\w*\n(.*?)```|`([^`\n]+)`").FindAllStringSubmatch(string(text), -1) {
			code = append(code, comment.ReplaceAllString(part[1]+part[2], ""))
		}
		texts[page] = strings.Join(code, "\n")
	}
	return texts
}
