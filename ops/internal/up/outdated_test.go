package up

import (
	"errors"
	"io"
	"testing"

	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/ui"
	"weir/ops/internal/up/plan"
)

// A teammate adds a user while ops up --yes is running with an older stack file.
func TestRefuseNewRemovals_ProtectsConcurrentAdditions(t *testing.T) {
	user := func(action plan.Action) plan.Document {
		return plan.Document{Resources: []plan.Resource{{Type: "User", Name: "audit", Action: action}}}
	}
	for _, c := range []struct {
		name        string
		earlier     []plan.Document
		interactive bool
		refused     bool
	}{
		{"removed by the first plan", nil, false, false},
		{"removed by both plans", []plan.Document{user(plan.Remove)}, false, false},
		{"removed only by the second plan", []plan.Document{{}}, false, true},
		{"removed only by the second plan, with a prompt", []plan.Document{{}}, true, false},
	} {
		r := &run{commands: commands{&app.App{Console: &ui.Console{Out: io.Discard, Err: io.Discard, Interactive: c.interactive}}}, planned: user(plan.Remove), outdated: c.earlier}
		if err := r.refuseNewRemovals(); (err != nil) != c.refused || errors.Is(err, drive.ErrOutdated) {
			t.Errorf("%s: got %v, want it refused: %t", c.name, err, c.refused)
		}
	}
}
