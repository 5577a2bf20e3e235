package main

import (
	"fmt"
	"go/ast"
	"go/token"
	"regexp"
	"strings"
	"unicode/utf8"
)

const (
	maxColumns = 120
	tabWidth   = 4
)

// unbreakable matches a comment line that cannot be wrapped: a directive, or a single word such as a URL.
var unbreakable = regexp.MustCompile(`^\s*//(go:.*|\s*\S+)$`)

// longLines returns a violation for each line that is too wide without its string literals. Splitting a message would
// make it impossible to search for.
func longLines(tokens *token.File, file *ast.File, source []byte) []violation {
	var found []violation
	for i, line := range strings.Split(withoutStrings(tokens, file, source), "\n") {
		width := utf8.RuneCountInString(strings.ReplaceAll(line, "\t", strings.Repeat(" ", tabWidth)))
		if width > maxColumns && !unbreakable.MatchString(line) {
			message := fmt.Sprintf("the line has %d columns outside string literals; the limit is %d", width, maxColumns)
			found = append(found, violation{[]int{i + 1}, message})
		}
	}
	return found
}

// withoutStrings returns the source with empty string literals, which keep only their line breaks.
func withoutStrings(tokens *token.File, file *ast.File, source []byte) string {
	var code strings.Builder
	copied := 0
	for node := range ast.Preorder(file) {
		literal, ok := node.(*ast.BasicLit)
		if !ok || literal.Kind != token.STRING {
			continue
		}
		code.Write(source[copied : tokens.Offset(literal.Pos())+1])
		code.WriteString(strings.Repeat("\n", strings.Count(literal.Value, "\n")))
		copied = tokens.Offset(literal.End()) - 1
	}
	code.Write(source[copied:])
	return code.String()
}
