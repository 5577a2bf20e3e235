package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
	"weir/ops/opstest"
)

// repository returns the root of the checkout. It fails unless `make build` has populated bin.
func repository() (string, error) {
	dir, err := filepath.Abs("../..")
	if err != nil {
		return "", err
	}
	for _, program := range []string{"ops", "pulumi-resource-weir", "jobs"} {
		if _, err := os.Stat(filepath.Join(dir, "bin", program)); err != nil {
			return "", errors.New("bin/" + program + " is not there: run `make build` first, or `make test`, which does")
		}
	}
	return dir, nil
}

func repositoryOf(t *testing.T) string {
	t.Helper()
	dir, err := repository()
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// project is an isolated project directory that uses the checkout's binaries but has its own state, keys and
// passphrase.
type project struct{ dir string }

func newProject(dir string) (project, error) {
	repo, err := repository()
	if err != nil {
		return project{}, err
	}
	file, err := os.ReadFile(filepath.Join(repo, "Pulumi.yaml"))
	if err != nil {
		return project{}, err
	}
	if err := os.WriteFile(filepath.Join(dir, "Pulumi.yaml"), file, 0o644); err != nil {
		return project{}, err
	}
	for _, name := range []string{"bin", "infra"} {
		link := filepath.Join(dir, name)
		// In a kept project, the existing link may point to a different checkout.
		if err := os.Remove(link); err != nil && !errors.Is(err, os.ErrNotExist) {
			return project{}, err
		}
		if err := os.Symlink(filepath.Join(repo, name), link); err != nil {
			return project{}, err
		}
	}
	return project{dir}, noEngineLogs(dir)
}

// noEngineLogs disables the Pulumi engine's logs by creating a file in place of its log directory. Logging adds
// about 10% to each run, and no test reads the logs.
func noEngineLogs(dir string) error {
	home := filepath.Join(dir, ".weir", "pulumi")
	if err := os.MkdirAll(home, 0o700); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(home, "logs"), nil, 0o600)
}

// newTestProject returns a project that is removed when the test ends.
func newTestProject(t *testing.T) project {
	t.Helper()
	p, err := newProject(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// write writes a stack file.
func (p project) write(stack, config string) error {
	return os.WriteFile(filepath.Join(p.dir, "Pulumi."+stack+".yaml"), []byte(config), 0o644)
}

// result holds a command's output and exit code.
type result struct {
	stdout, stderr string
	code           int
}

func (r result) all() string { return r.stdout + r.stderr }

// command returns an unstarted bin/ops command for this project.
func (p project) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, filepath.Join(p.dir, "bin", "ops"), args...)
	cmd.Dir = p.dir
	cmd.Env = p.environ()
	return cmd
}

// environ returns the environment for programs run in this project.
func (p project) environ() []string {
	return append(os.Environ(), "WEIR_ROOT="+p.dir, "NO_COLOR=1", "PULUMI_STACK=")
}

// opsTimeout bounds a single ops command. On two busy cores, a rolling restart of three brokers can take three minutes, and a
// role change or a security switch needs several.
const opsTimeout = 20 * time.Minute

// busyHost is the timeout factor for commands that start several JVMs or reload key stores while another suite uses the same CPUs.
const busyHost = "3"

// ops runs bin/ops to completion. A non-zero exit code is not an error.
func (p project) ops(ctx context.Context, args ...string) (result, error) {
	ctx, cancel := context.WithTimeout(ctx, opsTimeout)
	defer cancel()
	var stdout, stderr bytes.Buffer
	cmd := p.command(ctx, args...)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := cmd.Run()
	r := result{stdout: stdout.String(), stderr: stderr.String(), code: cmd.ProcessState.ExitCode()}
	var exit *exec.ExitError
	if errors.As(err, &exit) && ctx.Err() == nil {
		err = nil
	}
	return r, err
}

