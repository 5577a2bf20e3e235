package root

import (
	"strings"
	"testing"

	"weir/ops/internal/app"
	"weir/ops/internal/ui"
)

func TestAlternatives_NameExistingCommands(t *testing.T) {
	root := New(&app.App{Console: &ui.Console{}})
	for path := range alternatives {
		c, _, err := root.Find(strings.Fields(path))
		if err != nil || c.CommandPath() != "ops "+path {
			t.Errorf("%s: got the command %q and error %v", path, c.CommandPath(), err)
		}
	}
}
