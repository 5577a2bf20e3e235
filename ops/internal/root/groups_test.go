package root

import (
	"slices"
	"testing"

	"weir/ops/internal/app"
	"weir/ops/internal/ui"
)

func TestTasks_PlaceEveryCommandOnce(t *testing.T) {
	var placed, defined []string
	for _, task := range tasks() {
		placed = append(placed, task.commands...)
	}
	for _, c := range topLevelCommands(&app.App{Console: &ui.Console{}}) {
		defined = append(defined, c.Name())
	}
	slices.Sort(placed)
	if slices.Sort(defined); !slices.Equal(placed, defined) {
		t.Errorf("tasks places\n%v, but the packages define\n%v", placed, defined)
	}
}
