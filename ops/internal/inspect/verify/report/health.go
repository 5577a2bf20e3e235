package report

import (
	"fmt"
	"strings"

	"weir/ops/internal/ui/table"
	"weir/provision/message/phrase"
)

// The states of a cluster's health.
const (
	Healthy      = "healthy"
	Unhealthy    = "unhealthy"
	Undetermined = "unknown"
)

// Health is the overall result of the health checks.
type Health struct {
	// State is "healthy", "unhealthy" or "unknown". It is "unknown" if nothing responded, or if no check failed
	// but some did not complete.
	State string `json:"state"`
	// Summary names the checks that did not pass, or counts the ones that did.
	Summary string `json:"summary"`
	// Problems has a line for each finding, except the consequences of a machine or broker that is down.
	Problems []string `json:"problems,omitempty"`

	cluster string
}

// Health summarizes the report.
func (r Report) Health() *Health {
	names := map[Outcome][]string{}
	for _, c := range r.Checks {
		names[c.displayOutcome()] = append(names[c.displayOutcome()], c.Name)
	}
	h := &Health{cluster: r.Cluster, Problems: r.Problems()}
	switch {
	case r.Error != "":
		h.State, h.Summary = Undetermined, r.Error
	case r.Healthy:
		h.State, h.Summary = Healthy, phrase.Count(len(names[OK]), "check")+" passed"
	default:
		h.State, h.Summary = Unhealthy, fmt.Sprintf("%s failed (%s)", phrase.Count(len(names[Failed]), "check"), strings.Join(names[Failed], ", "))
	}
	return h
}

// Line states the health in the words that ops status, ops doctor and ops verify share.
func (h Health) Line(style table.Style) string {
	state := style.Bad("could not be checked")
	switch h.State {
	case Healthy:
		state = "is " + style.Good("healthy")
	case Unhealthy:
		state = "is " + style.Bad("NOT healthy")
	}
	return fmt.Sprintf("cluster %s %s: %s", table.Clean(h.cluster), state, table.Clean(h.Summary))
}
