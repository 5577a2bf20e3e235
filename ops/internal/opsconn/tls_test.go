package opsconn

import (
	"crypto/tls"
	"io"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"weir/provision/inventory"
	"weir/provision/kafka/security/certificate"
	"weir/provision/network/networktest"
	"weir/provision/remote/remotetest"
	"weir/testenv/child"
)

func TestDialContext_UsesTLSWhenAvailable(t *testing.T) {
	now := time.Now()
	ca, err := certificate.NewCA("test", now)
	if err != nil {
		t.Fatal(err)
	}
	issued, err := ca.Issue("127.0.0.1", now)
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.X509KeyPair([]byte(issued.Certificate), []byte(issued.Key))
	if err != nil {
		t.Fatal(err)
	}
	write := func(text string) func(net.Conn) { return func(c net.Conn) { _, _ = io.WriteString(c, text) } }
	plain := portOf(t, remotetest.Serve(t, write("plain")))
	secured := portOf(t, remotetest.Serve(t, func(c net.Conn) { write("secured")(tls.Server(c, &tls.Config{Certificates: []tls.Certificate{pair}})) }))
	otherCA, err := certificate.NewCA("other", now)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, ca       string
		port, dialPort int
		want           string
	}{
		{"client address", ca.Certificate, secured, plain, "secured"},
		{"inter-broker address", ca.Certificate, secured, secured, "secured"},
		{"TLS listener closed, as during its removal", ca.Certificate, child.Port(t), plain, "plain"},
		{"no certificates, as during the first deployment", "", secured, plain, "plain"},
		{"server certificate from an untrusted CA", otherCA.Certificate, secured, plain, "unknown authority"},
	} {
		cluster := inventory.Cluster{
			Name: "test", Machines: []inventory.Machine{{Name: "m1", Address: "127.0.0.1"}},
			Kafka: &inventory.Kafka{Brokers: map[string]int32{"m1": 0}, Port: plain, TLS: &inventory.TLS{Port: 1, BrokersPort: c.port, Authority: c.ca}},
		}
		s, err := Open(t.Context(), cluster, Options{Network: networktest.New(t), Direct: &net.Dialer{}})
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if conn, err := s.DialContext(t.Context(), "tcp", "127.0.0.1:"+strconv.Itoa(c.dialPort)); err != nil {
			got = err.Error()
		} else {
			data, _ := io.ReadAll(conn)
			got = string(data)
			_ = conn.Close()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
}

func portOf(t *testing.T, address string) int {
	t.Helper()
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		t.Fatal(err)
	}
	n, err := strconv.Atoi(port)
	if err != nil {
		t.Fatal(err)
	}
	return n
}
