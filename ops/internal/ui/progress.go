package ui

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/pulumi/pulumi/sdk/v3/go/auto/events"
	"github.com/pulumi/pulumi/sdk/v3/go/common/apitype"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"

	"weir/ops/internal/drive/event"
	"weir/ops/internal/ui/table"
	"weir/provision/component/catalog"
	"weir/provision/fleet/rollout"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// Progress prints the engine's events as lines. Each line shows the elapsed time, the machine or resource, and
// what happened. If standard error is not a terminal, it prints only warnings and the heartbeat lines from
// Beat. It does not print errors, because they end the run and the calling command prints them together.
type Progress struct {
	console *Console
	started time.Time
	// begun holds the start time of the work on each resource, by URN.
	begun    map[string]time.Time
	warnings warnings
	// FollowUp identifies the command that completes or removes the unfinished work of an earlier run.
	FollowUp event.FollowUp
}

// NewProgress returns a Progress whose clock starts now.
func (c *Console) NewProgress() *Progress {
	return &Progress{console: c, started: c.Now(), begun: map[string]time.Time{}}
}

// Elapsed returns the time since the start.
func (p *Progress) Elapsed() time.Duration { return p.console.Now().Sub(p.started) }

// Prompt prompts the user. The time spent waiting for input does not count toward Elapsed.
func (p *Progress) Prompt(prompt string) (string, error) {
	defer p.pause()()
	return p.console.Prompt(prompt)
}

// Confirm is like Ask, but for a yes-or-no confirmation.
func (p *Progress) Confirm(prompt string) (bool, error) {
	defer p.pause()()
	return p.console.Confirm(prompt)
}

func (p *Progress) pause() (resume func()) {
	paused := p.console.Now()
	return func() { p.started = p.started.Add(p.console.Now().Sub(paused)) }
}

// Event prints one engine event. It is a drive.Observer.
func (p *Progress) Event(e events.EngineEvent) {
	switch {
	case e.ResourcePreEvent != nil:
		p.begin(e.ResourcePreEvent.Metadata)
	case e.ResOutputsEvent != nil:
		p.end(e.ResOutputsEvent.Metadata, "")
	case e.ResOpFailedEvent != nil:
		p.end(e.ResOpFailedEvent.Metadata, "failed")
	case e.DiagnosticEvent != nil:
		p.message(e.DiagnosticEvent)
	}
}

// Warning prints an event only if it is a warning. Use it while planning, because the run that follows repeats
// all other messages.
func (p *Progress) Warning(e events.EngineEvent) {
	if d := e.DiagnosticEvent; d != nil && d.Severity == "warning" {
		p.message(d)
	}
}

// doing and done map engine operations to the verbs that describe them. Operations that are not listed, such as
// refreshes and no-ops, are not printed.
var (
	doing = map[apitype.OpType]string{
		apitype.OpCreate: "creating", apitype.OpUpdate: "changing", apitype.OpDelete: "removing",
		apitype.OpReplace: "replacing", apitype.OpCreateReplacement: "creating replacement", apitype.OpDeleteReplaced: "removing original",
	}
	done = map[apitype.OpType]string{
		apitype.OpCreate: "created", apitype.OpUpdate: "changed", apitype.OpDelete: "removed",
		apitype.OpReplace: "replaced", apitype.OpCreateReplacement: "created replacement", apitype.OpDeleteReplaced: "removed original",
	}
)

// Removing a topic from the stack usually keeps the topic and its records. An actual deletion is printed as a
// separate step.
const (
	forgetting = "removing from the stack"
	forgotten  = "removed from the stack"
)

func (p *Progress) begin(m apitype.StepEventMetadata) {
	if verb, ok := doing[m.Op]; ok && !bookkeeping(m.Type) {
		if removesTopic(m) {
			verb = forgetting
		}
		p.begun[m.URN] = p.console.Now()
		p.step(resourceName(m), verb)
		p.console.last.begin(!strings.HasSuffix(m.Type, ":Machine") && m.Op != apitype.OpDelete)
	}
}

func (p *Progress) end(m apitype.StepEventMetadata, failed string) {
	verb, ok := done[m.Op]
	if !ok || bookkeeping(m.Type) {
		return
	}
	text := verb
	if removesTopic(m) {
		text = forgotten
	}
	if failed != "" {
		text = doing[m.Op] + " " + failed
	}
	if begun, ok := p.begun[m.URN]; ok {
		text += p.console.ErrStyle.Faint(fmt.Sprintf(" [%s]", short(p.console.Now().Sub(begun))))
	}
	p.step(resourceName(m), text)
	delete(p.begun, m.URN)
	p.console.last.finish(p.unfinishedResources())
}

// maxUnfinishedShown is the number of resources that a heartbeat line names.
const maxUnfinishedShown = 3

