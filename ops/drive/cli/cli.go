// Package cli runs Pulumi's CLI, for stacks whose state or secrets only that can open: those in S3, GCS, Azure or
// Pulumi Cloud, and those encrypted with a key of somebody's cloud. It is installed at its first use.
package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/blang/semver"
	"github.com/pulumi/pulumi/sdk/v3"
)

// Variable is an environment variable.
type Variable struct{ Name, Value string }

// CLI runs the CLI in a project. The SDK's own runner kills the engine after ten seconds, asks for its
// version at each start, which costs 0.4 s, and hands the user's own PULUMI_ variables on.
type CLI struct {
	// Dir is the project's directory, and Bin one in which the CLI is looked for before PATH.
	Dir, Bin string
	// Grace is the time that the CLI has to end after an interruption.
	Grace time.Duration
	// Variables are its environment's, beside the user's that are not Pulumi's.
	Variables []Variable
	// Say reports that it is being installed.
	Say func(string)

	path string
	// killed says that a signal ended the last command.
	killed bool
}

// ErrKilled says that a signal ended the CLI; on Linux that is mostly the kernel's, out of memory.
var ErrKilled = errors.New("the engine, process pulumi, was killed, perhaps as this computer ran out of memory (dmesg tells); what was done is kept, and the next run continues from there")

// With returns the CLI with more variables.
func (c *CLI) With(more ...Variable) *CLI {
	with := *c
	with.Variables = slices.Concat(c.Variables, more)
	return &with
}

// Ask runs a command and returns what it printed.
func (c *CLI) Output(ctx context.Context, args ...string) (string, error) {
	return c.OutputWithStdin(ctx, "", args...)
}

// Tell is like Ask, with an input, which no other user of this computer can read.
func (c *CLI) OutputWithStdin(ctx context.Context, input string, args ...string) (string, error) {
	stdout, stderr, _, err := c.run(ctx, strings.NewReader(input), nil, nil, nil, args...)
	if err != nil {
		return "", &Error{Command: strings.Join(args[:min(2, len(args))], " "), Said: strings.TrimSpace(stderr), Err: err}
	}
	return stdout, nil
}

// Error is the failure of a command.
type Error struct {
	// Command is its beginning, and Said what it wrote.
	Command, Said string
	Err           error
}

func (e *Error) Error() string { return fmt.Sprintf("pulumi %s: %v: %s", e.Command, e.Err, e.Said) }

func (e *Error) Unwrap() error { return e.Err }

// Lock is the lock of a run that changes a stack, as Pulumi's file backend writes it.
type Lock struct {
	PID   int       `json:"pid"`
	Who   string    `json:"username"`
	On    string    `json:"hostname"`
	Since time.Time `json:"timestamp"`
	// Space names the processes among which PID is one. The CLI writes none.
	Space string `json:"weirSpace,omitempty"`
}

// heldBy matches what the CLI says of each lock (pkg/v3/backend/diy/lock.go).
var heldBy = regexp.MustCompile(`: created by (.*)@(\S+) \(pid (\d+)\) at (\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:Z|[+-]\d\d:\d\d))`)

// Locks returns the locks for which the CLI refused a command. Pulumi Cloud names none.
func Locks(err error) (all []Lock, refused bool) {
	e, ours := errors.AsType[*Error](err)
	if !ours {
		return nil, false
	}
	text := e.Said + e.Err.Error()
	if !strings.Contains(text, "the stack is currently locked by") && !strings.Contains(text, "Another update is currently in progress") {
		return nil, false
	}
	for _, m := range heldBy.FindAllStringSubmatch(text, -1) {
		l := Lock{Who: m[1], On: m[2]}
		l.PID, _ = strconv.Atoi(m[3])
		l.Since, _ = time.Parse(time.RFC3339, m[4])
		if !slices.Contains(all, l) { // it may be said twice
			all = append(all, l)
		}
	}
	return all, true
}

// Version returns the version of the SDK, which decides what the CLI is asked to do. A CLI that
// is too old fails with an unknown flag, and that is shown.
func (c *CLI) Version() semver.Version { return sdk.Version }

// Run runs one command for the Automation API. The parameters are auto.PulumiCommand's.
func (c *CLI) Run(ctx context.Context, _ string, stdin io.Reader, stdouts, stderrs []io.Writer,
	env []string, args ...string,
) (string, string, int, error) {
	if len(args) > 1 && args[0] == "stack" && args[1] == "history" {
		// The Automation API ends each operation by asking for a summary that is not used here.
		// The events have reported it already, 0.4 s earlier.
		return "[]", "", 0, nil
	}
	return c.run(ctx, stdin, stdouts, stderrs, env, args...)
}

func (c *CLI) run(ctx context.Context, stdin io.Reader, stdouts, stderrs []io.Writer,
	env []string, args ...string,
) (string, string, int, error) {
	if err := c.find(ctx); err != nil {
		return "", "", -1, err
	}
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, c.path, offline(args)...)
	cmd.Dir, cmd.Stdin = c.Dir, stdin
	cmd.Env = append(append(withoutPulumiVars(os.Environ()), env...), "PULUMI_AUTOMATION_API=true")
	for _, v := range c.Variables {
		cmd.Env = append(cmd.Env, v.Name+"="+v.Value)
	}
	cmd.Stdout = io.MultiWriter(append(slices.Clone(stdouts), &stdout)...)
	cmd.Stderr = io.MultiWriter(append(slices.Clone(stderrs), &stderr)...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = c.Grace
	setProcessGroup(cmd)
	// The signal of apart comes when the thread ends that started the CLI.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	err := cmd.Run()
	exit, failed := errors.AsType[*exec.ExitError](err)
	c.killed = failed && !exit.Exited()
	return stdout.String(), stderr.String(), cmd.ProcessState.ExitCode(), err
}

// without returns the user's environment without settings of Pulumi, which belong to other projects: a passphrase
// of theirs would even take precedence over our file.
func withoutPulumiVars(environ []string) []string {
	return slices.DeleteFunc(environ, func(v string) bool { return strings.HasPrefix(v, "PULUMI_") })
}

// offline makes the CLI fail instead of asking a question that would not be shown. It also
// replaces the name localhost by its address: for a name, gRPC asks a name server for a load
// balancer, and waits if none answers.
func offline(args []string) []string {
	out := []string{"--non-interactive"}
	for _, arg := range args {
		if port, ok := strings.CutPrefix(arg, "tcp://localhost:"); ok {
			arg = "tcp://127.0.0.1:" + port
		}
		out = append(out, arg)
	}
	return out
}

// find sets the CLI's path, and installs it where it is neither in Bin nor on PATH.
func (c *CLI) find(ctx context.Context) (err error) {
	if c.path != "" {
		return nil
	}
	installed, err := installDir()
	if err != nil {
		return err
	}
	for _, dir := range append(append([]string{c.Bin}, filepath.SplitList(os.Getenv("PATH"))...), filepath.Join(installed, "bin")) {
		path := filepath.Join(dir, "pulumi")
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0 {
			c.path = path
			return nil
		}
	}
	c.path, err = install(ctx, installed, c.Say)
	return err
}
