package client

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/jobs/kafkaclient"
	"weir/provision/kafka/client/rawrequest"
)

// maxResponseBytes allows for the largest batch that a broker accepts with the default socket.request.max.bytes.
const maxResponseBytes = 101 << 20

// Transport sends a request to a broker. The response aliases *buf. It is safe for concurrent use.
type Transport interface {
	Exchange(ctx context.Context, address string, request kmsg.Request, buf *[]byte) (kmsg.Response, error)
}

// Pool is a [Transport] that has one connection for each concurrent request.
type Pool struct {
	config *sarama.Config

	mu       sync.Mutex
	idle     map[string][]connection
	failures map[string]failure
}

type connection struct {
	*kafkaclient.Connection
	wire *rawrequest.Client
}

// failure makes requests to a broker fail immediately, so that its timeouts leave time for the other brokers.
type failure struct {
	err   error
	until time.Time
}

// NewPool returns a pool that connects and authenticates as config specifies. Its read timeout limits each request.
func NewPool(config *sarama.Config) *Pool {
	return &Pool{config: config, idle: map[string][]connection{}, failures: map[string]failure{}}
}

// Exchange implements [Transport].
func (p *Pool) Exchange(ctx context.Context, address string, request kmsg.Request, buf *[]byte) (response kmsg.Response, err error) {
	c, err := p.take(address)
	if err = errors.Join(err, context.Cause(ctx)); err != nil {
		c.close()
		return nil, err
	}
	start := time.Now()
	if c.Connection == nil {
		if c.Connection, err = kafkaclient.Dial(address, p.config); err != nil {
			return nil, p.fail(address, start, err)
		}
		c.wire = rawrequest.NewClient(c.Connection, p.config.ClientID, maxResponseBytes)
	}
	_ = c.SetDeadline(time.Now().Add(p.config.Net.ReadTimeout)) // the request fails too if the connection is closed
	stop := context.AfterFunc(ctx, func() { _ = c.SetDeadline(time.Unix(1, 0)) })
	response, err = c.wire.ExchangeInto(request, buf)
	if !stop() {
		c.close()
		return nil, context.Cause(ctx)
	} else if err != nil {
		c.close()
		return nil, p.fail(address, start, fmt.Errorf("%s request to %s: %w", kmsg.NameForKey(request.Key()), address, err))
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle[address] = append(p.idle[address], c)
	return response, nil
}

// take returns an idle connection, or the zero value if there is none.
func (p *Pool) take(address string) (c connection, _ error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if f := p.failures[address]; time.Now().Before(f.until) {
		return c, f.err
	}
	if idle := p.idle[address]; len(idle) > 0 {
		c, p.idle[address] = idle[0], idle[1:]
	}
	return c, nil
}

func (p *Pool) fail(address string, start time.Time, err error) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.failures[address] = failure{err, time.Now().Add(2 * time.Since(start))}
	p.closeIdle(address)
	return err
}

// Close closes the idle connections.
func (p *Pool) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for address := range p.idle {
		p.closeIdle(address)
	}
}

func (p *Pool) closeIdle(address string) {
	for _, c := range p.idle[address] {
		c.close()
	}
	delete(p.idle, address)
}

func (c connection) close() {
	if c.Connection != nil {
		_ = c.Close() // no request depends on it
	}
}
