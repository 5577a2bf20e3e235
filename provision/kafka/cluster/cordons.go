package cluster

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/broker"
	"weir/provision/kafka"
	"weir/provision/timeout"
)

// cordonTimeout bounds the query of one broker, so that an unresponsive broker does not delay a placement.
const cordonTimeout = 5 * time.Second

// ReadCordons fills in v.Cordons. An unreachable broker counts as uncordoned: if it is cordoned after all, the controller
// rejects the assignment.
func (a *Admin) ReadCordons(ctx context.Context, v *View) {
	if !a.version.Features.Has(kafka.CordonedLogDirs) {
		return
	}
	ctx, cancel := timeout.Limit(ctx, cordonTimeout)
	defer cancel()
	v.Cordons, _ = broker.QueryAll(ctx, a.access.Config(ctx), v.Brokers, func(id int32, b *sarama.Broker) (broker.Cordon, error) { return broker.CordonOf(b, id) })
}

// Cordoned reports whether all log directories of a broker are cordoned. It is false without [Admin.ReadCordons].
func (v View) Cordoned(id int32) bool { return v.Cordons[id].All }

// Assignable returns the sorted ids of the live brokers that an assignment may name.
func (v View) Assignable() []int32 {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(v.Brokers)), v.Cordoned)
}
