package kafka

import (
	"errors"

	"weir/provision/message/phrase"
	"weir/provision/problem"
)

// AutoThrottle is the value of [Spec.RebuildThrottle] that derives the rate from the writes to the broker's replicas.
const AutoThrottle = "auto"

// RebuildRate returns the rate that a value of [Spec.RebuildThrottle] declares, or 0 if it declares none. It is in MiB/s and rounded
// down, because the record of a rebuild holds whole MiB/s.
func RebuildRate(throttle string) int64 {
	bytes, _ := parseRebuildRate(throttle)
	return bytes >> 20
}

func parseRebuildRate(throttle string) (int64, error) {
	bytes, err := phrase.WholeMiB(phrase.ParseRate(throttle, phrase.NoUnit))
	if bytes >= 1<<40 {
		return 0, errors.New("must be less than 1 TiB")
	}
	return bytes, err
}

func validateRebuildThrottle(s Spec, p *problem.List) {
	switch _, err := parseRebuildRate(s.RebuildThrottle); {
	case s.RebuildThrottle == "":
	case s.RebuildThrottle != AutoThrottle && err != nil:
		p.Add("rebuildThrottle", "invalid value %q: %v; use auto or a rate such as 80MiB/s", s.RebuildThrottle, err)
	case !s.version().Features.Has(IncrementalConfig):
		p.Add("rebuildThrottle", "Kafka %s has no replication throttles", s.Version)
	}
}
