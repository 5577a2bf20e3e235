package verify

import (
	"slices"
	"strings"
	"sync"
	"time"

	"weir/ops/inspect/verify/report"
)

// witnesses are the machines and brokers that answered anything in a run.
type responders struct {
	mu       sync.Mutex
	machines map[string]bool
	brokers  map[string]bool // by their machines
}

// machine notes that a machine answered, and broker that its broker did.
func (w *responders) machine(name string) { w.note(&w.machines, name) }

func (w *responders) broker(machine string) {
	w.note(&w.brokers, machine)
	w.machine(machine)
}

func (w *responders) note(in *map[string]bool, name string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if *in == nil {
		*in = map[string]bool{}
	}
	(*in)[name] = true
}

// slow says that a finding is about nothing but time, of somebody who answers.
func (c *checker) merelySlow(f report.Finding) bool {
	c.responders.mu.Lock()
	defer c.responders.mu.Unlock()
	absentFrom := func(in map[string]bool) func(string) bool { return func(name string) bool { return !in[name] } }
	machines := strings.Split(f.Machine, ", ")
	switch f.Late {
	case report.Nobody:
		return true
	case report.SomeMachine:
		return !slices.ContainsFunc(machines, absentFrom(c.responders.machines))
	case report.AllBrokers:
		return !slices.ContainsFunc(slices.Concat(machines, brokerMachines(c.cluster)), absentFrom(c.responders.machines)) &&
			!slices.ContainsFunc(brokerMachines(c.cluster), absentFrom(c.responders.brokers))
	}
	return false
}

// callBrokers asks every broker once if a check ran out of time while it waited for one: with
// --only, no other check may have asked them.
func (c *checker) pingBrokers(results []report.Result) {
	waited := func(f report.Finding) bool { return f.Late == report.AllBrokers }
	if slices.ContainsFunc(results, func(r report.Result) bool { return slices.ContainsFunc(r.Findings, waited) }) {
		_, _ = c.queryBrokers(c.ctx, time.Time{}) // who answers is noted
	}
}

// doubt marks the checks that failed for want of time alone. It is known at the end of a
// run who answered.
func (c *checker) markUnknown(results []report.Result) {
	for i := range results {
		r := &results[i]
		r.Unknown = r.Outcome == report.Failed && len(r.Findings) < maxFindings &&
			!slices.ContainsFunc(r.Findings, func(f report.Finding) bool { return !c.merelySlow(f) })
	}
}
