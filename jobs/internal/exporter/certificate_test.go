package exporter

import (
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestCertificateExpiry_ReadsUntrustedCertificate(t *testing.T) {
	s := httptest.NewTLSServer(http.NotFoundHandler())
	defer s.Close()
	if got := serverCertificate(s.Listener.Addr().String()); !got.Equal(s.Certificate()) {
		t.Errorf("got %v, want the server's certificate", got)
	}
	if got := serverCertificate("127.0.0.1:1"); got != nil {
		t.Errorf("no server has a certificate until %s", got.NotAfter)
	}
}

func TestLoginCertificate(t *testing.T) {
	s := httptest.NewTLSServer(http.NotFoundHandler())
	defer s.Close()
	if got := loginCertificate(s.TLS); !got.Equal(s.Certificate()) {
		t.Errorf("got %v, want the configured certificate", got)
	}
	if loginCertificate(nil) != nil || loginCertificate(&tls.Config{}) != nil {
		t.Error("got a certificate for a client without one")
	}
}
