package rollout

import (
	"context"

	"weir/provision/fleet/lockset"
)

// awaitLocks takes lost locks again. It is for steps without a gate, because [Await] does the same at every poll.
func (r *run) awaitLocks(ctx context.Context) error {
	if lockset.Check(ctx) == nil {
		return nil
	}
	return r.gate(ctx, "", Relock, lockset.Check)
}

// awaitNextLocked is like awaitNext, but starts over unless the locks were held throughout. A workstation that was
// disconnected or asleep may have observed the cluster long ago.
func (r *run) awaitNextLocked(ctx context.Context, pending []string) ([]string, error) {
	for {
		if err := r.awaitLocks(ctx); err != nil {
			return nil, err
		}
		renewals := lockset.Renewals(ctx)
		if renewals != r.renewals {
			r.renewals = renewals
			r.checked = nil
		}
		batch, err := r.awaitNext(ctx, pending)
		if err != nil || (lockset.Check(ctx) == nil && lockset.Renewals(ctx) == renewals) {
			return batch, err
		}
	}
}
