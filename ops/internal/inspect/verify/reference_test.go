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

	"weir/testenv/golden"
)

// The reference page is generated from the checks' doc comments so that it stays up to date.
func TestChecksReference_IsUpToDate(t *testing.T) {
	comments := comments(t)
	var page strings.Builder
	fmt.Fprint(&page, "<!-- Generated from the checks; go test ./ops/internal/inspect/verify -run Reference -update rewrites it. -->\n\n# ops verify checks\n\n"+
		"See [Monitoring](../monitoring.md) for how to run these checks. They allow a few seconds for transient conditions,\n"+
		"such as a leader election, a replica that is catching up, or a server that is starting.\n\n| Check | Passes if |\n|---|---|\n")
	for _, c := range checks() {
		path := runtime.FuncForPC(reflect.ValueOf(c.run).Pointer()).Name()
		name := path[strings.LastIndex(path, ".")+1:]
		text, found := strings.CutPrefix(comments[name], name+" passes if ")
		if !found {
			t.Errorf("the comment of %s does not begin with %q", name, name+" passes if")
		}
		fmt.Fprintf(&page, "| `%s` | %s |\n", c.name, text)
	}
	golden.File(t, "../../../../docs/reference/verify.md", page.String())
}

// comments returns the doc comment of each function in the package, joined into one line.
func comments(t *testing.T) map[string]string {
	t.Helper()
	files, err := filepath.Glob("*.go")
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
