package restartgate

import (
	"context"

	"weir/provision/fleet/health"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/demotion"
	"weir/provision/kafka/procedure/safety"
)

// electAtEnd is the last preferred leader election of a change. It first enforces the demotions, and deletes the records of
// removed brokers. A partition that cannot be reordered only causes a warning, because the change may be its repair.
func (r Roll) electAtEnd(ctx context.Context) error {
	v, err := r.Admin.View(ctx)
	if err == nil && len(v.Demotions) > 0 {
		v, err = r.enforceDemotions(ctx, v)
	}
	if err != nil {
		return err
	}
	return r.tolerateWithheld(safety.Elect(ctx, r.Admin, safety.Election, v.Select(v.Unpreferred())))
}

func (r Roll) enforceDemotions(ctx context.Context, v cluster.View) (cluster.View, error) {
	if err := demotion.Prune(ctx, r.Admin, v, r.Machines()); err != nil {
		return v, err
	}
	result, err := demotion.Enforce(ctx, r.Admin, v)
	if err != nil {
		return v, err
	}
	if blocked := result.Err(); blocked != nil && r.Warn != nil {
		var f health.Findings
		f.Add("a demoted broker may lead", "", "%v", blocked)
		r.Warn(r.Machines()[v.Demotions[0].Broker], f)
	}
	return r.Admin.View(ctx)
}
