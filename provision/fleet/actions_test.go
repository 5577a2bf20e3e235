package fleet

import (
	"context"
	"errors"
	"strings"
	"testing"

	"weir/provision/fleet/rollout"
)

func TestAround_Run(t *testing.T) {
	errCheck, errAction := errors.New("the check fails"), errors.New("the action fails")
	for _, c := range []struct {
		name string
		// failing is the action that fails. check is the result of the check, and needs is true if that calls for an action.
		failing string
		check   error
		needs   bool
		calls   string
		want    []error
	}{
		{name: "passes", calls: "before check after"},
		{name: "skips the check after a failed action", failing: "before", calls: "before", want: []error{errAction}},
		{name: "skips the actions after a failed check", check: errCheck, calls: "before check", want: []error{errCheck}},
		{name: "fails if the last action does", failing: "after", calls: "before check after", want: []error{errAction}},
		{name: "performs a needed action and still fails", check: errCheck, needs: true, calls: "before check needed", want: []error{errCheck}},
		{name: "reports a failure of the needed action", failing: "needed", check: errCheck, needs: true, calls: "before check needed", want: []error{errCheck, errAction}},
	} {
		t.Run(c.name, func(t *testing.T) {
			var calls []string
			do := func(name string) func(context.Context) error {
				return func(context.Context) error {
					if calls = append(calls, name); name == c.failing {
						return errAction
					}
					return nil
				}
			}
			a := Around{[]Action{OnCluster("", do("before"))}, []Action{OnCluster("", do("after"))}}
			err := a.Run(t.Context(), func(context.Context) error {
				if calls = append(calls, "check"); c.needs {
					return Needs(c.check, do("needed"))
				}
				return c.check
			})
			if got := strings.Join(calls, " "); got != c.calls || (err == nil) != (len(c.want) == 0) {
				t.Errorf("got %v after %q, want %v after %q", err, got, c.want, c.calls)
			}
			for _, want := range c.want {
				if !errors.Is(err, want) {
					t.Errorf("got %v, want it to include %v", err, want)
				}
			}
		})
	}
}

func TestDescribe_ListsEachChangeOnce(t *testing.T) {
	g := WithActions(permissive{}, Actions{
		BeforeStart: []Action{{Text: "format; throttle"}},
		CanStop:     Around{[]Action{{Text: "repair"}, {}}, []Action{{Text: "throttle"}}},
		Rejoined:    Around{Before: []Action{{Text: "repair; admit"}}},
		Healthy:     Around{[]Action{{Text: "elect"}}, []Action{{Text: "elect"}}},
	})
	for starts, first := range map[bool]string{true: "format", false: ""} {
		want := rollout.Conditions{FirstActions: first, BeforeActions: "repair; throttle", AfterActions: "admit", FinalActions: "elect"}
		if got := Describe(g, starts); got != want {
			t.Errorf("starts %t: got %+v, want %+v", starts, got, want)
		}
	}
}
