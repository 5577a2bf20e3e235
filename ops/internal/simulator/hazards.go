package simulator

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"weir/ops/internal/simulator/model"
)

// This file has the actions that only TestHazards and fixed scenarios use. In all of them, an underscore represents a space:
//
//	downgrade            a mistake or a fault from hazards
//	cli                  the provider runs as under the Pulumi CLI from now on; half of the random scenarios start with it
//	crash-loop:m2        a [model.Defect]
//	ops_roll_--only=m2   a command line; pulumi-up is an update without a plan, and without the checks of ops up
//	2*restart>lag:m1     an action, or kill, after the next command's second mutation that matches a regular expression
//	prompt>assign:m4     an action while the operator reads the next command's first prompt
//	refused=is_down      a requirement from expectations for the last command, with a regular expression

// otherClusters holds the stack files that the random search does not start from.
var otherClusters = map[string]stackFile{
	"single":           {version: "4.3.2", brokers: []int{1}},
	"unnumbered":       {version: "4.4.0", brokers: []int{1, 2, 3, 4, 5}, voters: []int{1, 2, 3}, implicitIDs: true},
	"static":           {version: "4.3.2", brokers: []int{1, 2, 3}, static: true},
	"old-static":       {version: "4.0.2", brokers: []int{1, 2, 3}, static: true},
	"static-dedicated": {version: "4.3.2", brokers: []int{1, 2, 3}, controllers: []int{4, 5, 6}, static: true},
	"migrated":         {version: migrationVersion, brokers: []int{1, 2, 3}},
	"ensemble":         {version: migrationVersion, brokers: []int{1, 2, 3, 4, 5, 6, 7}, metadata: inZooKeeper, ensembleSize: 7},
}

func onMachine(f func(*model.World, string)) func(*session, int) {
	return func(s *session, m int) { f(s.world, model.Name(m)) }
}

// hazards holds edits and faults. Their argument is the number of a machine, unless it is a count.
var hazards = map[string]func(*session, int){
	"downgrade":    func(s *session, _ int) { s.file.version = versions[slices.Index(versions, s.file.version)-1] },
	"static":       func(s *session, _ int) { s.file.static = !s.file.static },
	"upgrade-to-4": func(s *session, _ int) { s.file.version = versions[0] },
	"enable-tls":   func(s *session, _ int) { s.file.tls = true },
	"cleaner":      func(s *session, _ int) { s.file.cleanerThreads++ },
	"bad-limit":    func(s *session, _ int) { s.file.requestLimit = !s.file.requestLimit },
	"bad-setting":  func(s *session, _ int) { s.file.badSetting = !s.file.badSetting },
	"port":         func(s *session, _ int) { s.file.port = 19092 },
	"to-zookeeper": func(s *session, _ int) { s.file.metadata = inZooKeeper },
	"to-both":      func(s *session, _ int) { s.file.metadata = inBoth },
	"members":      func(s *session, count int) { s.file.ensembleSize = count },
	"replicas":     func(s *session, count int) { s.file.replicas = count },
	"controller":   func(s *session, m int) { s.file.controllers = append(slices.Clip(s.file.controllers), m) },
	"drop": func(s *session, m int) {
		s.file.brokers = slices.DeleteFunc(slices.Clone(s.file.brokers), func(n int) bool { return n == m })
	},
	// commit puts the stack file under version control, and checkout returns to it without the later updates' commits.
	"commit":     func(s *session, _ int) { s.committed = new(s.file) },
	"checkout":   func(s *session, _ int) { s.file = *s.committed },
	"cli":        func(s *session, _ int) { s.underCLI = true },
	"lose-state": func(s *session, _ int) { s.project = nil },
	"name-lost":  func(s *session, m int) { s.namedLost = append(slices.Clip(s.namedLost), model.Name(m)) },

	// identify declares instance IDs, and recreate changes one, which announces a replacement in place.
	"identify": func(s *session, _ int) { s.identified = true },
	"recreate": func(s *session, m int) { s.recreated = append(slices.Clip(s.recreated), m) },

	// assign creates a topic whose only replica is on a broker, and pair one that also has a replica on the first broker.
	"assign": func(s *session, m int) { s.world.CreateAssigned("lone-"+model.Name(m), []int32{int32(m)}) },
	"pair":   func(s *session, m int) { s.world.CreateAssigned("pair-"+model.Name(m), []int32{1, int32(m)}) },

	// destroy and destroy-disks are like lose and empty, but also apply to a degraded cluster.
	"destroy":           machineActions["lose"],
	"destroy-disks":     machineActions["empty"],
	"destroy-all":       machineActions["wipe"],
	"power-off":         onMachine((*model.World).PowerOff),
	"power-on":          onMachine((*model.World).PowerOn),
	"cut-power":         func(s *session, _ int) { s.world.CutPower() },
	"boot":              onMachine((*model.World).Boot),
	"shorten-logs":      onMachine((*model.World).ShortenLogs),
	"delete-logs":       onMachine((*model.World).DeleteLogs),
	"unchecked":         onMachine((*model.World).RemoveStartCheck),
	"fill":              onMachine((*model.World).Fill),
	"unmount":           onMachine((*model.World).Unmount),
	"mount":             onMachine((*model.World).Mount),
	"reinstall":         onMachine((*model.World).Reinstall),
	"empty-controller":  onMachine((*model.World).EmptyController),
	"delete-controller": onMachine((*model.World).DeleteControllerData),
	"delete-log":        onMachine((*model.World).DeleteMetadataLog),
	"expire":            onMachine((*model.World).ExpireFollowers),
	"snapshot":          onMachine((*model.World).RestoreSnapshot),
	"other-cluster":     onMachine((*model.World).MountOtherCluster),
	"other-node":        onMachine((*model.World).MountOtherNode),
	"age":               onMachine((*model.World).Age),
	"other-ensemble":    onMachine((*model.World).MountOtherEnsemble),
	"move-replicas":     onMachine((*model.World).MoveReplicas),
	"damage-member":     onMachine((*model.World).DamageMember),
	"diverge":           onMachine((*model.World).DivergeMember),
	"delete-znode":      func(s *session, _ int) { s.world.DeleteTopicZnode("orders") },
	"pause":             func(s *session, _ int) { s.world.Wait(pause) },
	"drop-lock":         onMachine((*model.World).DropLock),
	"steal-lock":        onMachine((*model.World).StealLock),
	"toggle-lock":       onMachine((*model.World).ToggleLock),
	"tiny-disk":         func(s *session, m int) { s.world.Resize(model.Name(m), 1000) },
}

