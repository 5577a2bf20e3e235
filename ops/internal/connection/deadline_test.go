package connection

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/timeout"
)

// countingDialer dials directly and counts open and total connections.
type countingDialer struct{ open, made atomic.Int32 }

func (c *countingDialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	c.open.Add(1)
	c.made.Add(1)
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

// slowBrokerSession returns a session whose broker delays each response by latency.
func slowBrokerSession(t *testing.T, latency time.Duration) (*Session, *countingDialer) {
	t.Helper()
	broker := sarama.NewMockBroker(t, 2)
	t.Cleanup(broker.Close)
	broker.SetLatency(latency)
	broker.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{{ApiKey: 3, MinVersion: 0, MaxVersion: 11}}),
		"MetadataRequest":    sarama.NewMockMetadataResponse(t).SetController(2).SetBroker(broker.Addr(), 2),
	})
	c := twoMachines()
	c.Machines, c.Kafka.Brokers = c.Machines[1:], map[string]int32{"node2": 2}
	c.Machines[0].Address, c.Kafka.Port = "127.0.0.1", int(broker.Port())
	dials := &countingDialer{}
	return open(t, c, Options{Direct: dials}), dials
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

func TestClient_ClosedIfCreatedAfterDeadline(t *testing.T) {
	const late = 200 * time.Millisecond
	t.Run("caller's client", func(t *testing.T) {
		s, dials := slowBrokerSession(t, late)
		ctx, cancel := context.WithTimeout(t.Context(), late/4)
		defer cancel()
		made := make(chan struct{})
		_, err := timeout.Bounded(ctx, func() (sarama.Client, error) {
			defer close(made)
			return sarama.NewClient(s.Cluster.Bootstrap(), s.Config())
		})
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("got %v, want that time ran out", err)
		}
		<-made
		dials.waitAllClosed(t)
	})
	t.Run("client of a closed session", func(t *testing.T) {
		s, dials := slowBrokerSession(t, late)
		ctx, cancel := context.WithTimeout(t.Context(), late/4)
		defer cancel()
		if _, err := s.Client(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("got %v, want that time ran out", err)
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		dials.waitAllClosed(t)
	})
}

func TestMetadata_HonorsTimeoutFactor(t *testing.T) {
	s, _ := slowBrokerSession(t, kafkaTimeout+kafkaTimeout/10)
	if _, err := s.Metadata(timeout.With(t.Context(), 3), "node2"); err != nil {
		t.Errorf("with three times the timeout: %v", err)
	}
}
