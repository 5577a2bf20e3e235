// Package event holds the results of an engine operation. It is separate from drive, so that packages that only print
// results do not link the Pulumi engine.
package event

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3/go/common/apitype"
)

// Changes counts resources by the operation that was performed on them, such as "create", "update" or "same".
type Changes map[apitype.OpType]int

// Any reports whether any resource was changed. Reads and refreshes do not count.
func (c Changes) Any() bool {
	for op, n := range c {
		switch op {
		case apitype.OpSame, apitype.OpRefresh, apitype.OpRead, apitype.OpReadDiscard:
		default:
			if n > 0 {
				return true
			}
		}
	}
	return false
}

// Resource is a resource as observed by a refresh.
type Resource struct {
	// Type is the last component of the type token, such as "Kafka". Name is the resource name.
	Type, Name string
	// Gone is true if the resource no longer exists.
	Gone bool
	// Outputs holds the outputs that the provider read, with secrets masked.
	Outputs map[string]any
}

// colourMark matches the color directives in the engine's messages, such as <{%fg 1%}>.
var colourMark = regexp.MustCompile(`<\{%[^%]*%\}>`)

// PlainText strips color directives and surrounding whitespace from an engine message.
func PlainText(message string) string {
	return strings.TrimSpace(colourMark.ReplaceAllString(message, ""))
}

// FollowUp describes which command will complete or clean up an earlier unfinished run. The zero value means
// NextUp.
type FollowUp string

// Values of FollowUp. Read-only commands use NextUp.
const (
	NextUp   FollowUp = "to resume it, run `ops up`"
	ThisUp   FollowUp = "resuming it now"
	ThisDown FollowUp = "removing its partial changes now"
)

func (r FollowUp) String() string { return string(cmp.Or(r, NextUp)) }
