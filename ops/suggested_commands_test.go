package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"weir/ops/app"
	"weir/ops/root"
)

// advised matches an ops command in a message, up to the end of its clause.
var advised = regexp.MustCompile("(?m)(\\bbin/|^|[ ({])ops ([a-z][^;:,()`\"'\n#%]*)")

// comment matches a comment in a line of shell script.
var comment = regexp.MustCompile(`(?m)(^|\s)#.*$`)

// TestSuggestedCommandsExist reads every text of the product's code, and what pages
// show as code, and looks each command up in the program itself, with its options.
func TestSuggestedCommandsExist(t *testing.T) {
	root := root.New(&app.App{Console: app.NewConsole(nil, io.Discard, io.Discard)})
	root.InitDefaultHelpFlag()
	count := 0
	for place, text := range userFacingText(t) {
		for _, found := range advised.FindAllStringSubmatch(text, -1) {
			words := strings.Fields(found[2])
			if _, _, err := root.Find(words[:1]); err != nil && found[1] != "bin/" {
				continue // prose about ops, not a command
			}
			count++
			if wrong := checkCommandLine(root, words); wrong != "" {
				t.Errorf("%s advises %q: %s", place, "ops "+found[2], wrong)
			}
		}
	}
	if count < 300 {
		t.Errorf("found %d commands, and there were 300 and more: they are looked for wrongly", count)
	}
}

// checkCommandLine returns a description of the first unknown subcommand or flag in words, or "".
func checkCommandLine(c *cobra.Command, words []string) string {
	for _, word := range words {
		name, _, _ := strings.Cut(strings.TrimLeft(word, "-"), "=")
		name = strings.TrimRight(name, "].|")
		switch {
		case word == "--" || word == "|" || word == "&&":
			return ""
		case strings.HasPrefix(word, "--"):
			if c.Flags().Lookup(name) == nil && c.InheritedFlags().Lookup(name) == nil {
				return c.CommandPath() + " has no option --" + name
			}
		case c.HasSubCommands():
			next, _, err := c.Find([]string{name})
			switch {
			case err == nil && next != c:
				c = next
			case c.HasParent() && c.Runnable():
				return "" // the remaining words are prose
			default:
				return c.CommandPath() + " has no " + strconv.Quote(name)
			}
		}
	}
	return ""
}

// userFacingText returns all text that may be shown to users, keyed by source position.
func userFacingText(t *testing.T) map[string]string {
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
