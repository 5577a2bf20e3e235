package verify

import (
	"slices"
	"strings"
	"sync"
	"time"

	"weir/ops/internal/inspect/verify/report"
)

// responders records which machines and brokers responded at least once during a run.
type responders struct {
	mu       sync.Mutex
	machines map[string]bool
	brokers  map[string]bool // keyed by machine name
}

// machine records that a machine responded. The broker method does the same for its broker.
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

// merelySlow reports whether f is only a timeout on machines or brokers that did respond at some point in the
// run.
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

// pingBrokers queries every broker once if a check timed out waiting for one. With --only, no other check may
// have contacted them.
func (c *checker) pingBrokers(results []report.Result) {
	waited := func(f report.Finding) bool { return f.Late == report.AllBrokers }
	if slices.ContainsFunc(results, func(r report.Result) bool { return slices.ContainsFunc(r.Findings, waited) }) {
		_, _ = c.queryBrokers(c.ctx, time.Time{}) // called only to record which brokers respond
	}
}

// markUnknown marks the checks that failed only because of timeouts or parts that could not run. It must be called at the end of a run,
// when all responders are known.
func (c *checker) markUnknown(results []report.Result) {
	for i := range results {
		r := &results[i]
		r.Unknown = r.Outcome == report.Failed && len(r.Findings) < maxFindings &&
			!slices.ContainsFunc(r.Findings, func(f report.Finding) bool { return f.Kind != report.Incomplete && !c.merelySlow(f) })
	}
}
