package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/remote/timeout"
)

// placementTimeout bounds the query of one broker, so that an unresponsive broker does not delay a placement.
const placementTimeout = 5 * time.Second

// ReadCordons fills in v.Cordons. An unreachable broker counts as uncordoned: if it is cordoned after all, the controller
// rejects the assignment.
func (a *Admin) ReadCordons(ctx context.Context, v *View) {
	if !a.version.Features.Has(kafka.CordonedLogDirs) {
		return
	}
	ctx, cancel := timeout.Limit(ctx, placementTimeout)
	defer cancel()
	v.Cordons, _ = adminapi.QueryAll(ctx, a.access.Config(ctx), v.Brokers, func(id int32, b *sarama.Broker) (adminapi.Cordon, error) { return adminapi.CordonOf(b, id) })
}

// Cordoned reports whether all log directories of a broker are cordoned. It is false without [Admin.ReadCordons].
func (v View) Cordoned(id int32) bool { return v.Cordons[id].All }

// uncordonTimeout covers several broker heartbeats.
const uncordonTimeout = 15 * time.Second

// AwaitUncordoned waits until the controller accepts replicas on brokers whose cordons have been lifted, which it learns from
// their next heartbeats. It gives up silently, because the controller then rejects the next assignment with the reason.
func (a *Admin) AwaitUncordoned(ctx context.Context, ids ...int32) {
	if len(ids) == 0 {
		return
	}
	trial := &sarama.TopicDetail{}
	setAssignment(trial, [][]int32{ids})
	_ = rollout.Wait(ctx, timeout.Scaled(ctx, uncordonTimeout), func(ctx context.Context) error {
		const validateOnly = true
		err := a.do(ctx, "checking a lifted cordon", func(_ sarama.Client, admin sarama.ClusterAdmin) error {
			return admin.CreateTopic(adminapi.NoTopic, trial, validateOnly)
		})
		if errors.Is(err, sarama.ErrInvalidReplicaAssignment) {
			return err
		}
		return nil
	}, nil)
}