// unfinishedResources lists the resources that are still being changed.
func (p *Progress) unfinishedResources() string {
	var names []string
	for _, urn := range slices.Sorted(maps.Keys(p.begun)) {
		names = append(names, resourceName(apitype.StepEventMetadata{URN: urn, Type: string(resource.URN(urn).Type())}))
	}
	return phrase.JoinTruncated(names, maxUnfinishedShown)
}

// removesTopic reports whether the step removes a topic from the stack.
func removesTopic(m apitype.StepEventMetadata) bool {
	return m.Op == apitype.OpDelete && strings.HasSuffix(m.Type, ":Topic")
}

// bookkeeping reports whether a resource type is internal to the engine, such as the stack or the provider, or a phase of the update.
func bookkeeping(resourceType string) bool {
	return strings.HasPrefix(resourceType, "pulumi:") || catalog.IsPhase(resourceType)
}

// resourceName returns a name such as "Kafka kafka", made of the last components of the type and the URN.
func resourceName(m apitype.StepEventMetadata) string {
	kind := m.Type[strings.LastIndexByte(m.Type, ':')+1:]
	name := m.URN[strings.LastIndexByte(m.URN, ':')+1:]
	return kind + " " + name
}

// message prints a provider message, such as "weir-1: start weir-kafka.service [2.1s]".
func (p *Progress) message(d *apitype.DiagnosticEvent) {
	text := table.Clean(event.PlainText(d.Message))
	if text == "" {
		return
	}
	if d.Ephemeral { // a wait status, which is shown only in heartbeat lines
		p.RecordActivity(splitMachine(text))
		return
	}
	if reason, ok := strings.CutPrefix(text, unfinished); ok {
		if text = p.lastChange(d.URN, strings.TrimLeft(reason, " *")); text == "" {
			return
		}
	}
	switch d.Severity {
	case "warning":
		if cause, hints := hint.Split(event.PlainText(d.Message)); len(hints) > 0 && !strings.HasPrefix(table.Clean(cause), unfinished) {
			text = table.Clean(strings.Join(append([]string{cause}, hints...), "; "))
		}
		p.warnings.add(text, p.console.Warn)
	case "info", "info#err":
		p.step(splitMachine(text))
	}
}

// lastChange returns a warning that the last change of a resource did not finish. If this run resumes the
// change, the earlier reason is omitted, because the run will report any problem that remains. A change that was
// refused before any service changed leaves nothing to resume, so the result is then empty.
func (p *Progress) lastChange(urn, reason string) string {
	resumes, refused := p.FollowUp != "" && p.FollowUp != event.NextUp, strings.Contains(reason, machine.TrialFailed)
	switch {
	case resumes && refused:
		return ""
	case refused:
		return "the last change was refused: " + reason
	case resumes:
		return "an earlier change to " + resourceName(apitype.StepEventMetadata{URN: urn, Type: string(resource.URN(urn).Type())}) + " is incomplete; " + p.FollowUp.String()
	}
	return "the last change did not finish: " + reason + "; " + p.FollowUp.String()
}

// splitMachine splits a leading machine name off a message.
func splitMachine(text string) (who, what string) {
	who, what, ok := strings.Cut(text, ": ")
	if !ok || strings.Contains(who, " ") {
		return "", text
	}
	return who, what
}

// unfinished is the prefix of the engine's warning about a resource whose last change failed partway (see
// pulumi/pkg/v3/resource/deploy/step.go).
const unfinished = "Refreshed resource is in an unhealthy state:"

// nameWidth fits "ZooKeeper zookeeper", the longest common resource name.
const nameWidth = 20

// Step records a completed step, and prints it if standard error is a terminal.
func (p *Progress) Step(who, what string) { p.step(who, what) }

// RecordActivity records the current activity. It is printed only in heartbeat lines, except that a log gets each
// milestone immediately, so that it shows which servers were down when a run was killed.
func (p *Progress) RecordActivity(who, what string) {
	p.console.last.set(who, p.console.typed(what), time.Time{})
	if !p.console.Live && rollout.IsMilestone(what) {
		p.show(who, what)
	}
}

func (p *Progress) step(who, what string) {
	what = p.console.typed(what)
	p.console.last.set(who, what, p.console.Now())
	if p.console.Live {
		p.show(who, what)
	}
}

// timeWidth is the width of the elapsed time and the spaces around the name.
const timeWidth = 9

// wrap breaks a message that starts at a column into lines of a width. It keeps one that has a command, so that it can be copied.
func wrap(text string, column, width int) string {
	if width <= column || strings.Contains(text, "ops ") || strings.Contains(text, "`") {
		return text
	}
	var out strings.Builder
	at := column
	for i, word := range strings.Split(text, " ") {
		length := utf8.RuneCountInString(styleCode.ReplaceAllString(word, ""))
		if i > 0 && at+1+length > width {
			at = max(0, min(column, width-length))
			out.WriteString("\n" + strings.Repeat(" ", at))
		} else if i > 0 {
			at++
			out.WriteByte(' ')
		}
		at += length
		out.WriteString(word)
	}
	return out.String()
}

var styleCode = regexp.MustCompile(`\x1b\[[\d;]*m`)