// mustOps runs bin/ops and fails the test unless it exits with code.
func (p project) mustOps(t *testing.T, code int, args ...string) result {
	t.Helper()
	r, err := p.ops(t.Context(), args...)
	if err != nil {
		t.Fatalf("ops %s: %v\n%s", strings.Join(args, " "), err, r.all())
	}
	if r.code != code {
		t.Fatalf("ops %s: exit code %d, want %d\n%s", strings.Join(args, " "), r.code, code, r.all())
	}
	return r
}

// wantAll checks that text contains all the given substrings.
func wantAll(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("want a text that says %q, got:\n%s", part, text)
		}
	}
}

// wantNone checks that text contains none of the given substrings.
func wantNone(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if strings.Contains(text, part) {
			t.Errorf("want a text without %q, got:\n%s", part, text)
		}
	}
}

// killAll sends SIGKILL to every process started for this project.
func (p project) killAll() error {
	pids, err := p.processes()
	if err != nil {
		return err
	}
	for _, pid := range pids {
		if err := syscall.Kill(pid, syscall.SIGKILL); err != nil && !errors.Is(err, syscall.ESRCH) {
			return err
		}
	}
	return nil
}

// processes returns the PIDs of the processes started for this project: ops, the Pulumi CLI and the provider
// plugin. They are found by environment because each has its own process group.
func (p project) processes() ([]int, error) {
	files, err := filepath.Glob("/proc/[0-9]*/environ")
	if err != nil {
		return nil, err
	}
	mark := []byte("WEIR_ROOT=" + p.dir + "\x00")
	var pids []int
	for _, file := range files {
		environ, err := os.ReadFile(file)
		if err != nil || !bytes.Contains(environ, mark) {
			continue // already exited, or not one of ours
		}
		pid, err := strconv.Atoi(filepath.Base(filepath.Dir(file)))
		if err != nil {
			return nil, err
		}
		pids = append(pids, pid)
	}
	return pids, nil
}

// eventually polls until holds returns true, and fails the test after settleTimeout.
func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	eventuallyWithin(t, settleTimeout, what, holds)
}

func eventuallyWithin(t *testing.T, timeout time.Duration, what string, holds func() bool) {
	t.Helper()
	deadline := time.Now().Add(timeout)
	for !holds() {
		if time.Now().After(deadline) {
			t.Fatalf("waited %s: %s", timeout, what)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// settleTimeout bounds the wait for something that a healthy machine does on its own, even on a very busy host.
const settleTimeout = 2 * time.Minute

// wantCleanOutput checks that the output contains no stack traces, formatting errors or secrets.
func wantCleanOutput(t *testing.T, r result, secrets map[string]string) {
	t.Helper()
	bad := []string{"goroutine ", "panic:", "runtime error", ".go:", "%!", "<nil>", "PRIVATE KEY", usersPassword}
	for _, value := range secrets {
		bad = append(bad, value)
	}
	wantNone(t, r.all(), bad...)
}

func newFile(t *testing.T, name, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// usersPassword is the password of the test users anna and bert.
const usersPassword = "correct-horse-battery"

// wantReceipt checks that the last run has a receipt, and that no canary record was lost or reordered while the
// brokers restarted.
func (p project) wantReceipt(t *testing.T, stack string) {
	t.Helper()
	r := p.mustOps(t, 0, "runs", "show", "last", "--stack", stack, "-o", "json")
	var run opstest.Run
	if err := json.Unmarshal([]byte(r.stdout), &run); err != nil {
		t.Fatal(err)
	}
	if len(run.Receipts) == 0 {
		t.Errorf("run %s has no receipt:\n%s", run.Command, r.stdout)
	}
	for _, got := range run.Receipts {
		t.Logf("%s took %.1f s: %s", run.Command, run.Seconds, got)
		if got.Sent == 0 || got.There != got.Sent || !got.Ordered || got.Unread != "" {
			t.Errorf("the receipt of run %s is %+v, want all that was sent there, in order", run.Command, got)
		}
	}
}
