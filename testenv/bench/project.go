package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"weir/provision/release"
	"weir/testenv"
	"weir/testenv/internal/distance"
)

// The benchmark stack is the local stack with a different name and subnet. The environment variables allow two
// concurrent runs on one host; each cleans up only its own stack.
var (
	stack  = cmp.Or(os.Getenv("WEIR_BENCH_STACK"), "bench")
	subnet = cmp.Or(os.Getenv("WEIR_BENCH_SUBNET"), "172.30.81.0/24")
	prefix = strings.TrimSuffix(subnet, "0/24")
)

const localPrefix = "172.30.77."

// defaultMachines is the number of machines, except in the section that varies it.
const defaultMachines = 3

// machineAt returns the name and address of a machine, numbered from 0.
func machineAt(i int) (name, address string) {
	return fmt.Sprintf("weir-%d", i+1), prefix + strconv.Itoa(i+11)
}

// project is an isolated project directory that uses the checkout's binaries. It has its own state, keys and
// passphrase.
type project struct {
	dir string
	// timeout limits one command.
	timeout time.Duration
	// link, if set, puts a firewall and a delay between the commands and the machines.
	link *distance.Link
}

// newProject sets up a project in dir, creating the directory if necessary.
func newProject(dir string) (project, error) { return newProjectOf(".", dir) }

// newProjectOf is like newProject, but uses the binaries of a given checkout.
func newProjectOf(checkout, dir string) (project, error) {
	checkout, err := filepath.Abs(checkout)
	if err != nil {
		return project{}, err
	}
	file, err := os.ReadFile(filepath.Join(checkout, "Pulumi.yaml"))
	if err != nil {
		return project{}, fmt.Errorf("%w; run the benchmark from the repository root", err)
	}
	for _, name := range []string{"bin/ops", "bin/pulumi-resource-weir", "bin/jobs"} {
		if _, err := os.Stat(filepath.Join(checkout, name)); err != nil {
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
	p := project{dir: dir, timeout: commandTimeout}
	return p, os.WriteFile(filepath.Join(dir, "Pulumi.yaml"), file, 0o644)
}

// configure writes the default stack file of the local stack, so that the benchmark measures the cluster that
// users get.
func (p project) configure(ctx context.Context) error {
	if _, _, err := p.ops(ctx, "init", "--containers", strconv.Itoa(defaultMachines)); err != nil {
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
	for i := range defaultMachines {
		name, address := machineAt(i)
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
	stdout, used, err := p.opsCost(ctx, args...)
	return stdout, used.took, err
}

// opsCost is like ops, but returns the command's whole cost.
func (p project) opsCost(ctx context.Context, args ...string) (string, cost, error) {
	return p.run(ctx, filepath.Join(p.dir, "bin", "ops"), append(args, "--stack", stack)...)
}

// cost holds the resource usage of a process.
type cost struct {
	// took is the wall time of the process, and cpu its CPU time.
	took, cpu time.Duration
	// memory is the peak resident set size in bytes.
	memory int64
}

// runProcess runs a command and returns its cost.
func runProcess(cmd *exec.Cmd) (cost, error) {
	start := time.Now()
	err := cmd.Run()
	used := cost{took: time.Since(start)}
	if ended := cmd.ProcessState; ended != nil {
		used.cpu = ended.UserTime() + ended.SystemTime()
		used.memory = ended.SysUsage().(*syscall.Rusage).Maxrss << 10 // Linux reports Maxrss in KiB
	}
	return used, err
}

func (c cost) mebibytes() float64 { return float64(c.memory) / (1 << 20) }

func (c cost) String() string {
	return fmt.Sprintf("%s, %s of CPU time, %s", seconds.format(c.took.Seconds()), seconds.format(c.cpu.Seconds()), mebibytes.format(c.mebibytes()))
}

// exitError reports that a command exited with a nonzero code.
type exitError struct {
	command, output string
	code            int
}

func (e *exitError) Error() string {
	return fmt.Sprintf("%s: exit code %d\n%s", e.command, e.code, e.output)
}

func (p project) run(ctx context.Context, program string, args ...string) (string, cost, error) {
	ctx, cancel := context.WithTimeout(ctx, p.timeout)
	defer cancel()
	var stdout, stderr bytes.Buffer
	cmd := p.link.Wrap(exec.CommandContext(ctx, program, args...))
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = p.dir, p.environ(), &stdout, &stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // let the command clean up
	cmd.WaitDelay = killTimeout
	used, err := runProcess(cmd)
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) && ctx.Err() == nil {
		err = &exitError{filepath.Base(program) + " " + strings.Join(args, " "), stdout.String() + stderr.String(), exit.ExitCode()}
	}
	return stdout.String(), used, err
}

// killTimeout is how long an interrupted command has to release its locks.
const killTimeout = 30 * time.Second

// maxBooting limits the machines that boot at the same time, so that none of them times out on a small host.
const maxBooting = 6

// makeMachines creates count machines or reuses existing ones. It returns them in order once all
// have booted and accept SSH connections. owner is the directory of the project that declares them as
// containers, or "" if they stand in for existing machines. `ops up` sets the same label. Without it, every
// command would read each container's authorized keys to determine the owner.
func makeMachines(ctx context.Context, count int, owner, keysDir string) ([]testenv.Machine, error) {
	made := make([]testenv.Machine, count)
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxBooting)
	for i := range count {
		name, address := machineAt(i)
		group.Go(func() (err error) {
			made[i], err = testenv.Ensure(ctx, testenv.Spec{
				Stack: stack, Name: name, Subnet: subnet, Address: address,
				Project: owner, KeysDir: keysDir, Shared: release.Shared(),
			}, nil)
			return err
		})
	}
	return made, group.Wait()
}

// sweepTimeout limits the removal of the containers.
const sweepTimeout = 2 * time.Minute

func sweep(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, sweepTimeout)
	defer cancel()
	_, err := testenv.Sweep(ctx, stack)
	return err
}
