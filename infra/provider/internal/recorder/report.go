package recorder

import (
	"cmp"
	"context"
	"fmt"
	"time"

	p "github.com/pulumi/pulumi-go-provider"

	"weir/provision/machine"
	"weir/provision/rollout"
	"weir/provision/runlog"
)

// timeUnit is the precision of durations in messages.
const timeUnit = 10 * time.Millisecond

// Warn shows a warning to the user and writes it to the run log.
func Warn(ctx context.Context, text string) {
	p.GetLogger(ctx).Warning(text)
	From(ctx).Write(runlog.Entry{Warning: text})
}

// StepReporter returns a callback that logs one line per completed step.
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
		log.Info(fmt.Sprintf("%s%s: %s [%s]", cmp.Or(ev.Machine, clusterLabel), label, ev.Step, ev.Took.Round(timeUnit)))
	}
}

// clusterLabel replaces the machine name in steps that affect the whole cluster.
const clusterLabel = "cluster"

// gateReportInterval is how long a gate may block before it is reported. A broker can take this long to start
// on a busy machine.
const gateReportInterval = 30 * time.Second

// GateReporter returns a callback that reports the waits during a rolling restart. A wait is shown as a
// transient status, and logged if it takes long. Gates that pass immediately are not logged.
func GateReporter(ctx context.Context) func(rollout.Event) {
	log, logEvent := p.GetLogger(ctx), runlog.Gates(From(ctx).Write)
	lastReported := time.Duration(0)
	return func(ev rollout.Event) {
		logEvent(ev)
		subject := cmp.Or(ev.Machine, clusterLabel)
		if ev.Phase == rollout.Started {
			lastReported = 0
		}
		switch {
		case ev.Phase == rollout.Started:
			log.InfoStatus(fmt.Sprintf("%s: %s", subject, ev.Step.ProgressMessage()))
		case ev.Phase == rollout.Waiting && ev.Took-lastReported > gateReportInterval:
			lastReported = ev.Took
			log.Info(fmt.Sprintf("%s: %s: %s [%s]", subject, ev.Step, ev.Reason(), ev.Took.Round(timeUnit)))
		case ev.Phase == rollout.Waiting:
			log.InfoStatus(fmt.Sprintf("%s: %s: %s", subject, ev.Step, ev.Reason()))
		case ev.Phase == rollout.Finished && ev.Step != rollout.Switch && ev.Took > time.Second:
			log.Info(fmt.Sprintf("%s: %s [%s]", subject, ev.Step, ev.Took.Round(timeUnit)))
		}
	}
}
