package config

import (
	"cmp"
	"net"
	"slices"
	"strconv"
)

// FirstMetricsPort is the metrics port of the first job. Each additional job gets the next free port.
const FirstMetricsPort = 9401

// MetricsPort returns a job's metrics port. It also works for a config that did not come from Parse.
func (c Config) MetricsPort(index int) int {
	return cmp.Or(c.Jobs[index].metricsPort, FirstMetricsPort+index)
}

// MetricsAddress returns the loopback address on which a job serves its metrics.
func (c Config) MetricsAddress(index int) string {
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(c.MetricsPort(index)))
}

// AssignMetricsPorts assigns metrics ports to the jobs. Existing jobs keep their ports, because a new port
// would restart them. The port of a job that is about to be removed stays reserved.
func (c *Config) AssignMetricsPorts(existing map[string]int) {
	reserved := map[int]bool{}
	for _, port := range existing {
		reserved[port] = true
	}
	next := FirstMetricsPort
	for i := range c.Jobs {
		j := &c.Jobs[i]
		if j.metricsPort = existing[j.Name]; j.metricsPort != 0 {
			continue
		}
		for reserved[next] {
			next++
		}
		j.metricsPort, reserved[next] = next, true
	}
}

// IsMetricsPort reports whether AssignMetricsPorts has assigned the port to a job.
func (c Config) IsMetricsPort(port int) bool {
	return slices.ContainsFunc(c.Jobs, func(j Job) bool { return j.metricsPort == port })
}
