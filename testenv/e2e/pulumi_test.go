package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"weir/testenv"
)

// pulumiCLIStack is a single-machine stack with no services, used to test a stack's whole lifecycle with the
// pulumi CLI.
const (
	pulumiCLIStack  = "e2e-typed"
	pulumiCLIConfig = `config:
  weir:cluster:
    machines:
      - {name: typed-1, address: 172.30.80.11, container: true}
    containers: {subnet: 172.30.80.0/24}
`
)

func testPulumiCLI_StackLifecycle(t *testing.T) {
	sweepPulumiCLIStack(t) // clean up after a killed run
	p, err := newProject(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { sweepPulumiCLIStack(t) })
	if err := p.write(pulumiCLIStack, pulumiCLIConfig); err != nil {
		t.Fatal(err)
	}
	shell := newShell(t, p, pulumiCLIStack)
	shell.must(t, 0, "pulumi stack init "+pulumiCLIStack)

	wantAll(t, shell.must(t, 0, "pulumi preview").stdout, "3 to create")
	if pulumiCLIMachineExists(t) {
		t.Fatal("pulumi preview made the machine")
	}
	wantAll(t, shell.must(t, 0, "pulumi up --yes").stdout, "3 created")
	if !pulumiCLIMachineExists(t) {
		t.Fatal("pulumi up made no machine")
	}
	wantPulumiRun(t, p, func(r runJSON) bool { return r.Changed.Created == 2 && r.Changed.Steps > 2 })
	wantAll(t, p.mustOps(t, 0, "up", "--stack", pulumiCLIStack, "--no-verify").stdout, "no changes, checked in")
	shell.must(t, 0, "pulumi up --yes --expect-no-changes")

	typed := testenv.Machine{Stack: pulumiCLIStack, Name: "typed-1"}
	on(t, typed, "chmod 700 /etc/weir")
	shell.must(t, expectedNoChanges, "pulumi preview --expect-no-changes")
	shown := shell.must(t, 0, "pulumi preview --diff").stdout
	wantAll(t, shown, "typed-1", `/etc/weir: "0700 root:root" => "0755 root:root"`, "1 to update")
	wantAll(t, shell.must(t, 0, "pulumi refresh --yes").stdout, "1 updated")
	if mode := on(t, typed, "stat -c %a /etc/weir"); strings.TrimSpace(mode) != "700" {
		t.Errorf("pulumi refresh, which only looks, left mode %s, want 700", mode)
	}
	wantAll(t, shell.must(t, 0, "pulumi up --yes").stdout, "1 updated")
	if mode := on(t, typed, "stat -c %a /etc/weir"); strings.TrimSpace(mode) != "755" {
		t.Errorf("pulumi up left mode %s, want 755", mode)
	}
	shell.must(t, 0, "pulumi refresh --yes --expect-no-changes")

	wantAll(t, shell.must(t, 0, "pulumi destroy --preview-only").stdout, "3 to delete")
	if !pulumiCLIMachineExists(t) {
		t.Fatal("the preview of pulumi destroy removed the machine")
	}
	wantAll(t, shell.must(t, 0, "pulumi destroy --yes").stdout, "3 deleted")
	wantPulumiRun(t, p, func(r runJSON) bool { return r.Changed.Removed > 0 })
	left, err := testenv.Sweep(t.Context(), pulumiCLIStack)
	if err != nil || len(left) > 0 {
		t.Errorf("pulumi destroy left %v, error %v", left, err)
	}
	shell.must(t, 0, "pulumi stack rm --yes --preserve-config")
	if _, err := os.Stat(filepath.Join(p.dir, "Pulumi."+pulumiCLIStack+".yaml")); err != nil {
		t.Error(err)
	}
}

// wantPulumiRun waits until the latest run is a completed pulumi CLI run that satisfies did. It has to poll
// because the run log is not finished until the provider exits.
func wantPulumiRun(t *testing.T, p project, did func(runJSON) bool) {
	t.Helper()
	var list []runJSON
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("ops runs said: %+v", list)
		}
	})
	eventually(t, "ops runs lists what the typed pulumi did", func() bool {
		list = nil
		p.decode(t, &list, "runs", "--stack", pulumiCLIStack)
		return len(list) > 0 && list[0].Command == "pulumi" && list[0].Outcome == "done" && did(list[0])
	})
}

