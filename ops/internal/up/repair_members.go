package up

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"weir/ops/internal/machines"
	"weir/provision/message/hint"
	"weir/provision/zookeeper"
)

// resyncMembers is [machines.ResyncMembers] for the stack's ensemble, if it has one.
func (r *repairRun) resyncMembers(ctx context.Context) (refusal, err error) {
	if r.flags.certificates {
		return nil, nil
	}
	s, err := r.UnverifiedSession(ctx)
	if err != nil { // the plan reports the same error
		return nil, ctx.Err()
	}
	defer s.Close()
	if s.Cluster.ZooKeeper == nil {
		return nil, nil
	}
	return machines.ResyncMembers(ctx, r.App, s, r.flags.Consent, func(done zookeeper.Resync) {
		r.repairedDirectly = true
		fmt.Fprintf(r.Console.Out, "zookeeper on %s: replaced its data; any old files are in %s\n", done.Member.Member.Machine, done.Aside())
	})
}

// resyncBefore precedes the update, whose gates would not pass with a damaged member. It also runs while another update is
// unfinished, which could otherwise never finish. A refusal only warns, because the update may start the members that the
// resynchronization needs, and must be able to start the brokers.
func (r *repairRun) resyncBefore(ctx context.Context) error {
	if err := r.CheckNoRun(); err != nil {
		return err
	}
	refusal, err := r.resyncMembers(ctx)
	if refusal != nil && !errors.Is(refusal, zookeeper.ErrMemberDown) {
		r.Console.Warn(hint.Message(refusal))
	}
	return err
}

// resyncAfter covers the members that had to wait until the update had started the others.
func (r *repairRun) resyncAfter(ctx context.Context) error {
	return cmp.Or(r.resyncMembers(ctx))
}
