package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"weir/provision/release"
	"weir/testenv"
)

// The benchmark stack is the local stack with a different name and subnet. The environment variables allow two
// concurrent runs on one host; each cleans up only its own stack.
var (
	stack  = cmp.Or(os.Getenv("WEIR_BENCH_STACK"), "bench")
	subnet = cmp.Or(os.Getenv("WEIR_BENCH_SUBNET"), "172.30.81.0/24")
	prefix = strings.TrimSuffix(subnet, "0/24")
)

const localPrefix = "172.30.77."

// machines maps the stack's machine names to their addresses.
var machines = map[string]string{
	"weir-1": prefix + "11",
	"weir-2": prefix + "12",
	"weir-3": prefix + "13",
}

// project is an isolated project directory that uses the checkout's binaries. It has its own state, keys and
// passphrase.
type project struct{ dir string }

// newProject sets up a project in dir, creating the directory if necessary.
func newProject(dir string) (project, error) {
	checkout, err := os.Getwd()
	if err != nil {
		return project{}, err
	}
	file, err := os.ReadFile("Pulumi.yaml")
	if err != nil {
		return project{}, fmt.Errorf("%w; run the benchmark from the repository root", err)
	}
	for _, name := range []string{"bin/ops", "bin/pulumi-resource-weir", "bin/jobs"} {
		if _, err := os.Stat(name); err != nil {
			return project{}, fmt.Errorf("%w; run `make build` first, or use `make bench`", err)
		}
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return project{}, err
	}
	for _, name := range []string{"bin", "infra"} {
		if err := os.Symlink(filepath.Join(checkout, name), filepath.Join(dir, name)); err != nil {
			return project{}, err
		}
	}
	return project{dir}, os.WriteFile(filepath.Join(dir, "Pulumi.yaml"), file, 0o644)
}

// configure writes the default stack file of the local stack, so that the benchmark measures the cluster that
// users get.
func (p project) configure(ctx context.Context) error {
	if _, _, err := p.ops(ctx, "init", "--containers", fmt.Sprint(len(machines))); err != nil {
		return err
	}
	path := filepath.Join(p.dir, "Pulumi."+stack+".yaml")
	local, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	moved, err := move(string(local))
	if err != nil {
		return err
	}
	return os.WriteFile(path, []byte(moved), 0o644)
}

// move rewrites the local stack file to use the benchmark's subnet.
func move(local string) (string, error) {
	const anchor = "    machines:\n"
	moved := strings.ReplaceAll(local, localPrefix, prefix)
	for name, address := range machines {
		if !strings.Contains(moved, "{name: "+name+", address: "+address+", container: true}") {
			return "", fmt.Errorf("expected a stack file with machine %s at %s%s, but `ops init` wrote:\n%s",
				name, localPrefix, strings.TrimPrefix(address, prefix), local)
		}
	}
	return strings.Replace(moved, anchor, "    containers: {subnet: "+subnet+"}\n"+anchor, 1), nil
}

// commandTimeout limits one command. Each normally finishes within half a minute, even on two busy cores.
const commandTimeout = 5 * time.Minute

// environ returns the environment for commands that run in this project.
func (p project) environ() []string {
	return append(os.Environ(), "WEIR_ROOT="+p.dir, "PWD="+p.dir, "NO_COLOR=1", "PULUMI_STACK=")
}

// ops runs bin/ops on the stack and returns its output and duration. A nonzero exit code is returned as an
// *exitError.
func (p project) ops(ctx context.Context, args ...string) (stdout string, took time.Duration, err error) {
	return p.run(ctx, filepath.Join(p.dir, "bin", "ops"), append(args, "--stack", stack)...)
}

// exitError reports that a command exited with a nonzero code.
type exitError struct {
	command, output string
	code            int
}

func (e *exitError) Error() string {
	return fmt.Sprintf("%s: exit code %d\n%s", e.command, e.code, e.output)
}

func (p project) run(ctx context.Context, program string, args ...string) (string, time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = p.dir, p.environ(), &stdout, &stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // let the command clean up
	cmd.WaitDelay = killTimeout
	start := time.Now()
	err := cmd.Run()
	took := time.Since(start)
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) && ctx.Err() == nil {
		err = &exitError{filepath.Base(program) + " " + strings.Join(args, " "), stdout.String() + stderr.String(), exit.ExitCode()}
	}
	return stdout.String(), took, err
}

// killTimeout is how long an interrupted command has to release its locks.
const killTimeout = 30 * time.Second

// makeMachines creates the stack's machines or reuses existing ones. It returns them in name order once all
// have booted and accept SSH connections. owner is the directory of the project that declares them as
// containers, or "" if they stand in for existing machines. `ops up` sets the same label. Without it, every
// command would read each container's authorized keys to determine the owner.
func makeMachines(ctx context.Context, owner, keysDir string) ([]testenv.Machine, error) {
	names := slices.Sorted(maps.Keys(machines))
	made := make([]testenv.Machine, len(names))
	group, ctx := errgroup.WithContext(ctx)
	for i, name := range names {
		group.Go(func() (err error) {
			made[i], err = testenv.Ensure(ctx, testenv.Spec{
				Stack: stack, Name: name, Subnet: subnet, Address: machines[name],
				Project: owner, KeysDir: keysDir, Shared: release.Shared(),
			}, nil)
			return err
		})
	}
	return made, group.Wait()
}

// sweepTimeout limits the removal of three containers.
const sweepTimeout = 2 * time.Minute

func sweep(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, sweepTimeout)
	defer cancel()
	_, err := testenv.Sweep(ctx, stack)
	return err
}
