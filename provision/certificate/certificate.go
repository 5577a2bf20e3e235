// Package certificate makes the authority of a cluster, and the certificates that it signs:
// clients that trust the authority know the brokers by theirs.
package certificate

import (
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
	"slices"
	"strings"
	"time"
)

const (
	day  = 24 * time.Hour
	year = 365 * day
	// authorityLife is longer than a cluster's: another authority means a roll of several
	// steps, and new files for all clients.
	caValidity = 30 * year
	// life is the validity period of a broker's certificate.
	validity = 5 * year
	// clocks is the time by which a clock may be slow.
	clockSkew = day
)

// authorityName begins the names of the authorities that weir makes.
const caNamePrefix = "weir authority of "

// IsOf reports whether weir made an authority for this cluster.
func IsOf(caCert, cluster string) bool {
	cert, err := Parse(caCert)
	return err == nil && cert.Subject.CommonName == caNamePrefix+cluster
}

// Pair is a certificate and its private key, both in PEM; the key is PKCS#8, as Java reads
// no other.
type Pair struct{ Certificate, Key string }

// NewAuthority makes the authority of a cluster.
func NewCA(cluster string, now time.Time) (Pair, error) {
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: caNamePrefix + cluster}, NotBefore: now.Add(-clockSkew), NotAfter: now.Add(caValidity),
		IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign,
	}
	return sign(template, nil)
}

// Issue makes the certificate of a broker, which is reached at an address without a port. All
// brokers have one subject, so that one rule can name them all.
func (p Pair) Issue(address string, now time.Time) (Pair, error) {
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "broker"}, NotBefore: now.Add(-clockSkew), NotAfter: now.Add(validity),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	if ip, err := netip.ParseAddr(address); err == nil {
		template.IPAddresses = append(template.IPAddresses, ip.WithZone("").AsSlice())
	} else {
		template.DNSNames = []string{address}
	}
	return sign(template, &p)
}

// IssueUser makes the certificate of a user, a client of closed clusters. It never serves as a
// broker's: its subject has another form, and no server may use it.
func (p Pair) IssueUser(name string, now time.Time) (Pair, error) {
	issued, err := sign(&x509.Certificate{
		Subject: pkix.Name{CommonName: name, OrganizationalUnit: []string{users}}, NotBefore: now.Add(-clockSkew), NotAfter: now.Add(validity),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}, &p)
	if err == nil && p.Kept() {
		if err := issued.CheckClient(p.Certificate, now); err != nil {
			return Pair{}, p.unusable("user "+name, err)
		}
	}
	return issued, err
}

// users is the organizational unit of users' certificates.
const users = "users"

// sign makes a key and its certificate; without a parent it signs itself.
func sign(template *x509.Certificate, parent *Pair) (p Pair, err error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return p, err
	}
	if template.SerialNumber, err = rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127)); err != nil {
		return p, err
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return p, err
	}
	p.Key = encode("PRIVATE KEY", private)
	issuer, signer := template, any(key)
	if parent != nil {
		if line, cert := strings.CutPrefix(parent.Key, keyCommand); cert {
			if p.Certificate, err = signedBy(line, template, key); err == nil {
				err = p.Check()
			}
			return p, err
		}
		known, err := parent.withKey()
		if err != nil {
			return p, err
		}
		pair, err := tls.X509KeyPair([]byte(known.Certificate), []byte(known.Key))
		if err != nil {
			return p, fmt.Errorf("the cluster's authority: %w", err)
		}
		issuer, signer = pair.Leaf, pair.PrivateKey
		if issuer.NotAfter.Before(template.NotAfter) {
			template.NotAfter = issuer.NotAfter
		}
	}
	signed, err := x509.CreateCertificate(rand.Reader, template, issuer, key.Public(), signer)
	if err != nil {
		return p, err
	}
	p.Certificate = encode("CERTIFICATE", signed)
	return p, nil
}

// Check returns an error where the certificate and the key do not belong together.
func (p Pair) Check() error {
	_, err := tls.X509KeyPair([]byte(p.Certificate), []byte(p.Key))
	return err
}

func encode(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}

// Parse reads a certificate in PEM.
func Parse(text string) (*x509.Certificate, error) {
	block, _ := pem.Decode([]byte(text))
	if block == nil {
		return nil, errors.New("no certificate in PEM")
	}
	return x509.ParseCertificate(block.Bytes)
}

// renewalOf returns the time before its end from which a certificate is replaced: a third of its life, where that is short.
func renewalOf(c *x509.Certificate) time.Duration { return ValidityOf(c).Lead(RenewalThreshold()) }

// Succeeds reports whether a certificate in DER may take the place of another one that a broker shows: of an authority of
// weir's, of the same one, or of one that the cluster trusts, in PEM. Somebody may have given a listener a certificate of another.
func Succeeds(certificate, presented []byte, trusted string) bool {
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

// Serving returns an error where the certificate that a server showed is not one for a host, signed by an authority of roots. As
// for Java, the name may be in the subject alone. Without a host, it may be that of another.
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

// Serves says that a broker's certificate, signed by the authority with the certificate given,
// is still good for an address, and will be for a while.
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

// above returns the certificates after the first one, which lead to that of the authority.
func (p Pair) intermediates() *x509.CertPool {
	pool := x509.NewCertPool()
	_, rest := pem.Decode([]byte(p.Certificate))
	pool.AppendCertsFromPEM(rest)
	return pool
}

// Identifies says that a certificate, signed by the authority with the certificate given, is still
// that of a user, and will be for a while.
func (p Pair) Identifies(caCert, name string, now time.Time) bool {
	roots := x509.NewCertPool()
	cert, err := Parse(p.Certificate)
	if err != nil || cert.Subject.CommonName != name || !slices.Equal(cert.Subject.OrganizationalUnit, []string{users}) || !roots.AppendCertsFromPEM([]byte(caCert)) {
		return false
	}
	_, err = cert.Verify(x509.VerifyOptions{Roots: roots, Intermediates: p.intermediates(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}, CurrentTime: now.Add(renewalOf(cert))})
	return err == nil
}

// Mark is short, and another for each certificate.
func Mark(certificate string) string {
	sum := sha256.Sum256([]byte(certificate))
	const bytes = 4
	return hex.EncodeToString(sum[:bytes])
}
