package verify

import (
	"strings"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
)

// uncheckedBroker returns the finding for a request that the broker on a machine did not complete.
func uncheckedBroker(machine, what string, err error) report.Finding {
	f := report.Unchecked(machine, what, err)
	f.Asked = true
	return f
}

// uncheckedCluster returns the finding for a failed request that may depend on any broker.
func (c *checker) uncheckedCluster(what string, err error) report.Finding {
	f := uncheckedBroker(strings.Join(brokerMachines(c.cluster), ", "), what, err)
	f.All = true
	return f
}

// uncheckedMachines returns a finding for each of the relevant machines that could not be probed.
func uncheckedMachines(states []status.Machine, what string, relevant func(machine string) bool) (f []report.Finding) {
	for _, s := range states {
		if s.Err != nil && relevant(s.Name) {
			f = append(f, report.Unchecked(s.Name, what, s.Err))
		}
	}
	return f
}

// hasNode reports whether a machine runs a broker or a controller.
func (c *checker) hasNode(machine string) bool {
	_, broker := c.cluster.Kafka.Brokers[machine]
	return broker || c.cluster.Kafka.Controllers.Has(machine)
}
