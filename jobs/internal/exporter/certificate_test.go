package exporter

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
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

func TestCertificates_ReportsEarliestExpiryOfAllPorts(t *testing.T) {
	long, short := httptest.NewTLSServer(http.NotFoundHandler()), httptest.NewUnstartedServer(http.NotFoundHandler())
	defer long.Close()
	key, end := long.TLS.Certificates[0].PrivateKey, time.Date(2001, 1, 1, 0, 0, 0, 0, time.UTC)
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{NotAfter: end}, long.Certificate(), long.Certificate().PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	short.TLS = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}
	short.StartTLS()
	defer short.Close()
	w := watcher{brokers: []*broker{{Server: Server{Machine: "m", Is: long.Listener.Addr().String()}}}}
	for _, s := range []*httptest.Server{long, short, long} {
		w.settings.TLSPorts = append(w.settings.TLSPorts, s.Listener.Addr().(*net.TCPAddr).Port)
	}
	if got := w.certificates()["m"]; got == nil || !got.NotAfter.Equal(end) {
		t.Errorf("got %v, want the certificate that expires first", got)
	}
}
