// Package health says what a cluster is found to be and what it should be.
package health

import (
	"fmt"
	"strings"
)

// Finding is one thing that is not as it should be.
type Finding struct {
	// Subject is the thing that was checked: a machine, a broker, a partition.
	Subject string `json:"subject"`
	// Found is its state; Expected is the state that it should have, empty where Found says
	// it.
	Found    string `json:"found"`
	Expected string `json:"expected,omitempty"`
}

func (f Finding) String() string {
	s := f.Subject + ": " + f.Found
	if f.Expected != "" {
		s += " (expected " + f.Expected + ")"
	}
	return s
}

// Findings lists everything that is not as it should be; empty is healthy.
type Findings []Finding

// Add appends a finding.
func (f *Findings) Add(subject, expected, found string, args ...any) {
	*f = append(*f, Finding{Subject: subject, Expected: expected, Found: fmt.Sprintf(found, args...)})
}

// Err returns the findings as an error, or nil where there are none.
func (f Findings) Err() error {
	if len(f) == 0 {
		return nil
	}
	return &Error{Findings: f}
}

// Error is at least one finding. It may go away by itself: gates ask again.
type Error struct{ Findings Findings }

// spoken is the number of findings that a message names; a lost broker makes hundreds.
const maxShown = 5

// Error names the first few findings and counts the others.
func (e *Error) Error() string {
	var parts []string
	for _, f := range e.Findings[:min(maxShown, len(e.Findings))] {
		parts = append(parts, f.String())
	}
	if more := len(e.Findings) - maxShown; more > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(parts, "; ")
}
