package ui

import (
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/pulumi/pulumi/sdk/v3/go/auto/events"
	"github.com/pulumi/pulumi/sdk/v3/go/common/apitype"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"

	"weir/ops/drive"
	"weir/ops/ui/table"
)

// Progress turns the engine's events into lines: each begins with the time since the start,
// then says what happened to which machine or resource. If standard error is no terminal, only
// warnings are shown, and the lines of Beat. Errors are not shown: they end the run, and the
// command that started it shows them together.
type Progress struct {
	console *Console
	started time.Time
	// begun tells when work on a resource began, by its URN.
	begun    map[string]time.Time
	warnings warnings
	// Rest says which command completes or removes what an earlier run left unfinished.
	Rest drive.Rest
}

// NewProgress starts the clock.
func (c *Console) NewProgress() *Progress {
	return &Progress{console: c, started: c.Now(), begun: map[string]time.Time{}}
}

// Elapsed returns the time since the start.
func (p *Progress) Elapsed() time.Duration { return p.console.Now().Sub(p.started) }

// Ask puts a question, and leaves the time that a person takes out of Elapsed.
func (p *Progress) Ask(prompt string) (string, error) {
	defer p.pause()()
	return p.console.Ask(prompt)
}

// Confirm asks a question whose answer is yes or no.
func (p *Progress) Confirm(prompt string) (bool, error) {
	defer p.pause()()
	return p.console.Confirm(prompt)
}

func (p *Progress) pause() (resume func()) {
	paused := p.console.Now()
	return func() { p.started = p.started.Add(p.console.Now().Sub(paused)) }
}

// Event shows one event. It is a drive.Observer.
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

// Warning shows an event only where it warns: what a plan says otherwise, the
// run after it says again.
func (p *Progress) Warning(e events.EngineEvent) {
	if d := e.DiagnosticEvent; d != nil && d.Severity == "warning" {
		p.message(d)
	}
}

// doing and done are the words for what the engine does to a resource. What is
// not listed is no news: looking at it, or leaving it as it is.
var (
	doing = map[apitype.OpType]string{
		apitype.OpCreate: "creating", apitype.OpUpdate: "changing", apitype.OpDelete: "removing",
		apitype.OpReplace: "replacing", apitype.OpCreateReplacement: "creating anew", apitype.OpDeleteReplaced: "removing the old",
	}
	done = map[apitype.OpType]string{
		apitype.OpCreate: "created", apitype.OpUpdate: "changed", apitype.OpDelete: "removed",
		apitype.OpReplace: "replaced", apitype.OpCreateReplacement: "created anew", apitype.OpDeleteReplaced: "the old removed",
	}
)

// A topic mostly stays with its messages when the stack forgets it; where it is deleted, that is a
// step of its own.
const (
	forgetting = "taking it out of the stack"
	forgotten  = "taken out of the stack"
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
}

// ofTopic says that a topic is declared no more.
func removesTopic(m apitype.StepEventMetadata) bool {
	return m.Op == apitype.OpDelete && strings.HasSuffix(m.Type, ":Topic")
}

// bookkeeping resources are the engine's own: the stack and the provider.
func bookkeeping(resourceType string) bool { return strings.HasPrefix(resourceType, "pulumi:") }

// resourceName returns a name such as "Kafka kafka": the last part of the type, and that of the
// URN.
func resourceName(m apitype.StepEventMetadata) string {
	kind := m.Type[strings.LastIndexByte(m.Type, ':')+1:]
	name := m.URN[strings.LastIndexByte(m.URN, ':')+1:]
	return kind + " " + name
}

// message shows what the provider says: "weir-1: start weir-kafka.service [2.1s]".
func (p *Progress) message(d *apitype.DiagnosticEvent) {
	text := table.Clean(drive.PlainText(d.Message))
	if text == "" {
		return
	}
	if d.Ephemeral { // what is waited for: news only while nothing else is
		p.Doing(splitMachine(text))
		return
	}
	if reason, ok := strings.CutPrefix(text, unfinished); ok {
		text = p.lastChange(d.URN, strings.TrimLeft(reason, " *"))
	}
	switch d.Severity {
	case "warning":
		p.warnings.add(text, p.console.Warn)
	case "info", "info#err":
		p.step(splitMachine(text))
	}
}

