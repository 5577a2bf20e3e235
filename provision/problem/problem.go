// Package problem collects validation errors in user input, so that they can all be reported at once instead of
// one per run.
//
// This package is not part of weir's public API.
package problem

import (
	"fmt"
	"slices"
	"strings"
)

// Problem is a single validation error and its location.
type Problem struct {
	// Path identifies the value, such as "machines[1].address". An empty path refers to the whole input.
	Path string
	// Message describes what was found, what was expected and how to fix it.
	Message string
	// Line is the line number of the value, or of the enclosing section if the value is missing. It is 0 if
	// unknown.
	Line int
	// File is the included file that Path and Line refer to. It is empty for the main input.
	File string
}

func (p Problem) String() string {
	text := p.Message
	if p.Path != "" {
		text = p.Path + ": " + text
	}
	if p.Line > 0 {
		text = fmt.Sprintf("line %d: %s", p.Line, text)
	}
	if p.File != "" {
		text = p.File + ": " + text
	}
	return text
}

// List holds problems in the order in which they appear in the input. The zero value is an empty list, ready to
// use.
type List []Problem

// Add appends a problem; the message is formatted as by fmt.Sprintf.
func (l *List) Add(path, format string, args ...any) {
	*l = append(*l, Problem{Path: path, Message: fmt.Sprintf(format, args...)})
}

// Err returns the list as an error, or nil if it is empty.
func (l List) Err() error {
	if len(l) == 0 {
		return nil
	}
	return &Error{Problems: slices.Clone(l)}
}

// Error is an error that holds one or more problems.
type Error struct{ Problems List }

// Error returns a single line for one problem. For several, it returns a count followed by one line per
// problem.
func (e *Error) Error() string {
	if len(e.Problems) == 1 {
		return e.Problems[0].String()
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%d problems:", len(e.Problems))
	for _, p := range e.Problems {
		b.WriteString("\n  " + p.String())
	}
	return b.String()
}

// Nearest returns the candidate with the smallest edit distance to word, or "" if none is within a third of the
// word's length.
func Nearest(word string, candidates []string) string {
	best, fewest := "", len(word)/3+1
	for _, c := range candidates {
		if n := editDistance(strings.ToLower(word), strings.ToLower(c)); n < fewest {
			best, fewest = c, n
		}
	}
	return best
}

// editDistance returns the number of insertions, deletions, substitutions and adjacent transpositions that turn
// a into b (the optimal string alignment distance).
func editDistance(a, b string) int {
	before, last := make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range last {
		last[j] = j
	}
	for i := range len(a) {
		row := make([]int, len(b)+1)
		row[0] = i + 1
		for j := range len(b) {
			change := last[j]
			if a[i] != b[j] {
				change++
			}
			row[j+1] = min(change, row[j]+1, last[j+1]+1)
			if i > 0 && j > 0 && a[i] == b[j-1] && a[i-1] == b[j] {
				row[j+1] = min(row[j+1], before[j-1]+1)
			}
		}
		before, last = last, row
	}
	return last[len(b)]
}
