package opsconn

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/remote/timeout"
)

// countingDialer dials directly and counts open and total connections.
type countingDialer struct {
	open, made atomic.Int32
	// dialed is called before a connection is returned.
	dialed func()
}

func (c *countingDialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	c.open.Add(1)
	c.made.Add(1)
	c.dialed()
	return &countedConn{Conn: conn, count: c}, nil
}

type countedConn struct {
	net.Conn
	count *countingDialer
	once  sync.Once
}

func (c *countedConn) Close() error {
	c.once.Do(func() { c.count.open.Add(-1) })
	return c.Conn.Close()
}

// lateSession returns a context that is canceled while the session dials its broker. The dial ends once resume is called.
func lateSession(t *testing.T) (ctx context.Context, s *Session, dials *countingDialer, resume func()) {
	t.Helper()
	c := twoMachines()
	c.Machines, c.Kafka.Brokers = c.Machines[1:], map[string]int32{"node2": 2}
	c.Machines[0].Address, c.Kafka.Port = "127.0.0.1", startMockBroker(t)
	ctx, cancel := context.WithCancel(t.Context())
	resumed := make(chan struct{})
	dials = &countingDialer{dialed: func() { cancel(); <-resumed }}
	return ctx, open(t, c, Options{Direct: dials}), dials, func() { close(resumed) }
}

// waitAllClosed waits until at least one connection has been opened and all have been closed.
func (c *countingDialer) waitAllClosed(t *testing.T) {
	t.Helper()
	for end := time.Now().Add(10 * time.Second); c.made.Load() == 0 || c.open.Load() > 0; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("%d of %d connections are still open", c.open.Load(), c.made.Load())
		}
	}
}

func TestClient_ClosedIfCreatedAfterCancellation(t *testing.T) {
	t.Run("caller's client", func(t *testing.T) {
		ctx, s, dials, resume := lateSession(t)
		made := make(chan struct{})
		_, err := timeout.Bounded(ctx, func() (sarama.Client, error) {
			defer close(made)
			return sarama.NewClient(s.Cluster.Bootstrap(), s.Config())
		})
		if !errors.Is(err, context.Canceled) {
			t.Fatalf("got %v, want the context's error", err)
		}
		resume()
		<-made
		dials.waitAllClosed(t)
	})
	t.Run("client of a closed session", func(t *testing.T) {
		ctx, s, dials, resume := lateSession(t)
		if _, err := s.Client(ctx); !errors.Is(err, context.Canceled) {
			t.Fatalf("got %v, want the context's error", err)
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		resume()
		dials.waitAllClosed(t)
	})
}

func TestMetadata_HonorsTimeoutFactor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, broker := openInMemory(t)
		broker.SetNotifier(func(int, int) { broker.SetLatency(2 * kafkaTimeout) }) // after ApiVersions; see brokertest.InMemory
		began := time.Now()
		if _, err := s.Metadata(timeout.With(t.Context(), 3), "node2"); err != nil || time.Since(began) != 2*kafkaTimeout {
			t.Errorf("got %v after %s, want the response after %s", err, time.Since(began), 2*kafkaTimeout)
		}
	})
}
