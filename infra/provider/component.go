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

// targets are the machines of a component, with how to reach each and what it
// should be.
type targets = map[string]fleet.Target

// component is implemented by the arguments of Host, ZooKeeper, Kafka and Job. Its methods
// describe what their machines should be, and change nothing.
type component interface {
	// targets fails with a [problem.Error] where the arguments are wrong.
	targets() (targets, error)
	// shown is the computed input "machines".
	shown() *map[string]Shown
	// dataGoes says that a delete takes the data along.
	dataGoes() bool
	// nodeIDs returns the ids that the arguments give to machines; nil if machines have none.
	nodeIDs() *nodeIDs
	// software is the release that the component runs on, nil where it has none.
	software() *software
}

// onMachines is the part of a component's arguments that Check computes. Its methods are those of a component whose
// machines have neither ids nor a release, and that keeps its data.
type onMachines struct {
	// Computed: what each machine should be. A refresh puts here what each machine is.
	Machines map[string]Shown `pulumi:"machines,optional"`
}

func (m *onMachines) shown() *map[string]Shown { return &m.Machines }
func (*onMachines) dataGoes() bool             { return false }
func (*onMachines) nodeIDs() *nodeIDs          { return nil }
func (*onMachines) software() *software        { return nil }

// targetsOf returns the machines of a component with their states, unless these are wrong.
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

// only returns the one machine of a component with its state, unless that is wrong.
func (c Connection) singleTarget(state machine.State, stateErr error) (targets, error) {
	if stateErr != nil {
		return nil, stateErr
	}
	return targets{state.Machine: {Host: c.host(state.Machine), State: state}}, nil
}

// check decodes the inputs and computes the input "machines" from them: what each machine
// should be, so that the engine itself compares and shows it. While something is unknown, the
// previous machines are kept: an empty input would be shown as the removal of every file.
func check[A any, C interface {
	*A
	component
}](ctx context.Context, e *Env, req infer.CheckRequest) (infer.CheckResponse[A], error) {
	inputs := preserveHeapSpelling(stringifyConfig(req.NewInputs), req.OldInputs)
	unknown := property.New(inputs).HasComputed()
	for _, key := range []string{machinesKey, retiredKey, authorityKey, certificatesKey, secretKey} {
		inputs = inputs.Delete(key)
		if old, ok := req.OldInputs.GetOk(key); ok && unknown {
			inputs = inputs.Set(key, old)
		}
	}
	a, failures, err := infer.DefaultCheck[A](ctx, inputs)
	if err != nil || len(failures) > 0 || unknown {
		return infer.CheckResponse[A]{Inputs: a, Failures: failures}, err
	}
	// The digest is part of what should be; what is wrong without it comes first.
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
		// As far as is known, there is nothing to change. A container is started, or made anew, in the same run.
		if last.Unreachable != nil && !t.Host.Container && last.equal(desired) {
			desired.Unreachable = last.Unreachable
		}
		shown[name] = desired
	}
	*C(&a).shown() = shown
	return infer.CheckResponse[A]{Inputs: a}, nil
}

// before returns the arguments that inputs from before held; known is false where there are none, or none
// that are sound. DefaultCheck gets a context of its own: with that of Check, infer would take the marks of
// secrets from these inputs, and not from the new ones.
func decodePrevious[A any](inputs property.Map) (was A, known bool) {
	was, failures, err := infer.DefaultCheck[A](context.Background(), inputs)
	if inputs.Len() == 0 || err != nil || len(failures) > 0 {
		var zero A
		return zero, false
	}
	return was, true
}

// machinesKey is the input that Check computes and Read answers.
const machinesKey = "machines"

// problemsOf returns the problems that an error lists, or the error as one.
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

// propertyOf returns the declared property from which the value at a path was made.
func propertyOf(path string) string {
	switch path {
	case "version":
		return "release.version"
	case "listeners[0].port":
		return "port"
	}
	return strings.TrimPrefix(path, "layout.")
}

// undecided says that Check could not compute what the machines should be, as
// something is known only once other resources are there. A preview then has
// nothing to ask the machines about.
func hasUnknowns(c component) bool {
	s := c.software()
	return *c.shown() == nil || s != nil && *s.digest == nil
}

// read looks at the machines and stores what it finds in the input machines, where Check stores what
// should be. A machine that cannot be reached keeps what was last known of it: "gone" would
// make the engine forget it. What a removal would do is reported for the machines of earlier
// arguments too.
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
		go s.lock() // while the machines answer: Check asks for it next, and then it is known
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

// sameHeaps returns the inputs with heaps written as before where they are the same size: 1g after
// 1024m would change the units, and restart every server.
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

// traveller is a component whose changes can pass through states that are not declared.
type transitional interface {
	// between returns its machines in each of these states.
	between() []targets
}

