package provider

import (
	"context"
	"slices"

	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
)

// orderNotes returns the harmful and the harmless remarks about a restart order.
type orderNotes = func(context.Context, fleet.Order) (harm, remarks string)

// withOutageNote adds a warning to notes, which can be nil, if the order restarts the cluster's only broker.
func (k *KafkaArgs) withOutageNote(notes orderNotes) orderNotes {
	if len(k.Brokers) != 1 {
		return notes
	}
	machine := k.Brokers[0].Machine
	interrupts := func(turn rollout.Turn) bool { return turn.Machine == machine && !turn.Down }
	return func(ctx context.Context, order fleet.Order) (harm, remarks string) {
		if notes != nil {
			harm, remarks = notes(ctx, order)
		}
		if !slices.ContainsFunc(order.OneByOne, interrupts) {
			return harm, remarks
		}
		if harm != "" {
			harm += "; "
		}
		return harm + "the only broker restarts, so all clients see an outage until it is back", remarks
	}
}
