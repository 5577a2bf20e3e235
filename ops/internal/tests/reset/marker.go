package reset

import (
	"context"
	"math/rand/v2"

	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// marker is the quota of a client that does not exist. Every mode and version of Kafka has quotas, and changing one
// reloads nothing.
var marker = quota{Entity: `{"client-id":"weir-reset"}`, Name: "producer_byte_rate"}

// awaitEarlierChanges sets the marker, and waits until every broker shows it. KRaft brokers apply changes in order, so
// none can then be missing the last topic of a killed run, or a restored password.
func (c cluster) awaitEarlierChanges(ctx context.Context) error {
	value := float64(1 + rand.Int32N(1<<30))
	if err := c.revertQuotas(ctx, map[quota]float64{marker: value}, nil); err != nil {
		return err
	}
	return c.awaitMarker(ctx, value)
}

func (c cluster) removeMarker(ctx context.Context) error {
	if err := c.revertQuotas(ctx, nil, map[quota]float64{marker: 1}); err != nil {
		return err
	}
	return c.awaitMarker(ctx, 0)
}

func (c cluster) awaitMarker(ctx context.Context, value float64) error {
	return parallel.Each(c.ids, func(id int32) error {
		for {
			o := observer{cluster: c, id: id, address: c.addresses[id], view: newView()}
			if err := o.quotas(ctx); err != nil || o.view.Quotas[marker] == value {
				return err
			}
			if err := timeout.Pause(ctx, poll); err != nil {
				return err
			}
		}
	})
}
