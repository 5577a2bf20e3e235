package recorder

import (
	"context"
	"fmt"
	"sync"
	"time"

	"weir/provision/fleet/rollout"
	"weir/provision/machine"
)

// repeatInterval is how long a status stays unchanged. Without a terminal, the Pulumi CLI prints a line for each one.
const repeatInterval = 20 * time.Second

// briefWait is the longest wait whose reason is not shown.
const briefWait = 2 * time.Second

// applying is the status of both the staging and the switch, which form one phase unless a gate separates them.
const applying = "applying changes"

// progress reduces the events of one change under the Pulumi CLI to a status for each phase, which it repeats with the
// latest detail during long waits. ops receives every event instead, because it has its own display.
type progress struct {
	show func(string)

	mu            sync.Mutex
	phase, detail string
	since         time.Time
	timer         *time.Timer
	// explained is true once the phase has shown a reason for waiting.
	explained, ended bool
	// gated holds the machines that change in turn.
	gated map[string]bool
}

type progressKey struct{}

// progressOf returns nil unless the Pulumi CLI is making a change.
func progressOf(ctx context.Context) *progress {
	p, _ := ctx.Value(progressKey{}).(*progress)
	return p
}

func newProgress(show func(string)) *progress { return &progress{show: show, gated: map[string]bool{}} }

// set shows detail immediately if the phase is new, and otherwise at the next repetition.
func (p *progress) set(phase, detail string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.detail = detail; phase == p.phase || p.ended {
		return
	}
	p.phase, p.since, p.explained = phase, time.Now(), false
	p.show(detail)
	if p.timer == nil {
		p.timer = time.AfterFunc(repeatInterval, p.repeat)
	}
	p.timer.Reset(repeatInterval)
}

// explain brings the first repetition of a phase forward, so that a blocked gate shows its reason promptly.
func (p *progress) explain() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.explained && !p.ended {
		p.explained = true
		p.timer.Reset(briefWait)
	}
}

func (p *progress) repeat() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.ended {
		p.show(fmt.Sprintf("%s (%s elapsed)", p.detail, time.Since(p.since).Round(time.Second)))
		p.timer.Reset(repeatInterval)
	}
}

// end clears the status, which a terminal would otherwise keep next to the finished resource.
func (p *progress) end() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ended = true; p.timer != nil {
		p.timer.Stop()
		p.show("")
	}
}

// step reports the staging phase. The rollout's events describe the later ones.
func (p *progress) step(ev machine.Event) {
	if ev.Machine != "" && ev.Step.Phase == machine.Stage && ev.Step.Action != machine.Remove {
		p.set(applying, applying)
	}
}

// activity reports a slow step of the staging phase. An upload or a wait for a lock is a separate phase.
func (p *progress) activity(kind machine.ActivityKind, text string) {
	switch kind {
	case machine.Locked:
		p.set("waiting for a lock", text)
	case machine.Uploading:
		p.set("uploading", text)
	default:
		p.set(applying, text)
	}
}

func (p *progress) gate(ev rollout.Event) {
	switch phase := p.phaseOf(ev); {
	case ev.Phase == rollout.Waiting:
		p.set(phase, phase+": "+ev.Reason())
		p.explain()
	case ev.Phase == rollout.Started && ev.Step != rollout.Ordering:
		p.set(phase, phase)
	}
}

// phaseOf describes an event's step. Machines that change together share one phase.
func (p *progress) phaseOf(ev rollout.Event) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if ev.Step == rollout.Before {
		p.gated[ev.Machine] = true
	}
	text := string(ev.Step)
	if ev.Step == rollout.Switch {
		text = applying
	}
	switch {
	case len(ev.Batch) > 1:
		return fmt.Sprintf("%s and %d more: %s", ev.Batch[0], len(ev.Batch)-1, text)
	case ev.Machine != "" && p.gated[ev.Machine]:
		return ev.Machine + ": " + text
	}
	return text
}
