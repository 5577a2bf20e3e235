package up

import (
	"context"

	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"

	"weir/infra/stack/config"
	"weir/ops/internal/app"
	"weir/ops/internal/drive"
)

// openApplied opens the stack with the configuration of the last successful update. It may write a file in dir.
func (r *repairRun) openApplied(ctx context.Context, s *drive.Stack, dir string, repair *drive.Repair) (err error) {
	if r.SelectsClusterResource() {
		err = r.openClusterResource(ctx, s, repair)
	} else if r.applied, err = r.UseApplied(ctx, s, dir); err == nil {
		r.stack, err = r.Open(ctx)
	}
	if err == nil {
		r.stack.Options.Repair = repair
	}
	return err
}

// openClusterResource passes the applied inputs to the provider, which parses them. The stack's config therefore has only the
// keys that the prompts need.
func (r *repairRun) openClusterResource(ctx context.Context, s *drive.Stack, repair *drive.Repair) (err error) {
	if err := s.PrepareKeys(); err != nil {
		return err
	}
	if r.cluster, err = r.Cluster(ctx); err != nil {
		return err
	}
	if r.applied, err = app.Applied(ctx, s); err != nil {
		return err
	}
	repair.Cluster, repair.Applied = resource.URN(s.Component().URN), r.applied
	r.stack = &app.OpenedStack{Stack: s, Config: config.Config{RequireConfirmation: r.cluster.RequireConfirmation}}
	for _, m := range r.cluster.Machines {
		r.stack.Config.Machines = append(r.stack.Config.Machines,
			config.Machine{Name: m.Name, Container: m.Host.Container})
	}
	return nil
}