func testPulumiCLI_SharesStackWithOps(t *testing.T) {
	p := cluster(t)
	shell := newShell(t, p, stackName)
	shell.must(t, 0, "pulumi preview --expect-no-changes")
	shell.must(t, 0, "pulumi up --yes --expect-no-changes")

	const unit = "weir-kafka.service"
	others := mainPID(t, "weir-1", unit)
	inside(t, "weir-3", "systemctl", "stop", unit)
	shown := shell.must(t, 0, "pulumi preview --diff").stdout
	wantAll(t, shown, "weir-3", unit, `=> "enabled, running"`, "1 to update")
	shell.must(t, 0, "pulumi up --yes")
	if state := inside(t, "weir-3", "systemctl", "is-active", unit); strings.TrimSpace(state) != "active" {
		t.Errorf("pulumi up left %s %s, want active", unit, state)
	}
	if now := mainPID(t, "weir-1", unit); now != others {
		t.Errorf("the broker of weir-1 was restarted (pid %s, now %s), though only weir-3 differed", others, now)
	}
	shell.must(t, 0, "pulumi refresh --yes --expect-no-changes")
	wantAll(t, p.mustOps(t, 0, "up", "--stack", stackName).stdout, "no changes, checked in")

	wantAll(t, shell.must(t, 0, "pulumi destroy --preview-only").stdout, "to delete")
	if now := mainPID(t, "weir-1", unit); now != others {
		t.Errorf("the preview of pulumi destroy disturbed the broker of weir-1 (pid %s, now %s)", others, now)
	}
}

// expectedNoChanges is the pulumi CLI's exit code when --expect-no-changes finds changes.
const expectedNoChanges = 7

// shell simulates a user's shell after eval "$(bin/ops stack env)".
type shell struct {
	p     project
	stack string
	path  string // value of PATH, including a Go language host
}

func newShell(t *testing.T, p project, stack string) shell {
	t.Helper()
	dir, err := languageHost()
	if err != nil {
		t.Fatal(err)
	}
	path := os.Getenv("PATH")
	if dir != "" {
		t.Log("no pulumi-language-go on PATH, which comes with a full installation of Pulumi; weir/testenv/languagehost stands in for it")
		path = dir + string(os.PathListSeparator) + path
	}
	return shell{p, stack, path}
}

// command returns an unstarted command line. The environment starts out with another project's passphrase, like that of
// a user who has several projects.
func (s shell) command(ctx context.Context, line string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "sh", "-c", `eval "$(bin/ops stack env --stack "$1")" && `+line, "sh", s.stack)
	cmd.Dir = s.p.dir
	cmd.Env = append(s.p.environ(), "PATH="+s.path, "PWD="+s.p.dir, "PULUMI_CONFIG_PASSPHRASE=of another project",
		"PULUMI_HOME="+filepath.Join(s.p.dir, ".weir", "pulumi"), "PULUMI_SKIP_UPDATE_CHECK=true")
	cmd.WaitDelay = time.Second // child processes may keep the output pipes open
	return cmd
}

// must runs a command line and checks its exit code.
func (s shell) must(t *testing.T, code int, line string) result {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), opsTimeout)
	defer cancel()
	var stdout, stderr bytes.Buffer
	cmd := s.command(ctx, line)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := cmd.Run()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		t.Fatalf("%s: %v", line, err)
	}
	r := result{stdout: stdout.String(), stderr: stderr.String(), code: cmd.ProcessState.ExitCode()}
	if r.code != code {
		t.Fatalf("%s: exit code %d, want %d\n%s", line, r.code, code, r.all())
	}
	return r
}

// languageHost builds a substitute for pulumi-language-go and returns its directory, or "" if the real one is
// on PATH.
var languageHost = sync.OnceValues(func() (string, error) {
	const name = "pulumi-language-go"
	if _, err := exec.LookPath(name); err == nil {
		return "", nil
	}
	dir := filepath.Join(shared.dir, "languagehost")
	if out, err := exec.Command("go", "build", "-o", filepath.Join(dir, name), "weir/testenv/languagehost").CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the language host: %w\n%s", err, out)
	}
	return dir, nil
})

func pulumiCLIMachineExists(t *testing.T) bool {
	t.Helper()
	status, err := testenv.Inspect(t.Context(), pulumiCLIStack, "typed-1")
	if err != nil {
		t.Fatal(err)
	}
	return status.Exists
}

func sweepPulumiCLIStack(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), sweepTimeout)
	defer cancel()
	if _, err := testenv.Sweep(ctx, pulumiCLIStack); err != nil {
		t.Fatal(err)
	}
}
