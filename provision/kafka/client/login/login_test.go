package login_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"software.sslmate.com/src/go-pkcs12"

	"weir/provision/kafka"
	"weir/provision/kafka/client/login"
	"weir/provision/kafka/security/certificate"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
	"weir/testenv/child"
)

// securedServer starts a server that requires a client certificate, like a broker of a secured cluster. It
// returns the server's address and the path of its server.properties.
func securedServer(t *testing.T) (address, properties string) {
	t.Helper()
	ca, err := certificate.NewCA("test", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	issued, err := ca.Issue("127.0.0.1", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.X509KeyPair([]byte(issued.Certificate), []byte(issued.Key))
	if err != nil {
		t.Fatal(err)
	}
	clients := x509.NewCertPool()
	clients.AppendCertsFromPEM([]byte(ca.Certificate))
	address = remotetest.Serve(t, func(c net.Conn) {
		_, _ = io.WriteString(tls.Server(c, &tls.Config{Certificates: []tls.Certificate{pair}, ClientCAs: clients, ClientAuth: tls.RequireAndVerifyClientCert}), "welcome")
	})
	dir := t.TempDir()
	properties = filepath.Join(dir, "server.properties")
	for path, text := range map[string]string{
		"key.pem": issued.Key + issued.Certificate, "authority.pem": ca.Certificate,
		"server.properties": "node.id=1\nssl.keystore.location=" + dir + "/key.pem\nssl.truststore.location=" + dir + "/authority.pem\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, path), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return address, properties
}

// shell returns a machine that runs scripts on this host. It reports no broker, even if one is running here.
func shell(name string) *remotetest.Runner {
	return remotetest.New(name).On(remotetest.Any(), func(s remote.Script, _ []byte) (remote.Result, error) {
		if s.Step == "find the running broker" {
			return remote.Result{Stdout: []byte("end\n")}, nil
		}
		out, err := exec.Command("sh", "-c", s.Text).Output()
		if err != nil {
			err = fmt.Errorf("machine %s: %w", name, err)
		}
		return remote.Result{Stdout: out}, err
	})
}

func TestDialer_UsesCertificateFromAnyReachableMachine(t *testing.T) {
	address, properties := securedServer(t)
	_, others := securedServer(t)
	down := remotetest.New("m1").On(remotetest.Any(), remotetest.Unreachable(os.ErrDeadlineExceeded))
	for _, c := range []struct {
		name     string
		machines []login.Machine
		want     string
	}{
		{"one machine is unreachable", []login.Machine{{Runner: down, Config: properties}, {Runner: shell("m2"), Config: properties}}, "welcome"},
		{"all machines are unreachable", []login.Machine{{Runner: down, Config: properties}}, "the credentials could not be read from any machine"},
		{"a file is missing", []login.Machine{{Runner: shell("m2"), Config: "/nowhere/server.properties"}}, "machine m2"},
		{"another cluster's machine", []login.Machine{{Runner: shell("m2"), Config: others}}, "unknown authority"},
	} {
		got := ""
		_, port, _ := net.SplitHostPort(address)
		d := login.Dialer{Dialer: &net.Dialer{}, Operator: login.NewOperator(c.machines...), Ports: []string{port}}
		if conn, err := d.DialContext(t.Context(), "tcp", address); err != nil {
			got = err.Error()
		} else {
			received, _ := io.ReadAll(conn)
			got = string(received)
			_ = conn.Close()
		}
		if !strings.Contains(got, c.want) || strings.Contains(got, "PRIVATE") {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestDialer_ReadsNoCredentialsIfConnectionRefused(t *testing.T) {
	m := remotetest.New("m1")
	port := strconv.Itoa(child.Port(t))
	d := login.Dialer{Dialer: &net.Dialer{}, Operator: login.NewOperator(login.Machine{Runner: m, Config: "x"}), Ports: []string{port}}
	if _, err := d.DialContext(t.Context(), "tcp", "127.0.0.1:"+port); !remote.Refused(err) || len(m.Scripts()) > 0 {
		t.Errorf("got %v after %d scripts, want a refused connection after none", err, len(m.Scripts()))
	}
}

func TestCheckStores_DetectsWrongPassword(t *testing.T) {
	ca, err := certificate.NewCA("test", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	root, err := certificate.Parse(ca.Certificate)
	if err != nil {
		t.Fatal(err)
	}
	store, err := pkcs12.Modern.EncodeTrustStore([]*x509.Certificate{root}, "right")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "trust.p12")
	if err := os.WriteFile(file, store, 0o600); err != nil {
		t.Fatal(err)
	}
	listeners := []kafka.Listener{{Name: "OPEN", Protocol: kafka.Plaintext}, {Name: "INTERNAL", Protocol: kafka.SSL}}
	for _, c := range []struct{ file, password, want string }{
		{file, "right", ""}, {file, "wrong", "machine m1: listener INTERNAL"}, {file + ".gone", "wrong", ""},
	} {
		settings := map[string]string{"listener.name.internal.ssl.truststore.location": c.file, "ssl.truststore.password": c.password}
		got := fmt.Sprint(login.CheckStores(t.Context(), shell("m1"), settings, listeners))
		if c.want == "" && got != "<nil>" || !strings.Contains(got, c.want) {
			t.Errorf("%s with %s: got %s, want %q", c.file, c.password, got, c.want)
		}
	}
}
