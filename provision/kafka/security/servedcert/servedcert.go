// Package servedcert compares the certificate that each listener of a Kafka node serves with its key store, and decides
// when only a restart can load a renewed one. Kafka acknowledges a reload even if it rejects the new certificate, so
// only a handshake shows the result.
//
// This package is not part of weir's public API.
package servedcert

import (
	"context"
	"crypto/x509"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"weir/provision/kafka/security/certificate"
	"weir/provision/message/phrase"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

const (
	// reloadPeriod allows for the five minutes between two runs of [RenewalUnit], and for its JVMs.
	reloadPeriod = 7 * time.Minute
	// handshakeTimeout bounds one TLS connection to a busy node.
	handshakeTimeout = 5 * time.Second
)

// Store describes the key store of a listener.
type Store struct {
	// Path is the location as the user declared it.
	Path string
	// Own is true if the user, not weir, issues and renews the certificate.
	Own bool
	// Replaced is true if the file changed after the node started. Otherwise, a restart would load nothing new.
	Replaced bool
	// Certificates holds the chains of its keys. It is empty if the store was not read, or is unreadable.
	Certificates []*x509.Certificate

	// waited is how long [RenewalUnit] has had to reload the file.
	waited time.Duration
}

// Listener is a TLS listener of a running node.
type Listener struct {
	Unit, Name string
	Store      Store
	// Now is the machine's clock.
	Now time.Time
	// Served is the certificate that the listener presented to [Probe]. If it is nil, Err has the cause.
	Served *x509.Certificate
	Err    error

	// port is the bound port, and host the advertised host.
	port, host string
}

// Handshake returns the certificate that the server at host:port presents.
type Handshake func(ctx context.Context, address string) (*x509.Certificate, error)

// Probe returns the listeners of the machine at this address with the certificates that they serve.
func Probe(ctx context.Context, handshake Handshake, address string, all []Listener) []Listener {
	ctx, cancel := timeout.Limit(ctx, handshakeTimeout)
	defer cancel()
	return parallel.Map(all, func(l Listener) Listener {
		l.Served, l.Err = handshake(ctx, net.JoinHostPort(address, l.port))
		return l
	})
}

// Due reports whether an update would renew the served certificate, if weir issued it.
func (l Listener) Due() bool {
	return l.Served != nil && certificate.ValidityOf(l.Served).Reached(certificate.RenewalThreshold(), l.Now)
}

// Overdue reports whether the served certificate should have been replaced by now.
func (l Listener) Overdue() bool {
	return l.Served != nil && certificate.ValidityOf(l.Served).Reached(certificate.OverdueThreshold(), l.Now)
}

// Expiry describes when the served certificate expires.
func (l Listener) Expiry() string {
	left, date := l.Served.NotAfter.Sub(l.Now), l.Served.NotAfter.Format(time.DateOnly)
	if left < 0 {
		return fmt.Sprintf("the certificate of listener %s expired on %s", l.Name, date)
	}
	return fmt.Sprintf("the certificate of listener %s expires in %s, on %s", l.Name, phrase.Count(int(left/(24*time.Hour)), "day"), date)
}

// Outdated reports whether the key store was replaced with one without the served certificate.
func (l Listener) Outdated() bool {
	return l.Served != nil && l.Store.Replaced && len(l.Store.Certificates) > 0 && !slices.ContainsFunc(l.Store.Certificates, l.Served.Equal)
}

// renewed returns the successor of an outdated certificate. A store can have several keys.
func (l Listener) renewed() *x509.Certificate {
	at := slices.IndexFunc(l.Store.Certificates, func(c *x509.Certificate) bool { return sameSubject(c, l.Served) })
	return l.Store.Certificates[max(at, 0)]
}

// Defect returns why clients would reject the renewed certificate after a restart, or "".
func (l Listener) Defect() string {
	if !l.Outdated() {
		return ""
	}
	subject := fmt.Sprintf("the renewed certificate of listener %s in %s", l.Name, l.Store.Path)
	switch next := l.renewed(); {
	case l.Now.Before(next.NotBefore) || l.Now.After(next.NotAfter):
		return fmt.Sprintf("%s is valid only from %s to %s", subject, next.NotBefore.Format(time.DateOnly), next.NotAfter.Format(time.DateOnly))
	case l.host != "" && certificate.MatchHost(l.Served, l.host) == nil && certificate.MatchHost(next, l.host) != nil:
		return subject + " is not valid for " + l.host
	}
	return ""
}

// RestartReason returns why the node should restart now, or "" if it need not or a restart would not help.
// Kafka's conditions for a reload are in SslFactory.CertificateEntries.
func (l Listener) RestartReason() string {
	if !l.Outdated() || l.Defect() != "" {
		return ""
	}
	reason := fmt.Sprintf("listener %s does not serve the renewed certificate in %s: ", l.Name, l.Store.Path)
	switch next := l.renewed(); {
	case l.Store.Own && !sameSubject(next, l.Served):
		return reason + fmt.Sprintf("Kafka does not reload a new subject (%q, was %q)", next.Subject, l.Served.Subject)
	case l.Store.Own && slices.ContainsFunc(names(l.Served), func(name string) bool { return !slices.Contains(names(next), name) }):
		return reason + "Kafka does not reload a certificate that has lost an alternative name"
	case l.Store.waited > reloadPeriod:
		return reason + "the reload has failed"
	case l.Overdue():
		return reason + "the old one is valid only until " + l.Served.NotAfter.Format(time.DateOnly)
	}
	return ""
}

func sameSubject(a, b *x509.Certificate) bool {
	return strings.EqualFold(a.Subject.String(), b.Subject.String())
}

func names(c *x509.Certificate) []string {
	all := slices.Clone(c.DNSNames)
	for _, ip := range c.IPAddresses {
		all = append(all, ip.String())
	}
	return all
}
