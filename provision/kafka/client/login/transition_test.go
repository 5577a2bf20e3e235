package login_test

import (
	"io"
	"net"
	"strconv"
	"testing"

	"weir/provision/kafka/client/login"
	"weir/provision/remote/remotetest"
	"weir/testenv/child"
)

// A metadata response lists only the brokers that have the listener it was requested on.
func TestTransitionDialer_UsesListenerCommonToAllBrokers(t *testing.T) {
	secured, properties := securedServer(t)
	open := remotetest.Serve(t, func(c net.Conn) { _, _ = io.WriteString(c, "open") })
	_, securedPort, _ := net.SplitHostPort(secured)
	_, openPort, _ := net.SplitHostPort(open)
	unusedPort := strconv.Itoa(child.Port(t))
	for _, c := range []struct{ name, open, secured, want string }{
		{"all brokers have both listeners", openPort, securedPort, "welcome"},
		{"secured cluster", unusedPort, securedPort, "welcome"},
		{"one broker has no mTLS listener yet", openPort, unusedPort, "open"},
	} {
		operator := login.NewOperator(login.Machine{Runner: shell("m1"), Config: properties})
		d := &login.TransitionDialer{
			Dialer: login.Dialer{Dialer: &net.Dialer{}, Operator: operator, Ports: []string{c.secured}}, Brokers: []string{"127.0.0.1"}, Open: c.open, Secured: c.secured,
		}
		for _, port := range []string{c.open, c.secured} { // the cluster may advertise either port
			conn, err := d.DialContext(t.Context(), "tcp", "127.0.0.1:"+port)
			if err != nil {
				t.Errorf("%s: %v", c.name, err)
				continue
			}
			if received, _ := io.ReadAll(conn); string(received) != c.want {
				t.Errorf("%s: got %q, want %q", c.name, received, c.want)
			}
			_ = conn.Close()
		}
	}
}
