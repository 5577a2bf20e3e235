package verify

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"weir/ops/inspect/verify/observe"
	"weir/ops/inspect/verify/report"
)

const (
	// clockLimit is above a look at machines that do not answer (7 s), followed by the probe's
	// stamps.
	clockLimit = 16 * time.Second
	// stampTimeout limits the wait for brokers' stamps; without them the machines' clocks
	// alone are compared.
	stampTimeout = 14 * time.Second
	// skewLimit is the most that clocks may differ: beyond it logs and records of
	// different machines can no longer be put into order by their times. Machines
	// that keep time with others are within some 10 ms.
	skewLimit = 500 * time.Millisecond
)

// timepiece is a clock that is compared: a machine's, or a broker's, which is its
// machine's unless somebody arranged otherwise.
type clockSample struct {
	machine, name string
	offset        observe.Offset
}

// checkClock passes if machines and brokers are within 0.5 s of each other. Brokers stamp their
// time on the probe's messages. The median counts as correct, so that one wrong clock is named
// and not all others.
func checkClock(ctx context.Context, c *checker, r *recorder) {
	r.setActivity("asking the machines for their time")
	states, err := c.states(ctx, time.Time{})
	if err != nil {
		return
	}
	r.fail(c.unprobedMachines(states)...)
	var all []clockSample
	for _, s := range states {
		if s.Err == nil && s.Clock.Known {
			r.addMachines(s.Machine)
			all = append(all, clockSample{s.Machine, "its clock", s.Clock})
		}
	}
	if c.cluster.Kafka != nil {
		bounded, cancel := context.WithTimeout(ctx, c.scaled(stampTimeout))
		defer cancel()
		stamps := c.stamps(bounded)
		if len(stamps) == 0 {
			r.note("no broker stamped a record: the machines' clocks alone were compared")
		}
		all = append(all, stamps...)
	}
	findings, widest := c.evalClocks(all)
	r.fail(findings...)
	r.summarize("%d clocks within %s", len(all), roundSkew(widest))
	for _, t := range all {
		r.note("%s: %s is %s of this computer's (within %s)", t.machine, t.name, skewOf(t.offset.Middle()), roundSkew(t.offset.Uncertainty()))
	}
}

// stamps returns the brokers' clocks, taken from the time stamps of the probe's records; for
// each broker the most exact one.
func (c *checker) stamps(ctx context.Context) (all []clockSample) {
	results, err := c.probePartitions(ctx)
	if err != nil {
		return nil
	}
	for _, p := range results {
		if p.stamp.Known {
			all = append(all, clockSample{brokerMachine(c.cluster, p.leader), fmt.Sprintf("the clock of broker %d", p.leader), p.stamp})
		}
	}
	return all
}

// judgeClocks takes the clock in the middle of all, this computer's among them,
// to be right: a single wrong one is named, and not all the others.
func (c *checker) evalClocks(all []clockSample) (f []report.Finding, widest time.Duration) {
	reference := medianOffset(all)
	for _, t := range all {
		skew := t.offset.Middle() - reference.Middle()
		uncertainty := t.offset.Uncertainty() + reference.Uncertainty()
		widest = max(widest, skew.Abs())
		if max(skew.Abs()-uncertainty, 0) > skewLimit {
			f = append(f, report.Finding{
				Machine: t.machine, Found: fmt.Sprintf("%s is %s of the others (within %s)", t.name, skewOf(skew), roundSkew(uncertainty)),
				Expected: "at most " + skewLimit.String(), Next: sshTo(c.machine(t.machine), "timedatectl"),
			})
		}
	}
	return f, widest
}

func medianOffset(all []clockSample) observe.Offset {
	offsets := []observe.Offset{{Known: true}}
	for _, t := range all {
		offsets = append(offsets, t.offset)
	}
	slices.SortStableFunc(offsets, func(a, b observe.Offset) int { return cmp.Compare(a.Middle(), b.Middle()) })
	return offsets[(len(offsets)-1)/2]
}

func skewOf(d time.Duration) string {
	if d < 0 {
		return roundSkew(d) + " behind"
	}
	return roundSkew(d) + " ahead"
}

// roundSkew returns a duration without its sign, rounded for people.
func roundSkew(d time.Duration) string {
	d = d.Abs()
	if d < time.Second {
		return d.Round(time.Millisecond).String()
	}
	return d.Round(100 * time.Millisecond).String()
}
