package child_test

import (
	"fmt"
	"net"
	"testing"

	"weir/testenv/child"
)

func TestPort_IsDistinctAndNotEphemeral(t *testing.T) {
	seen := map[int]bool{}
	for range 500 { // enough for random choices to collide
		port := child.Port(t)
		if seen[port] || port >= 32768 {
			t.Fatalf("got port %d, which is a duplicate or ephemeral", port)
		}
		seen[port] = true
		listener, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
		if err != nil {
			t.Fatal(err)
		}
		_ = listener.Close()
	}
}
