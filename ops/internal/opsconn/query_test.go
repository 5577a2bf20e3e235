package opsconn

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/brokertest"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

func TestQuery_ToleratesUnresponsiveBroker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, brokers := remotetest.Network{remotetest.NewListener("hung.invalid:9092"), brokertest.InMemory()}, map[int32]string{}
		for i, listener := range network {
			brokers[int32(i+1)] = serveMetadata(t, sarama.NewMockBrokerListener(t, int32(i+1), listener)).Addr()
		}
		s := open(t, twoMachines(), Options{Direct: network})
		query := func(id int32, b *sarama.Broker) (int32, error) {
			if id == 1 {
				<-t.Context().Done()
				return 0, t.Context().Err()
			}
			resp, err := b.GetMetadata(sarama.NewMetadataRequest(s.Config().Version, nil))
			if err != nil {
				return 0, err
			}
			return resp.ControllerID, nil
		}
		began := time.Now()
		responses, failed := QueryAll(t.Context(), s, brokers, query)
		if responses[2] != 2 || len(responses) != 1 || failed[1] == nil || !strings.Contains(failed[1].Error(), brokers[1]) {
			t.Errorf("got %v and %v, want the answer of broker 2, and why broker 1 at %s says none", responses, failed, brokers[1])
		}
		if took := time.Since(began); took != queryTimeout {
			t.Errorf("took %s, want %s", took, queryTimeout)
		}
		began = time.Now()
		var queries atomic.Int32 // the first one hangs
		first, err := QueryAny(t.Context(), s, brokers, func(b *sarama.Broker) (int32, error) { return query(queries.Add(1), b) })
		if took := time.Since(began); first != 2 || err != nil || took != 0 {
			t.Errorf("any: got %d, %v after %s; want 2 without a wait", first, err, took)
		}
	})
}

func TestVia_TunnelsAllConnections(t *testing.T) {
	var dialed []string
	s := open(t, twoMachines(), Options{
		Via: "node2",
		Direct: dialFunc(func(context.Context, string, string) (net.Conn, error) {
			t.Error("the direct way was tried")
			return nil, errors.New("no")
		}),
		Connect: func(_ context.Context, h remote.Host) (Connection, error) {
			return fakeMachine{dial: func(_ context.Context, _, address string) (net.Conn, error) {
				dialed = append(dialed, h.Name+" "+address)
				here, there := net.Pipe()
				t.Cleanup(func() { here.Close(); there.Close() })
				return here, nil
			}}, nil
		},
	})
	if _, err := s.DialContext(t.Context(), "tcp", "192.0.2.1:9092"); err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(dialed, ", "); got != "node2 192.0.2.1:9092" {
		t.Errorf("the way went by %q, want node2 192.0.2.1:9092", got)
	}
	if _, err := Open(t.Context(), twoMachines(), Options{Via: "node9"}); err == nil || !strings.Contains(err.Error(), "node9") {
		t.Errorf("a machine that is not there: got %v", err)
	}
}

func TestRequireFeature_RejectsOldVersion(t *testing.T) {
	c := twoMachines()
	c.Kafka.Version, c.Kafka.Home = "0.8.2.1", "/opt/kafka"
	err := open(t, c, Options{}).RequireFeature(kafka.AdminProtocol)
	if err == nil || !strings.Contains(err.Error(), "not supported on Kafka 0.8.2.1") || !strings.Contains(err.Error(), "/opt/kafka/bin") {
		t.Errorf("got %v, want that 0.8.2.1 is too old, and where its tools are", err)
	}
	if err := open(t, twoMachines(), Options{}).RequireFeature(kafka.AdminProtocol | kafka.ElectLeaders); err != nil {
		t.Errorf("3.9.2: %v", err)
	}
}
