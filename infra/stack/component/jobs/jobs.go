// Package jobs is the component for the jobs section of the stack file. It runs weir's own programs directly. Other
// components can add a [Runner] for their kind of job, and can add jobs that they depend on.
package jobs

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"weir/infra/stack/carry"
	"weir/infra/stack/component"
	"weir/infra/stack/config"
	"weir/infra/stack/declare"
	"weir/provision/inventory"
	"weir/provision/job"
	"weir/provision/machine"
	"weir/provision/machine/systemd"
	"weir/provision/problem"
)

// Component is the descriptor of the jobs section.
type Component struct {
	// runners holds the runners of the platforms. Any other job is native.
	runners []Runner
	owners  []Owner
}

// New returns the component for the jobs, extended by each of the servers that is a [Platform] or an [Owner].
func New(servers []component.Server) Component {
	var comp Component
	for _, server := range servers {
		if platform, ok := server.(Platform); ok {
			comp.runners = append(comp.runners, platform.Runner())
		}
		if owner, ok := server.(Owner); ok {
			comp.owners = append(comp.owners, owner)
		}
	}
	return comp
}

// Settings returns each job's args, config and arguments.
func (Component) Settings(c config.Config) map[string]component.Settings {
	all := map[string]component.Settings{}
	for i, j := range c.Jobs {
		all[fmt.Sprintf("jobs[%d].args", i)] = component.Settings{Values: j.Args}
		all[fmt.Sprintf("jobs[%d].config", i)] = component.Settings{Values: j.Config}
		arguments := config.Settings{}
		for n, text := range j.Arguments {
			arguments[strconv.Itoa(n)] = text
		}
		all[fmt.Sprintf("jobs[%d].arguments", i)] = component.Settings{Values: arguments, Textual: func(string) bool { return true }}
	}
	return all
}

// Describe adds the declared jobs to the inventory.
func (comp Component) Describe(c config.Config, _ string, inv *inventory.Cluster) {
	for i, j := range c.Jobs {
		entry := inventory.Job{Unit: job.Spec{Name: j.Name}.Unit(), IntervalSeconds: time.Duration(j.Interval).Seconds()}
		carry.Copy(&entry, j)
		comp.runner(j).Describe(c, i, &entry)
		inv.Jobs = append(inv.Jobs, entry)
	}
}

// States returns the state of each declared job, followed by the states of the implied jobs.
func (comp Component) States(c config.Config) (all []component.States, _ error) {
	for i, j := range c.Jobs {
		state, err := comp.runner(j).State(c, i)
		if err != nil {
			return nil, fmt.Errorf("job %s: %w", j.Name, err)
		}
		all = append(all, component.States{j.Machine: withLogin(c, state)})
	}
	for _, implied := range comp.Implied(c) {
		state, err := job.State(implied.spec(c))
		if err != nil {
			return nil, err
		}
		all = append(all, component.States{implied.Job.Machine: withLogin(c, state)})
	}
	return all, nil
}

// withLogin adds the requirements of a job's Kafka credentials, which do not exist before the update.
func withLogin(c config.Config, s machine.State) machine.State {
	if c.Kafka != nil && c.KafkaSpec().WithDefaults().LoginFrom() != "" {
		s.Requires.Directives = []string{systemd.CredentialKey}
	}
	return s
}

// Resources returns the function that declares the native jobs. Platforms and owners declare their own jobs.
func (Component) Resources() map[string]declare.Func {
	return map[string]declare.Func{"Job": declareNativeJobs}
}

// Binaries returns the local paths of the jobs' programs, keyed by their path relative to the programs
// directory. root is the project directory.
func (comp Component) Binaries(c config.Config, root string) map[string]string {
	all := slices.Clone(c.Jobs)
	for _, implied := range comp.Implied(c) {
		all = append(all, implied.Job)
	}
	binaries := map[string]string{}
	for _, j := range all {
		if j.Jar == "" { // skip user-supplied jars
			program := comp.runner(j).Program(c, j)
			binaries[program] = Locate(root, program)
		}
	}
	return binaries
}

// Check validates each job against its program, before any resource is declared. A service with invalid flags
// would otherwise crash-loop forever. root is the project directory.
func (comp Component) Check(ctx context.Context, c config.Config, root string, inv inventory.Cluster) (problems problem.List) {
	for i, j := range c.Jobs {
		runner := comp.runner(j)
		flags, reserved := flagsOf(runner, c, i, inv)
		if problems = append(problems, reserved...); len(reserved) == 0 {
			problems = append(problems, runner.Check(ctx, c, root, i, flags)...)
		}
	}
	return problems
}