// declaredTopic is the only topic that the provider manages.
const declaredTopic = "clicks"

// hazardOf returns the function that performs an edit or a fault without any check, or nil.
func (s *session) hazardOf(action string) func() {
	name, argument, _ := strings.Cut(action, ":")
	n, _ := strconv.Atoi(strings.TrimPrefix(argument, "m"))
	switch {
	case hazards[name] != nil:
		return func() { hazards[name](s, n) }
	case slices.Contains(model.Defects, model.Defect(name)):
		return func() { s.world.Damage(model.Name(n), model.Defect(name)) }
	}
	return nil
}

// doHazard performs an action of this file. known is false for any other.
func (s *session) doHazard(t *testing.T, action string) (known bool, err error) {
	text := strings.ReplaceAll(action, "_", " ")
	point, later, deferred := strings.Cut(text, ">")
	line, isCommand := strings.CutPrefix(text, "ops ")
	name, pattern, _ := strings.Cut(text, "=")
	hazard := s.hazardOf(action)
	if !deferred && !isCommand && action != "pulumi-up" && expectations[name] == nil && hazard == nil {
		return false, nil
	}
	s.actions = append(s.actions, action)
	s.log("%s", action)
	switch {
	case deferred:
		s.triggers = append(slices.Clip(s.triggers), newTrigger(point, later))
	case hazard != nil:
		s.last = outcome{}
		hazard()
		s.logEvents()
	case expectations[name] != nil:
		err = expectations[name](s.ended, regexp.MustCompile("(?s)"+pattern))
	case isCommand:
		err = s.execute(t, commandLine(line), interruption{}, nil).healAndCheck()
	default:
		err = s.execute(t, pulumiUp, interruption{}, nil).healAndCheck()
	}
	return true, err
}

func commandLine(line string) command {
	if strings.HasPrefix(line, "up ") {
		return update(line + " --no-verify")
	}
	return func(ctx context.Context, r *run) error { return r.ops(ctx, strings.Fields(line)...) }
}

// pulumiUp simulates `pulumi up --skip-preview`, in which only the provider protects the cluster.
func pulumiUp(ctx context.Context, r *run) error {
	r.underCLI = true
	a := r.app()
	s, err := a.Open(ctx)
	if r.applies = true; err == nil {
		_, err = s.Up(ctx, a.Console.NewProgress().Event)
	}
	r.last.succeeded = err == nil
	return err
}

// trigger is an action that waits for a point in the next command.
type trigger struct {
	// mutation is nil for the prompt. matches is the number of matching mutations that remain.
	mutation *regexp.Regexp
	matches  int
	action   string
}

