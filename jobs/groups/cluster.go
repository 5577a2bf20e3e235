// Package groups reads classic, consumer, share and streams groups, and defines their lag, for the exporter and for ops.
//
// It sends batched requests to all brokers concurrently, so an unresponsive broker hides only the groups that it coordinates.
// Reading needs only the Describe permission on a group and its topics.
//
// This package is not part of weir's public API.
package groups

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka/client/rawrequest"
)

// Cluster holds a snapshot of a cluster's metadata, and the means to connect to its brokers, which must run Kafka 0.11 or later.
type Cluster struct {
	// Brokers has the host:port address of each broker, by ID.
	Brokers map[int32]string
	// Topics has the number of partitions of each topic.
	Topics map[string]int32
	// Dial returns an authenticated connection.
	Dial     func(ctx context.Context, address string) (net.Conn, error)
	ClientID string
	// Timeout limits the wait for each response.
	Timeout time.Duration
}

// PartitionsOf returns the partitions of a topic in order, or nil if the metadata does not have the topic.
func (c Cluster) PartitionsOf(topic string) (all []rawrequest.Partition) {
	for p := (rawrequest.Partition{Topic: topic}); c.has(p); p.ID++ {
		all = append(all, p)
	}
	return all
}

func (c Cluster) has(p rawrequest.Partition) bool { return p.ID < c.Topics[p.Topic] }

// maxResponseBytes allows for a batch of groups with about 30,000 committed offsets each.
const maxResponseBytes = 64 << 20

// conn is a connection to one broker.
type conn struct {
	net.Conn
	client  *rawrequest.Client
	timeout time.Duration
	// versions has the newest version of each request that the broker supports.
	versions map[int16]int16
}

// withConn connects to a broker, calls f and closes the connection.
func (c Cluster) withConn(ctx context.Context, id int32, f func(*conn) error) error {
	address, known := c.Brokers[id]
	if !known {
		return sarama.ErrBrokerNotAvailable
	}
	raw, err := c.Dial(ctx, address)
	if err != nil {
		return err
	}
	defer raw.Close()
	defer context.AfterFunc(ctx, func() { _ = raw.Close() })()
	b := &conn{raw, rawrequest.NewClient(raw, c.ClientID, maxResponseBytes), c.Timeout, map[int16]int16{kmsg.ApiVersions.Int16(): 0}}
	supported, err := call[*kmsg.ApiVersionsResponse](b, kmsg.NewPtrApiVersionsRequest(), 0)
	if err == nil {
		for _, k := range supported.ApiKeys {
			b.versions[k.ApiKey] = k.MaxVersion
		}
		err = f(b)
	}
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// onEach calls [Cluster.withConn] for all brokers concurrently, and returns their groups and the errors by broker.
func (c Cluster) onEach(ctx context.Context, f func(int32, *conn) ([]Group, error)) (all []Group, failed map[int32]error) {
	failed = map[int32]error{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for id := range c.Brokers {
		wg.Go(func() {
			var found []Group
			err := c.withConn(ctx, id, func(b *conn) (err error) {
				found, err = f(id, b)
				return err
			})
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failed[id] = err
			} else {
				all = append(all, found...)
			}
		})
	}
	wg.Wait()
	return sorted(all), failed
}

// call sends a request in the newest version that the broker supports, up to maxVersion.
func call[R kmsg.Response](b *conn, request kmsg.Request, maxVersion int16) (response R, _ error) {
	version, supported := b.versions[request.Key()]
	if !supported {
		return response, fmt.Errorf("the broker does not support %s requests", kmsg.NameForKey(request.Key()))
	}
	request.SetVersion(min(version, maxVersion))
	if err := b.SetDeadline(time.Now().Add(b.timeout)); err != nil {
		return response, err
	}
	raw, err := b.client.Exchange(request)
	if err != nil {
		return response, fmt.Errorf("%s request: %w", kmsg.NameForKey(request.Key()), err)
	}
	return raw.(R), nil
}

// Call sends one request to a broker, in the newest version that it supports, up to maxVersion.
func Call[R kmsg.Response](ctx context.Context, c Cluster, id int32, request kmsg.Request, maxVersion int16) (response R, err error) {
	err = c.withConn(ctx, id, func(b *conn) error {
		response, err = call[R](b, request, maxVersion)
		return err
	})
	return response, err
}

// ErrorOf converts an error code to a sarama.KError, or to nil if it is 0.
func ErrorOf(code int16) error {
	if code == 0 {
		return nil
	}
	return sarama.KError(code)
}
