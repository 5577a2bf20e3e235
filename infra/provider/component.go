package provider

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/provision/fleet"
	"weir/provision/machine"
	"weir/provision/parallel"
	"weir/provision/problem"
	"weir/provision/rollout"
	"weir/provision/runlog"
	"weir/provision/systemd"
)

// targets maps the name of each of a component's machines to its connection settings and desired state.
type targets = map[string]fleet.Target

// component is implemented by the arguments of Host, ZooKeeper, Kafka and Job. Its methods describe the desired
// state of the machines and have no side effects.
type component interface {
	// targets returns a [problem.Error] if the arguments are invalid.
	targets() (targets, error)
	// shown returns a pointer to the computed input "machines".
	shown() *map[string]Shown
	// dataGoes reports whether deleting the component also deletes its data.
	dataGoes() bool
	// nodeIDs returns the node IDs assigned to the machines, or nil if the component does not use IDs.
	nodeIDs() *nodeIDs
	// software returns the release that the component runs, or nil if it does not use one.
	software() *software
}

// onMachines holds the arguments that Check computes. It also provides default methods for a component that has
// no node IDs and no release, and that keeps its data when deleted.
type onMachines struct {
	// Computed: the desired state of each machine. A refresh replaces it with the observed state.
	Machines map[string]Shown `pulumi:"machines,optional"`
}

func (m *onMachines) shown() *map[string]Shown { return &m.Machines }
func (*onMachines) dataGoes() bool             { return false }
func (*onMachines) nodeIDs() *nodeIDs          { return nil }
func (*onMachines) software() *software        { return nil }

// unreachable returns the reason for each machine that the last refresh could not reach.
func (m *onMachines) unreachable() map[string]string {
	all := map[string]string{}
	for name, shown := range m.Machines {
		if shown.Unreachable != nil {
			all[name] = *shown.Unreachable
		}
	}
	return all
}

// targetsOf pairs each node with its desired state. If stateErr is not nil, it is returned instead.
func targetsOf[N interface{ place() (string, Connection) }](
	nodes []N, states map[string]machine.State, stateErr error,
) (targets, error) {
	if stateErr != nil {
		return nil, stateErr
	}
	ts := targets{}
	for _, n := range nodes {
		name, connection := n.place()
		ts[name] = fleet.Target{Host: connection.host(name), State: states[name]}
	}
	return ts, nil
}

// singleTarget is like targetsOf for a component that runs on one machine.
func (c Connection) singleTarget(state machine.State, stateErr error) (targets, error) {
	if stateErr != nil {
		return nil, stateErr
	}
	return targets{state.Machine: {Host: c.host(state.Machine), State: state}}, nil
}

// check decodes the inputs and computes the "machines" input, the desired state of each machine, so that the
// engine can diff and display it. If any input is still unknown, the previous value is kept, because an empty
// input would be displayed as the removal of every file.
func check[A any, C interface {
	*A
	component
}](ctx context.Context, e *Env, req infer.CheckRequest) (infer.CheckResponse[A], error) {
	inputs := preserveHeapSpelling(stringifyConfig(req.NewInputs), req.OldInputs)
	unknown := property.New(inputs).HasComputed()
	for _, key := range []string{machinesKey, retiredKey, authorityKey, oldAuthorityKey, certificatesKey, secretKey} {
		inputs = inputs.Delete(key)
		if old, ok := req.OldInputs.GetOk(key); ok && unknown {
			inputs = inputs.Set(key, old)
		}
	}
	a, failures, err := infer.DefaultCheck[A](ctx, inputs)
	if err != nil || len(failures) > 0 || unknown {
		return infer.CheckResponse[A]{Inputs: a, Failures: failures}, err
	}
	// The desired state includes the release digest. Report errors that do not depend on it before computing
	// it.
	if _, err := C(&a).targets(); err != nil {
		return infer.CheckResponse[A]{Inputs: a, Failures: checkFailures(problemsOf(err))}, nil
	}
	if problems := retire[A, C](C(&a).nodeIDs(), req.OldInputs); len(problems) > 0 {
		return infer.CheckResponse[A]{Inputs: a, Failures: checkFailures(problems)}, nil
	}
	if problems := checkImmutable[A](C(&a), req.OldInputs); len(problems) > 0 {
		return infer.CheckResponse[A]{Inputs: a, Failures: checkFailures(problems)}, nil
	}
	if c, ok := any(C(&a)).(certified); ok {
		if err := c.certify(ctx, e, req.OldInputs); err != nil {
			return infer.CheckResponse[A]{Inputs: a}, err
		}
	}
	if s := C(&a).software(); s != nil {
		if err := e.lock(ctx, s); err != nil {
			return infer.CheckResponse[A]{Inputs: a, Failures: []p.CheckFailure{{Property: s.property, Reason: err.Error()}}}, nil
		}
	}
	ts, err := C(&a).targets()
	if err != nil {
		return infer.CheckResponse[A]{Inputs: a, Failures: checkFailures(problemsOf(err))}, nil
	}
	shown := make(map[string]Shown, len(ts))
	was, _ := decodePrevious[A](req.OldInputs)
	for name, t := range ts {
		desired, last := showState(t.State), (*C(&was).shown())[name]
		// Nothing is known to differ on this unreachable machine, so avoid a diff. Containers are excluded,
		// because the same run starts or recreates them.
		if last.Unreachable != nil && !t.Host.Container && last.equal(desired) {
			desired.Unreachable = last.Unreachable
		}
		shown[name] = desired
	}
	*C(&a).shown() = shown
	return infer.CheckResponse[A]{Inputs: a}, nil
}

