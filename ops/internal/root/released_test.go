package root

import (
	"io"
	"os"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"weir/ops/internal/app"
)

// The file was generated from the released programs, so -update does not rewrite it.
func TestReleasedCommands_KeepTheirFlags(t *testing.T) {
	singleStackProject(t)
	t.Setenv("PULUMI_STACK", "local")
	t.Setenv("WEIR_SLOW", "")
	text, err := os.ReadFile("testdata/released.txt")
	if err != nil {
		t.Fatal(err)
	}
	root := New(&app.App{Console: app.NewConsole(nil, io.Discard, io.Discard)})
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		path, flag, hasFlag := strings.Cut(line, " --")
		c, _, err := root.Find(strings.Fields(path)[1:])
		if err != nil || c.CommandPath() != path || (!c.Runnable() && !c.HasSubCommands()) {
			t.Errorf("%s is no longer a command: %v", path, err)
			continue
		}
		if hasFlag {
			name, _, _ := strings.Cut(flag, " ")
			if got := describeFlag(name, c.Flag(name)); got != flag {
				t.Errorf("%s: got --%s, want --%s", path, got, flag)
			}
		}
	}
}

// describeFlag formats a flag as in testdata/released.txt.
func describeFlag(name string, f *pflag.Flag) string {
	if f == nil {
		return name + " (missing)"
	}
	if f.Shorthand != "" {
		name += " -" + f.Shorthand
	}
	name += " " + f.Value.Type()
	if f.DefValue != "" {
		name += " default=" + strings.ReplaceAll(f.DefValue, "\t", `\t`)
	}
	if f.NoOptDefVal != "" && f.Value.Type() != "bool" {
		name += " implied=" + f.NoOptDefVal
	}
	return name
}
