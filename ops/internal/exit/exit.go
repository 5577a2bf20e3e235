// Package exit defines the exit codes of ops and the errors that carry them.
package exit

// Code is an exit code. It implements error with an empty message, for failures that have already been
// reported.
type Code int

// The exit codes of ops. They are also listed in the help text.
const (
	OK           Code = 0
	Failed       Code = 1
	InvalidUsage Code = 2  // invalid command line or stack config; nothing was changed
	Unhealthy    Code = 10 // the cluster is unhealthy or has drifted
	NeedsReview  Code = 11 // a change of the stack file is not known to be harmless
)

// Error returns "", because the command has already reported the problem.
func (Code) Error() string { return "" }

// Err returns nil if c is OK, and c otherwise.
func (c Code) Err() error {
	if c == OK {
		return nil
	}
	return c
}

// UsageError is an error in the command line or the stack's config. Nothing was changed.
type UsageError struct{ err error }

// Usage wraps err in a UsageError.
func Usage(err error) error { return UsageError{err} }

func (e UsageError) Error() string { return e.err.Error() }

// Unwrap returns the underlying error.
func (e UsageError) Unwrap() error { return e.err }
