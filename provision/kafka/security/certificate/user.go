package certificate

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"slices"
	"time"

	"weir/provision/message/hint"
)

// users is the organizational unit of user certificates.
const users = "users"

// MaxUserValidity is the longest validity period of a user certificate.
const MaxUserValidity = validity

// userTemplate returns the only form of certificate that a user gets. It cannot act as a broker certificate, because its
// subject has a different form and it is not valid for server authentication.
func userTemplate(name string, validFor time.Duration, now time.Time) *x509.Certificate {
	return &x509.Certificate{
		Subject: pkix.Name{CommonName: name, OrganizationalUnit: []string{users}}, NotBefore: now.Add(-clockSkew), NotAfter: now.Add(validFor),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
}

// IssueUser is [Pair.IssueUserFor] with the longest validity period.
func (p Pair) IssueUser(name string, now time.Time) (Pair, error) {
	return p.IssueUserFor(name, MaxUserValidity, now)
}

// IssueUserFor generates a key and issues a client certificate for a user of a secured cluster. The certificate does not
// outlast the CA, and a signing command chooses the validity period itself.
func (p Pair) IssueUserFor(name string, validFor time.Duration, now time.Time) (Pair, error) {
	issued, err := sign(userTemplate(name, validFor, now), &p)
	if err != nil {
		return Pair{}, err
	}
	return p.checkedUser(issued, name, now)
}

// SignUser is like [Pair.IssueUserFor], but certifies the key of a request from [ParseRequest]. The result has no key.
//
// Only the public key is taken from the request. A signing command must receive the request unchanged, because only the
// key's owner can sign another one, so in that case a request that asks for anything but the user's subject is refused.
func (p Pair) SignUser(request *x509.CertificateRequest, name string, validFor time.Duration, now time.Time) (Pair, error) {
	template := userTemplate(name, validFor, now)
	if p.Delegates() {
		if err := checkPlain(request, template.Subject); err != nil {
			return Pair{}, hint.Wrap(fmt.Errorf("%w, and kafka.tls.sign would receive it unchanged", err),
				"create another with `openssl req -new -config /dev/null -key key.pem -subj /OU=%s/CN=%s`", users, name)
		}
	}
	signed, err := p.certify(template, request)
	if err != nil {
		return Pair{}, err
	}
	return p.checkedUser(Pair{Certificate: signed}, name, now)
}

// checkedUser returns a user certificate that the CA has just issued, unless an external CA made it unusable or too powerful.
func (p Pair) checkedUser(issued Pair, name string, now time.Time) (Pair, error) {
	if !p.Kept() {
		return issued, nil
	}
	err := issued.CheckClient(p.Certificate, now)
	if leaf, _ := Parse(issued.Certificate); err == nil && leaf.IsCA {
		err = errors.New("is a CA certificate, which could sign others")
	}
	if err != nil {
		return Pair{}, p.unusable("user "+name, err)
	}
	return issued, nil
}

// Identifies reports whether the certificate is signed by the given CA, identifies the named user, and is not
// yet due for renewal.
func (p Pair) Identifies(caCert, name string, now time.Time) bool {
	roots := x509.NewCertPool()
	cert, err := Parse(p.Certificate)
	if err != nil || cert.Subject.CommonName != name || !slices.Equal(cert.Subject.OrganizationalUnit, []string{users}) || !roots.AppendCertsFromPEM([]byte(caCert)) {
		return false
	}
	_, err = cert.Verify(x509.VerifyOptions{Roots: roots, Intermediates: p.intermediates(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}, CurrentTime: now.Add(renewalOf(cert))})
	return err == nil
}
