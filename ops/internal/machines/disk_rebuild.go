package machines

import (
	"context"

	"weir/ops/internal/app"
	"weir/ops/internal/machines/reclaim"
	"weir/provision/inventory"
	"weir/provision/workstation/runlog"
)

// resumeRebuild continues an ops disk free that was interrupted while the broker was copying its replicas.
func (a commands) resumeRebuild(ctx context.Context, b reclaim.Broker, m inventory.Machine, consent *app.Consent) error {
	if yes, err := a.Confirm(consent, "wait for the rebuild on "+m.Name+" and remove its throttle"); !yes {
		return err
	}
	return a.changeMachine(ctx, b.Session, m, func(ctx context.Context, log *runlog.Log) error {
		progress := a.Console.NewProgress()
		defer progress.StartHeartbeat("checking the replicas")()
		err := b.Resume(ctx, observe(a.App, progress, nil, log))
		if err == nil {
			a.Println("the broker on " + m.Name + " is running and in sync")
		}
		return err
	})
}
