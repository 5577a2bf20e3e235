package provider

import (
	"context"
	"fmt"
	"sync"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"golang.org/x/sync/semaphore"
)

// withConcurrencyLimit runs at most limit operations at a time, apart from those whose requests are batched. The others
// queue for an SSH session or for the admin client, and that wait counts toward their timeouts. An operation that has
// not started when run is canceled fails.
func withConcurrencyLimit(run context.Context, provider p.Provider, limit int) p.Provider {
	slots := make(chan struct{}, limit)
	acquire := func(urn resource.URN, inputs property.Map) (release func(), err error) {
		if isBatched(urn, inputs) {
			return func() {}, nil
		}
		select {
		case slots <- struct{}{}:
			return func() { <-slots }, nil
		case <-run.Done():
			return nil, fmt.Errorf("not started: %w", context.Cause(run))
		}
	}
	provider.Read = limited(provider.Read, func(req p.ReadRequest) (func(), error) { return acquire(req.Urn, req.Inputs) })
	provider.Create = limited(provider.Create, func(req p.CreateRequest) (func(), error) { return acquire(req.Urn, req.Properties) })
	provider.Update = limited(provider.Update, func(req p.UpdateRequest) (func(), error) { return acquire(req.Urn, req.Inputs) })
	remove := provider.Delete
	provider.Delete = func(ctx context.Context, req p.DeleteRequest) error {
		release, err := acquire(req.Urn, req.Properties)
		if err != nil {
			return err
		}
		defer release()
		return remove(ctx, req)
	}
	return provider
}

// isBatched reports whether concurrent operations on resources like this one share their requests. That is true for topics,
// unless their Kafka version manages them through ZooKeeper.
func isBatched(urn resource.URN, inputs property.Map) bool {
	return urn.Type().Name() == "Topic" && inputs.Get("zookeeper").IsNull()
}

func limited[Req, Res any](handle func(context.Context, Req) (Res, error), acquire func(Req) (release func(), err error)) func(context.Context, Req) (Res, error) {
	return func(ctx context.Context, req Req) (res Res, err error) {
		release, err := acquire(req)
		if err != nil {
			return res, err
		}
		defer release()
		return handle(ctx, req)
	}
}

// maxNewPartitions limits the partitions that are being created at a time. Concurrent topics share one request, which a KRaft
// controller rejects above 10,000 metadata records (QuorumController.MAX_RECORDS_PER_USER_OP). Brokers also create logs one by
// one, so each topic's timeout has to cover the others.
const maxNewPartitions = 1000

// partitionLimit enforces maxNewPartitions. The zero value is ready to use.
type partitionLimit struct {
	once sync.Once
	free *semaphore.Weighted
}

// acquire waits until the partitions fit within the limit. A topic that exceeds the limit waits until it is the only one.
func (l *partitionLimit) acquire(ctx context.Context, partitions int) (release func(), err error) {
	l.once.Do(func() { l.free = semaphore.NewWeighted(maxNewPartitions) })
	weight := int64(min(max(partitions, 1), maxNewPartitions))
	if err := l.free.Acquire(ctx, weight); err != nil {
		return nil, err
	}
	return func() { l.free.Release(weight) }, nil
}