// decodePrevious decodes the previous inputs. known is false if they are empty or invalid. DefaultCheck gets a
// fresh context: with Check's context, infer would take the secret markers from these inputs instead of the new
// ones.
func decodePrevious[A any](inputs property.Map) (was A, known bool) {
	was, failures, err := infer.DefaultCheck[A](context.Background(), inputs)
	if inputs.Len() == 0 || err != nil || len(failures) > 0 {
		var zero A
		return zero, false
	}
	return was, true
}

// machinesKey is the input that Check sets to the desired state and Read to the observed state.
const machinesKey = "machines"

// problemsOf returns the problems in a [problem.Error], or wraps any other error as a single problem.
func problemsOf(err error) problem.List {
	if stateErr, ok := errors.AsType[*problem.Error](err); ok {
		return stateErr.Problems
	}
	return problem.List{{Message: err.Error()}}
}

func checkFailures(problems problem.List) []p.CheckFailure {
	failures := make([]p.CheckFailure, len(problems))
	for i, pr := range problems {
		failures[i] = p.CheckFailure{Property: propertyOf(pr.Path), Reason: pr.Message}
	}
	return failures
}

// propertyOf maps a path in the spec to the input property it was derived from.
func propertyOf(path string) string {
	switch path {
	case "version":
		return "release.version"
	case "listeners[0].port":
		return "port"
	}
	return strings.TrimPrefix(path, "layout.")
}

// hasUnknowns reports whether Check could not compute the desired state because an input depends on resources
// that do not exist yet. A preview cannot plan anything in that case.
func hasUnknowns(c component) bool {
	s := c.software()
	return *c.shown() == nil || s != nil && *s.digest == nil
}

// read inspects the machines and stores the observed state in the "machines" input, in which Check stores the
// desired state. An unreachable machine keeps its last known state, because the engine would forget a machine
// reported as gone. The removal plan also covers the machines of the earlier arguments.
func (e *Env) read(ctx context.Context, c component, earlier ...component) (seen Seen, err error) {
	ts, err := c.targets()
	if err != nil {
		return seen, err
	}
	all := append([]component{c}, earlier...)
	allMachines, err := allTargets(all)
	if err != nil {
		return seen, err
	}
	if s := c.software(); s != nil && s.digest != nil && *s.digest != nil {
		go s.lock(e.Project) // warm the cache for the upcoming Check while the machines are being inspected
	}
	last := *c.shown()
	now := make(map[string]Shown, len(ts))
	candidates := possibleStates(all)
	others := make(chan []map[string]fleet.Observation, 1)
	go func() { others <- e.inspectEach(ctx, ts, candidates[1:]) }()
	observations := e.Fleet.Observe(ctx, allMachines)
	observationsByState := append([]map[string]fleet.Observation{observations}, <-others...)
	if a := recorderFrom(ctx); a.plans != nil {
		a.redact(allMachines)
		a.plan(runlog.Plan{Removal: true, Note: e.dataNote(allMachines, all), Plan: fleet.PlanRemoval(allMachines, observations, e.dataGoes(all...))})
	}
	for name := range ts {
		observation := observations[name]
		if observation.Err == nil {
			now[name] = showObserved(ts[name].State, observation.Observed)
			seen.addDrift(name, manualDrift(name, candidates, observationsByState))
			continue
		}
		if ctx.Err() != nil {
			return seen, ctx.Err()
		}
		reason := observation.Err.Error()
		warn(ctx, reason)
		known := last[name]
		known.Unreachable = &reason
		now[name] = known
	}
	*c.shown() = now
	return seen, nil
}

