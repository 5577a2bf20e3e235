package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// phase is a part of one broker's restart.
type phase string

const (
	// preparation lasts until the first broker stops.
	preparation phase = "preparation"
	shutdown    phase = "shutdown"
	// controllerChange is the shutdown of the broker that is the active controller.
	controllerChange phase = "controller change"
	startup          phase = "startup"
	// leadershipReturn begins when the restarted broker leads again, unless the next shutdown is the cause.
	leadershipReturn phase = "return of leadership"
)

// event is the beginning of a phase, which lasts until the next event.
type event struct {
	At      time.Time
	Phase   phase
	Machine string
}

// trace is the raw data of one rolling restart.
type trace struct {
	Contestant string
	Start      time.Time
	Took       time.Duration
	// Events and Records are in chronological order.
	Events  []event
	Records []delivery
}

// slowRecord is the latency above which a record is attributed to a phase. It exceeds pollInterval, by which an event can be late.
const slowRecord = 250 * time.Millisecond

// timeline sorts events, and drops each return of leadership that another broker's shutdown caused.
func timeline(events []event) (all []event) {
	restarting := ""
	for _, e := range slices.SortedFunc(slices.Values(events), func(a, b event) int { return a.At.Compare(b.At) }) {
		if e.Phase != leadershipReturn {
			restarting = e.Machine
		}
		if e.Machine == restarting {
			all = append(all, e)
		}
	}
	return all
}

func (t trace) phaseAt(at time.Time) phase {
	current := preparation
	for _, e := range t.Events {
		if !e.At.After(at) {
			current = e.Phase
		}
	}
	return current
}

// slowByPhase holds the producer's latencies of slow records.
type slowByPhase map[phase][]time.Duration

// add attributes the slow records of a trace. Consecutive slow records of a partition wait for the same cause, so they all
// belong to the phase in which the first became slow.
func (s slowByPhase) add(t trace) {
	stalled := map[int]phase{}
	for _, d := range t.Records {
		if d.Acked <= slowRecord {
			delete(stalled, d.Partition)
			continue
		}
		p := cmp.Or(stalled[d.Partition], t.phaseAt(d.Due.Add(slowRecord)))
		stalled[d.Partition], s[p] = p, append(s[p], d.Acked)
	}
}

func (s slowByPhase) String() string {
	var parts []string
	for _, p := range []phase{preparation, shutdown, controllerChange, startup, leadershipReturn} {
		if len(s[p]) > 0 {
			parts = append(parts, fmt.Sprintf("%s %d (up to %s s)", p, len(s[p]), twoDigits(slices.Max(s[p]).Seconds())))
		}
	}
	return cmp.Or(strings.Join(parts, ", "), "none")
}
