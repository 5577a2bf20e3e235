package verify

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"testing"

	"weir/ops/internal/components"
	"weir/testenv/golden"
)

// The reference page is generated from the checks' doc comments so that it stays up to date.
func TestChecksReference_IsUpToDate(t *testing.T) {
	runs := map[string]any{}
	for _, c := range checks() {
		runs[c.name] = c.run
	}
	for _, c := range components.All() {
		if c.Check != nil {
			runs[c.Name] = c.Check.Run
		}
	}
	var page strings.Builder
	fmt.Fprint(&page, "<!-- Generated from the checks; go test ./ops/internal/inspect/verify -run Reference -update rewrites it. -->\n\n# ops verify checks\n\n"+
		"See [Monitoring](../monitoring.md) for how to run these checks. They allow a few seconds for transient conditions,\n"+
		"such as a leader election, a replica that is catching up, or a server that is starting.\n\n| Check | Passes if |\n|---|---|\n")
	for _, c := range checks() {
		path := runtime.FuncForPC(reflect.ValueOf(runs[c.name]).Pointer()).Name()
		dir, name, _ := strings.Cut(strings.TrimPrefix(path, "weir/"), ".")
		text, found := strings.CutPrefix(comments(t, "../../../../"+dir)[name], name+" passes if ")
		if !found {
			t.Errorf("the comment of %s does not begin with %q", name, name+" passes if")
		}
		fmt.Fprintf(&page, "| `%s` | %s |\n", c.name, text)
	}
	golden.File(t, "../../../../docs/reference/verify.md", page.String())
}

// comments returns the doc comment of each function in a directory, joined into one line.
func comments(t *testing.T, dir string) map[string]string {
	t.Helper()
	files, err := filepath.Glob(dir + "/*.go")
	if err != nil {
		t.Fatal(err)
	}
	found := map[string]string{}
	for _, file := range files {
		tree, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range tree.Decls {
			if f, ok := d.(*ast.FuncDecl); ok {
				found[f.Name.Name] = strings.Join(strings.Fields(f.Doc.Text()), " ")
			}
		}
	}
	return found
}