// preserveHeapSpelling keeps the previous spelling of any heap size whose value is unchanged. Going from 1024m
// to 1g would otherwise change the systemd units and restart every server.
func preserveHeapSpelling(now, previous property.Map) property.Map {
	for _, key := range []string{"heap", "controllerHeap"} {
		is, was := now.Get(key), previous.Get(key)
		if !is.IsString() || !was.IsString() {
			continue
		}
		if size := systemd.HeapBytes(is.AsString()); size > 0 && size == systemd.HeapBytes(was.AsString()) {
			now = now.Set(key, was)
		}
	}
	return now
}

// transitional is implemented by components whose changes can pass through intermediate states.
type transitional interface {
	// between returns the component's targets in each intermediate state.
	between() []targets
}

// possibleStates returns the states that the machines may be in, starting with the declared one. After an
// unfinished change, some machines may be in the previous state or an intermediate one.
func possibleStates(declared []component) []targets {
	var candidates []targets
	for _, c := range declared {
		ts, _ := c.targets() // already validated by allTargets
		candidates = append(candidates, ts)
		if t, ok := c.(transitional); ok && len(declared) > 1 {
			candidates = append(candidates, t.between()...)
		}
	}
	return candidates
}

// inspectEach inspects the machines in ts once per state, because an inspection only covers the resources
// listed in its state.
func (e *Env) inspectEach(ctx context.Context, ts targets, states []targets) []map[string]fleet.Observation {
	return parallel.Map(states, func(state targets) map[string]fleet.Observation {
		there := targets{}
		for name, t := range ts { // connect with the current credentials
			if was, on := state[name]; on {
				there[name] = fleet.Target{Host: t.Host, State: was.State}
			}
		}
		return e.Fleet.Observe(ctx, there)
	})
}

// manualDrift returns the differences between a machine and the closest of its possible states. While a change
// is unfinished, differences in the manifest are ignored, because the change itself caused them.
func manualDrift(name string, candidates []targets, seen []map[string]fleet.Observation) []machine.Difference {
	var closest []machine.Difference
	for i, ts := range candidates {
		t, there := ts[name]
		observation := seen[i][name]
		if !there || observation.Err != nil {
			continue
		}
		found := machine.Drift(t.State, observation.Observed)
		if len(candidates) > 1 {
			found = slices.DeleteFunc(found, func(d machine.Difference) bool { return d.Found == machine.ManifestMismatch })
		}
		if i == 0 || len(found) < len(closest) {
			closest = found
		}
	}
	return closest
}

// apply brings the machines to their desired state and reports each step.
func (e *Env) apply(ctx context.Context, c component, change fleet.Change) error {
	ts, err := c.targets()
	if err != nil {
		return err
	}
	a := recorderFrom(ctx)
	a.redact(ts)
	change.Step, change.Gate = stepReporter(ctx), gateReporter(ctx)
	change.OnWarning = func(name, text string) { warn(ctx, name+": "+text) }
	left := change.OnLeftBehind
	change.OnLeftBehind = func(l *fleet.LeftBehindError) {
		if left == nil {
			warn(ctx, l.Error())
			return
		}
		warn(ctx, fmt.Sprintf("machine %s is being removed but is unreachable; once it is reachable, the next `ops up` will remove %s from it and keep its data", l.Machine, cmp.Or(strings.Join(l.Services, ", "), "weir's files")))
		left(l)
	}
	change.Packs = e.packs(c.software())
	err = e.Fleet.Apply(ctx, ts, change)
	a.failed(err)
	return err
}

