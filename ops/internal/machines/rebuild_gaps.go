package machines

import (
	"context"
	"errors"
	"maps"
	"slices"

	"weir/ops/internal/app"
	"weir/ops/internal/machines/reclaim"
	"weir/ops/internal/machines/rollcmd"
	"weir/ops/internal/opsconn"
	"weir/provision/fleet/health"
	"weir/provision/kafka/cluster"
	"weir/provision/machine"
	"weir/provision/machine/journal"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
	"weir/provision/workstation/runlog"
)

// RebuildGaps offers to rebuild the replicas that are missing records or files, one broker at a time. It is a step of a logged run.
// It calls done for each broker.
func RebuildGaps(ctx context.Context, a *app.App, s *opsconn.Session, consent *app.Consent, done func(machine string, replicas int)) error {
	if s.RequireFeature(opsconn.AdminFeatures) != nil {
		return nil
	}
	gates, err := rollcmd.NewBrokers(s, false, func(name string, found health.Findings) { a.Console.Warn(name + ": " + found.Err().Error()) })
	if err != nil {
		return err
	}
	defer gates.Close()
	limited, cancel := timeout.Limit(ctx, app.ReadTimeout)
	defer cancel()
	defects, err := reclaim.FindDefects(limited, s, gates.Admin)
	if err != nil && !consent.DryRun { // before the repair, the brokers may be down
		a.Console.Warn("cannot compare the replicas with their leaders: " + err.Error())
	}
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(gates.Brokers)) {
		own := defects.Of(gates.Brokers[name])
		if len(own) == 0 {
			continue
		}
		what := "restart the broker on " + name + " to rebuild " + phrase.Count(len(own), "replica")
		a.Console.Warn(defects.Describe(gates.Brokers[name]) + "; the repair must " + what)
		yes, err := a.Confirm(consent, what)
		if yes {
			err = rebuildGapsOf(ctx, a, reclaim.Broker{Session: s, Gates: gates, Machine: name}, func() { done(name, len(own)) })
		}
		// A broker may be able to stop once a later one has been rebuilt.
		if errs = append(errs, err); err != nil && !errors.Is(err, cluster.ErrGap) && !errors.Is(err, reclaim.ErrNoSource) {
			break
		}
	}
	return errors.Join(errs...)
}

func rebuildGapsOf(ctx context.Context, a *app.App, b reclaim.Broker, done func()) error {
	lock, err := machine.Acquire(ctx, b.Session.On(b.Machine), runlog.Begin{}.WithCurrentProcess().Holder())
	if err != nil {
		return err
	}
	defer lock.Release()
	plan, err := b.PlanDefects(ctx)
	if err != nil || !plan.Restarts() {
		return err
	}
	journal.Record(ctx, b.Session.On(b.Machine), a.CommandLine())
	progress := a.Console.NewProgress()
	stop := progress.StartHeartbeat("rebuilding the replicas")
	err = b.Run(ctx, plan, observe(progress, nil, a.Log()))
	if stop(); err == nil {
		done()
	}
	return err
}
