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
	restores    model.Invariant = "ops repair changes nothing while an update is unfinished"
	declared    model.Invariant = "no undeclared principal has access"
	repairable  model.Invariant = "the hints lead to a healthy cluster within five commands"
)

func violation(i model.Invariant, format string, args ...any) error {
	return model.Violation{Invariant: i, Detail: fmt.Sprintf(format, args...)}
}

// check returns the first invariant that an action has violated.
func (r *run) check() error {
	for _, v := range r.world.TakeViolations() {
		if !r.announced(v) {
			return v
		}
	}
	if r.repairs && r.unfinished && r.last.mutations > 0 {
		return violation(restores, "it made %d changes", r.last.mutations)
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

// outage matches the detail of a violation of [model.Availability]. It has a machine, unless a request caused it, and a
// partition, unless it concerns the quorum.
var outage = regexp.MustCompile(`^(?:(m[0-9]+): )?.* took (?:(partition \S+) below its minimum ISR|the quorum below a majority)$`)

// announced reports whether the command has warned of this outage, on this machine.
func (r *run) announced(v model.Violation) bool {
	match := outage.FindStringSubmatch(v.Detail)
	if v.Invariant != model.Availability || match == nil {
		return false
	}
	machine, partition := match[1], match[2]
	warning := regexp.MustCompile(`^` + machine + `: (?s:.*)there will be no active controller while`)
	if partition != "" {
		warning = regexp.MustCompile(`^` + machine + `: (?s:.*)` + regexp.QuoteMeta(partition) + `: [^;\n]*it will reject writes while`)
	}
	if machine == "" && strings.HasPrefix(partition, "partition __") {
		warning = regexp.MustCompile(`internal topics.*it will reject writes while`)
	}
	// The plan of a recovery announces that it replaces the whole quorum, and names the node that restarts.
	recovery := regexp.MustCompile(soleVoter)
	if partition != "" {
		recovery = regexp.MustCompile(`\b` + machine + `\b.* ` + soleVoter)
	}
	return slices.ContainsFunc(r.warnings, warning.MatchString) || slices.ContainsFunc(r.progress, recovery.MatchString) || recovery.Match(r.stdout.Bytes())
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
