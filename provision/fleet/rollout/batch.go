package rollout

import (
	"context"
	"slices"
	"strings"
)

// Batch holds the turns of machines that change together, or the turn of one that changes individually.
type Batch []Turn

// Batches splits an order into its batches.
func Batches(turns []Turn) (all []Batch) {
	for i, t := range turns {
		if i == 0 || t.Batch == 0 || t.Batch != turns[i-1].Batch {
			all = append(all, nil)
		}
		all[len(all)-1] = append(all[len(all)-1], t)
	}
	return all
}

// Machines returns the names of the batch's machines.
func (b Batch) Machines() []string {
	names := make([]string, len(b))
	for i, t := range b {
		names[i] = t.Machine
	}
	return names
}

// Describe returns the batch's machines and a remark, which may be empty, for display in a plan.
func (b Batch) Describe() (machines, remark string) {
	if len(b) == 1 {
		return b[0].Machine, b[0].Why
	}
	return strings.Join(b.Machines(), ", "), "together, because they share no partition"
}

// OrderFunc is the type of [Rollout.Order].
type OrderFunc func(ctx context.Context, pending []string) ([]Turn, error)

// Unbatched returns an order in which every machine changes individually.
func Unbatched(order OrderFunc) OrderFunc {
	return func(ctx context.Context, pending []string) ([]Turn, error) {
		turns, err := order(ctx, pending)
		turns = slices.Clone(turns)
		for i := range turns {
			turns[i].Batch = 0
		}
		return turns, err
	}
}
