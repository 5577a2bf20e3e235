package machines

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"weir/ops/internal/app"
	"weir/ops/internal/machines/reclaim"
	"weir/ops/internal/machines/rollcmd"
	"weir/ops/internal/opsconn"
	"weir/provision/fleet"
	"weir/provision/fleet/health"
	"weir/provision/kafka/procedure/receipt/probe"
	"weir/provision/kafka/procedure/safety"
	"weir/provision/machine/journal"
	"weir/provision/message/phrase"
	"weir/provision/remote"
	"weir/provision/workstation/runlog"
)

// Rebuild offers to rebuild the replicas that are missing records or files, one broker at a time. It is a step of a logged run.
type Rebuild struct {
	*app.App
	Consent *app.Consent
	// Early does nothing unless all brokers are registered and scanned, because a later step may repair that.
	Early bool
	// Done is called for each broker.
	Done func(machine string, replicas int)
}

// Run fails if a serving broker cannot be scanned, even if the others have no defect.
func (r Rebuild) Run(ctx context.Context, s *opsconn.Session) error {
	if s.RequireFeature(opsconn.AdminFeatures) != nil {
		return nil
	}
	gates, err := rollcmd.NewBrokers(s, false, func(name string, found health.Findings) { r.Console.Warn(name + ": " + found.Err().Error()) })
	if err != nil {
		return err
	}
	defer gates.Close()
	facts, err := gates.Observed().Observe(ctx, safety.Intent{Action: safety.Discard, Path: safety.Rebuild})
	if r.Early && (len(facts.View.Brokers) < len(gates.Brokers) || facts.Unscanned() != nil) {
		return nil
	}
	if err = cmp.Or(err, facts.GapsUnknown); err != nil && !r.Consent.DryRun { // before the repair, the brokers may be down
		r.Console.Warn("cannot compare the replicas with their leaders: " + err.Error())
	}
	if err := facts.Unscanned(); err != nil {
		return err
	}
	// A broker may be able to stop once a later one has been rebuilt.
	for pending := slices.Sorted(maps.Keys(gates.Brokers)); ; {
		var refused []string
		var refusals []error
		for _, name := range pending {
			if err := r.offer(ctx, reclaim.Broker{Session: s, Gates: gates, Machine: name}, facts); errors.Is(err, safety.ErrUnsafe) {
				refused, refusals = append(refused, name), append(refusals, err)
			} else if err != nil {
				return err
			}
		}
		if len(refused) == len(pending) {
			return errors.Join(refusals...)
		}
		pending = refused
	}
}

func (r Rebuild) offer(ctx context.Context, b reclaim.Broker, facts safety.Facts) error {
	id := b.Gates.Brokers[b.Machine]
	if len(facts.PlanRebuild(id).Partitions) == 0 {
		return nil
	}
	plan, err := b.PlanDefects(ctx)
	if err != nil || !plan.Restarts() {
		return err
	}
	what := "restart the broker on " + b.Machine + " to rebuild " + phrase.Count(len(plan.Deletions()), "replica")
	r.Console.Warn(facts.DescribeDefects(id) + "; the repair must " + what)
	if yes, err := r.Confirm(r.Consent, what); !yes {
		return err
	}
	if err := r.rebuild(ctx, b, plan); err != nil {
		return err
	}
	r.Done(b.Machine, len(plan.Deletions()))
	return nil
}

func (r Rebuild) rebuild(ctx context.Context, b reclaim.Broker, plan reclaim.Plan) error {
	m, err := b.Session.Cluster.Machine(b.Machine)
	if err != nil {
		return err
	}
	project, err := r.Project()
	if err != nil {
		return err
	}
	f := newFleet(r.App)
	progress := r.Console.NewProgress()
	defer progress.StartHeartbeat("rebuilding the replicas")()
	return f.Locked(ctx, map[string]remote.Host{m.Name: m.Host}, func(ctx context.Context) error {
		journal.Record(ctx, b.Session.On(b.Machine), r.CommandLine())
		return r.WithReceipt(ctx, b.Session.Cluster.Kafka, b.Gates.Admin, nil, r.Log(), r.Println, func(canary *probe.Probe) error {
			pacing := rollcmd.Pacing(b.Session.Cluster, rollcmd.Options{Stack: r.Stack, Dir: project.Root})
			return b.Run(ctx, f, plan, pacing, observe(r.App, progress, canary, r.Log()))
		})
	})
}

// newFleet has the default SSH timeouts, because a session's short ones are meant for interactive queries.
func newFleet(a *app.App) *fleet.Fleet {
	return &fleet.Fleet{Pool: a.Network.Machines(), Holder: runlog.Begin{}.WithCurrentProcess().Holder()}
}
