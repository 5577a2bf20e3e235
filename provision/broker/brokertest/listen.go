// Package brokertest has brokers for tests, which answer as a test says.
package brokertest

import (
	"encoding/binary"
	"io"
	"net"
	"sync"
	"testing"

	"weir/provision/remote/remotetest"
)

// Listen is a broker that answers the first request of each connection, and its address. reply
// gets a request without its size and returns the answer in the same way; nil hangs up.
func Listen(t *testing.T, reply func(request []byte) []byte) (address string) {
	t.Helper()
	var mu sync.Mutex // reply is called once at a time
	return remotetest.Serve(t, func(conn net.Conn) {
		mu.Lock()
		defer mu.Unlock()
		serve(conn, reply)
	})
}

func serve(conn net.Conn, reply func(request []byte) []byte) {
	var size uint32
	if binary.Read(conn, binary.BigEndian, &size) != nil {
		return
	}
	request := make([]byte, size)
	if _, err := io.ReadFull(conn, request); err != nil {
		return
	}
	if body := reply(request); body != nil {
		_, _ = conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...))
	}
}
