// Package certificate creates a cluster's certificate authority (CA) and issues broker and user certificates
// from it.
//
// This package is not part of weir's public API.
package certificate

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net/netip"
	"strings"
	"time"
)

const (
	day  = 24 * time.Hour
	year = 365 * day
	// caValidity is meant to outlast the cluster, because replacing the CA takes several rolling restarts and
	// new truststores for all clients.
	caValidity = 30 * year
	// validity is the validity period of a broker's certificate.
	validity = 5 * year
	// clockSkew is how far certificates are backdated, to tolerate slow clocks.
	clockSkew = day
)

// caNamePrefix is the common name prefix of the CAs that weir creates.
const caNamePrefix = "weir authority of "

// IsOf reports whether weir created the CA certificate for the given cluster.
func IsOf(caCert, cluster string) bool {
	cert, err := Parse(caCert)
	return err == nil && cert.Subject.CommonName == caNamePrefix+cluster
}

// Pair is a PEM-encoded certificate and its private key. The key is in PKCS #8 format, the only one that Java
// reads.
type Pair struct{ Certificate, Key string }

// NewCA creates a self-signed CA for a cluster.
func NewCA(cluster string, now time.Time) (Pair, error) {
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: caNamePrefix + cluster}, NotBefore: now.Add(-clockSkew), NotAfter: now.Add(caValidity),
		IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign,
	}
	return sign(template, nil)
}

// Issue issues a broker certificate for a hostname or IP address, and for any further ones. All brokers share the same subject, so that
// one principal covers them all.
func (p Pair) Issue(address string, now time.Time, more ...string) (Pair, error) {
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "broker"}, NotBefore: now.Add(-clockSkew), NotAfter: now.Add(validity),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	for _, host := range append([]string{address}, more...) {
		if ip, err := netip.ParseAddr(host); err == nil {
			template.IPAddresses = append(template.IPAddresses, ip.WithZone("").AsSlice())
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	return sign(template, &p)
}

// sign generates a key and signs its certificate with parent. If parent is nil, the certificate is self-signed.
func sign(template *x509.Certificate, parent *Pair) (p Pair, err error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return p, err
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return p, err
	}
	p.Key = encode("PRIVATE KEY", private)
	if parent == nil {
		p.Certificate, err = create(template, template, key.Public(), key)
		return p, err
	}
	request := &x509.CertificateRequest{Subject: template.Subject, DNSNames: template.DNSNames, IPAddresses: template.IPAddresses, PublicKey: key.Public()}
	if request.Raw, err = x509.CreateCertificateRequest(rand.Reader, request, key); err != nil {
		return p, err
	}
	p.Certificate, err = parent.certify(template, request)
	return p, err
}

// certify returns a certificate for the key of a request. A signing command receives the request; otherwise everything but
// the key comes from the template.
func (p Pair) certify(template *x509.Certificate, request *x509.CertificateRequest) (string, error) {
	if line, delegates := strings.CutPrefix(p.Key, keyCommand); delegates {
		return signedBy(line, template.Subject, request)
	}
	known, err := p.withKey()
	if err != nil {
		return "", err
	}
	ca, err := tls.X509KeyPair([]byte(known.Certificate), []byte(known.Key))
	if err != nil {
		return "", fmt.Errorf("loading the cluster CA: %w", err)
	}
	if ca.Leaf.NotAfter.Before(template.NotAfter) {
		template.NotAfter = ca.Leaf.NotAfter
	}
	return create(template, ca.Leaf, request.PublicKey, ca.PrivateKey)
}

// create returns a PEM-encoded certificate with a random serial number.
func create(template, issuer *x509.Certificate, public crypto.PublicKey, signer crypto.PrivateKey) (text string, err error) {
	if template.SerialNumber, err = rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127)); err != nil {
		return "", err
	}
	signed, err := x509.CreateCertificate(rand.Reader, template, issuer, public, signer)
	if err != nil {
		return "", err
	}
	return encode("CERTIFICATE", signed), nil
}

// Check returns an error if the certificate and the key do not match.
func (p Pair) Check() error {
	_, err := tls.X509KeyPair([]byte(p.Certificate), []byte(p.Key))
	return err
}

func encode(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}

// Parse parses the first certificate in PEM text.
func Parse(text string) (*x509.Certificate, error) {
	block, _ := pem.Decode([]byte(text))
	if block == nil {
		return nil, errors.New("no PEM certificate found")
	}
	return x509.ParseCertificate(block.Bytes)
}

// renewalOf returns how long before its expiry a certificate is reissued: one year, or a third of its validity
// period if that is shorter.
func renewalOf(c *x509.Certificate) time.Duration { return ValidityOf(c).LeadTime(RenewalThreshold()) }

// CanReplace reports whether certificate may replace the one that a broker presents. Both are DER-encoded. That
// is the case if the presented certificate was issued by a weir CA, by the same CA, or by one of the
// PEM-encoded CAs in trusted. Any other certificate was installed by the user and is kept.
func CanReplace(certificate, presented []byte, trusted string) bool {
	cert, err := x509.ParseCertificate(presented)
	next, err2 := x509.ParseCertificate(certificate)
	if err != nil || err2 != nil {
		return false
	}
	for block, rest := pem.Decode([]byte(trusted)); block != nil; block, rest = pem.Decode(rest) {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil && cert.CheckSignatureFrom(c) == nil {
			return true
		}
	}
	return strings.HasPrefix(cert.Issuer.CommonName, caNamePrefix) || cert.Issuer.String() == next.Issuer.String()
}

// VerifyServer returns an error unless the server's certificate chains to roots and is valid for host. Like
// Java, it accepts a hostname that appears only in the subject. If host is empty, the hostname is not checked.
func VerifyServer(state tls.ConnectionState, roots *x509.CertPool, host string) error {
	leaf, chain := state.PeerCertificates[0], x509.NewCertPool()
	for _, c := range state.PeerCertificates[1:] {
		chain.AddCert(c)
	}
	if _, err := leaf.Verify(x509.VerifyOptions{Roots: roots, Intermediates: chain}); err != nil || host == "" {
		return err
	}
	return MatchHost(leaf, host)
}

// Serves reports whether the broker certificate is signed by the given CA, is valid for address, and is
// not yet due for renewal.
func (p Pair) Serves(caCert, address string, now time.Time) bool {
	roots := x509.NewCertPool()
	chain, err := ParseAll(p.Certificate)
	if err != nil || len(chain) == 0 || !loadable(chain) || !roots.AppendCertsFromPEM([]byte(caCert)) {
		return false
	}
	cert := chain[0]
	_, err = cert.Verify(x509.VerifyOptions{Roots: roots, Intermediates: p.intermediates(), DNSName: address, CurrentTime: now.Add(renewalOf(cert))})
	return err == nil
}

// intermediates returns the certificates after the first one, which chain it to the CA.
func (p Pair) intermediates() *x509.CertPool {
	pool := x509.NewCertPool()
	_, rest := pem.Decode([]byte(p.Certificate))
	pool.AppendCertsFromPEM(rest)
	return pool
}

// ShortFingerprint returns a short fingerprint of a PEM-encoded certificate.
func ShortFingerprint(certificate string) string {
	sum := sha256.Sum256([]byte(certificate))
	const bytes = 4
	return hex.EncodeToString(sum[:bytes])
}
