package reconfigure

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/idle"
	"weir/provision/kafka/cluster"
)

// connectionLimit is a dialer that refuses new connections once it is reached, and leaves the existing ones open.
type connectionLimit struct{ reached atomic.Bool }

func (l *connectionLimit) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if l.reached.Load() {
		return nil, syscall.ECONNRESET
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}

func TestProbe_FindsConnectionLimitDespiteIdleConnection(t *testing.T) {
	broker := sarama.NewMockBroker(t, 1)
	t.Cleanup(broker.Close)
	broker.SetHandlerByMap(map[string]sarama.MockResponse{
		"MetadataRequest": sarama.NewMockMetadataResponse(t).SetBroker(broker.Addr(), 1),
	})
	limit := new(connectionLimit)
	pool := new(idle.Pool)
	t.Cleanup(pool.Close)
	version := kafka.VersionOrDefault(kafka.DefaultVersion)
	version.Negotiates = false
	admin, err := cluster.NewAdmin([]string{broker.Addr()}, version, idle.Dialer{Dialer: limit, Pool: pool}, nil)
	if err != nil {
		t.Fatal(err)
	}
	brokers := Brokers{Admin: admin}
	err = brokers.probe(t.Context(), 1, broker.Addr())
	if err != nil {
		t.Fatalf("below the limit: %v", err)
	}

	_, err = adminapi.WithConn(t.Context(), admin.Access().Config(t.Context()), broker.Addr(),
		func(b *sarama.Broker) (*sarama.MetadataResponse, error) {
			return b.GetMetadata(adminapi.MetadataWithoutTopics(version.Protocol))
		})
	if err != nil {
		t.Fatalf("open an idle connection: %v", err)
	}
	limit.reached.Store(true)
	err = brokers.probe(t.Context(), 1, broker.Addr())
	if !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("at the limit: got %v, want %v", err, syscall.ECONNRESET)
	}
}
