package opsconn

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/inventory"
	"weir/provision/kafka/client/brokertest"
	"weir/provision/remote/timeout"
)

// startMockBroker starts a mock broker that serves metadata requests and returns its port.
func startMockBroker(t *testing.T) int {
	t.Helper()
	return int(serveMetadata(t, sarama.NewMockBroker(t, 2)).Port())
}

// openInMemory returns a session for a synctest bubble, in which both machines have the address of one mock broker.
func openInMemory(t *testing.T) (*Session, *sarama.MockBroker) {
	t.Helper()
	listener, c := brokertest.InMemory(), twoMachines()
	c.Machines[0].Address, c.Machines[1].Address, c.Kafka.Port = brokertest.Host, brokertest.Host, brokertest.Port
	broker := serveMetadata(t, sarama.NewMockBrokerListener(t, 2, listener))
	return open(t, c, Options{Direct: listener}), broker
}

func serveMetadata(t *testing.T, broker *sarama.MockBroker) *sarama.MockBroker {
	t.Cleanup(broker.Close)
	broker.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{
			{ApiKey: 3, MinVersion: 0, MaxVersion: 11}, // Metadata API
		}),
		"MetadataRequest": sarama.NewMockMetadataResponse(t).SetController(2).
			SetBroker(broker.Addr(), 2).SetLeader("user-behavior-topic", 0, 2),
	})
	return broker
}

// withoutTimeouts returns a context that ends long before any request in it times out. If a call returns while the
// context is alive, it did not wait for a timeout.
func withoutTimeouts(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(timeout.With(t.Context(), 100), 20*kafkaTimeout)
	t.Cleanup(cancel)
	return ctx
}

// clusterWithHungBroker returns a cluster in which node2 works, while node1 accepts connections but never
// responds, like a paused process.
func clusterWithHungBroker(t *testing.T) inventory.Cluster {
	t.Helper()
	c := twoMachines()
	c.Kafka.Port = startMockBroker(t)
	c.Machines[0].Address, c.Machines[1].Address = "127.0.0.2", "127.0.0.1"
	hung, err := net.Listen("tcp", net.JoinHostPort("127.0.0.2", strings.TrimPrefix(c.Bootstrap()[0], "127.0.0.2:")))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { hung.Close() })
	return c
}

func TestAnyMetadata_DoesNotWaitForHungBroker(t *testing.T) {
	s := open(t, clusterWithHungBroker(t), Options{})
	ctx := withoutTimeouts(t)
	resp, err := s.AnyMetadata(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if resp.Controller != 2 || len(resp.Topics) != 1 {
		t.Errorf("got controller %d and %d topics, want 2 and 1", resp.Controller, len(resp.Topics))
	}
	if ctx.Err() != nil {
		t.Error("it waited for the hung broker")
	}
}

func TestMetadata_HonorsContextDeadline(t *testing.T) {
	s := open(t, clusterWithHungBroker(t), Options{})
	expired := errors.New("the caller's deadline")
	ctx, cancel := context.WithTimeoutCause(withoutTimeouts(t), 10*time.Millisecond, expired)
	defer cancel()
	if _, err := s.Metadata(ctx, "node1"); !errors.Is(err, expired) {
		t.Errorf("got %v, want %v", err, expired)
	}
}

func TestSession_ReturnsErrNoKafka(t *testing.T) {
	c := twoMachines()
	c.Kafka = nil
	s := open(t, c, Options{})
	if _, err := s.Client(t.Context()); err != ErrNoKafka {
		t.Errorf("got %v, want ErrNoKafka", err)
	}
	if _, err := s.AnyMetadata(t.Context()); err != ErrNoKafka {
		t.Errorf("got %v, want ErrNoKafka", err)
	}
}

func TestConfig_IsValidAndSafe(t *testing.T) {
	s := open(t, twoMachines(), Options{})
	c := s.Config()
	if err := c.Validate(); err != nil {
		t.Fatal(err)
	}
	if c.Producer.RequiredAcks != sarama.WaitForAll {
		t.Errorf("acks are %d, want all", c.Producer.RequiredAcks)
	}
	if c.Metadata.AllowAutoTopicCreation {
		t.Error("asking for a topic would create it")
	}
	if c.Version != sarama.V3_9_2_0 {
		t.Errorf("version is %s, want the cluster's", c.Version)
	}
}
