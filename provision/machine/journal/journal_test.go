package journal

import (
	"context"
	"errors"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

func TestLine_KeepsUserTextInItsField(t *testing.T) {
	a := Author{User: "a b", Host: "desk\nuser=root", Stack: "prod", Run: "r1"}
	want := `user="a b" host="desk\nuser=root" commit=none stack=prod run=r1 action="say \"x\"\nuser=root\x1b"` + "\n"
	if got := a.line("say \"x\"\nuser=root\x1b"); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if got := a.line(strings.Repeat("\x01", 1<<20)); len(got) > 8000 || !strings.HasSuffix(got, "...\"\n") {
		t.Errorf("a long action became %d bytes, want it truncated", len(got))
	}
}

func withWriter(t *testing.T) (context.Context, *[]string) {
	var warnings []string
	return With(t.Context(), Writer{
		Author: func() Author { return Author{User: "ci"} },
		Warn:   func(text string) { warnings = append(warnings, text) },
	}), &warnings
}

func TestRecord_UsesOneScriptAndOnlyForActions(t *testing.T) {
	ctx, warnings := withWriter(t)
	m := remotetest.New("m1").On(remotetest.Step(Step), remotetest.Exit(1, "no journal"))
	Record(ctx, m)
	Record(t.Context(), m, "without a writer")
	Record(ctx, m, "one", "two")
	if got := m.Scripts(); len(got) != 1 || strings.Count(string(got[0].Stdin), "user=ci ") != 2 {
		t.Errorf("got the scripts %+v, want one with two lines", got)
	}
	if len(*warnings) != 1 || !strings.Contains((*warnings)[0], "no journal") {
		t.Errorf("got the warnings %q, want the script's failure", *warnings)
	}
}

func TestRecordCluster_WarnsOnlyIfNoMachineHasLine(t *testing.T) {
	ctx, warnings := withWriter(t)
	up := func() *remotetest.Runner { return remotetest.New("up").On(remotetest.Any(), remotetest.Stdout("")) }
	down, fourth := remotetest.New("down").On(remotetest.Any(), remotetest.Unreachable(errors.New("refused"))), up()
	failed := RecordCluster(ctx, []remote.Runner{down, up(), up(), fourth}, "create topic t")
	if !slices.Equal(failed, []string{"down"}) || len(*warnings) > 0 || len(fourth.Scripts()) > 0 {
		t.Errorf("got %q as failed, the warnings %q, and %d scripts on the fourth machine", failed, *warnings, len(fourth.Scripts()))
	}
	if RecordCluster(ctx, []remote.Runner{down}, "create topic t"); len(*warnings) != 1 {
		t.Errorf("got the warnings %q, want one", *warnings)
	}
}

func TestCommit(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("GIT_CEILING_DIRECTORIES", dir+"/..")
	t.Setenv("GIT_CONFIG_GLOBAL", "/dev/null")
	sh := func(line string) string {
		c := exec.CommandContext(t.Context(), "sh", "-ec", line)
		c.Dir = dir
		out, err := c.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v: %s", line, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	for _, line := range []string{"mkdir project", "git init -q; echo a >project/Pulumi.a.yaml; echo a >other; git add ."} {
		if sh(line); Commit(dir+"/project") != "" {
			t.Errorf("after %q: got a commit, want none", line)
		}
	}
	head := sh("git -c user.name=ci -c user.email=ci@example.org commit -qm first; git rev-parse HEAD")
	for _, c := range []struct{ line, want string }{
		{"echo b >other; echo b >project/plan.md", head},
		{"echo b >project/Pulumi.b.yaml", head + "-dirty"},
		{"rm project/Pulumi.b.yaml; echo b >project/Pulumi.a.yaml", head + "-dirty"},
		{`printf 'encryptionsalt: v1:x\na\n' >project/Pulumi.a.yaml`, head},
		{"echo b >>project/Pulumi.a.yaml", head + "-dirty"},
		{"echo 'encryptionsalt: v1:x' >project/Pulumi.a.yaml", head + "-dirty"},
	} {
		sh(c.line)
		if got := Commit(dir + "/project"); got != c.want {
			t.Errorf("after %q: got %q, want %q", c.line, got, c.want)
		}
	}
}
