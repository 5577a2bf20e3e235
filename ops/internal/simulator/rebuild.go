package simulator

import (
	"regexp"
	"slices"
	"strings"

	"weir/ops/internal/simulator/model"
)

// The invariants of rebuilds.
const (
	throttledFirst model.Invariant = "a broker that lacks replicas is throttled before it starts, unless a warning names it"
	rebuildEnds    model.Invariant = "no throttle or demotion of a rebuild remains after a successful update"
)

// watchStart records a broker that an update starts without the declared throttle.
func (r *run) watchStart(m model.Mutation) {
	if r.applies && r.unthrottled == "" && r.file.rebuildThrottle != "" && r.applied.rebuildThrottle != "" {
		r.unthrottled = m.UnthrottledStart()
	}
}

var noThrottle = regexp.MustCompile(`rebuild: broker \d+ (copies its replicas without a throttle|cannot be throttled|cannot check)`)

func (r *run) checkThrottled() error {
	if r.unthrottled == "" || slices.ContainsFunc(r.warnings, noThrottle.MatchString) {
		return nil
	}
	return violation(throttledFirst, "%s", r.unthrottled)
}

func (r *run) checkRebuildsEnded() error {
	if left := r.world.RebuildSettings(); len(left) > 0 {
		return violation(rebuildEnds, "%s", strings.Join(left, ", "))
	}
	return nil
}
