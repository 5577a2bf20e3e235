package root

import (
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"weir/ops/internal/app"
)

func TestFormerFlags_SetCurrentFlags(t *testing.T) {
	for _, c := range []struct{ line, flag, want string }{
		{"roll --patience 3m", "timeout", "3m0s"},
		{"roll --anew", "no-resume", "true"},
		{"topic delete --although-declared", "allow-declared", "true"},
		{"up --give-up a,b", "accept-data-loss", "[a,b]"},
		{"up --yes-finish", "yes-finalize", "true"},
		{"up --yes-close", "yes-disconnect-clients", "true"},
		{"user password --end-old=SCRAM-SHA-256", "revoke-old", "SCRAM-SHA-256"},
	} {
		command, args, err := New(&app.App{Console: app.NewConsole(nil, io.Discard, io.Discard)}).Find(strings.Fields(c.line))
		if err == nil {
			err = command.ParseFlags(args)
		}
		if err != nil {
			t.Errorf("%s: %v", c.line, err)
			continue
		}
		if f := command.Flags().Lookup(c.flag); !f.Changed || f.Value.String() != c.want {
			t.Errorf("%s: --%s is %s, want %s", c.line, c.flag, f.Value, c.want)
		}
		if former, _, _ := strings.Cut(args[0], "="); strings.Contains(command.UsageString(), former) {
			t.Errorf("the help of %s lists %s", command.CommandPath(), former)
		}
	}
}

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
		if err != nil || c.CommandPath() != path || !c.Runnable() && !c.HasSubCommands() {
			t.Errorf("%s is no longer a command: %v", path, err)
			continue
		}
		if name, _, _ := strings.Cut(flag, " "); hasFlag {
			if got := describeFlag(name, c.Flag(name)); got != flag && !acceptsMore(c.Flag(name), path, flag) {
				t.Errorf("%s: got --%s, want --%s", path, got, flag)
			}
		}
	}
}

// acceptsMore reports whether a released flag has become one that also accepts other forms of its value.
func acceptsMore(f *pflag.Flag, path, released string) bool {
	if f == nil {
		return false
	}
	if path == "ops group reset" && released == "topic stringSlice" { // the command splits the list, which can now have partitions
		return f.Value.Type() == "stringArray"
	}
	// An integer may now have a unit. Without one, it must mean the same.
	number := regexp.MustCompile(`^\S+ int(?:32)? default=(\d+)$`).FindStringSubmatch(released)
	return number != nil && slices.Contains([]string{"size", "rate"}, f.Value.Type()) && f.Value.Set(number[1]) == nil && f.Value.String() == f.DefValue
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

// The functions of a command read the variables of its flags, so a former name must set the same ones.
func TestFormerCommands_ShareFlagsAndTarget(t *testing.T) {
	root := New(&app.App{Console: app.NewConsole(nil, io.Discard, io.Discard)})
	var compare func(former, current *cobra.Command)
	compare = func(former, current *cobra.Command) {
		current.Flags().VisitAll(func(f *pflag.Flag) {
			if former.Flag(f.Name) != f {
				t.Errorf("%s does not share --%s with %s", former.CommandPath(), f.Name, current.CommandPath())
			}
		})
		if got, want := target(former), target(current); got != want {
			t.Errorf("%s supports %+v, but %s supports %+v", former.CommandPath(), got, current.CommandPath(), want)
		}
		for _, sub := range current.Commands() {
			compare(find(former, sub.Name()), sub)
		}
	}
	for former, current := range formerCommands {
		compare(find(root, former), find(root, current))
	}
}

// target returns the ways in which a command can select a cluster.
func target(c *cobra.Command) (supports struct{ stack, inventory, cluster, client bool }) {
	words := strings.Fields(c.CommandPath())[1:]
	supports.stack, supports.inventory = slices.Contains(stackCommands, subject(words)), slices.Contains(clusterCommands, subject(words))
	supports.cluster, supports.client = selectsCluster(subject(words)), worksAsClient(words)
	return supports
}