// lastChange reports that the last change of a resource did not finish. A run that resumes the
// change finds out itself what is still wrong: the reason of the earlier run is left out.
func (p *Progress) lastChange(urn, reason string) string {
	if p.Rest != "" && p.Rest != drive.NextUp {
		return "an earlier change of " + resourceName(apitype.StepEventMetadata{URN: urn, Type: string(resource.URN(urn).Type())}) + " is incomplete; " + p.Rest.String()
	}
	return "the last change did not finish: " + reason + "; " + p.Rest.String()
}

// whose takes the machine off that a message begins with.
func splitMachine(text string) (who, what string) {
	who, what, ok := strings.Cut(text, ": ")
	if !ok || strings.Contains(who, " ") {
		return "", text
	}
	return who, what
}

// unfinished begins the engine's warning about a resource whose last change failed half-way
// (pulumi/pkg/v3/resource/deploy/step.go).
const unfinished = "Refreshed resource is in an unhealthy state:"

// nameWidth fits "ZooKeeper zookeeper", the longest that is common.
const nameWidth = 20

// Step shows what was done, where somebody watches.
func (p *Progress) Step(who, what string) { p.step(who, what) }

// Doing says what is under way: news only while nothing else is.
func (p *Progress) Doing(who, what string) { p.console.last.set(who, what, time.Time{}) }

func (p *Progress) step(who, what string) {
	p.console.last.set(who, what, p.console.Now())
	if p.console.Live {
		p.show(who, what)
	}
}

func (p *Progress) show(who, what string) {
	p.console.line(fmt.Sprintf("%s %-*s %s", p.console.ErrStyle.Faint(fmt.Sprintf("%7s", short(p.Elapsed()))), nameWidth, who, what))
}

// short formats a duration for people: tenths of seconds up to a minute, then seconds.
func short(d time.Duration) string {
	if d < time.Minute {
		return fmt.Sprintf("%.1fs", d.Seconds())
	}
	return d.Round(time.Second).String()
}

// Summary says in a line what an operation changed: "2 created, 1 changed in 8.4s".
func Summary(changes drive.Changes, took time.Duration) string {
	var parts []string
	for _, op := range []apitype.OpType{apitype.OpCreate, apitype.OpUpdate, apitype.OpReplace, apitype.OpDelete} {
		if n := changes[op]; n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, done[op]))
		}
	}
	if len(parts) == 0 {
		return "nothing to change, checked in " + short(took)
	}
	return strings.Join(parts, ", ") + " in " + short(took)
}

// beatEvery is the interval at which a run reports its progress if Err is no terminal: often
// enough for people who follow a log, and for a build server that ends silent programs.
const beatEvery = 5 * time.Second

// news is the last thing that happened.
type lastEvent struct {
	mu        sync.Mutex
	who, what string
	at        time.Time // zero of what is still being done
	// begun says that what is a change without a step so far, and asks that it begins with questions to machines.
	begun, queries bool
}

func (n *lastEvent) set(who, what string, at time.Time) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.who, n.what, n.at, n.begun = who, what, at, false
}

// begin says that what was set last has only begun.
func (n *lastEvent) begin(queries bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.begun, n.queries = true, queries
}

// beatLimit is the number of characters of what is repeated every few seconds. The error at the end has the whole text.
const beatLimit = 300

// get says of what was told before how long ago it was: it may long be done.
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
	case n.begun && n.queries:
		return n.who, fmt.Sprintf("%s for %s; no step yet: its machines, or the cluster, are still asked", what, age.Round(time.Second))
	case n.begun:
		return n.who, fmt.Sprintf("%s for %s", what, age.Round(time.Second))
	}
	return n.who, fmt.Sprintf("still waiting; %s ago: %s", age.Round(time.Second), what)
}

// Beat begins something that may take long, and returns the function that ends it. Until then,
// if standard error is no terminal, a line says every five seconds what happened last. The end
// shows all warnings that are left.
func (p *Progress) Beat(what string) (end func()) {
	p.console.last.set("", what, time.Time{})
	if p.console.Live {
		return p.warnings.flush
	}
	tick, done, ended := time.NewTicker(beatEvery), make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				p.show(p.console.last.get(p.console.Now()))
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
