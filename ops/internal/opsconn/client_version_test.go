package opsconn

import (
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/login"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/message/hint"
	"weir/provision/network/networktest"
	"weir/provision/remote/remotetest"
)

// Before 2.4, a broker rejects a flexible ApiVersions request with a response of version 0.
func TestOpenClient_NamesOldestSupportedKafka(t *testing.T) {
	address := remotetest.Serve(t, func(conn net.Conn) {
		if request, err := rawrequest.ReadFrame(conn, nil, 1<<10); err == nil {
			_, _ = conn.Write(slices.Concat([]byte{0, 0, 0, 10}, request[4:8], []byte{0, byte(sarama.ErrUnsupportedVersion), 0, 0, 0, 0}))
		}
	})
	_, err := OpenClient(t.Context(), networktest.New(t), []string{address}, login.Identity{Plain: true})
	if want := "requires Kafka 2.4 or later"; err == nil || !strings.Contains(hint.Message(err), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}
