package lint

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

var (
	// phrase matches two or more whole words. Names, numbers and paths are usually arguments of a message.
	phrase = regexp.MustCompile(`(?:^| )([A-Za-z']+(?: [A-Za-z']+)+)(?:$|[ ,:;])`)
	// negatedCommand matches a line of a test script that forbids some output.
	negatedCommand = regexp.MustCompile(`(?m)^! (?:stdout|stderr) '(.*)'$`)
	// continuation matches the concatenation in a string literal that is split across lines.
	continuation = regexp.MustCompile(`" \+\s*"`)
)

// exempt lists forbidden phrases that are printed although no string literal contains them.
var exempt = []string{
	"Additional Commands",                            // printed by cobra
	"Seq Scan",                                       // printed by PostgreSQL
	"change Kafka",                                   // an action and a resource type in a plan
	"remove data", "remove directory", "remove file", // a step's action and kind, which are stable JSON values
}

// A test that forbids some text in the output passes forever once that message is reworded. Each forbidden phrase
// must therefore still occur in the product, or in a test of the same directory that supplies or expects it.
func TestForbiddenPhrases_StillExist(t *testing.T) {
	var product strings.Builder
	tests := map[string]string{}     // by directory, without the forbidden strings
	forbidden := map[string][]site{} // by directory
	for _, path := range sourceFiles(t) {
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		text, dir := string(content), filepath.Dir(path)
		var found []site
		switch {
		case strings.HasSuffix(path, "_test.go"):
			found = forbiddenInGo(t, path, text)
		case strings.HasSuffix(path, ".txtar"):
			for _, m := range negatedCommand.FindAllStringSubmatch(text, -1) {
				found = append(found, site{path, m[1]})
			}
		case !strings.Contains(path, "testdata"):
			product.WriteString(continuation.ReplaceAllString(withoutComments(text), ""))
			continue
		}
		for _, s := range found {
			text = strings.Replace(text, s.text, "", 1)
		}
		tests[dir] += withoutComments(text)
		forbidden[dir] = append(forbidden[dir], found...)
	}
	checked := 0
	for dir, sites := range forbidden {
		for _, s := range sites {
			for _, m := range phrase.FindAllStringSubmatch(s.text, -1) {
				checked++
				if !slices.Contains(exempt, m[1]) && !strings.Contains(product.String(), m[1]) && !strings.Contains(tests[dir], m[1]) {
					t.Errorf("%s forbids %q, but no message contains %q", s.position, s.text, m[1])
				}
			}
		}
	}
	if checked < 30 {
		t.Errorf("found only %d forbidden phrases; the search is broken", checked)
	}
}

// site is a string that a test forbids.
type site struct{ position, text string }

func sourceFiles(t *testing.T) (paths []string) {
	t.Helper()
	for _, dir := range []string{"infra", "provision", "jobs", "ops", "testenv"} {
		err := filepath.WalkDir(filepath.Join("../../..", dir), func(path string, _ fs.DirEntry, err error) error {
			if slices.Contains([]string{".go", ".txtar", ".sh", ".java", ".js", ".html", ".tmpl"}, filepath.Ext(path)) {
				paths = append(paths, path)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return paths
}

var commentLine = regexp.MustCompile(`(?m)^\s*//.*$`)

func withoutComments(source string) string { return commentLine.ReplaceAllString(source, "") }

// forbiddenInGo returns the arguments of wantNone, and the strings whose presence makes an if statement fail the test.
func forbiddenInGo(t *testing.T, path, source string) (found []site) {
	t.Helper()
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, path, source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	add := func(args ...ast.Expr) {
		for _, arg := range args {
			if l, ok := arg.(*ast.BasicLit); ok && l.Kind == token.STRING {
				text, _ := strconv.Unquote(l.Value)
				found = append(found, site{fmt.Sprint(positions.Position(l.Pos())), text})
			}
		}
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.CallExpr:
			if callee(n) == "wantNone" {
				add(n.Args...)
			}
		case *ast.IfStmt:
			if failsTest(n.Body) {
				add(searched(n.Cond)...)
			}
		}
		return true
	})
	return found
}

// searched returns the substrings of the strings.Contains calls that can make a condition true.
func searched(condition ast.Expr) []ast.Expr {
	switch e := ast.Unparen(condition).(type) {
	case *ast.BinaryExpr:
		if e.Op == token.LOR || e.Op == token.LAND {
			return append(searched(e.X), searched(e.Y)...)
		}
	case *ast.CallExpr:
		if callee(e) == "Contains" {
			return e.Args[1:]
		}
	}
	return nil
}

func failsTest(body *ast.BlockStmt) bool {
	return slices.ContainsFunc(body.List, func(s ast.Stmt) bool {
		statement, ok := s.(*ast.ExprStmt)
		if !ok {
			return false
		}
		call, ok := statement.X.(*ast.CallExpr)
		return ok && slices.Contains([]string{"Error", "Errorf", "Fatal", "Fatalf"}, callee(call))
	})
}

// callee returns the unqualified name of a called function or method.
func callee(call *ast.CallExpr) string {
	switch f := call.Fun.(type) {
	case *ast.Ident:
		return f.Name
	case *ast.SelectorExpr:
		return f.Sel.Name
	}
	return ""
}
