package stack

import (
	"weir/infra/internal/config"
	"weir/infra/internal/review"
	"weir/infra/internal/schema"
)

// JSONSchema returns the JSON Schema (draft 7) of a Pulumi.<stack>.yaml. It describes keys and types; [ParseFile] also
// checks the values and how they relate to each other.
func JSONSchema() string { return schema.JSON }

type (
	// Summary describes what changes between two revisions of a stack file.
	Summary = review.Summary
	// Difference is one change between two revisions of a stack file.
	Difference = review.Difference
)

// Revision is one version of a stack file.
type Revision struct {
	// Config is the result of parsing File with [Source.Offline].
	Config Config
	File   []byte
}

// Compare summarizes a change using only the files. touched lists the repository's files that differ between the revisions,
// relative to the project directory, such as ../sign.sh.
func Compare(before, after Revision, touched []string) Summary {
	return review.Compare(review.Revision{Config: config.Config(before.Config), File: before.File},
		review.Revision{Config: config.Config(after.Config), File: after.File}, touched)
}

// Incomparable returns the summary of a change to the stack file whose effects cannot be determined.
func Incomparable(file, reason string) Summary { return review.Incomparable(file, reason) }
