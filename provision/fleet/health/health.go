// Package health describes the differences between a cluster's actual and expected state.
//
// This package is not part of weir's public API.
package health

import (
	"fmt"
	"strings"
)

// Finding is one failed health check.
type Finding struct {
	// Subject is the checked object, such as a machine, a broker or a partition.
	Subject string `json:"subject"`
	// Found is the actual state. Expected is the expected state, and is empty if it is obvious from Found.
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

// Findings is a list of failed checks. An empty list means healthy.
type Findings []Finding

// Add appends a finding.
func (f *Findings) Add(subject, expected, found string, args ...any) {
	*f = append(*f, Finding{Subject: subject, Expected: expected, Found: fmt.Sprintf(found, args...)})
}

// Err returns the findings as an error, or nil if there are none.
func (f Findings) Err() error {
	if len(f) == 0 {
		return nil
	}
	return &Error{Findings: f}
}

// Error holds one or more findings. They may be transient, so gates retry on this error.
type Error struct{ Findings Findings }

// maxShown is the number of findings listed in an error message. A lost broker can cause hundreds.
const maxShown = 5

// Error lists the first few findings and counts the rest.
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
