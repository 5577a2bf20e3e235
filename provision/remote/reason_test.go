package remote

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"weir/provision/remote/timeout"
)

// noRoute returns the error from dialing a machine that is down.
func noRoute(address string) error {
	return &net.OpError{Op: "dial", Net: "tcp", Addr: &net.TCPAddr{IP: net.ParseIP(address), Port: 22},
		Err: os.NewSyscallError("connect", syscall.EHOSTUNREACH)}
}

func machineDown(name string) error {
	return &ConnectError{Machine: name, Address: name + ":22", Hint: "is it on?", Err: &UnreachableError{Err: noRoute("10.0.0.1")}}
}

func TestReason_DeduplicatesCauses(t *testing.T) {
	for _, c := range []struct {
		name string
		err  error
		want string
	}{
		{"nothing", nil, ""},
		{"three unreachable machines", errors.Join(machineDown("a"), machineDown("b"), fmt.Errorf("reach c: %w", machineDown("c"))), "no route to host"},
		{"two reasons", errors.Join(machineDown("a"), syscall.ECONNREFUSED, machineDown("b")), "no route to host, connection refused"},
		{"different timeout errors", errors.Join(context.DeadlineExceeded, os.ErrDeadlineExceeded, syscall.ETIMEDOUT), "timed out"},
		{"two routes that timed out", errors.Join(timeout.NoResponse(context.Background(), time.Second), timeout.NoResponse(context.Background(), 3*time.Second)),
			"no response within 3s; to wait longer, pass --slow 3 or set WEIR_SLOW=3"},
		{"a direct dial and an SSH connection that timed out", errors.Join(timeout.NoResponse(context.Background(), time.Second), &UnreachableError{Err: timeout.NoResponse(context.Background(), 3*time.Second)}),
			"no response within 3s; to wait longer, pass --slow 3 or set WEIR_SLOW=3"},
		{"the others were only cancelled", errors.Join(context.Canceled, machineDown("a")), "no route to host"},
		{"all were cancelled", context.Canceled, "context canceled"},
		{"an authentication error is kept", &ConnectError{Err: &AuthError{User: "anna", Err: errors.New("ssh: no")}},
			"authentication failed for user anna: tried nothing; the server accepts nothing"},
		{"a handshake that broke", &UnreachableError{Err: fmt.Errorf("ssh: handshake failed: %w", syscall.ECONNRESET)}, "ssh: handshake failed: connection reset by peer"},
	} {
		if got := Reason(c.err); got != c.want {
			t.Errorf("%s:\n got %q\nwant %q", c.name, got, c.want)
		}
	}
}

func TestUnreachableError_HasShortMessage(t *testing.T) {
	if got, want := machineDown("a").Error(), "machine a (a:22): unreachable: no route to host; is it on?"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	down := failingDialer(noRoute("10.0.0.1"))
	_, err := Via(down, failingDialer(machineDown("a")), failingDialer(machineDown("b"))).DialContext(t.Context(), "tcp", "b:9092")
	if got, want := err.Error(), "cannot reach b:9092: no route to host"; got != want || !errors.Is(err, syscall.EHOSTUNREACH) {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

// failingDialer returns a dialer that always fails with err.
func failingDialer(err error) Dialer { return failing{err} }

type failing struct{ err error }

func (f failing) DialContext(context.Context, string, string) (net.Conn, error) { return nil, f.err }

func TestSummarizeStderr(t *testing.T) {
	for _, c := range []struct{ name, stderr, want string }{
		{"nothing", " \n\n", ""},
		{"the last lines", "1\n2\n3\n4\n5\n6\n", "2; 3; 4; 5; 6"},
		{"drops Java stack traces", "ERROR Exiting Kafka. (kafka.Kafka$)\njava.lang.IllegalArgumentException: bad port\n\tat kafka.Kafka$.main(Kafka.scala:99)\n\tat java.base/x.Y.z(Native Method)\nCaused by: too large\n\t... 12 more\n",
			"ERROR Exiting Kafka. (kafka.Kafka$); java.lang.IllegalArgumentException: bad port; Caused by: too large"},
		{"drops Go stack traces", "panic: no\n\ngoroutine 1 [running]:\nmain.main()\n\t/x/main.go:5 +0x1d\ncreated by x in goroutine 7\n\t/x/y.go:9\nexit status 2\n", "panic: no; exit status 2"},
		{"drops systemd messages", "no space left\nweir-kafka.service: Main process exited, code=exited, status=1/FAILURE\nweir-kafka.service: Failed with result 'exit-code'.\nStopped weir-kafka.service - Kafka.\n", "no space left"},
		{"keeps systemd messages if there are no others", "weir-kafka.service: Failed with result 'timeout'.\n", "weir-kafka.service: Failed with result 'timeout'."},
		{"keeps a line that resembles a call", "Exception(port)\n", "Exception(port)"},
	} {
		if got := SummarizeStderr(c.stderr); got != c.want {
			t.Errorf("%s:\n got %q\nwant %q", c.name, got, c.want)
		}
	}
	if long := SummarizeStderr(strings.Repeat("x\n", 1000)); long != "x; x; x; x; x" {
		t.Errorf("of a thousand lines: got %q", long)
	}
}

func TestReach_RefusedConnection(t *testing.T) {
	late := timeout.NoResponse(t.Context(), time.Second)
	refused := &ssh.OpenChannelError{Reason: ssh.ConnectionFailed, Message: "Connection refused"}
	noSSHD := &ConnectError{Machine: "a", Err: &UnreachableError{Err: syscall.ECONNREFUSED}}
	for _, c := range []struct {
		name           string
		direct, tunnel error
		notListening   bool
	}{
		{"filtered directly, refused on the machine", late, refused, true},
		{"refused directly, slow tunnel", syscall.ECONNREFUSED, late, true},
		{"only sshd refuses", late, noSSHD, false},
		{"no response", late, late, false},
	} {
		_, err := Via(failingDialer(c.direct), failingDialer(c.tunnel)).DialContext(t.Context(), "tcp", "a:9092")
		if NotListening(err) != c.notListening || strings.Contains(err.Error(), "--slow") == c.notListening {
			t.Errorf("%s: got %q, want NotListening %t, and the --slow hint otherwise", c.name, err, c.notListening)
		}
	}
}
