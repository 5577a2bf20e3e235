package runlog

import (
	"cmp"
	"maps"
	"strings"
	"time"

	"weir/provision/component/catalog"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka/procedure/receipt"
	"weir/provision/machine"
)

// Run summarizes the log of a run.
type Run struct {
	ID string `json:"id"`
	Begin
	Started time.Time `json:"started"`
	Outcome Outcome   `json:"outcome"`
	// Seconds is the duration of the run. It is measured up to the last entry if the run was killed, and up to
	// the current time if it is still running.
	Seconds float64  `json:"seconds"`
	Changed Changed  `json:"changed"`
	Errors  []string `json:"errors,omitempty"`
	// Rolls are the rolling restarts that the run started or resumed.
	Rolls []Roll `json:"rolls,omitempty"`
	// Receipts are the canary reports, which show how the run's changes affected clients.
	Receipts []receipt.Receipt `json:"receipts,omitempty"`
}

// Changed counts the changes that a run made.
type Changed struct {
	// Created, Changed and Removed count the resources whose operation succeeded.
	Created int `json:"created"`
	Changed int `json:"changed"`
	Removed int `json:"removed"`
	// Steps is the number of completed steps, and Machines is the number of machines that they ran on. If the run was
	// cut off, Machines also counts those on which a change had begun.
	Steps    int `json:"steps"`
	Machines int `json:"machines"`
	// Begun is true if the counts are zero, but an operation was started and may have made changes.
	Begun bool `json:"begun,omitempty"`
}

// runOf summarizes a log. A log without any valid entry belongs to a run that was killed before its first
// write.
func runOf(id string, entries []Entry, running bool) Run {
	r := Run{ID: id}
	open := map[string]bool{} // resources with an operation in progress
	machines, begun := map[string]bool{}, map[string]bool{}
	moves, failed := false, false
	for _, e := range entries {
		switch {
		case e.Begin != nil:
			r.Begin, r.Started = *e.Begin, e.At
		case e.Work != nil:
			open[e.Resource] = !e.Work.Ended
			failed = failed || e.Work.Error != "" && !e.Work.Interrupted
			if kind, _, _ := strings.Cut(e.Resource, " "); e.Work.Error != "" || !catalog.IsPhase(kind) {
				r.count(*e.Work)
			}
		case e.Step != nil:
			r.Changed.Steps++
			if e.Step.Machine != "" {
				machines[e.Step.Machine] = true
			}
		case e.Gate != nil && e.Gate.Gate == rollout.Switch:
			begun[e.Gate.Machine] = true
		case e.Gate != nil && e.Gate.Gate == MoveReplicas:
			moves = true
		case e.Roll != nil:
			r.Rolls = append(r.Rolls, *e.Roll)
		case e.Receipt != nil:
			r.Receipts = append(r.Receipts, *e.Receipt)
		case e.End != nil:
			r.Outcome, r.Seconds, r.Errors = e.End.Outcome, e.End.Seconds, e.End.Errors
		}
	}
	if len(entries) > 0 && r.Outcome == "" {
		r.Seconds = Seconds(entries[len(entries)-1].At.Sub(r.Started))
	}
	for resource := range open {
		if !open[resource] {
			delete(open, resource)
		}
	}
	r.Outcome = cmp.Or(r.Outcome, r.inferOutcome(running, failed, len(open)))
	if r.Outcome == CutOff {
		maps.Copy(machines, begun)
	}
	unfinished := len(open) > 0 || moves && r.Outcome != Done
	r.Changed.Machines, r.Changed.Begun = len(machines), unfinished && r.Changed == Changed{} && len(machines) == 0
	if r.Outcome == Running {
		r.Seconds = Seconds(time.Since(r.Started))
	}
	return r
}

func (r *Run) count(w Work) {
	switch {
	case !w.Ended:
	case w.Error != "":
		r.Errors = append(r.Errors, w.Error)
	case w.Action == machine.Create:
		r.Changed.Created++
	case w.Action == machine.Change:
		r.Changed.Changed++
	case w.Action == machine.Remove:
		r.Changed.Removed++
	}
}

// PulumiCommand is the Command of a run that was started with the pulumi CLI instead of ops. Such a run has no
// End entry.
const PulumiCommand = "pulumi"

// inferOutcome returns the outcome of a run that has no End entry. open is the number of resources with an
// unfinished operation, and failed is true if an operation failed without being interrupted.
func (r *Run) inferOutcome(running, failed bool, open int) Outcome {
	switch {
	case running:
		return Running
	case r.Command != PulumiCommand || open > 0:
		return CutOff
	case failed:
		return Failed
	case len(r.Errors) > 0:
		return Interrupted
	}
	return Done
}
