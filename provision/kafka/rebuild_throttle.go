package kafka

import (
	"strconv"
	"strings"

	"weir/provision/problem"
)

// AutoThrottle is the value of [Spec.RebuildThrottle] that derives the rate from the writes to the broker's replicas.
const AutoThrottle = "auto"

// RebuildRate returns the rate in MiB/s that a value of [Spec.RebuildThrottle] declares, or 0 if it declares none.
func RebuildRate(throttle string) int64 {
	number, hasUnit := strings.CutSuffix(throttle, "MiB/s")
	rate, err := strconv.ParseUint(strings.TrimSpace(number), 10, 20)
	if !hasUnit || err != nil {
		return 0
	}
	return int64(rate)
}

func validateRebuildThrottle(s Spec, p *problem.List) {
	switch {
	case s.RebuildThrottle == "":
	case s.RebuildThrottle != AutoThrottle && RebuildRate(s.RebuildThrottle) == 0:
		p.Add("rebuildThrottle", "invalid value %q: must be auto, or a whole number of MiB per second such as 80MiB/s", s.RebuildThrottle)
	case !s.version().Features.Has(IncrementalConfig):
		p.Add("rebuildThrottle", "Kafka %s has no replication throttles", s.Version)
	}
}
