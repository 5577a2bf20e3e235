package recorder

import (
	"cmp"
	"context"
	"fmt"
	"time"

	p "github.com/pulumi/pulumi-go-provider"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/procedure/receipt"
	"weir/provision/machine"
	"weir/provision/workstation/runlog"
)

// timeUnit is the precision of durations in messages.
const timeUnit = 10 * time.Millisecond

// Warn shows a warning to the user and writes it to the run log.
func Warn(ctx context.Context, text string) {
	p.GetLogger(ctx).Warning(Render(ctx, text))
	From(ctx).Write(runlog.Entry{Warning: text})
}

// StepReporter returns a callback that records each completed step, and sends it to ops.
func StepReporter(ctx context.Context) func(machine.Event) { return labeledStepReporter(ctx, "") }

// ReplacedStepReporter is like StepReporter, but distinguishes a replaced machine from its replacement, which has the same
// name.
func ReplacedStepReporter(ctx context.Context) func(machine.Event) {
	return labeledStepReporter(ctx, " (replaced)")
}

// labeledStepReporter is like StepReporter, but displays label after the machine's name.
func labeledStepReporter(ctx context.Context, label string) func(machine.Event) {
	log, a := p.GetLogger(ctx), From(ctx)
	return func(ev machine.Event) {
		a.Step(ev)
		if ev.Step.SkippedPackage() { // without a terminal, ops does not print every step
			Warn(ctx, fmt.Sprintf("%s: %s; the next run tries again", ev.Machine, ev.Step))
			return
		}
		if phases := progressOf(ctx); phases != nil {
			if ev.Machine != "" && ev.Step.Kind == "setting" && ev.Step.Action == machine.Remove { // it may have been set manually, and the preview skipped
				Warn(ctx, fmt.Sprintf("%s: %s", ev.Machine, ev.Step))
			}
			phases.step(ev)
			return
		}
		log.Info(fmt.Sprintf("%s%s: %s [%s]", cmp.Or(ev.Machine, clusterLabel), label, ev.Step, ev.Took.Round(timeUnit)))
	}
}

// clusterLabel replaces the machine name in steps that affect the whole cluster.
const clusterLabel = "cluster"

// GateReporter returns a callback that shows and records the waits during a rolling restart.
func GateReporter(ctx context.Context) func(rollout.Event) {
	log, record := p.GetLogger(ctx), runlog.Gates(From(ctx).Write)
	showWith := func(show func(string)) func(machine, text string) {
		return func(machine, text string) { show(cmp.Or(machine, clusterLabel) + ": " + Render(ctx, text)) }
	}
	display := rollout.Display(showWith(log.InfoStatus), showWith(log.Info))
	if phases := progressOf(ctx); phases != nil {
		display = func(ev rollout.Event) {
			if phases.gate(ev); ev.Phase == rollout.Finished && ev.Err != nil {
				showWith(log.Warning)(ev.Machine, fmt.Sprintf("cannot %s, continuing: %s", ev.Step, ev.Cause()))
			}
		}
	}
	return func(ev rollout.Event) {
		record(ev)
		display(ev)
	}
}

// Receipt shows and records the result of a canary.
func Receipt(ctx context.Context, r *receipt.Receipt) {
	From(ctx).Write(runlog.Entry{Receipt: r})
	p.GetLogger(ctx).Info("receipt: " + r.String())
}

// Note shows a message about the whole cluster.
func Note(ctx context.Context, text string) {
	p.GetLogger(ctx).Info(clusterLabel + ": " + Render(ctx, text))
}

// Status is like [Note], for a message that the next one replaces.
func Status(ctx context.Context, text string) { Waiting(ctx, clusterLabel, clusterLabel+": "+text) }

// Waiting shows the latest state of a wait for subject. It can be called at any rate.
func Waiting(ctx context.Context, subject, text string) {
	if phases := progressOf(ctx); phases != nil {
		phases.set(subject, text)
		return
	}
	p.GetLogger(ctx).InfoStatus(Render(ctx, text))
}

// Phase announces a phase of a change. ops prints it as a step, whereas the Pulumi CLI shows it as a status.
func Phase(ctx context.Context, text string) {
	if phases := progressOf(ctx); phases != nil {
		phases.set(text, text)
		return
	}
	p.GetLogger(ctx).Info(text)
}

// BeginMoves records the start of a reassignment.
func (a Recorder) BeginMoves() { a.log.BeginMoves() }
