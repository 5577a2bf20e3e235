package rollout

import (
	"fmt"
	"strings"
	"time"
)

const (
	// briefWait is the longest wait that gets no line.
	briefWait = time.Second
	// lineInterval is the interval between the lines of one wait. Its first reason and its first obstacle are shown at once.
	lineInterval = 30 * time.Second
	// timeUnit is the precision of a finished step's duration.
	timeUnit = 100 * time.Millisecond
)

// stopping is the status of a switch that had to pass a gate, because it interrupts a server.
const stopping = "stopping the service (a shutdown can take minutes)"

// IsMilestone reports whether a status of [Display] marks the start or the end of a server's downtime. It takes text,
// because statuses pass through the Pulumi engine.
func IsMilestone(status string) bool {
	return strings.HasPrefix(status, stopping) || strings.HasPrefix(status, string(After)+" [") || strings.HasPrefix(status, string(Gone)+" [")
}

// Display returns an observer that describes events to the user. status receives the current activity, which replaces
// the previous one, and line receives text that stays visible. The machine is empty for a cluster-wide step.
func Display(status, line func(machine, text string)) func(Event) {
	reported := map[string]time.Duration{} // by machine, because several can be booting
	gated, obstructed := map[string]bool{}, map[string]bool{}
	return func(e Event) {
		batch := "" // a status replaces those of the batch's other machines, so it names them
		if len(e.Batch) > 0 {
			batch = "; batch: " + strings.Join(e.Batch, ", ")
		}
		switch e.Phase {
		case Started:
			delete(reported, e.Machine)
			delete(obstructed, e.Machine)
			if e.Step == Switch && len(e.Batch) > 0 && e.Machine == e.Batch[0] {
				line("", "next batch: "+strings.Join(e.Batch, ", "))
			}
			text := e.Step.ProgressMessage()
			if e.Step == Switch && gated[e.Machine] {
				text = stopping
			}
			gated[e.Machine] = e.Step == Before
			status(e.Machine, text+batch)
		case Waiting:
			show := status
			if measured, ok := e.Err.(*progressError); ok && measured.obstructed && !obstructed[e.Machine] {
				obstructed[e.Machine], reported[e.Machine] = true, 0
			}
			if last := reported[e.Machine]; last == 0 && e.Took > briefWait || e.Took < last || e.Took-last > lineInterval { // a reboot has no Started event
				show, reported[e.Machine] = line, e.Took
			}
			show(e.Machine, fmt.Sprintf("%s: %s (%s elapsed)%s", e.Step, e.Reason(), e.Took.Round(time.Second), batch))
		case Finished:
			text := fmt.Sprintf("%s [%s]", e.Step, e.Took.Round(timeUnit))
			status(e.Machine, text+batch) // otherwise, the last reason for waiting would stay on display
			if e.Err != nil {
				line(e.Machine, fmt.Sprintf("warning: cannot %s, continuing: %s", e.Step, e.Cause()))
			} else if e.Step != Switch && e.Took > briefWait {
				line(e.Machine, text)
			}
		}
	}
}
