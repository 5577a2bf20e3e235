package console

import (
	"bytes"
	"context"
	"testing"
	"testing/synctest"
	"time"

	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/records/recordstest"
	"weir/provision/inventory"
	"weir/provision/kafka/client/brokertest"
	"weir/provision/network/networktest"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// fakeMachine returns scripted results for Kafka's tools.
type fakeMachine struct {
	*remotetest.Runner
	remote.Dialer
}

// toolSession returns a session with a fake broker that serves l, on a machine where every tool responds with
// tool.
func toolSession(t *testing.T, l recordstest.Log, tool remotetest.Responder) *opsconn.Session {
	t.Helper()
	s, err := opsconn.Open(t.Context(), inventory.Cluster{
		Name: "c", Machines: []inventory.Machine{{Name: "m", Address: brokertest.Host}},
		Kafka: &inventory.Kafka{Version: "3.9.2", Port: brokertest.Port, Brokers: map[string]int32{"m": 1}},
	}, opsconn.Options{
		Network: networktest.New(t),
		Direct:  recordstest.ServeInMemory(t, l),
		Connect: func(context.Context, remote.Host) (opsconn.Connection, error) {
			return fakeMachine{remotetest.New("m").On(remotetest.Any(), tool), nil}, nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

// Kafka's console consumer exits 0 on an idle timeout, even if records remain.
func TestConsumeJVM_ReportsIncompleteRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := toolSession(t, recordstest.Log{}, remotetest.Stdout("a\nb\n"))
		for _, c := range []struct {
			reading ConsumeOptions
			err     string
		}{
			{ConsumeOptions{Topic: "t", Timeout: time.Second}, "no records received for 1s: 2 records read"},
			{ConsumeOptions{Topic: "t", Timeout: time.Second, Count: 2}, ""},
			{ConsumeOptions{Topic: "t", Timeout: time.Second, Count: 3}, "the console consumer exited after 2 of 3 records"},
		} {
			var out bytes.Buffer
			read, err := ConsumeJVM(t.Context(), s, "m", c.reading, &out)
			if read != 2 || out.String() != "a\nb\n" || (err == nil) != (c.err == "") || err != nil && err.Error() != c.err {
				t.Errorf("%+v: got %d, %v; want 2, %q", c.reading, read, err, c.err)
			}
		}
	})
}
