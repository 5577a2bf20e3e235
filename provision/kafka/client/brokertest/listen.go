// Package brokertest provides fake brokers with scripted responses for tests.
//
// This package is not part of weir's public API.
package brokertest

import (
	"encoding/binary"
	"io"
	"net"
	"sync"
	"testing"

	"weir/provision/remote/remotetest"
)

// Listen starts a fake broker that handles the first request on each connection, and returns its address. reply
// receives the request and returns the response, both without the size prefix. If it returns nil, the
// connection is closed.
func Listen(t *testing.T, reply func(request []byte) []byte) (address string) {
	t.Helper()
	var mu sync.Mutex // serializes calls to reply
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
