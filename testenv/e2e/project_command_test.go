package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// result holds a command's output and exit code.
type result struct {
	stdout, stderr string
	code           int
}

func (r result) all() string { return r.stdout + r.stderr }

// command returns an unstarted bin/ops command for this project.
func (p project) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, filepath.Join(p.dir, "bin", "ops"), p.withStackFlag(args)...)
	cmd.Dir = p.dir
	cmd.Env = p.environ()
	return p.link.Wrap(cmd)
}

// selectsStack matches the command lines that name their stack, or that connect without one.
var selectsStack = regexp.MustCompile(`^(init|adopt|stack recover) [^-]|--(stack|inventory|client-config)`)

// withStackFlag inserts --stack before the first flag, unless the command selects its stack itself.
func (p project) withStackFlag(args []string) []string {
	if p.stack == "" || selectsStack.MatchString(strings.Join(args, " ")) {
		return args
	}
	first := slices.IndexFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "-") })
	if first < 0 {
		first = len(args)
	}
	return slices.Concat(args[:first], []string{"--stack", p.stack}, args[first:])
}

// environ returns the environment for programs run in this project.
func (p project) environ() []string {
	return slices.Concat(os.Environ(), []string{"WEIR_ROOT=" + p.dir, "NO_COLOR=1", "PULUMI_STACK="}, p.env)
}

// opsTimeout bounds a single ops command. On two busy cores, a rolling restart of three brokers can take three minutes, and a
// role change or a security switch needs several.
const opsTimeout = 20 * time.Minute

// busyHost is the timeout factor for commands that start several JVMs or reload key stores while another suite uses the same CPUs.
const busyHost = "3"

// ops runs bin/ops to completion. A non-zero exit code is not an error.
func (p project) ops(ctx context.Context, args ...string) (result, error) {
	return capture(ctx, func(ctx context.Context) *exec.Cmd { return p.command(ctx, args...) })
}

// mustOps runs bin/ops and fails the test unless it exits with code.
func (p project) mustOps(t *testing.T, code int, args ...string) result {
	t.Helper()
	return mustExit(t, code, "ops "+strings.Join(args, " "), func(ctx context.Context) *exec.Cmd { return p.command(ctx, args...) })
}

// decode runs an ops command with -o json and unmarshals its output.
func (p project) decode(t *testing.T, into any, args ...string) {
	t.Helper()
	r := p.mustOps(t, 0, append(args, "-o", "json")...)
	if err := json.Unmarshal([]byte(r.stdout), into); err != nil {
		t.Fatalf("ops %s: %v\n%s", strings.Join(args, " "), err, r.stdout)
	}
}

// apply writes the stack file, and runs `ops up --yes --no-verify`, which must exit with code.
func (p project) apply(t *testing.T, code int, file string) result {
	t.Helper()
	p.setFile(t, file)
	return p.mustOps(t, code, "up", "--yes", "--no-verify")
}

// awaitTimeout bounds the wait for a service that works in the background, such as a backup.
const awaitTimeout = 3 * time.Minute

// awaitOps repeats a command until it exits with code, and its output contains text.
func (p project) awaitOps(t *testing.T, code int, text string, args ...string) (last result) {
	t.Helper()
	line := "ops " + strings.Join(args, " ")
	defer func() { t.Logf("%s: exit code %d\n%.*s", line, last.code, loggedOutput, last.all()) }()
	eventuallyWithin(t, awaitTimeout, fmt.Sprintf("%s exits with %d and prints %q", line, code, text), func() bool {
		var err error
		last, err = p.ops(t.Context(), args...)
		return err == nil && last.code == code && strings.Contains(last.all(), text)
	})
	return last
}

// shell runs a command line, such as `pulumi up`, with the variables that `ops stack env` prints. It must exit with code.
func (p project) shell(t *testing.T, code int, line string) result {
	t.Helper()
	return mustExit(t, code, line, func(ctx context.Context) *exec.Cmd { return p.shellCommand(ctx, t, line) })
}

// shellCommand returns an unstarted command line. The environment initially holds another project's passphrase, which
// `ops stack env` must replace.
func (p project) shellCommand(ctx context.Context, t *testing.T, line string) *exec.Cmd {
	t.Helper()
	dir, err := languageHost()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(ctx, "sh", "-c", `eval "$(bin/ops stack env --stack "$1")" && `+line, "sh", p.stack)
	cmd.Dir = p.dir
	cmd.Env = append(p.environ(), "PWD="+p.dir, "PULUMI_CONFIG_PASSPHRASE=of another project",
		"PULUMI_HOME="+filepath.Join(p.dir, ".weir", "pulumi"), "PULUMI_SKIP_UPDATE_CHECK=true")
	if dir != "" {
		cmd.Env = append(cmd.Env, "PATH="+dir+string(os.PathListSeparator)+os.Getenv("PATH"))
	}
	cmd.WaitDelay = time.Second // child processes may keep the output pipes open
	return p.link.Wrap(cmd)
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

// loggedOutput is the number of characters that are logged of a successful command, which may print a whole topic.
const loggedOutput = 16_000

// mustExit runs a command, and fails the test unless it exits with code. It logs the output under the given name.
func mustExit(t *testing.T, code int, name string, command func(context.Context) *exec.Cmd) result {
	t.Helper()
	start := time.Now()
	r, err := capture(t.Context(), command)
	if err != nil {
		t.Fatalf("%s: %v\n%s", name, err, r.all())
	}
	if r.code != code {
		t.Fatalf("%s: got exit code %d, want %d\n%s", name, r.code, code, r.all())
	}
	t.Logf("%s (%s)\n%.*s", name, time.Since(start).Round(time.Second), loggedOutput, r.all())
	return r
}

// capture runs a command for at most opsTimeout. A non-zero exit code is not an error.
func capture(ctx context.Context, command func(context.Context) *exec.Cmd) (result, error) {
	ctx, cancel := context.WithTimeout(ctx, opsTimeout)
	defer cancel()
	var stdout, stderr bytes.Buffer
	cmd := command(ctx)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := cmd.Run()
	r := result{stdout: stdout.String(), stderr: stderr.String(), code: cmd.ProcessState.ExitCode()}
	var exit *exec.ExitError
	if errors.As(err, &exit) && ctx.Err() == nil {
		err = nil
	}
	return r, err
}
