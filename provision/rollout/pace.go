package rollout

import (
	"context"
)

// beforeBatch runs the steps that precede a batch's Before gates. A machine that must go first does not wait for them, because its
// switch may be a repair.
func (r *run) beforeBatch(ctx context.Context, planned Batch, pending []string) error {
	if r.RestoreLeaders == nil || r.restored || planned[0].First {
		return nil
	}
	check := func(ctx context.Context) error { return checkEach(ctx, planned.Machines(), r.Check) }
	if err := r.awaitTurn(ctx, planned[0], pending, check); err != nil {
		return err
	}
	return r.restoreLeaders(ctx, planned.Machines())
}

// afterBatch runs the steps that follow a batch's After gates.
func (r *run) afterBatch(ctx context.Context) error { return r.restoreLeaders(ctx, nil) }

// restoreLeaders fails only if ctx is done. Uneven leadership endangers no data, and the next switch may be what repairs it.
func (r *run) restoreLeaders(ctx context.Context, stopping []string) error {
	if r.RestoreLeaders == nil {
		return nil
	}
	r.restored = true
	emit := r.emitter("", Leaders)
	emit(Started, nil)
	err := Wait(ctx, r.Timeout, func(ctx context.Context) error { return r.RestoreLeaders(ctx, stopping) }, func(err error) { emit(Waiting, err) })
	if err != nil && ctx.Err() != nil {
		emit(Failed, err)
		return r.fail("", Leaders, err)
	}
	emit(Finished, err)
	return nil
}
