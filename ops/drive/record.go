package drive

import (
	"regexp"
	"slices"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3/go/auto/events"
	"github.com/pulumi/pulumi/sdk/v3/go/common/apitype"
)

// Changes counts what an operation did to resources, by the engine's names
// ("create", "update", "same").
type Changes map[apitype.OpType]int

// Any says whether anything was changed. Looking at a machine is no change.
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

// ToChange says that an event is of a resource that is, or would be, changed: not of one that stays
// as it is, nor of the stack itself.
func ToChange(e events.EngineEvent) bool {
	return e.ResourcePreEvent != nil && e.ResourcePreEvent.Metadata.Type != "pulumi:pulumi:Stack" &&
		Changes{e.ResourcePreEvent.Metadata.Op: 1}.Any()
}

// record collects the events of an operation.
type record struct {
	changes Changes
	errors  []string
	// stack is the operation on the stack itself, which the engine counts as a resource.
	stack apitype.OpType
	// begun says that the change of a resource began.
	begun bool
	// stepped says that a step was told after that: the provider tells of each that is done.
	stepped bool
}

func (r *record) add(e events.EngineEvent) {
	switch {
	case e.ResourcePreEvent != nil && e.ResourcePreEvent.Metadata.Type == "pulumi:pulumi:Stack":
		r.stack = e.ResourcePreEvent.Metadata.Op
	case ToChange(e):
		r.begun = true
	case e.DiagnosticEvent != nil && strings.HasPrefix(e.DiagnosticEvent.Severity, "info") && !e.DiagnosticEvent.Ephemeral:
		r.stepped = r.stepped || r.begun
	case e.SummaryEvent != nil:
		r.changes = e.SummaryEvent.ResourceChanges
		if r.changes[r.stack] > 0 {
			r.changes[r.stack]--
		}
	case e.DiagnosticEvent != nil && e.DiagnosticEvent.Severity == "error":
		for _, text := range paragraphs(cause(PlainText(e.DiagnosticEvent.Message))) {
			if !slices.Contains(r.errors, text) {
				r.errors = append(r.errors, text)
			}
		}
	}
}

// paragraphs takes a message apart at lines that are not indented: an error of
// three machines is three, and what two resources say of one machine is said once.
func paragraphs(message string) []string {
	var all []string
	for line := range strings.Lines(message) {
		line = strings.TrimRight(line, "\n")
		switch {
		case strings.TrimSpace(line) == "":
		case len(all) > 0 && strings.HasPrefix(line, " "):
			all[len(all)-1] += "\n  " + line // below the one that it belongs to
		case len(all) > 0 && strings.HasPrefix(line, "hint: "): // sorting must not separate it from its error
			all[len(all)-1] += "\n  " + line
		default:
			all = append(all, line)
		}
	}
	return all
}

// cause returns a message without the engine's own words, or "" if nothing else is left. The
// engine begins messages with "Preview failed:", counts the causes of a change that failed
// half-way, and ends a failure with "update failed".
func cause(message string) string {
	text := strings.TrimPrefix(message, "error: ")
	text = strings.TrimPrefix(text, "Preview failed: ")
	text = strings.TrimPrefix(text, "an unhandled error occurred: ") // the program's own
	text = strings.TrimPrefix(text, "1 error occurred:\n\t* ")
	text = refusedInput.ReplaceAllString(text, "$1: $2: ")
	if genericFailure.MatchString(text) {
		return ""
	}
	if strings.HasSuffix(text, "incorrect passphrase") {
		text += ": this computer lacks the key of the stack file, or of the state, which were made with another .weir/passphrase: " + missingPassphraseHint
	}
	return text
}

// refusedInput matches the engine's introduction to a provider's message about an input. It
// contains a value, which is often empty.
var refusedInput = regexp.MustCompile(`^weir:index:\w+ resource '([^']*)': property (\S+) value \{.*?\} has a problem: `)

var genericFailure = regexp.MustCompile(`^(update|preview|refresh|destroy) failed$`)

// colourMark matches the marks for colours in the engine's messages: <{%fg 1%}>.
var colourMark = regexp.MustCompile(`<\{%[^%]*%\}>`)

// PlainText returns a message of the engine without colours and outer space.
func PlainText(message string) string {
	return strings.TrimSpace(colourMark.ReplaceAllString(message, ""))
}
