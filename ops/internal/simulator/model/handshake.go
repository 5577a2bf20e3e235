package model

import (
	"crypto/tls"
	"crypto/x509"
	"net"

	"weir/provision/kafka/client/login"
	"weir/provision/remote/remotetest"
)

// accept performs the server's side of a TLS handshake, and returns the client's principal.
func accept(conn net.Conn, s *stores, clientAuth string) (secured net.Conn, principal string, err error) {
	server := tls.Server(conn, s.serverConfig(clientAuth))
	if err := server.Handshake(); err != nil {
		return nil, "", err
	}
	if peers := server.ConnectionState().PeerCertificates; len(peers) > 0 {
		return server, "User:" + peers[0].Subject.String(), nil
	}
	return server, anonymous, nil
}

// credentials identifies the certificates of a handshake, and the server's trust store and settings.
type credentials struct {
	server                        *stores
	clientAuth, host, certificate string
	// ownCheck is true if the client verifies the server itself, instead of crypto/tls.
	ownCheck bool
}

// handshake is the result of a successful handshake by a client that trusts roots.
type handshake struct {
	roots     *x509.CertPool
	principal string
}

// handshakes holds the result of the first real handshake with some credentials, or nil if it has failed.
var handshakes = newCache[credentials, *handshake]()

var _ login.Resumer = (*link)(nil)

// Resume continues in plaintext if a real handshake with the same credentials and trust stores has succeeded. Otherwise the
// client performs its own, and so gets the real error.
func (l *link) Resume(client *tls.Config) bool {
	if l.call.node == nil || !l.call.node.usesTLS(l.call.listener.name) || client.GetClientCertificate == nil {
		return false
	}
	key := credentials{server: l.stores, clientAuth: l.clientAuth(), host: client.ServerName, ownCheck: client.InsecureSkipVerify}
	if key.clientAuth == "required" || key.clientAuth == "requested" {
		own, err := client.GetClientCertificate(&tls.CertificateRequestInfo{})
		if err != nil {
			return false
		}
		key.certificate = string(own.Certificate[0])
	}
	known := handshakes.get(key, func() *handshake {
		theirs, ours := remotetest.Pipe(l.call.listener.address())
		defer ours.Close()
		verified := make(chan error)
		go func() { verified <- tls.Client(theirs, client).Handshake() }()
		_, principal, err := accept(ours, l.stores, l.clientAuth())
		if <-verified != nil || err != nil {
			return nil
		}
		return &handshake{client.RootCAs, principal}
	})
	if known == nil || !known.roots.Equal(client.RootCAs) {
		return false
	}
	l.call.principal = known.principal
	return true
}

func (l *link) clientAuth() string {
	return l.call.node.listenerSetting(l.call.listener.name, "ssl.client.auth")
}
