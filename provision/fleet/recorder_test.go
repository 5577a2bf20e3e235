package fleet

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"weir/provision/fleet/rollout"
	"weir/provision/machine"
)

// switchPrefix marks the lines of a callLog that describe a change to a machine.
const switchPrefix = "    * "

// callLog is a list of calls. Consecutive changes to machines are sorted, because they may be concurrent.
type callLog struct {
	mu    sync.Mutex
	lines []string
}

func (l *callLog) add(line string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, line)
	first := len(l.lines)
	for first > 0 && strings.HasPrefix(l.lines[first-1], switchPrefix) {
		first--
	}
	slices.Sort(l.lines[first:])
}

// recorder is a guard and a witness that allows everything and logs its calls. It restarts machines in reverse
// name order.
type recorder struct {
	log  *callLog
	name string
	// later is a machine that must start after the others, and steps holds the remaining steps of the change.
	later string
	steps []Step
}

// named returns another recorder that writes to the same log.
func (r *recorder) named(name string) *recorder { return &recorder{log: r.log, name: name + ":"} }

func (r *recorder) note(words ...any) error {
	r.log.add(strings.TrimSpace(r.name + " " + fmt.Sprintln(words...)))
	return nil
}

func (r *recorder) Conditions() rollout.Conditions { return rollout.Conditions{Leaders: "they lead"} }

func (r *recorder) Actions() Actions {
	onCluster := func(name string) []Action {
		return []Action{OnCluster(name, func(context.Context) error { return r.note(name) })}
	}
	onMachine := func(name string) []Action {
		return []Action{OnMachine(name, func(_ context.Context, m string) error { return r.note(name, m) })}
	}
	return Actions{
		BeforeStart:    []Action{{"Prepare", func(_ context.Context, all []string) error { return r.note("Prepare", all) }}},
		BeforeFirst:    onCluster("BeforeFirst"),
		CanStop:        Around{onCluster("Repair"), onMachine("Release")},
		Rejoined:       Around{onMachine("before CheckRejoined"), onMachine("Admit")},
		Joined:         Around{onCluster("before Joined"), onCluster("after Joined")},
		Healthy:        Around{onCluster("before Healthy"), onCluster("after Healthy")},
		RestoreLeaders: func(_ context.Context, stopping []string) error { return r.note("RestoreLeaders", stopping) },
	}
}

func (r *recorder) Joined(context.Context) error              { return r.note("Joined") }
func (r *recorder) CanStop(_ context.Context, m string) error { return r.note("CanStop", m) }
func (r *recorder) CheckRejoined(_ context.Context, m string) error {
	return r.note("CheckRejoined", m)
}
func (r *recorder) Healthy(context.Context) error { return r.note("Healthy") }

func (r *recorder) Begin(_ context.Context, m string) bool { return r.note("canary begins", m) == nil }
func (r *recorder) Mark(rollout.Event)                     {}
func (r *recorder) Holds(context.Context) error            { return r.note("canary holds") }

func (r *recorder) MayLeave(_ context.Context, unreachable, interrupted []string) error {
	return r.note("MayLeave", unreachable, interrupted)
}

func (r *recorder) Without(_ context.Context, away []string, plans map[string]machine.Plan) (Guard, map[string]error) {
	_ = r.note("Without", away, slices.Sorted(maps.Keys(plans)))
	return r.named("partial"), nil
}

func (r *recorder) MayStart(_ context.Context, starts []rollout.Start) (later []string, err error) {
	if r.later != "" && len(starts) > 1 {
		later = []string{r.later}
	}
	return later, r.note("MayStart", starts)
}

func (r *recorder) Steps(context.Context) ([]Step, error) {
	remaining := r.steps
	r.steps = r.steps[min(1, len(r.steps)):]
	return remaining, r.note("Steps")
}

func (r *recorder) Order(_ context.Context, pending []string) (turns []rollout.Turn, err error) {
	for _, name := range slices.Backward(pending) {
		turns = append(turns, rollout.Turn{Machine: name})
	}
	return turns, r.note("Order", pending)
}

func (r *recorder) FinalSteps(_ context.Context, restarts []machine.Plan) (map[string][]machine.Step, error) {
	return nil, r.note("FinalSteps", machinesIn(restarts))
}

func (r *recorder) CheckData(_ context.Context, machines []string) error {
	return r.note("CheckData", machines)
}
