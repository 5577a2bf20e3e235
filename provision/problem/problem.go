// Package problem collects what is wrong with something a person wrote, so
// that everything wrong is said at once and not one mistake a run.
package problem

import (
	"fmt"
	"slices"
	"strings"
)

// Problem is one mistake: where it is, and what to write instead.
type Problem struct {
	// Path leads to the value, "machines[1].address"; empty is the whole.
	Path string
	// Message says what was found, what was expected and what to write.
	Message string
	// Line is that of the file which has the value, or the section where one is missing; 0 is unknown.
	Line int
}

func (p Problem) String() string {
	text := p.Message
	if p.Path != "" {
		text = p.Path + ": " + text
	}
	if p.Line > 0 {
		text = fmt.Sprintf("line %d: %s", p.Line, text)
	}
	return text
}

// List is every mistake that was found, in the order of the text.
// Its zero value is an empty list, ready for use.
type List []Problem

// Add appends a problem; the message is formatted as by fmt.Sprintf.
func (l *List) Add(path, format string, args ...any) {
	*l = append(*l, Problem{Path: path, Message: fmt.Sprintf(format, args...)})
}

// Err returns the list as an error, or nil where it is empty.
func (l List) Err() error {
	if len(l) == 0 {
		return nil
	}
	return &Error{Problems: slices.Clone(l)}
}

// Error is a list of at least one problem.
type Error struct{ Problems List }

// Error gives one line for a single problem, else a count and a line each.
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

// Nearest returns the candidate that differs from word by the fewest typing
// mistakes, at most a third of its letters; "" where there is none.
func Nearest(word string, candidates []string) string {
	best, fewest := "", len(word)/3+1
	for _, c := range candidates {
		if n := editDistance(strings.ToLower(word), strings.ToLower(c)); n < fewest {
			best, fewest = c, n
		}
	}
	return best
}

// typos counts the letters to insert, drop, change or swap with their
// neighbour to get from a to b (optimal string alignment).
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
