package rollcmd

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"weir/ops/internal/inspect/status"
)

func TestWithReplacedJava(t *testing.T) {
	on := func(machine, unit string, p status.Process) status.Machine {
		return status.Machine{Name: machine, Services: []status.Service{{Unit: unit, Active: "active", Sub: "running", PID: 7, Process: &p}}}
	}
	p := Part{Unit: "broker"}
	replaced, warnings, err := p.withReplacedJava([]status.Machine{
		on("current", "broker", status.Process{Maps: 9}), on("replaced", "broker", status.Process{Maps: 9, JavaReplaced: true}),
		on("other unit", "controller", status.Process{Maps: 9, JavaReplaced: true}), on("unreadable", "broker", status.Process{}),
		{Name: "stopped", Services: []status.Service{{Unit: "broker", Active: "inactive"}}},
	})
	if err != nil || !slices.Equal(replaced, []string{"replaced"}) || len(warnings) != 1 || !strings.Contains(warnings[0], "on unreadable:") {
		t.Errorf("got %q with warnings %q, %v", replaced, warnings, err)
	}
	if _, _, err := p.withReplacedJava([]status.Machine{{Err: errors.New("unreachable")}}); err == nil {
		t.Error("a machine that could not be probed counts as current")
	}
}
