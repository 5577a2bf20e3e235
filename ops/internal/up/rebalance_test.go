package up

import (
	"slices"
	"testing"

	"weir/infra/stack"
	"weir/ops/internal/app"
	"weir/ops/internal/app/apptest"
)

// A reassignment can copy data for hours. Neither --yes nor a missing terminal counts as consent, but a setting
// in the stack file does.
func TestMayMove_RequiresConsent(t *testing.T) {
	for _, c := range []struct {
		balance                    string
		terminal, confirmed, moves bool
	}{
		{"", true, false, true},
		{"", true, true, false},
		{"", false, false, false},
		{stack.AskToBalance, true, false, true},
		{stack.AlwaysBalance, false, true, true},
		{stack.AlwaysBalance, false, false, true},
		{stack.NeverBalance, true, false, false},
	} {
		a, _ := apptest.WithInput(map[bool]string{true: "yes\n"}[c.terminal])
		r := run{commands: commands{a}, confirmed: c.confirmed, stack: &app.OpenedStack{Config: stack.Config{Kafka: &stack.Kafka{Balance: c.balance}}}}
		if got := r.mayMove(); got != c.moves {
			t.Errorf("%+v: may move is %t", c, got)
		}
	}
}

func TestJoiningAndLeavingBrokers_ComparedByID(t *testing.T) {
	existing := map[string]int32{"a": 0, "b": 1, "c": 2}
	for _, c := range []struct {
		name          string
		now           map[string]int32
		joined, leave []int32
	}{
		{"nothing changed", map[string]int32{"a": 0, "b": 1, "c": 2}, nil, nil},
		{"machine replaced", map[string]int32{"a": 0, "d": 1, "c": 2}, nil, nil},
		{"two brokers added", map[string]int32{"a": 0, "b": 1, "c": 2, "d": 3, "e": 4}, []int32{3, 4}, nil},
		{"one broker removed", map[string]int32{"a": 0, "b": 1}, nil, []int32{2}},
	} {
		if joined, leave := idsOnlyIn(c.now, existing), idsOnlyIn(existing, c.now); !slices.Equal(joined, c.joined) || !slices.Equal(leave, c.leave) {
			t.Errorf("%s: %v joined and %v left, want %v and %v", c.name, joined, leave, c.joined, c.leave)
		}
	}
}

// A broker that was recorded as joining by a killed run, but has since been removed or never started, must not
// get any partitions.
func TestJoinedBrokers_IgnoresMissingBrokers(t *testing.T) {
	got := idsInBoth([]int32{2, 3, 4}, map[string]int32{"a": 0, "c": 2, "d": 3}, map[string]int32{"a": 0, "c": 2, "e": 4})
	if !slices.Equal(got, []int32{2}) {
		t.Errorf("got %v, want the one broker that is there and declared", got)
	}
	if got := idsInBoth([]int32{3}, nil, map[string]int32{"d": 3}); len(got) > 0 {
		t.Errorf("of a stack that is made anew, %v get a part", got)
	}
}
