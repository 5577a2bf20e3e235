package exporter

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"strconv"
	"sync"

	"weir/provision/kafka/client/rawrequest"
)

// certificates returns, by machine, the certificate of each broker that expires first. No application data is
// sent, so it is safe to accept any certificate.
func (w *watcher) certificates() map[string]*x509.Certificate {
	all := map[string]*x509.Certificate{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, b := range w.brokers {
		host, _, _ := net.SplitHostPort(b.Is)
		for _, port := range w.settings.TLSPorts {
			wg.Go(func() {
				c := serverCertificate(net.JoinHostPort(host, strconv.Itoa(port)))
				mu.Lock()
				defer mu.Unlock()
				if first := all[b.Machine]; c != nil && (first == nil || c.NotAfter.Before(first.NotAfter)) {
					all[b.Machine] = c
				}
			})
		}
	}
	wg.Wait()
	return all
}

// serverCertificate returns the certificate of a server, or nil if it presents none.
func serverCertificate(address string) *x509.Certificate {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil
	}
	leaf, _ := rawrequest.PeerCertificate(ctx, conn) // nil after an error
	return leaf
}

// loginCertificate returns the client certificate in a TLS configuration, or nil if it has none. With custom listeners, it is
// a copy of a broker's certificate, which keeps its expiry time when the broker's is renewed.
func loginCertificate(config *tls.Config) *x509.Certificate {
	if config == nil || len(config.Certificates) == 0 || len(config.Certificates[0].Certificate) == 0 {
		return nil
	}
	leaf, _ := x509.ParseCertificate(config.Certificates[0].Certificate[0]) // the brokers reject an invalid one
	return leaf
}