// remove uninstalls a component from every machine listed in its current or earlier arguments.
func (e *Env) remove(ctx context.Context, all ...component) error {
	ts, err := allTargets(all)
	if err != nil {
		return err
	}
	a := recorderFrom(ctx)
	a.redact(ts)
	var left func(*fleet.LeftBehindError)
	if e.SkipUnreachable {
		left = func(l *fleet.LeftBehindError) { warn(ctx, l.Error()) }
	}
	err = e.Fleet.Remove(ctx, ts, e.dataGoes(all...), stepReporter(ctx), left)
	a.failed(err)
	return err
}

// unconfirmed explains why data is kept even though deleteData was applied.
const unconfirmed = "deletion was not confirmed with --yes-delete-data"

// dataNote returns a note explaining why a removal keeps the data, or "" if no data is kept.
func (e *Env) dataNote(ts targets, all []component) string {
	for _, t := range ts {
		if !slices.ContainsFunc(t.State.Directories, func(d machine.Directory) bool { return d.Data }) {
			continue
		}
		switch {
		case slices.ContainsFunc(all, func(c component) bool { return !c.dataGoes() }):
			if strings.HasPrefix(t.State.Component, "job-") { // jobs have no deleteData key in the stack file
				return "data is kept on machine " + t.State.Machine
			}
			return "data is kept: deleteData was not set"
		case e.KeepData:
			return "data is kept: " + unconfirmed
		}
	}
	return ""
}

// warn shows a warning to the user and writes it to the run log.
func warn(ctx context.Context, text string) {
	p.GetLogger(ctx).Warning(text)
	recorderFrom(ctx).write(runlog.Entry{Warning: text})
}

// stepReporter returns a callback that logs one line per completed step.
func stepReporter(ctx context.Context) func(machine.Event) { return labeledStepReporter(ctx, "") }

// replacedLabel distinguishes a replaced machine from its replacement, which has the same name.
const replacedLabel = " (replaced)"

// labeledStepReporter is like stepReporter, but displays label after the machine's name.
func labeledStepReporter(ctx context.Context, label string) func(machine.Event) {
	log, a := p.GetLogger(ctx), recorderFrom(ctx)
	return func(ev machine.Event) {
		a.step(ev)
		log.Info(fmt.Sprintf("%s%s: %s [%s]", cmp.Or(ev.Machine, clusterLabel), label, ev.Step, ev.Took.Round(timeUnit)))
	}
}

// clusterLabel replaces the machine name in steps that affect the whole cluster.
const clusterLabel = "cluster"

// gateReportInterval is how long a gate may block before it is reported. A broker can take this long to start
// on a busy machine.
const gateReportInterval = 30 * time.Second

// gateReporter returns a callback that reports the waits during a rolling restart. A wait is shown as a
// transient status, and logged if it takes long. Gates that pass immediately are not logged.
func gateReporter(ctx context.Context) func(rollout.Event) {
	log, logEvent := p.GetLogger(ctx), runlog.Gates(recorderFrom(ctx).write)
	lastReported := time.Duration(0)
	return func(ev rollout.Event) {
		logEvent(ev)
		subject := cmp.Or(ev.Machine, clusterLabel)
		if ev.Phase == rollout.Started {
			lastReported = 0
		}
		switch {
		case ev.Phase == rollout.Started:
			log.InfoStatus(fmt.Sprintf("%s: %s", subject, ev.Step.ProgressMessage()))
		case ev.Phase == rollout.Waiting && ev.Took-lastReported > gateReportInterval:
			lastReported = ev.Took
			log.Info(fmt.Sprintf("%s: %s: %s [%s]", subject, ev.Step, ev.Reason(), ev.Took.Round(timeUnit)))
		case ev.Phase == rollout.Waiting:
			log.InfoStatus(fmt.Sprintf("%s: %s: %s", subject, ev.Step, ev.Reason()))
		case ev.Phase == rollout.Finished && ev.Step != rollout.Switch && ev.Took > time.Second:
			log.Info(fmt.Sprintf("%s: %s [%s]", subject, ev.Step, ev.Took.Round(timeUnit)))
		}
	}
}
