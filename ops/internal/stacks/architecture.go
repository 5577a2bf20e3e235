package stacks

import (
	"context"
	_ "embed"
	"strings"
	"time"

	"weir/infra/stack"
	"weir/ops/internal/draft"
	"weir/ops/internal/opsconn"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

//go:embed architecture.sh
var architectureScript string

// architectureTimeout allows for a login through a jump host.
const architectureTimeout = 15 * time.Second

// detectArchitectures declares the architecture of each machine. It does not rely on the default, which depends on the
// workstation. config describes how to connect to the draft's machines. The preflight checks report an unsupported architecture.
func detectArchitectures(ctx context.Context, d *draft.Draft, config stack.Config, root string) error {
	ctx, cancel := timeout.Limit(ctx, architectureTimeout)
	defer cancel()
	pool := opsconn.NewPool(nil)
	defer pool.Close()
	var indexes []int
	for i := range d.Machines {
		indexes = append(indexes, i)
	}
	return parallel.Each(indexes, func(i int) error {
		out, err := pool.On(config.Host(root, config.Machines[i])).Run(ctx, remote.Script{Step: "read the architecture", Text: architectureScript})
		if found := strings.TrimSpace(string(out.Stdout)); found == "amd64" || found == "arm64" {
			d.Machines[i].Architecture = found
		}
		return err
	})
}
