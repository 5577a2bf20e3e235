package drive

import (
	"regexp"
	"slices"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3/go/auto/events"
	"github.com/pulumi/pulumi/sdk/v3/go/common/apitype"

	"weir/ops/internal/drive/event"
	"weir/provision/component/catalog"
	"weir/provision/message/hint"
)

// ToChange reports whether an event announces an actual or planned change to a resource other than the stack
// itself or a phase of its update.
func ToChange(e events.EngineEvent) bool {
	return e.ResourcePreEvent != nil && e.ResourcePreEvent.Metadata.Type != "pulumi:pulumi:Stack" &&
		event.Changes{e.ResourcePreEvent.Metadata.Op: 1}.Any() && !catalog.IsPhase(e.ResourcePreEvent.Metadata.Type)
}

// record collects the events of an operation.
type record struct {
	changes event.Changes
	// errors holds the paragraphs of each error.
	errors [][]string
	// stack is the operation on the stack resource, which the engine includes in its counts.
	stack apitype.OpType
	// begun is true once a change to a resource has started.
	begun bool
	// stepped is true once the provider has reported a completed step of such a change.
	stepped bool
	// phases holds the operation on each phase of the update, which does not count as a change.
	phases []apitype.OpType
}

func (r *record) add(e events.EngineEvent) {
	switch {
	case e.ResourcePreEvent != nil && e.ResourcePreEvent.Metadata.Type == "pulumi:pulumi:Stack":
		r.stack = e.ResourcePreEvent.Metadata.Op
	case e.ResourcePreEvent != nil && catalog.IsPhase(e.ResourcePreEvent.Metadata.Type):
		r.phases = append(r.phases, e.ResourcePreEvent.Metadata.Op)
	case ToChange(e):
		r.begun = true
	case e.DiagnosticEvent != nil && strings.HasPrefix(e.DiagnosticEvent.Severity, "info") && !e.DiagnosticEvent.Ephemeral:
		r.stepped = r.stepped || r.begun
	case e.SummaryEvent != nil:
		r.changes = e.SummaryEvent.ResourceChanges
		for _, op := range append(r.phases, r.stack) {
			if r.changes[op] > 0 {
				r.changes[op]--
			}
		}
	case e.DiagnosticEvent != nil && e.DiagnosticEvent.Severity == "error":
		r.errors = append(r.errors, paragraphs(cause(event.PlainText(e.DiagnosticEvent.Message))))
	}
}

// messages returns the paragraphs of all errors. The errors are sorted, because concurrent failures arrive in any order, but
// each keeps the order of its lines. Several resources often report the same machines, so an error's leading
// paragraphs are omitted if they have been listed. Later ones may be a program's output, which must stay complete.
func (r *record) messages() (all []string) {
	for _, e := range slices.SortedFunc(slices.Values(r.errors), slices.Compare) {
		for len(e) > 0 && slices.Contains(all, e[0]) {
			e = e[1:]
		}
		all = append(all, e...)
	}
	return all
}

// paragraphs splits a message at unindented lines. An error that covers three machines becomes three errors, so
// that an error reported by two resources can be deduplicated.
func paragraphs(message string) []string {
	var all []string
	for line := range strings.Lines(message) {
		line = strings.TrimRight(line, "\n")
		switch {
		case strings.TrimSpace(line) == "":
		case len(all) > 0 && strings.HasPrefix(line, " "):
			all[len(all)-1] += "\n  " + line // continuation of the previous paragraph
		case len(all) > 0 && hint.IsLine(line): // it belongs to the previous paragraph
			all[len(all)-1] += "\n  " + line
		default:
			all = append(all, line)
		}
	}
	return all
}

// cause strips the engine's boilerplate from a message, and returns "" if nothing remains. The engine adds a
// "Preview failed:" prefix, an error count for a partially failed change, and a final "update failed" message.
func cause(message string) string {
	text := strings.TrimPrefix(message, "error: ")
	text = strings.TrimPrefix(text, "Preview failed: ")
	text = strings.TrimPrefix(text, "an unhandled error occurred: ") // an error from the program
	text = strings.TrimPrefix(text, "1 error occurred:\n\t* ")
	text = refusedInput.ReplaceAllString(text, "$1: $2: ")
	if genericFailure.MatchString(text) {
		return ""
	}
	if strings.HasSuffix(text, "incorrect passphrase") {
		text += "; " + wrongPassphraseHint
	}
	return text
}

// refusedInput matches the engine's prefix for a provider's error about an input. The prefix includes the
// value, which is often empty.
var refusedInput = regexp.MustCompile(`^weir:index:\w+ resource '([^']*)': property (\S+) value \{.*?\} has a problem: `)

var genericFailure = regexp.MustCompile(`^(update|preview|refresh|destroy) failed$`)
