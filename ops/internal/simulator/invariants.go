package simulator

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"weir/ops/internal/simulator/model"
)

// The invariants that the simulator checks in addition to the model's.
const (
	restartable model.Invariant = "exit 0 means that every node could restart"
	previewed   model.Invariant = "the preview's steps are the steps that run"
	declared    model.Invariant = "no undeclared principal has access"
	repairable  model.Invariant = "the hints lead to a healthy cluster within five commands"
)

func violation(i model.Invariant, format string, args ...any) error {
	return model.Violation{Invariant: i, Detail: fmt.Sprintf(format, args...)}
}

// check returns the first invariant that an action has violated.
func (r *run) check() error {
	for _, v := range r.world.TakeViolations() {
		if v.Invariant != model.Availability || !r.warnedOfOutage() {
			return v
		}
	}
	// An update that changes nothing exits with the result of ops verify, which the simulator does not run.
	if !r.last.succeeded || r.last.mutations == 0 && r.checkHealth() != nil {
		return nil
	}
	if err := r.checkPreview(); err != nil {
		return err
	}
	if err := r.checkHealth(); err != nil {
		return violation(restartable, "the update succeeded, but %v", err)
	}
	if err := r.world.CheckRestarts(layoutOf(r.cluster)); err != nil {
		return violation(restartable, "%v", err)
	}
	r.degraded = false
	return r.checkAccess()
}

func (r *run) warnedOfOutage() bool {
	return slices.ContainsFunc(r.warnings, func(w string) bool {
		return strings.Contains(w, "it will reject writes while") || strings.Contains(w, "there will be no active controller while") || strings.Contains(w, soleVoter)
	})
}

// checkHealth lets the cluster settle, as ops verify does after an update, and then checks it.
func (s *session) checkHealth() error {
	want := layoutOf(s.cluster)
	if s.world.CheckHealth(want) != nil {
		s.world.Wait(pause)
		s.logEvents()
	}
	return s.world.CheckHealth(want)
}

// checkPreview requires that each previewed step has run, in order, and that no node restarted without notice.
func (r *run) checkPreview() error {
	if r.previewed == nil || !r.settled {
		return nil
	}
	lines := r.progress
	for _, step := range r.previewed.steps[:max(0, len(r.previewed.steps)-1)] { // the last is not always announced again
		i := slices.IndexFunc(lines, func(line string) bool { return strings.Contains(withoutNodes(line), withoutNodes(step)) })
		if i < 0 && !conditional(step) && !r.degraded {
			return violation(previewed, "the step %q did not run", step)
		}
		lines = lines[max(i, 0):]
	}
	for n := 1; n <= r.lastMachine; n++ {
		name, allowed := model.Name(n), len(r.previewed.steps)
		if r.previewed.interrupts[name] {
			allowed = max(allowed, 1)
		}
		if r.interrupted[name] > 2*allowed { // a machine can have a broker and a controller
			return violation(previewed, "nodes on %s were interrupted %d times, but the preview has the steps %q", name, r.interrupted[name], r.previewed.steps)
		}
	}
	return nil
}

// nodeList matches the machines or node IDs of a step. An earlier step may already have dealt with some of them.
var nodeList = regexp.MustCompile(`m?[0-9]+(, m?[0-9]+)*`)

func withoutNodes(text string) string { return nodeList.ReplaceAllString(text, "") }

// conditional reports whether a step is skipped if it has nothing to do by then.
func conditional(step string) bool {
	return strings.HasPrefix(step, "wait for") || strings.HasPrefix(step, "delete ")
}

// checkAccess stands in for the users of the stack file: a secured cluster has one, and disabling authentication removes it.
func (s *session) checkAccess() error {
	if !s.applied.security {
		s.users++
		return nil
	}
	user := fmt.Sprint("User:app-", s.users)
	s.world.CreateACL(user)
	for _, principal := range s.world.Principals() {
		if principal != user && (principal != "User:ANONYMOUS" || !s.cluster.Kafka.TLS.Open) {
			return violation(declared, "%s has access", principal)
		}
	}
	return nil
}
