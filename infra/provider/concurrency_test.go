package provider

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	"weir/provision/kafka/kafkatest"
	"weir/provision/remote/parallel"
)

func TestConcurrencyLimit_ExemptsOnlyBatchedReads(t *testing.T) {
	const limit, callers = 2, 10
	legacy := property.NewMap(map[string]property.Value{"zookeeper": property.New([]property.Value{property.New("zk:2181")})})
	for name, c := range map[string]struct {
		request p.ReadRequest
		running int32
	}{
		"user":               {p.ReadRequest{Urn: urn("User")}, callers},
		"host":               {p.ReadRequest{Urn: urn("Host")}, callers},
		"container":          {p.ReadRequest{Urn: urn("Machine")}, limit},
		"topic":              {p.ReadRequest{Urn: urn("Topic")}, callers},
		"topic in ZooKeeper": {p.ReadRequest{Urn: urn("Topic"), Inputs: legacy}, limit},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				run, interrupt := context.WithCancel(t.Context())
				var running, refused atomic.Int32
				finish := make(chan struct{})
				provider := adapter.WithConcurrencyLimit(run, p.Provider{Read: func(context.Context, p.ReadRequest) (p.ReadResponse, error) {
					running.Add(1)
					<-finish
					return p.ReadResponse{}, nil
				}}, registered(t, &Env{}).kinds.traits, limit)
				for range callers {
					go func() {
						if _, err := provider.Read(t.Context(), c.request); errors.Is(err, context.Canceled) {
							refused.Add(1)
						}
					}()
				}
				synctest.Wait()
				interrupt()
				synctest.Wait()
				close(finish)
				if running.Load() != c.running || refused.Load() != callers-c.running {
					t.Errorf("%d started and %d were refused after the interrupt, want %d and the rest", running.Load(), refused.Load(), c.running)
				}
			})
		})
	}
}

func TestTopicCreate_LimitsPartitionsInOneRequest(t *testing.T) {
	broker, server := kafkatest.StartTopicBroker(t), serveUntil(t.Context(), t)
	var requests []p.CreateRequest
	for i := range 30 {
		requests = append(requests, p.CreateRequest{Urn: urn("Topic"), Properties: property.NewMap(object{
			"name": text(fmt.Sprint("t", i)), "partitions": property.New(900.0), "replicationFactor": property.New(1.0),
			"brokers": list(property.New(object{"machine": text("m1"), "address": text(broker.Address), "connection": connectionAt("127.0.0.1")})),
		})})
	}
	if err := errors.Join(parallel.Map(requests, func(r p.CreateRequest) error { _, err := server.Create(r); return err })...); err != nil {
		t.Error(err)
	}
}
