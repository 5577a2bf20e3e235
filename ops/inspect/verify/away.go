package verify

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"weir/ops/inspect/verify/observe"
	"weir/ops/inspect/verify/report"
	"weir/provision/inventory"
	"weir/provision/remote"
)

// What findings follow from, of which the check of the machines says why.
const (
	causeUnreachableMachines = "unreachable machines"
	causeBrokersDown         = "brokers that do not serve"
)

// trace marks what follows from machines that are away: they could not be reached, and
// nothing on them answered anything; and from brokers that do not run, or do not listen.
func (c *checker) attributeCauses(results []report.Result) {
	at := slices.IndexFunc(results, func(r report.Result) bool { return r.Name == checks()[0].name })
	if at < 0 || results[at].Outcome != report.Failed {
		return
	}
	states, err := c.states(c.ctx, time.Time{}) // as they were seen last
	if err != nil {
		return
	}
	down, brokerDown := map[string]bool{}, map[string]bool{}
	for _, s := range states {
		_, unreached := errors.AsType[*remote.ConnectError](s.Err)
		down[s.Machine] = unreached && !c.responders.responded(s.Machine)
		brokerDown[s.Machine] = s.Err == nil && !brokerServing(c.cluster, s)
	}
	for i, one := range checks() {
		if i == at {
			continue
		}
		markConsequences(results[i].Findings, causeUnreachableMachines, down, brokerMachines(c.cluster))
		for j, f := range results[i].Findings {
			if !f.Cause && (one.of == ofKafka || f.Asked) {
				markConsequences(results[i].Findings[j:j+1], causeBrokersDown, brokerDown, brokerMachines(c.cluster))
			}
		}
	}
}

// serves says that the machine's broker runs and listens, where it is to have one.
func brokerServing(c inventory.Cluster, s observe.State) bool {
	return !slices.ContainsFunc(s.Units, func(u observe.Unit) bool {
		hangs := u.Process != nil && u.Process.State == stoppedState
		return u.Component == inventory.KafkaService && (!u.Running() || hangs || len(evalPort(c, s, u, c.Kafka.Port)) > 0)
	})
}

// follow marks findings that are about machines that are away alone, and those for which
// all brokers are needed: what one writes, the others must have, until they are given up.
func markConsequences(findings []report.Finding, cause string, down map[string]bool, brokers []string) {
	isUp := func(m string) bool { return !down[m] }
	for i, f := range findings {
		about := strings.Split(cmp.Or(f.To, f.Machine), ", ")
		if f.Late == report.AllBrokers || f.All {
			about = slices.DeleteFunc(slices.Clone(brokers), isUp)
		}
		if f.Follows == "" && len(about) > 0 && !slices.ContainsFunc(about, isUp) {
			findings[i].Follows, findings[i].From = strings.Join(about, ", "), cause
		}
	}
}

// heard says that a machine, or its broker, answered anything.
func (w *responders) responded(machine string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.machines[machine]
}
