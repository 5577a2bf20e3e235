package root

import (
	"encoding/json"
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/IBM/sarama"

	"weir/ops/internal/exit"
	"weir/provision/inventory"
	"weir/provision/remote"
)

// lateListener drops its first connection, like a broker that is too slow for the comparison at a command's start.
type lateListener struct {
	net.Listener
	dropped atomic.Bool
}

func (l *lateListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil || l.dropped.Swap(true) {
		return conn, err
	}
	_ = conn.Close()
	return l.Listener.Accept()
}

// otherCluster returns an inventory whose address leads to a broker of a different cluster.
func otherCluster(t *testing.T, late bool) (file string, broker *sarama.MockBroker) {
	socket, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	listener := &lateListener{Listener: socket}
	listener.dropped.Store(!late)
	broker = sarama.NewMockBrokerListener(t, 1, listener)
	t.Cleanup(broker.Close)
	metadata := &sarama.MetadataResponse{Version: 7, ClusterID: new("theirs"), ControllerID: 1}
	metadata.AddBroker(broker.Addr(), 1)
	versions := []sarama.ApiVersionsResponseKey{{ApiKey: 3, MaxVersion: 7}}
	broker.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys(versions),
		"MetadataRequest":    sarama.NewMockWrapper(metadata),
	})
	machine := inventory.Machine{Name: "a", Address: "127.0.0.1", Host: remote.Host{Name: "a", Address: "127.0.0.1"}}
	kafka := &inventory.Kafka{Version: "3.9.2", ClusterID: "ours", Brokers: map[string]int32{"a": 1}}
	kafka.Port = int(broker.Port())
	text, err := json.Marshal(inventory.Cluster{Name: "prod", Machines: []inventory.Machine{machine}, Kafka: kafka})
	file = filepath.Join(t.TempDir(), "inventory.json")
	if err := errors.Join(err, os.WriteFile(file, text, 0o600)); err != nil {
		t.Fatal(err)
	}
	return file, broker
}

func TestCommands_RefuseDifferentCluster(t *testing.T) {
	create := []string{"topic", "create", "orders", "--partitions", "1", "--replication-factor", "1"}
	for name, c := range map[string]struct {
		args []string
		late bool
	}{
		"status": {args: []string{"status"}},
		"change": {args: create},
		"change after a comparison with no response": {args: create, late: true},
	} {
		t.Run(name, func(t *testing.T) {
			file, broker := otherCluster(t, c.late)
			var stdout, stderr strings.Builder
			args := append(slices.Clone(c.args), "--inventory", file, "--slow", "20")
			code := Execute(t.Context(), args, nil, strings.NewReader(""), &stdout, &stderr)
			const refusal = "expected cluster id ours, got theirs"
			if code != exit.Failed || stdout.Len() > 0 || !strings.Contains(stderr.String(), refusal) {
				t.Errorf("got exit code %d, %q and %q, want only the refusal", code, &stdout, &stderr)
			}
			for _, exchange := range broker.History() {
				if _, created := exchange.Request.(*sarama.CreateTopicsRequest); created {
					t.Error("the other cluster received a request to create the topic")
				}
			}
		})
	}
}