func newTrigger(point, action string) trigger {
	t := trigger{matches: 1, action: action}
	if count, rest, counted := strings.Cut(point, "*"); counted {
		t.matches, _ = strconv.Atoi(count)
		point = rest
	}
	if point != "prompt" {
		t.mutation = regexp.MustCompile(point)
	}
	return t
}

// armTriggers moves the session's triggers to the command.
func (r *run) armTriggers() {
	r.armed, r.triggers = slices.Clone(r.triggers), nil
	if len(r.armed) > 0 {
		r.onPrompt = func() { r.fire(func(t trigger) bool { return t.mutation == nil }, func(action func()) { action() }) }
	}
}

// fireAfter performs the actions that wait for a mutation, and reports whether one of them kills the command.
func (r *run) fireAfter(m model.Mutation) (kills bool) {
	return r.fire(func(t trigger) bool { return t.mutation != nil && t.mutation.MatchString(m.String()) }, m.BeforeResponse)
}

// fire performs the actions that are due, each through perform.
func (r *run) fire(matches func(trigger) bool, perform func(action func())) (kills bool) {
	for i, t := range r.armed {
		if t.matches == 0 || !matches(t) {
			continue
		}
		if r.armed[i].matches--; t.matches > 1 {
			continue
		}
		r.settled = false
		if t.action == "kill" {
			kills = true
		} else {
			perform(r.triggered(t.action))
		}
	}
	return kills
}

func (r *run) triggered(action string) func() {
	if hazard := r.hazardOf(action); hazard != nil {
		return hazard
	}
	name, machine, _ := parseMachine(action)
	if do := machineActions[name]; do != nil {
		return func() { do(r.session, machine) }
	}
	return func() { r.world.Inject(model.Fault(name), model.Name(machine), 0) }
}

// The invariants that a scenario states for its last command.
const (
	refusal   model.Invariant = "a request that the manual rules out fails, and changes nothing"
	completes model.Invariant = "a request that the manual allows succeeds"
	explained model.Invariant = "the output names the cause"
)

// result describes the last command for the expectations.
type result struct {
	failed bool
	// planned is true if the command shows a plan, and updating if the engine has begun the update.
	planned, updating bool
	// message is the error, and output holds everything that the command has printed.
	message, output string
	mutations       []string
	// unhealthy is the state of the cluster at the moment of the exit.
	unhealthy error
}

// expectations holds the requirements for a command. Each checks the behavior before the wording.
var expectations = map[string]func(result, *regexp.Regexp) error{
	// A refusal is part of the plan. Without a plan, it may follow the staging of files.
	"refused": func(r result, cause *regexp.Regexp) error {
		for _, m := range r.mutations {
			if r.planned || !r.updating || !fileStep.MatchString("weir: "+m) {
				return violation(refusal, "it made the change %q", m)
			}
		}
		if r.planned && r.updating {
			return violation(refusal, "its plan was accepted")
		}
		return r.fails(cause)
	},
	"fails": result.fails,
	"avoids": func(r result, change *regexp.Regexp) error {
		if i := slices.IndexFunc(r.mutations, change.MatchString); i >= 0 {
			return violation(refusal, "it made the change %q", r.mutations[i])
		}
		return nil
	},
	"makes": func(r result, change *regexp.Regexp) error {
		if !slices.ContainsFunc(r.mutations, change.MatchString) {
			return violation(completes, "its changes were only %q", r.mutations)
		}
		return nil
	},
	// Unlike succeeds, passes allows an unhealthy cluster.
	"passes": result.passes,
	"succeeds": func(r result, _ *regexp.Regexp) error {
		if !r.failed && r.unhealthy != nil {
			return violation(complete, "%v", r.unhealthy)
		}
		return r.passes(nil)
	},
	"omits": func(r result, text *regexp.Regexp) error {
		if found := text.FindString(r.output); found != "" {
			return violation(completes, "it printed %q", found)
		}
		return nil
	},
	"prints": func(r result, text *regexp.Regexp) error { return mentions(r.output, text) },
}

func (r result) passes(*regexp.Regexp) error {
	if r.failed {
		return violation(completes, "%s", r.message)
	}
	return nil
}

func (r result) fails(cause *regexp.Regexp) error {
	if !r.failed {
		return violation(refusal, "it exited with 0")
	}
	return mentions(r.message, cause)
}

func mentions(output string, text *regexp.Regexp) error {
	if !text.MatchString(output) {
		return violation(explained, "%q is missing from: %.1000s", strings.TrimPrefix(text.String(), "(?s)"), output)
	}
	return nil
}

// violates reports whether an error is the violation of one of the invariants.
func violates(err error, invariants ...model.Invariant) bool {
	v, _ := errors.AsType[model.Violation](err)
	return slices.Contains(invariants, v.Invariant)
}
