package stacks

import (
	"context"
	_ "embed"
	"strings"
	"time"

	"weir/infra/stack/config"
	"weir/ops/internal/draft"
	"weir/ops/internal/opsconn"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

//go:embed architecture.sh
var architectureScript string

// detectTimeout allows for a login through a jump host.
const detectTimeout = 15 * time.Second

// detectArchitectures declares the architecture of each machine. It does not rely on the default, which depends on the
// workstation. config describes how to connect to the draft's machines. The preflight checks report an unsupported architecture.
func (a commands) detectArchitectures(ctx context.Context, d *draft.Draft, config config.Config, root string) error {
	return a.onKnownMachines(ctx, config, root, func(ctx context.Context, i int, r remote.Runner) error {
		return detectArchitecture(ctx, r, &d.Machines[i])
	})
}

func detectArchitecture(ctx context.Context, r remote.Runner, m *config.Machine) error {
	out, err := r.Run(ctx, remote.Script{Step: "read the architecture", Text: architectureScript})
	if found := strings.TrimSpace(string(out.Stdout)); found == "amd64" || found == "arm64" {
		m.Architecture = found
	}
	return err
}

// onKnownMachines calls do concurrently for each of [knownMachines].
func (a commands) onKnownMachines(
	ctx context.Context, config config.Config, root string, do func(context.Context, int, remote.Runner) error,
) error {
	ctx, cancel := timeout.Limit(ctx, detectTimeout)
	defer cancel()
	pool := a.Network.Machines(opsconn.Interactive())
	return parallel.Each(knownMachines(config, root), func(i int) error { return do(ctx, i, pool.On(config.Host(root, config.Machines[i]))) })
}

// knownMachines returns the indexes of the machines whose host keys are known. The others may not exist yet.
func knownMachines(config config.Config, root string) (indexes []int) {
	for i, m := range config.Machines {
		if config.Host(root, m).KeyKnown() {
			indexes = append(indexes, i)
		}
	}
	return indexes
}
