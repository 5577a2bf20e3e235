package verify

import (
	"context"
	"time"

	"weir/ops/internal/components"
	"weir/ops/internal/components/descriptor"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
)

// componentChecks returns the checks of the optional components in a layer.
func componentChecks(layer descriptor.Layer) (all []check) {
	for _, one := range components.All() {
		if one.Check == nil || one.Check.Layer != layer {
			continue
		}
		run := func(ctx context.Context, c *checker, r *recorder) { one.Check.Run(ctx, componentChecker{c, r}) }
		row := check{name: one.Name, title: one.Check.Title, of: declared(one.Title), limit: one.Check.Limit, run: run}
		if one.Check.InStatus {
			row.inStatus = always
		}
		all = append(all, row)
	}
	return all
}

// componentChecker implements [descriptor.Checker].
type componentChecker struct {
	c *checker
	r *recorder
}

func (x componentChecker) Cluster() inventory.Cluster { return x.c.cluster }

func (x componentChecker) Session() *opsconn.Session { return x.c.Session }

func (x componentChecker) Connect(ctx context.Context, machine string) (opsconn.Connection, error) {
	conn, err := x.c.Machine(ctx, machine)
	if err == nil {
		x.c.anyResponded.Store(true)
	}
	return conn, err
}

func (x componentChecker) Passive() bool { return x.c.passive }

func (x componentChecker) Settle(ctx context.Context, limit time.Duration, poll func() []report.Finding) []report.Finding {
	return x.c.settle(ctx, limit, func(time.Time) []report.Finding { return poll() })
}

func (x componentChecker) Stopped(ctx context.Context, job inventory.Job) []report.Finding {
	states, _ := x.c.states(ctx, time.Time{}) // on error, the job is checked instead of skipped
	if !stopped(serviceOf(job, states)) {
		return nil
	}
	return evalJob(x.c.cluster, job, states)
}

func (x componentChecker) Fail(findings ...report.Finding)        { x.r.fail(findings...) }
func (x componentChecker) Warn(warnings ...string)                { x.r.warn(warnings...) }
func (x componentChecker) Note(format string, args ...any)        { x.r.note(format, args...) }
func (x componentChecker) Summarize(format string, args ...any)   { x.r.summarize(format, args...) }
func (x componentChecker) AddMachines(machines ...string)         { x.r.addMachines(machines...) }
func (x componentChecker) SetActivity(format string, args ...any) { x.r.setActivity(format, args...) }
