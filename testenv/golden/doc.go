package golden

import (
	"go/doc/comment"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// notPublic ends the comment of a package that cannot be internal. It does not concern readers of the manual.
const notPublic = "This package is not part of weir's public API.\n"

// PackageDoc returns the doc comment of the package in dir as Markdown with level 3 headings, for use in
// generated pages.
func PackageDoc(t *testing.T, dir string) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		tree, err := parser.ParseFile(token.NewFileSet(), file, source, parser.PackageClauseOnly|parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		if tree.Doc == nil || strings.HasSuffix(file, "_test.go") {
			continue
		}
		text := strings.TrimSuffix(tree.Doc.Text(), notPublic)
		printer := comment.Printer{HeadingLevel: 3, HeadingID: func(*comment.Heading) string { return "" }}
		return string(printer.Markdown(new(comment.Parser).Parse(text)))
	}
	t.Fatalf("the package in %s has no doc comment", dir)
	return ""
}
