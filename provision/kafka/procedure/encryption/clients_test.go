package encryption

import (
	"errors"
	"net"
	"net/netip"
	"os/exec"
	"os/user"
	"runtime"
	"slices"
	"testing"

	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/kafkatest"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

func TestUnauthenticatedClients_OmitsOwnServices(t *testing.T) {
	// 10.0.0.9 has two connections to port 9094 of 10.0.0.11, and one to 9092. Each is shown from both ends.
	const (
		worker, workerSide       = "0B00000A:2386 0900000A:D431\n", "0000000000000000FFFF00000900000A:D431 0000000000000000FFFF00000B00000A:2386\n"
		plaintext, plaintextSide = "0B00000A:2384 0900000A:D433\n", "0900000A:D433 0B00000A:2384\n"
		application              = "0B00000A:2386 0900000A:D432\n"
		unknown                  = "10.0.0.9 on port 9094 (may be using a client certificate)"
	)
	for _, c := range []struct {
		name, atBroker string
		atClient       remotetest.Responder
		want           []string
	}{
		{"a worker", worker, remotetest.Stdout(workerSide), nil},
		{"an application next to it", worker + application, remotetest.Stdout(workerSide), []string{unknown}},
		{"a worker without TLS", worker + plaintext, remotetest.Stdout(workerSide + plaintextSide), []string{"10.0.0.9 on port 9092"}},
		{"an unreachable machine", worker, remotetest.Unreachable(errors.New("no route to host")), []string{unknown}},
	} {
		e := Encryption{Spec: kafkatest.Secured("ca"), Machines: []remote.Runner{remotetest.New("m9").On(remotetest.Any(), c.atClient)}}
		e.Roll.Disks = map[string]storage.Disk{"m1": {Machine: remotetest.New("m1").On(remotetest.Any(), remotetest.Stdout(c.atBroker))}}
		if got, err := e.UnauthenticatedClients(t.Context()); err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, %v; want %q", c.name, got, err, c.want)
		}
	}
}

func TestOwnConnectionsScript_SelectsByUser(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the script reads /proc/net/tcp")
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	conn, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	ours := connection{Client{netip.MustParseAddr("127.0.0.1"), l.Addr().(*net.TCPAddr).Port}, conn.LocalAddr().(*net.TCPAddr).Port}
	for users, want := range map[string]bool{"^" + me.Username + "$": true, "^no-such-user$": false} {
		out, err := exec.CommandContext(t.Context(), "sh", "-c", "users="+remote.Quote(users)+"\n"+ownConnectionsScript).Output()
		if err != nil || slices.Contains(parseConnections(string(out), true), ours) != want {
			t.Errorf("users %s: got %v and\n%swant %v: %t", users, err, out, ours, want)
		}
	}
}
