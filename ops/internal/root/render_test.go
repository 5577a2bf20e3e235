package root

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/ops/internal/app"
	"weir/ops/internal/ui/table"
)

func TestExpandCommands_TargetsSameCluster(t *testing.T) {
	t.Setenv("PULUMI_STACK", "local")
	for _, c := range []struct{ stack, inventory, text, want string }{
		{"prod", "", "it is down; run `ops up` to start it", "it is down; run `bin/ops up --stack prod` to start it"},
		{"prod", "", "`ops topic reassign --remove-throttles`", "bin/ops topic reassign --stack prod --remove-throttles"},
		{"prod", "", "`ops exec --machine a -- grep  --stack x`", "bin/ops exec --stack prod --machine a -- grep  --stack x"},
		{"prod", "", "see `ops status`, then `ops up --accept-data-loss a,b`", "see `bin/ops status --stack prod`, then bin/ops up --stack prod --accept-data-loss a,b"},
		{"prod", "", "run `ops up --stack other`", "run bin/ops up --stack other"},
		{"prod", "", "run `ops init prod`", "run bin/ops init prod"},
		{"prod", "", "user text such as ops up is kept", "user text such as ops up is kept"},
		{"prod", "", "see `ops topic --help`", "see bin/ops topic --help"},
		{"prod", "", "see `ops runs`", "see bin/ops runs --stack prod"},
		{"local", "", "`ops status`", "bin/ops status"},
		{"local", "my file.json", "`ops status`", "bin/ops status --inventory 'my file.json'"},
		{"lab", "", "`ops secret set sudoPassword`", "bin/ops secret set --stack lab sudoPassword"},
		{"lab", "", "`ops stack state unlock`", "bin/ops stack state unlock --stack lab"},
		{"lab", "", "`ops stack schema`", "bin/ops stack schema"},
		{"lab", "", "`ops user credentials shop`", "bin/ops user credentials --stack lab shop"},
		{"lab", "", "`ops disk balance --yes`", "bin/ops disk balance --stack lab --yes"},
		{"local", "c.json", "`ops drain 3,4`", "bin/ops drain --inventory c.json 3,4"},
		{"local", "c.json", "run `ops up`", "run bin/ops up"},
	} {
		a := &app.App{Console: app.NewConsole(nil, io.Discard, io.Discard)}
		New(a)
		a.Stack, a.Inventory = c.stack, c.inventory
		got := a.ExpandCommands(c.text)
		if got != c.want {
			t.Errorf("%q: got %q, want %q", c.text, got, c.want)
		}
		if again := a.ExpandCommands(got); again != got {
			t.Errorf("%q: a second pass changed %q to %q", c.text, got, again)
		}
	}
}

func TestExpandCommands_SuggestsPulumiForClusterResource(t *testing.T) {
	root := t.TempDir()
	t.Setenv("WEIR_ROOT", root)
	for name, text := range map[string]string{
		"Pulumi.yaml": "name: shop\nruntime: yaml\n",
		".weir/state/.pulumi/stacks/shop/dev.json": `{"version": 3, "checkpoint": {"latest": {"resources": [
			{"urn": "urn:pulumi:dev::shop::weir:index:Cluster::events", "type": "weir:index:Cluster"}]}}}`,
	} {
		file := filepath.Join(root, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	a := &app.App{Console: app.NewConsole(nil, io.Discard, io.Discard)}
	New(a)
	for stack, want := range map[string]string{"dev": "run pulumi up --stack dev --refresh", "prod": "ops up --stack prod"} {
		a.Stack = stack
		if got := a.ExpandCommands("run `ops up`"); !strings.HasSuffix(got, want) {
			t.Errorf("stack %s: got %q, want %q", stack, got, want)
		}
	}
}

func TestShow_ExpandsCommandsInAllFormats(t *testing.T) {
	for _, f := range []app.Format{app.Table, app.JSON, app.YAML} {
		var out strings.Builder
		a := &app.App{Console: app.NewConsole(nil, &out, io.Discard)}
		New(a)
		a.Stack = "prod"
		found := map[string]string{"found": "its container is \"exited\"; run `ops up`"}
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
	none := []string{"init", "schema", "fetch", "test", "version", "man", "completion", "help", "flags", "exit-codes", "stack"}
	root := New(a)
	for _, c := range slices.Concat(root.Commands(), find(root, "stack").Commands()) {
		if !slices.Contains(slices.Concat(clusterCommands, stackCommands, none), c.Name()) {
			t.Errorf("%s is in neither list of render.go", strings.TrimSpace(c.CommandPath()))
		}
	}
}

func TestExpandCommands_ClientConfig(t *testing.T) {
	a := &app.App{Console: app.NewConsole(nil, io.Discard, io.Discard)}
	New(a)
	a.Stack, a.Client = "prod", app.Client{Config: "my app.properties", Bootstrap: "a:9092"}
	for text, want := range map[string]string{
		"run `ops group describe g`":         "run ops group describe --client-config 'my app.properties' --bootstrap-server a:9092 g",
		"see `ops status`":                   "see `ops status` (requires the stack)",
		"run `ops topic elect t`, then wait": "run `ops topic elect t` (requires the stack), then wait",
		"run `ops stack state unlock`":       "run `ops stack state unlock` (requires the stack)",
		"run `ops version`":                  "run ops version",
	} {
		if got := a.ExpandCommands(text); got != want || a.ExpandCommands(got) != got {
			t.Errorf("%q: got %q, then %q; want %q", text, got, a.ExpandCommands(got), want)
		}
	}
}
