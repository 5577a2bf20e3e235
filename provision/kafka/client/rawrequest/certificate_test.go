package rawrequest

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"syscall"
	"testing"
)

// Kafka counts every handshake error as a failed authentication, except for a lost connection.
func TestPeerCertificate_ServerSeesOnlyDisconnect(t *testing.T) {
	issuer := httptest.NewTLSServer(http.NotFoundHandler())
	issuer.Close()
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		t.Run(tls.VersionName(version), func(t *testing.T) {
			l, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: issuer.TLS.Certificates, ClientAuth: tls.RequireAnyClientCert, MaxVersion: version})
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()
			handshake := make(chan error, 1)
			go func() {
				conn, err := l.Accept()
				if err == nil {
					defer conn.Close()
					err = conn.(*tls.Conn).HandshakeContext(t.Context())
				}
				handshake <- err
			}()
			conn, err := net.Dial("tcp", l.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			if got, err := PeerCertificate(t.Context(), conn); err != nil || !got.Equal(issuer.Certificate()) {
				t.Errorf("got error %v or another certificate, want the server's certificate", err)
			}
			if err := <-handshake; !errors.Is(err, io.EOF) && !errors.Is(err, syscall.ECONNRESET) {
				t.Errorf("the server got %v, want a lost connection", err)
			}
		})
	}
}

func TestPeerCertificate_FailsWithoutHandshake(t *testing.T) {
	client, server := net.Pipe()
	server.Close()
	if got, err := PeerCertificate(t.Context(), client); got != nil || err == nil {
		t.Errorf("got %v and error %v, want only an error", got, err)
	}
}
