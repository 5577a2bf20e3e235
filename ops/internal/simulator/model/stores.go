package model

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"time"
)

// stores holds a loaded key store and trust store. It is immutable.
type stores struct {
	keyPair   tls.Certificate
	chain     []*x509.Certificate
	principal string
	// trusted is the digest of the trust store.
	trusted string
	roots   *x509.CertPool
}

// loaded caches the results of loadStores by the digests of the files.
var loaded = newCache[[2]string, *stores]()

// loadStores reads the stores that a node's settings name. It returns nil if one is missing or invalid.
func (n *node) loadStores() *stores {
	keyStore, trustStore := n.machine.files[n.settings["ssl.keystore.location"]], n.machine.files[n.settings["ssl.truststore.location"]]
	if keyStore == nil || trustStore == nil {
		return nil
	}
	return loaded.get([2]string{keyStore.sum, trustStore.sum}, func() *stores {
		pair, err := tls.X509KeyPair([]byte(keyStore.content), []byte(keyStore.content))
		chain, chainErr := x509.ParseCertificates(bytes.Join(pair.Certificate, nil))
		roots := x509.NewCertPool()
		if err != nil || chainErr != nil || !roots.AppendCertsFromPEM([]byte(trustStore.content)) {
			return nil
		}
		return &stores{pair, chain, "User:" + pair.Leaf.Subject.String(), trustStore.sum, roots}
	})
}

// trusts reports whether the trust store accepts the peer's certificate: as a server at host, or as a client if host is "".
func (s *stores) trusts(peer *stores, host string) bool {
	return s != nil && peer != nil && s.accepts(peer.chain, host)
}

// verdicts caches the results of accepts.
var verdicts = newCache[[3]string, bool]()

// accepts ignores validity periods, because no scenario lasts for months.
func (s *stores) accepts(chain []*x509.Certificate, host string) bool {
	return verdicts.get([3]string{s.trusted, string(chain[0].Signature), host}, func() bool {
		options := x509.VerifyOptions{Roots: s.roots, Intermediates: x509.NewCertPool(), DNSName: host, CurrentTime: chain[0].NotBefore.Add(24 * time.Hour)}
		if host == "" {
			options.KeyUsages = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
		}
		for _, c := range chain[1:] {
			options.Intermediates.AddCert(c)
		}
		_, err := chain[0].Verify(options)
		return err == nil
	})
}

// serverConfig returns the TLS configuration of a listener with the given value of ssl.client.auth.
func (s *stores) serverConfig(clientAuth string) *tls.Config {
	modes := map[string]tls.ClientAuthType{"required": tls.RequireAnyClientCert, "requested": tls.RequestClientCert}
	config := &tls.Config{
		Certificates: []tls.Certificate{s.keyPair}, ClientAuth: modes[clientAuth],
		VerifyConnection: func(c tls.ConnectionState) error {
			if len(c.PeerCertificates) > 0 && !s.accepts(c.PeerCertificates, "") {
				return errors.New("untrusted client certificate")
			}
			return nil
		},
		CurvePreferences: []tls.CurveID{tls.X25519}, // the cheapest handshake
	}
	config.SetSessionTicketKeys([][sha256.Size]byte{sha256.Sum256(s.keyPair.Certificate[0])})
	return config
}