// possible returns the states that the machines may be in, the declared one first: after an
// unfinished change, some may be in the previous state, or in between.
func possibleStates(declared []component) []targets {
	var candidates []targets
	for _, c := range declared {
		ts, _ := c.targets() // which mayBeOn found sound
		candidates = append(candidates, ts)
		if t, ok := c.(transitional); ok && len(declared) > 1 {
			candidates = append(candidates, t.between()...)
		}
	}
	return candidates
}

// lookForEach looks at the machines of ts once for each of the states: a look finds only what
// its state names.
func (e *Env) inspectEach(ctx context.Context, ts targets, states []targets) []map[string]fleet.Observation {
	return parallel.Map(states, func(state targets) map[string]fleet.Observation {
		there := targets{}
		for name, t := range ts { // by the login of today
			if was, on := state[name]; on {
				there[name] = fleet.Target{Host: t.Host, State: was.State}
			}
		}
		return e.Fleet.Observe(ctx, there)
	})
}

// byHand returns the differences between a machine and the closest of its possible states.
// While a change is unfinished, it leaves out differences in the list of what weir owns: the
// change made them, not a person.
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
			found = slices.DeleteFunc(found, func(d machine.Difference) bool { return d.Found == machine.OtherThings })
		}
		if i == 0 || len(found) < len(closest) {
			closest = found
		}
	}
	return closest
}

// apply makes the machines what they should be and reports each step.
func (e *Env) apply(ctx context.Context, c component, change fleet.Change) error {
	ts, err := c.targets()
	if err != nil {
		return err
	}
	a := recorderFrom(ctx)
	a.redact(ts)
	change.Step, change.Gate = stepReporter(ctx), gateReporter(ctx)
	left := change.Left
	change.Left = func(l *fleet.LeftError) {
		if left == nil {
			warn(ctx, l.Error())
			return
		}
		warn(ctx, fmt.Sprintf("machine %s leaves and cannot be reached: once it is back, the next bin/ops up removes %s there, and keeps the data", l.Machine, cmp.Or(strings.Join(l.Services, ", "), "its files")))
		left(l)
	}
	change.Packs = e.packs(c.software())
	err = e.Fleet.Apply(ctx, ts, change)
	a.failed(err)
	return err
}

// remove takes a component off the machines that it may be on, by its latest
// arguments and by earlier ones.
func (e *Env) remove(ctx context.Context, all ...component) error {
	ts, err := allTargets(all)
	if err != nil {
		return err
	}
	a := recorderFrom(ctx)
	a.redact(ts)
	var left func(*fleet.LeftError)
	if e.PassOver {
		left = func(l *fleet.LeftError) { warn(ctx, l.Error()) }
	}
	err = e.Fleet.Remove(ctx, ts, e.dataGoes(all...), stepReporter(ctx), left)
	a.failed(err)
	return err
}

// unconfirmed explains why data stays although deleteData was applied.
const unconfirmed = "it goes only where that is confirmed, with --yes-delete-data"

// dataNote returns a note for a removal that keeps data, with the reason.
func (e *Env) dataNote(ts targets, all []component) string {
	for _, t := range ts {
		if !slices.ContainsFunc(t.State.Directories, func(d machine.Directory) bool { return d.Data }) {
			continue
		}
		switch {
		case slices.ContainsFunc(all, func(c component) bool { return !c.dataGoes() }):
			if strings.HasPrefix(t.State.Component, "job-") { // a stack file has no deleteData for jobs
				return "the data stays on machine " + t.State.Machine
			}
			return "the data stays: deleteData was not set"
		case e.KeepData:
			return "the data stays: " + unconfirmed
		}
	}
	return ""
}

// warn tells a person what is hardly meant, and the log.
func warn(ctx context.Context, text string) {
	p.GetLogger(ctx).Warning(text)
	recorderFrom(ctx).write(runlog.Entry{Warning: text})
}

// steps tells a person what was done, a line a step.
func stepReporter(ctx context.Context) func(machine.Event) {
	log, a := p.GetLogger(ctx), recorderFrom(ctx)
	return func(ev machine.Event) {
		a.step(ev)
		log.Info(fmt.Sprintf("%s: %s [%s]", cmp.Or(ev.Machine, clusterLabel), ev.Step, ev.Took.Round(timeUnit)))
	}
}

// theCluster stands for the machine's name in steps that change the cluster as a whole.
const clusterLabel = "cluster"

// silence is the time after which a closed gate is reported: a broker that starts on a busy
// machine takes as long.
const gateReportInterval = 30 * time.Second

// gates tells a person what a roll waited for. That it waits is shown only
// while it does, and told where it takes long; that a gate opened at once is not
// worth a line.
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
			log.InfoStatus(fmt.Sprintf("%s: %s", subject, ev.Step.Doing()))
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
