package jobs

import (
	"context"
	"path/filepath"

	"weir/infra/stack/component"
	"weir/infra/stack/config"
	"weir/infra/stack/declare"
	"weir/infra/stack/validate"
	"weir/provision/inventory"
	"weir/provision/machine"
	"weir/provision/machine/systemd"
	"weir/provision/problem"
	"weir/provision/release"
	"weir/provision/workstation/programs"
)

// Platform is a server that runs a kind of job.
type Platform interface {
	component.Server
	Runner() Runner
}

// Runner handles the parts of a job that depend on how its program is run. An index refers to c.Jobs.
type Runner interface {
	// Runs reports whether the job is of one of the runner's kinds.
	Runs(j config.Job) bool
	// Validate checks the keys that only the runner's jobs may set. It is called for every job.
	Validate(c *validate.Checker, path string, j *config.Job)
	// Program returns the path of weir's program for the job, relative to the programs directory.
	Program(c config.Config, j config.Job) string
	// Flags returns the flags that weir sets in addition to the flags that all jobs have.
	Flags(c config.Config, index int) map[string]string
	// Check validates the job against its program. root is the project directory.
	Check(ctx context.Context, c config.Config, root string, index int, flags []string) problem.List
	// State returns the job's desired state for the preflight checks.
	State(c config.Config, index int) (machine.State, error)
	// Describe completes the job's inventory entry.
	Describe(c config.Config, index int, entry *inventory.Job)
	// StoredPort returns the metrics port of a resource in the stack's state, if it is one of the runner's jobs.
	StoredPort(r Stored) (port int, ok bool)
	// Installed reports whether a job's unit, which has a command, was written by this runner.
	Installed(unit systemd.Service) bool
	// Read reconstructs a job from its unit and the machine's files. Args holds all flags, including the ones
	// that weir sets.
	Read(name string, unit systemd.Service, texts map[string]string) (j config.Job, metricsPort int, err error)
}

// allRunners returns the native runner, followed by the runners of the platforms.
func (comp Component) allRunners() []Runner { return append([]Runner{native{}}, comp.runners...) }

// runner returns the runner of a job.
func (comp Component) runner(j config.Job) Runner {
	for _, runner := range comp.runners {
		if runner.Runs(j) {
			return runner
		}
	}
	return native{}
}

// DeclareEach calls declareJob with the index and the flags of each job that the runner runs.
func DeclareEach(d *declare.Declaration, runner Runner, declareJob func(index int, flags []string) error) error {
	for i, j := range d.Config.Jobs {
		if !runner.Runs(j) {
			continue
		}
		flags, reserved := flagsOf(runner, d.Config, i, d.Cluster)
		if err := reserved.Err(); err != nil {
			return err
		}
		if err := declareJob(i, flags); err != nil {
			return err
		}
	}
	return nil
}

// Locate returns the local path of a program, from either `make build` or `ops stack fetch`. name is relative to the
// programs directory, and root is the project directory.
func Locate(root, name string) string {
	built := filepath.Join(programs.JobsDir(root), name)
	if config.Readable(built) {
		return built
	}
	for _, dir := range release.DefaultSources() {
		if fetched := filepath.Join(dir, name); config.Readable(fetched) {
			return fetched
		}
	}
	return built // callers report the missing file
}
