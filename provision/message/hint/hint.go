// Package hint attaches a next step to an error, and renders the ops commands in a message so that the user can run
// them as printed.
//
// An error is one line with the cause, followed by one line with the hint. A message marks each command with
// backticks, as in "run `ops up` to start it", and needs to know neither the path of ops nor the selected stack.
// The mark is part of the text because messages pass through the Pulumi engine and the run log, which carry only
// strings.
//
// This package is not part of weir's public API.
package hint

import (
	"fmt"
	"slices"
	"strings"
)

// prefix starts the line of a hint.
const prefix = "hint: "

// Error is an error with a next step for the user.
type Error struct {
	Err  error
	Hint string
}

// Wrap attaches a hint to err, formatted as by fmt.Sprintf. It returns nil if err is nil.
func Wrap(err error, format string, args ...any) error {
	if err == nil {
		return nil
	}
	return &Error{Err: err, Hint: fmt.Sprintf(format, args...)}
}

// Error returns the cause, followed by the hint on a separate line.
func (e *Error) Error() string { return e.Err.Error() + "\n" + Line(e.Hint) }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// Line returns a hint as it is printed, for output that is not an error.
func Line(hint string) string { return prefix + hint }

// IsLine reports whether a line of a message is a hint. Use it for errors that have passed through the Pulumi
// engine, and have therefore lost their type.
func IsLine(line string) bool { return strings.HasPrefix(line, prefix) }

// All returns the distinct hints in err's tree, innermost first.
func All(err error) []string {
	var causes []error
	switch e := err.(type) {
	case interface{ Unwrap() error }:
		causes = []error{e.Unwrap()}
	case interface{ Unwrap() []error }:
		causes = e.Unwrap()
	}
	var found, distinct []string
	for _, cause := range causes {
		found = append(found, All(cause)...)
	}
	if e, ok := err.(*Error); ok {
		found = append(found, e.Hint)
	}
	for _, h := range found {
		if !slices.Contains(distinct, h) {
			distinct = append(distinct, h)
		}
	}
	return distinct
}

// Message returns the text of err with all hints at the end, each once. A wrapping error may have appended text to
// an error with a hint, and joined errors often share a hint.
func Message(err error) string {
	text, hints := err.Error(), All(err)
	present := slices.DeleteFunc(hints, func(h string) bool { return !strings.Contains(text, "\n"+Line(h)) })
	// Remove the longest first, because one hint may be a prefix of another.
	for _, h := range slices.SortedFunc(slices.Values(present), func(a, b string) int { return len(b) - len(a) }) {
		text = strings.ReplaceAll(text, "\n"+Line(h), "")
	}
	for _, h := range present {
		text += "\n" + Line(h)
	}
	return text
}

// Split separates the hint lines of a message from its other lines, for output that shows them in different places.
// Use [Message] to obtain the message of an error.
func Split(message string) (cause string, hints []string) {
	var rest []string
	for line := range strings.SplitSeq(message, "\n") {
		if h, found := strings.CutPrefix(strings.TrimSpace(line), prefix); found {
			hints = append(hints, h)
		} else {
			rest = append(rest, line)
		}
	}
	return strings.Join(rest, "\n"), hints
}
