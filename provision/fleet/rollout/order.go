package rollout

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Turn is a machine's position in the order of a change.
type Turn struct {
	Machine string `json:"machine"`
	// Why explains why the machine goes first, last or without a batch. It is empty otherwise.
	Why string `json:"why,omitempty"`
	// Batch is the same positive number for consecutive machines that change together. It is omitted for a machine that
	// changes individually.
	Batch int `json:"batch,omitempty"`
	// First is true if no other machine can safely change before this one.
	First bool `json:"-"`
	// Down is true if the machine's server is known to serve no clients.
	Down bool `json:"-"`
}

// Conditions describes what the gates of a change wait for, and the actions that accompany them.
type Conditions struct {
	Before  string `json:"before,omitempty"`
	After   string `json:"after,omitempty"`
	Healthy string `json:"healthy,omitempty"`
	// FirstActions describes the changes that may be made before the first restart.
	FirstActions string `json:"firstActions,omitempty"`
	// BeforeActions describes the changes that may be made before each restart.
	BeforeActions string `json:"beforeActions,omitempty"`
	// AfterActions describes the changes that may be made after each restart.
	AfterActions string `json:"afterActions,omitempty"`
	// FinalActions describes the changes that may be made at the end of the change.
	FinalActions string `json:"finalActions,omitempty"`
	// Leaders is the condition that follows the preferred leader election after each restart. It is omitted if there is no election.
	Leaders string `json:"leaders,omitempty"`
	// MinHealthySeconds is how long the cluster must stay healthy before each restart of a broker.
	MinHealthySeconds int `json:"minHealthySeconds,omitempty"`
	// BeforeHook is the command that runs before each restart of a broker.
	BeforeHook string `json:"beforeHook,omitempty"`
	// AfterHook is the command that runs after each restart of a broker.
	AfterHook string `json:"afterHook,omitempty"`
}

// Lines describes the steps around each restart, and the last gate, for display in a plan. clean sanitizes each description.
func (c Conditions) Lines(clean func(string) string) (all []string) {
	add := func(when, action, what string) {
		if what != "" {
			all = append(all, fmt.Sprintf("%-11s  %s %s", when, action, clean(what)))
		}
	}
	add("first", "if needed:", c.FirstActions)
	add("before each", "wait until", c.Before)
	add("before each", "if needed:", c.BeforeActions)
	if c.MinHealthySeconds > 0 {
		add("before each", "wait until", fmt.Sprintf("the cluster has stayed healthy for %d s", c.MinHealthySeconds))
	}
	add("before each", "run on this host:", c.BeforeHook)
	add("after each", "wait until", c.After)
	add("after each", "if needed:", c.AfterActions)
	add("after each", "elect the preferred leaders, and wait until", c.Leaders)
	add("after each", "run on this host:", c.AfterHook)
	add("at the end", "wait until", c.Healthy)
	add("at the end", "if needed:", c.FinalActions)
	return all
}

// Priority is a machine's priority in the order of a change.
type Priority int

// Places, in order. Machines with the same place keep their original order.
const (
	First Priority = iota
	Between
	Last
)

// Arrange stably sorts machines by their place.
func Arrange(machines []string, place func(machine string) (p Priority, why string)) []Turn {
	type placed struct {
		Turn
		place Priority
	}
	all := make([]placed, len(machines))
	for i, m := range machines {
		p, why := place(m)
		all[i] = placed{Turn{Machine: m, Why: why, First: p == First}, p}
	}
	slices.SortStableFunc(all, func(a, b placed) int { return cmp.Compare(a.place, b.place) })
	turns := make([]Turn, len(all))
	for i, p := range all {
		turns[i] = p.Turn
	}
	return turns
}

// Replaced is a machine that is being removed and whose ID goes to another machine.
type Replaced struct {
	Machine string
	ID      int
	// OldRunning is true if the old server is still running. Back is true if the server with this ID is running on
	// the new machine.
	OldRunning, NewRunning bool
}

// OneByOne rejects replacing a running machine together with other machines. A running server is stopped only
// while no server is missing, but the replacements start only after it has stopped.
func OneByOne(replaced []Replaced) error {
	var running []string
	left := map[int]bool{}
	for _, r := range replaced {
		if r.OldRunning {
			running = append(running, r.Machine)
		}
		if r.OldRunning || !r.NewRunning {
			left[r.ID] = true
		}
	}
	if len(running) == 0 || len(left) < 2 {
		return nil
	}
	if len(running) == len(left) {
		running = running[1:]
	}
	return fmt.Errorf("running machines must be replaced one at a time, because each can only stop while all other "+
		"servers are up; add %s back to the stack file, run `ops up`, then replace the next machine",
		strings.Join(running, ", "))
}
