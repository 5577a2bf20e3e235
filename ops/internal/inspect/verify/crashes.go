package verify

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/provision/message/phrase"
)

// CrashHistory remembers crashes across observations, so that a retry that finds a service running
// between two crashes does not pass. The zero value is ready, and it is safe for concurrent use.
type CrashHistory struct {
	mu    sync.Mutex
	units map[unitKey]unitHistory
}

type unitKey struct{ machine, unit string }

type unitHistory struct {
	// restarts is systemd's restart counter at the time observed.
	restarts int
	observed time.Time
	// startedAfter is the last observation before the counter increased; zero if it never did.
	startedAfter time.Time
	crashed      bool
}

// record adds a machine's state, which was requested at the given time. If a restart counter has
// increased, it limits the unit's age to the time since the previous observation. That bound holds
// even if the machine reports no age, or one that includes time in suspend.
func (h *CrashHistory) record(s *status.Machine, requested, now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.units == nil {
		h.units = map[unitKey]unitHistory{}
	}
	for i := range s.Services {
		u, key := &s.Services[i], unitKey{s.Name, s.Services[i].Unit}
		past, known := h.units[key]
		switch {
		case requested.Before(past.observed): // overtaken by a later request
			continue
		case known && u.Restarts > past.restarts:
			past.startedAfter, past.crashed = past.observed, true
		case u.Restarts < past.restarts: // a manual start resets the counter
			past = unitHistory{}
		}
		if bound := now.Sub(past.startedAfter); !past.startedAfter.IsZero() && (u.Age <= 0 || u.Age > bound) {
			u.Age = bound
		}
		past.restarts, past.observed, past.crashed = u.Restarts, requested, past.crashed || u.Restarting()
		h.units[key] = past
	}
}

// recovered returns a warning for each service of a machine that was seen crashing and is now stable.
func (h *CrashHistory) recovered(s status.Machine) (warnings []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, u := range s.Services {
		if h.units[unitKey{s.Name, u.Unit}].crashed && u.Running() && !u.Restarting() {
			warnings = append(warnings, fmt.Sprintf("%s on %s crashed (%s) and has now been running for %.0f s; find the cause with `ops logs --unit %[1]s %[2]s`",
				u.Unit, s.Name, phrase.Count(u.Restarts, "restart"), u.Age.Seconds()))
		}
	}
	return warnings
}

// keepLastKnown replaces failed observations with the previous ones of the same machines, so that
// a lost response does not clear a finding.
func keepLastKnown(previous, current []status.Machine) []status.Machine {
	current = slices.Clone(current)
	for i, s := range current {
		if s.Err != nil && i < len(previous) {
			current[i] = previous[i]
		}
	}
	return current
}
