package remote_test

import (
	"errors"
	"io"
	"net"
	"strings"
	"testing"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

func TestDial_ReportsDroppedConnection(t *testing.T) {
	for _, c := range []struct {
		name, sent, hint string
		dropped          bool
	}{
		{"OpenSSH 10 with a penalty", "Not allowed at this time\r\n", "PerSourcePenalties", true},
		{"a proxy without a backend", "", "check that the machine is up", false},
		{"a server that exits after its version", "SSH-2.0-OpenSSH_10.0p2 Debian-7\r\n", "check that the machine is up", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer listener.Close()
			go func() {
				if conn, err := listener.Accept(); err == nil {
					_, _ = io.WriteString(conn, c.sent)
					_ = conn.Close()
				}
			}()
			h := remotetest.Start(t, remotetest.Config{}).Host()
			h.Port = listener.Addr().(*net.TCPAddr).Port
			_, err = remote.Dial(t.Context(), h)
			if !as[*remote.UnreachableError](err) || errors.Is(err, remote.ErrDropped) != c.dropped || !strings.Contains(err.Error(), c.hint) {
				t.Errorf("got %v, want an unreachable machine with the hint %q", err, c.hint)
			}
		})
	}
}
