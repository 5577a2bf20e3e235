package machines

import (
	"context"
	"fmt"
	"time"

	"weir/ops/internal/app"
	"weir/ops/internal/opsconn"
	"weir/provision/kafka/client/registry"
	"weir/provision/machine/journal"
	"weir/provision/machine/mount"
	"weir/provision/message/hint"
	"weir/provision/zookeeper"
)

// ResyncMembers offers to resynchronize the damaged and diverged ZooKeeper members, one at a time. It is a step of a logged run.
// It calls done for each member. refusal is the reason for which the next member was not stopped.
func ResyncMembers(ctx context.Context, a *app.App, s *opsconn.Session, consent *app.Consent, done func(zookeeper.Resync)) (refusal, err error) {
	e, repaired := s.Ensemble(), map[string]bool{}
	for {
		all := e.Inspect(ctx, e.ProbeAll(ctx))
		next, refusal := all.NextResync()
		if next == nil {
			return nil, ctx.Err()
		}
		name := next.Member.Machine
		if repaired[name] {
			return nil, fmt.Errorf("zookeeper on %s is damaged again: %s", name, next.Problem())
		}
		for _, m := range all {
			if m.NeedsResync() && refusal != nil {
				a.Console.Warn("zookeeper on " + m.Member.Machine + ": " + m.Problem())
			} else if m.NeedsResync() && (consent.DryRun || m.Member == next.Member) {
				a.Console.Warn("zookeeper on " + m.Member.Machine + ": " + m.Problem() + "; the repair must restart it with the leader's data")
			}
		}
		if refusal != nil {
			return refusal, nil
		}
		if yes, err := a.Confirm(consent, "set the data of ZooKeeper on "+name+" aside, and resynchronize it"); !yes {
			return nil, err
		}
		r := zookeeper.Resync{Ensemble: e, Member: *next, Now: time.Now()}
		if err := resync(ctx, a, s, r, all); err != nil && ctx.Err() != nil {
			return nil, hint.Wrap(err, "ZooKeeper on %s may be stopped; to resume, run "+hint.DirectRepair, name)
		} else if err != nil {
			return nil, err
		}
		if done(r); !r.Starts() {
			return nil, nil
		}
		repaired[name] = true
	}
}

func resync(ctx context.Context, a *app.App, s *opsconn.Session, r zookeeper.Resync, all zookeeper.Inspection) error {
	if err := a.Guard(ctx, s); err != nil {
		return err
	}
	var names []string
	for _, m := range all {
		if m.Unchecked == nil { // otherwise, the repair does not count on this member
			names = append(names, m.Member.Machine)
		}
	}
	return newFleet(a).Locked(ctx, hostsOf(s, names), func(ctx context.Context) error {
		return resyncLocked(ctx, a, s, r)
	})
}

func resyncLocked(ctx context.Context, a *app.App, s *opsconn.Session, r zookeeper.Resync) error {
	on := s.On(r.Member.Member.Machine)
	if err := mount.Check(ctx, on, s.Cluster.ZooKeeper.DataDir); err != nil {
		return err
	}
	journal.Record(ctx, on, a.CommandLine())
	progress := a.Console.NewProgress()
	defer progress.StartHeartbeat("resynchronizing ZooKeeper")()
	observers := observe(a, progress, nil, a.Log())
	r.Report, r.Observe = observers.Step, observers.Gate
	if err := r.Run(ctx); err != nil || r.Member.Diverged == "" || s.Cluster.Kafka == nil {
		return err
	}
	progress.Step("cluster", "elect a controller, because the current one may have read the diverged data")
	return registry.Registry{ZooKeeper: s.Cluster.ZooKeeperConnect(), Chroot: s.Cluster.Kafka.Chroot, Dialer: s}.ReelectController(ctx)
}