func (p *Progress) show(who, what string) {
	if p.console.Columns != nil {
		what = wrap(what, timeWidth+max(nameWidth, len(who)), p.console.Columns())
	}
	p.console.line(fmt.Sprintf("%s %-*s %s", p.console.ErrStyle.Faint(fmt.Sprintf("%7s", short(p.Elapsed()))), nameWidth, who, what))
}

// short formats a duration in tenths of a second below one minute, and in whole seconds above.
func short(d time.Duration) string {
	if d < time.Minute {
		return fmt.Sprintf("%.1fs", d.Seconds())
	}
	return d.Round(time.Second).String()
}

// Summary summarizes an operation's changes in one line, such as "2 created, 1 changed in 8.4s".
func Summary(changes event.Changes, took time.Duration) string {
	var parts []string
	for _, op := range []apitype.OpType{apitype.OpCreate, apitype.OpUpdate, apitype.OpReplace, apitype.OpDelete} {
		if n := changes[op]; n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, done[op]))
		}
	}
	if len(parts) == 0 {
		return "no changes, checked in " + short(took)
	}
	return strings.Join(parts, ", ") + " in " + short(took)
}

// If Err is not a terminal, a heartbeat checks for a new event every beatEvery, and repeats an unchanged one every
// repeatEvery. That is frequent enough for someone tailing a log, and for CI systems that kill jobs without output.
const (
	beatEvery   = 5 * time.Second
	repeatEvery = 30 * time.Second
)

// figure matches a number, size or duration.
var figure = regexp.MustCompile(`\b\d[\d.hms]*( ([KMGTPE]i)?B\b)?`)

// lastEvent holds the most recent progress event, for use in heartbeat lines.
type lastEvent struct {
	mu        sync.Mutex
	who, what string
	at        time.Time // zero if the activity is still in progress
	// begun is true if the event is the start of a change that has had no step yet. queries is true if that
	// change starts by querying machines.
	begun, queries bool
	// finished is true if the event is the end of a change. remaining then lists the resources that are still changing.
	finished  bool
	remaining string
}

func (n *lastEvent) set(who, what string, at time.Time) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.who, n.what, n.at, n.begun = who, what, at, false
	n.finished = false
}

// finish marks the last event as the end of a change.
func (n *lastEvent) finish(remaining string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.finished = true
	n.remaining = remaining
}

// begin marks the last event as the start of a change.
func (n *lastEvent) begin(queries bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.begun, n.queries = true, queries
}

// identity returns a value that changes with the event. A wait whose figures have changed is still the same event,
// because they change all the time.
func (n *lastEvent) identity() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.at.IsZero() || strings.HasSuffix(n.what, " elapsed)") {
		return n.who + ": " + figure.ReplaceAllString(n.what, "")
	}
	return n.who + ": " + n.what
}

// beatLimit is the maximum length of a heartbeat message in characters. The final error has the full text.
const beatLimit = 300

// get returns the heartbeat message. For an older event, it includes the event's age, because that step may
// have finished long ago.
func (n *lastEvent) get(now time.Time) (who, what string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	what = n.what
	if text := []rune(what); len(text) > beatLimit {
		what = string(text[:beatLimit]) + " ..."
	}
	age := now.Sub(n.at)
	switch {
	case n.at.IsZero() || age < beatEvery:
		return n.who, what
	case n.finished:
		return n.remaining, fmt.Sprintf("still waiting; last event %s ago", age.Round(time.Second))
	case n.begun && n.queries:
		return n.who, fmt.Sprintf("%s (%s elapsed); still checking the machines and the cluster", what, age.Round(time.Second))
	case n.begun:
		return n.who, fmt.Sprintf("%s (%s elapsed)", what, age.Round(time.Second))
	}
	return n.who, fmt.Sprintf("still waiting; last event %s ago: %s", age.Round(time.Second), what)
}

// StartHeartbeat starts a heartbeat for a long-running operation and returns a function that stops it. If standard error
// is not a terminal, the heartbeat prints the latest event if it is new, and otherwise every 30 seconds. Stopping it
// flushes any pending warnings.
func (p *Progress) StartHeartbeat(what string) (end func()) {
	p.console.last.set("", what, time.Time{})
	if p.console.Live {
		return p.warnings.flush
	}
	tick, done, ended := time.NewTicker(beatEvery), make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		defer tick.Stop()
		shown, quiet := "", time.Duration(0)
		for {
			select {
			case <-tick.C:
				quiet += beatEvery
				event := p.console.last.identity()
				who, what := p.console.last.get(p.console.Now())
				if event != shown && rollout.IsMilestone(what) { // RecordActivity has printed it
					shown, quiet = event, beatEvery
				}
				if event != shown || quiet >= repeatEvery {
					shown, quiet = event, 0
					p.show(who, what)
				}
			case <-done:
				return
			}
		}
	}()
	return func() {
		close(done)
		<-ended
		p.warnings.flush()
	}
}
