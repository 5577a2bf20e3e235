package stack

import (
	"context"

	"weir/infra/internal/catalog"
	"weir/infra/internal/component/jobs"
	"weir/infra/internal/config"
	"weir/provision/problem"
)

// JobBinaries returns the local paths of the jobs' binaries, keyed by their relative path in an `ops stack fetch`
// directory. root is the project directory.
func (c Config) JobBinaries(root string) map[string]string {
	return catalog.Jobs().Binaries(config.Config(c), root)
}

// CheckJobs runs each job's binary to validate its flags before any resource is declared. A service with
// invalid flags would otherwise crash-loop forever. root is the project directory.
func (c Config) CheckJobs(ctx context.Context, root string) problem.List {
	return catalog.Jobs().Check(ctx, config.Config(c), root, c.Inventory(root))
}

// JobPorts is like PortsIn, but finds the state file in the project directory root, regardless of the project's
// name.
func JobPorts(root, stack string) map[string]int { return catalog.Jobs().PortsOfStack(root, stack) }

// PortsIn returns the jobs' metrics ports from a stack's state file, keyed by job name. The result is empty if
// the file does not exist, for example before the first ops up.
func PortsIn(state string) map[string]int { return catalog.Jobs().PortsIn(state) }

// Implied reports whether a topic's name has the suffix of a job's output topic.
func Implied(topic string) bool { return jobs.IsOutputTopic(topic) }
