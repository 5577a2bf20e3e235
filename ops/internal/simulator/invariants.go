package simulator

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"weir/ops/internal/simulator/model"
	"weir/provision/fleet/rollout"
	"weir/provision/workstation/runlog"
)

// The invariants that the simulator checks in addition to the model's.
const (
	restartable model.Invariant = "exit 0 means that every node could restart"
	previewed   model.Invariant = "the preview's steps are the steps that run"
	restores    model.Invariant = "ops repair changes nothing while an update is unfinished"
	declared    model.Invariant = "no undeclared principal has access"
	complete    model.Invariant = "exit 0 means that the cluster is healthy and as declared"
	unchanged   model.Invariant = "a command that reports no changes has made none"
	consented   model.Invariant = "an irreversible step runs only with its confirmation"
	gated       model.Invariant = "the gate after a restart passes only once the server is back"
	repairable  model.Invariant = "the hints lead to a healthy cluster within five commands"
)

func violation(i model.Invariant, format string, args ...any) error {
	return model.Violation{Invariant: i, Detail: fmt.Sprintf(format, args...)}
}

// check returns the first invariant that an action has violated.
func (r *run) check() error {
	for _, v := range r.world.TakeViolations() {
		if overridden := v.Invariant == model.FullISR && slices.Contains(r.args, "--allow-under-replicated"); !overridden && !r.announced(v) {
			return v
		}
	}
	if err := cmp.Or(r.falseGate, r.checkConsent(), r.checkClaims(), r.checkThrottled()); err != nil {
		return err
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
	if err := r.checkRebuildsEnded(); err != nil {
		return err
	}
	if err := r.checkAnonymous(); err != nil {
		return err
	}
	r.degraded = false
	return r.checkAccess()
}

// checkAnonymous compares the exit code of ops up with the brokers' treatment of anonymous clients.
func (r *run) checkAnonymous() error {
	if len(r.args) == 0 || r.args[0] != "up" {
		return nil
	}
	open := r.applied.security && slices.Contains(r.world.Principals(), "User:ANONYMOUS")
	if open != r.reportedAnonymous {
		return violation(complete, "anonymous clients have access: %t, but ops up reported %t", open, !open)
	}
	return nil
}

// confirmFinal is the only way in which the operator confirms an irreversible step.
const confirmFinal = "--yes-finalize"

// checkConsent allows any update to resume the finalization of a migration.
func (r *run) checkConsent() error {
	if r.irreversible && !slices.Contains(r.args, confirmFinal) {
		return violation(consented, "the feature levels were raised")
	}
	if r.couldRollBack && !r.confirmed && !r.world.CanRollBack() {
		return violation(consented, "the migration can no longer be rolled back")
	}
	return nil
}

// recordResult is called when the command exits.
func (r *run) recordResult(err error) {
	e := &r.ended
	e.failed, e.message, e.updating = err != nil, r.last.message, r.updating
	e.planned = len(r.args) > 0
	r.mu.Lock()
	e.output = strings.Join(slices.Concat(r.progress, r.warnings, []string{r.stdout.String(), e.message}), "\n")
	r.mu.Unlock()
	if err == nil && r.cluster.Kafka != nil {
		e.unhealthy = r.world.CheckHealth(layoutOf(r.cluster))
	}
}

// checkClaims compares the exit code and the error of a command with the cluster, without letting it settle.
func (r *run) checkClaims() error {
	if r.last.succeeded && r.settled && r.last.mutations > 0 && r.ended.unhealthy != nil {
		return violation(complete, "%v", r.ended.unhealthy)
	}
	// An update may first have drained brokers, started a stopped cluster, finished another resource, or uninstalled a removed
	// machine that has returned.
	machines := slices.Concat(r.file.machines(), r.applied.machines())
	stages := func(m string) bool {
		declared := slices.ContainsFunc(machines, func(n int) bool { return strings.HasPrefix(m, model.Name(n)+": ") })
		return declared && fileStep.MatchString("weir: "+m) && strings.Contains(m, "/etc/weir/kafka/")
	}
	if i := slices.IndexFunc(r.ended.mutations, stages); i >= 0 && strings.Contains(r.last.message, "no changes were made") {
		return violation(unchanged, "%s", r.ended.mutations[i])
	}
	return nil
}

// checkGates compares the run log of a command with the model's timeline.
func (r *run) checkGates(began time.Time) error {
	last, entries, err := runlog.In(r.dir, stackName).Find(runlog.Last)
	if err != nil || last.Started.Before(began) { // the command has no log
		return nil
	}
	switched := map[string]time.Time{}
	for _, e := range entries {
		switch g := e.Gate; {
		case g == nil:
		case g.Gate == rollout.Switch:
			switched[g.Machine] = e.At
		case g.Gate == rollout.After && g.Phase == rollout.Finished:
			if err := r.world.CheckWasBack(g.Machine, switched[g.Machine], e.At.Add(time.Millisecond-1)); err != nil { // the log truncates times
				return violation(gated, "%v", err)
			}
		}
	}
	return nil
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
	} else if machine == "" && strings.HasPrefix(partition, "partition "+declaredTopic) {
		warning = regexp.MustCompile(`^a partition of ` + declaredTopic + ` will reject writes while`)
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
