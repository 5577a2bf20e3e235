package verify

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/inventory"
	"weir/provision/remote"
)

// Root causes to which other findings can be attributed. The machines check reports the details.
const (
	causeUnreachableMachines = "unreachable machines"
	causeBrokersDown         = "unavailable brokers"
)

// attributeCauses marks findings that are consequences of a root cause: a machine that is unreachable and on
// which nothing responded, or a broker that is not running or not listening.
func (c *checker) attributeCauses(results []report.Result) {
	at := slices.IndexFunc(results, func(r report.Result) bool { return r.Name == checks()[0].name })
	if at < 0 || results[at].Outcome != report.Failed {
		return
	}
	states, err := c.states(c.ctx, time.Time{}) // reuse the last observation
	if err != nil {
		return
	}
	down, brokerDown := map[string]bool{}, map[string]bool{}
	for _, s := range states {
		_, unreached := errors.AsType[*remote.ConnectError](s.Err)
		down[s.Name] = unreached && !c.responders.responded(s.Name)
		brokerDown[s.Name] = s.Err == nil && !brokerServing(c.cluster, s)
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

// brokerServing reports whether the machine's broker is running and listening. It returns true if the machine
// has no broker.
func brokerServing(c inventory.Cluster, s status.Machine) bool {
	return !slices.ContainsFunc(s.Services, func(u status.Service) bool {
		return u.Component == inventory.KafkaService && (!u.Running() || u.Frozen() || len(evalPort(c, s, u, c.Kafka.Port)) > 0)
	})
}

// markConsequences attributes findings to cause if they involve only machines that are down. It also attributes
// findings that depend on all brokers, because a write must reach every replica until the failed ones drop out
// of the ISR.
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

// responded reports whether the machine or its broker responded at all during this run.
func (w *responders) responded(machine string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.machines[machine]
}
