package root

import (
	"io"
	"slices"
	"strings"
	"testing"

	"weir/ops/app"
	"weir/ops/ui/table"
)

func TestExpandCommands_TargetsSameCluster(t *testing.T) {
	t.Setenv("PULUMI_STACK", "local")
	for _, c := range []struct{ stack, inventory, text, want string }{
		{"prod", "", "it is down; ops up corrects what differs", "it is down; bin/ops up --stack prod corrects what differs"},
		{"prod", "", "ops topic reassign --remove-throttles", "bin/ops topic reassign --stack prod --remove-throttles"},
		{"prod", "", "bin/ops exec --machine a --root -- 'df -h'", "bin/ops exec --stack prod --machine a --root -- 'df -h'"},
		{"prod", "", "bin/ops status shows which run, bin/ops logs why; ops up --give-up a,b", "bin/ops status --stack prod shows which run, bin/ops logs --stack prod why; bin/ops up --stack prod --give-up a,b"},
		{"prod", "", "run bin/ops up --stack other", "run bin/ops up --stack other"},
		{"prod", "", "write one: bin/ops init prod", "write one: bin/ops init prod"},
		{"prod", "", "the ops team knows", "the ops team knows"},
		{"prod", "", `ops topic has no "nonsense"`, `ops topic has no "nonsense"`},
		{"prod", "", "there is no such run; bin/ops runs lists them", "there is no such run; bin/ops runs --stack prod lists them"},
		{"local", "", "ops status", "bin/ops status"},
		{"local", "my file.json", "ops status", "bin/ops status --inventory 'my file.json'"},
		{"lab", "", "set it: bin/ops secret set sudoPassword; then adopt", "set it: bin/ops secret set --stack lab sudoPassword; then adopt"},
		{"local", "c.json", "ops up makes it", "ops up makes it"},
	} {
		a := &app.App{Console: app.NewConsole(nil, io.Discard, io.Discard)}
		New(a)
		a.Stack, a.Inventory = c.stack, c.inventory
		if got := a.ExpandCommands(c.text); got != c.want {
			t.Errorf("%q: got %q, want %q", c.text, got, c.want)
		}
	}
}

func TestShow_ExpandsCommandsInAllFormats(t *testing.T) {
	for _, f := range []app.Format{app.Table, app.JSON, app.YAML} {
		var out strings.Builder
		a := &app.App{Console: app.NewConsole(nil, &out, io.Discard)}
		New(a)
		a.Stack = "prod"
		found := map[string]string{"found": `its container is "exited"; start it: bin/ops up`}
		err := a.Show(f, found, func(w io.Writer, _ table.Style) error {
			_, err := io.WriteString(w, found["found"])
			return err
		})
		if got := out.String(); err != nil || !strings.Contains(got, "up --stack prod") || !strings.Contains(got, "exited") {
			t.Errorf("%s: got %s, %v", f, got, err)
		}
	}
}

func TestExpandCommands_ClassifiesEveryCommand(t *testing.T) {
	a := &app.App{Console: app.NewConsole(nil, io.Discard, io.Discard)}
	none := []string{"init", "fetch", "test", "version", "man", "completion", "help"}
	for _, c := range New(a).Commands() {
		if !slices.Contains(slices.Concat(aboutMachines, aboutStacks, none), c.Name()) {
			t.Errorf("%s is in neither list of typed.go", strings.TrimSpace(c.CommandPath()))
		}
	}
}
