package verify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
)

const (
	// clockLimit allows for the probe messages, whose timestamps the check reads.
	clockLimit = probeLimit
	// skewLimit is the maximum allowed clock skew. Beyond it, logs and records from different machines can no
	// longer be ordered by timestamp. Synchronized clocks are within about 10 ms of each other.
	skewLimit = 500 * time.Millisecond
)

// clockSample is the measured offset of a machine's or broker's clock. A broker normally uses its machine's
// clock, but can be set up differently.
type clockSample struct {
	machine, name string
	offset        status.Offset
}

// checkClock passes if the clocks of all machines and brokers are within 0.5 s of each other. Broker clocks are
// read from the timestamps of the probe messages. The median is the reference, so that a single wrong clock is
// reported instead of all the others.
func checkClock(ctx context.Context, c *checker, r *recorder) {
	r.setActivity("reading the machines' clocks")
	states, err := c.states(ctx, time.Time{})
	if err != nil {
		return
	}
	r.fail(c.unprobedMachines(states)...)
	var all []clockSample
	for _, s := range states {
		if s.Err == nil && s.Clock.Known {
			r.addMachines(s.Name)
			all = append(all, clockSample{s.Name, "the system clock", s.Clock})
		} else if s.Err == nil {
			r.fail(report.Unsupported(s.Name, "the system clock", "date printed no valid timestamp", report.SSHTo(c.machine(s.Name), "date +%s.%N")))
		}
	}
	if c.cluster.Kafka != nil && c.Registry() == nil && !c.passive { // old brokers have no record timestamps
		all = append(all, c.stamps(ctx, r)...)
	}
	findings, widest := c.evalClocks(all)
	r.fail(findings...)
	r.summarize("%d clocks within %s", len(all), roundSkew(widest))
	for _, t := range all {
		r.note("%s: %s is %s this host's clock (+/- %s)", t.machine, t.name, skewOf(t.offset.Middle()), roundSkew(t.offset.Uncertainty()))
	}
}

// stamps returns the most precise sample of each broker's clock, taken from the timestamps of the probe
// records.
func (c *checker) stamps(ctx context.Context, r *recorder) (all []clockSample) {
	results, err := c.probePartitions(ctx)
	if err != nil {
		r.fail(c.uncheckedCluster("the brokers' clocks", err))
		return nil
	}
	for _, p := range results {
		if p.stamp.Known {
			all = append(all, clockSample{brokerMachine(c.cluster, p.leader), fmt.Sprintf("the clock of broker %d", p.leader), p.stamp})
		} else {
			r.fail(c.uncheckedCluster(fmt.Sprintf("the clock of broker %d", p.leader), cmp.Or(p.err, errors.New("it assigned no timestamps"))))
		}
	}
	return all
}

// evalClocks compares each clock with the median of all clocks, including this host's, so that only the
// outliers are reported.
func (c *checker) evalClocks(all []clockSample) (f []report.Finding, widest time.Duration) {
	reference := medianOffset(all)
	for _, t := range all {
		skew := t.offset.Middle() - reference.Middle()
		uncertainty := t.offset.Uncertainty() + reference.Uncertainty()
		widest = max(widest, skew.Abs())
		if max(skew.Abs()-uncertainty, 0) > skewLimit {
			f = append(f, report.Finding{
				Machine: t.machine, Found: fmt.Sprintf("%s is %s the other clocks (+/- %s)", t.name, skewOf(skew), roundSkew(uncertainty)),
				Expected: "a clock skew of at most " + skewLimit.String(), Next: report.SSHTo(c.machine(t.machine), "timedatectl"),
			})
		}
	}
	return f, widest
}

func medianOffset(all []clockSample) status.Offset {
	offsets := []status.Offset{{Known: true}}
	for _, t := range all {
		offsets = append(offsets, t.offset)
	}
	slices.SortStableFunc(offsets, func(a, b status.Offset) int { return cmp.Compare(a.Middle(), b.Middle()) })
	return offsets[(len(offsets)-1)/2]
}

func skewOf(d time.Duration) string {
	if d < 0 {
		return roundSkew(d) + " behind"
	}
	return roundSkew(d) + " ahead of"
}

// roundSkew formats the absolute value of d, rounded for display.
func roundSkew(d time.Duration) string {
	d = d.Abs()
	if d < time.Second {
		return d.Round(time.Millisecond).String()
	}
	return d.Round(100 * time.Millisecond).String()
}
