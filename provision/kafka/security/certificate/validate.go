package certificate

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"weir/provision/message/hint"
)

// signerSkew is how far in the future a new certificate may become valid: the signer has its own clock, and signs after the
// run has begun.
const signerSkew = 5 * time.Minute

// Requirements describes the certificates that a CA must be able to issue.
type Requirements struct {
	// Addresses are the nodes' host names and IP addresses.
	Addresses []string
	// Mutual is true if nodes authenticate to each other with their certificates.
	Mutual bool
}

// CheckCA returns the reason why certificates from a CA would be rejected by brokers or clients. The first certificate in
// the PEM text is the issuing CA; those above it are checked too. It needs no key and signs nothing.
func CheckCA(text string, needs Requirements, now time.Time) error {
	all, err := ParseAll(text)
	if err != nil {
		return err
	}
	if len(all) == 0 {
		return errors.New("no certificate found")
	}
	for below, ca := range Chain(all[0], all[1:]) {
		if err := checkIssuer(ca, below, needs, now); err != nil {
			return fmt.Errorf("the CA %q %w", ca.Subject, err)
		}
	}
	return nil
}

// checkIssuer checks one CA, which has the given number of CAs below it.
func checkIssuer(ca *x509.Certificate, below int, needs Requirements, now time.Time) error {
	if err := checkValidity(ca, now); err != nil {
		return err
	}
	switch {
	case ca.Version >= 3 && !ca.IsCA:
		return errors.New("cannot sign certificates: its basic constraints do not have CA:TRUE")
	case ca.KeyUsage != 0 && ca.KeyUsage&x509.KeyUsageCertSign == 0:
		return errors.New("cannot sign certificates: its key usage does not include keyCertSign")
	case ca.BasicConstraintsValid && ca.MaxPathLen >= 0 && below > ca.MaxPathLen:
		return fmt.Errorf("allows %d intermediate CAs below it (pathlen), but the chain has %d", ca.MaxPathLen, below)
	}
	if err := checkUsages(ca, true, needs.Mutual); err != nil {
		return err
	}
	for _, address := range needs.Addresses {
		if !permits(ca, address) {
			return fmt.Errorf("has name constraints that do not permit %s", address)
		}
	}
	return nil
}

func checkValidity(c *x509.Certificate, now time.Time) error {
	switch {
	case now.After(c.NotAfter):
		return fmt.Errorf("expired at %s", c.NotAfter.UTC().Format(time.RFC3339))
	case now.Add(signerSkew).Before(c.NotBefore):
		return fmt.Errorf("is not valid before %s", c.NotBefore.UTC().Format(time.RFC3339))
	}
	return nil
}

func checkUsages(c *x509.Certificate, server, client bool) error {
	switch {
	case server && !Allows(c, x509.ExtKeyUsageServerAuth):
		return errors.New("does not have the extended key usage serverAuth, which brokers need to accept connections")
	case client && !Allows(c, x509.ExtKeyUsageClientAuth):
		return errors.New("does not have the extended key usage clientAuth, which nodes, jobs and weir need to authenticate to a secured cluster")
	}
	return nil
}

// Allows reports whether the extended key usage of a certificate permits a use. A certificate without the extension permits all.
func Allows(c *x509.Certificate, usage x509.ExtKeyUsage) bool {
	return len(c.ExtKeyUsage)+len(c.UnknownExtKeyUsage) == 0 || slices.Contains(c.ExtKeyUsage, usage) || slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageAny)
}

// permits evaluates a CA's name constraints (RFC 5280, 4.2.1.10) for one address.
func permits(ca *x509.Certificate, address string) bool {
	host, _, _ := strings.Cut(strings.ToLower(address), "%")
	if ip := net.ParseIP(host); ip != nil {
		return within(ca.PermittedIPRanges, ca.ExcludedIPRanges, func(r *net.IPNet) bool { return r.Contains(ip) })
	}
	return within(ca.PermittedDNSDomains, ca.ExcludedDNSDomains, func(domain string) bool {
		domain = strings.ToLower(domain)
		return domain == "" || host == domain || strings.HasSuffix(host, "."+strings.TrimPrefix(domain, "."))
	})
}

func within[T any](permitted, excluded []T, matches func(T) bool) bool {
	return (len(permitted) == 0 || slices.ContainsFunc(permitted, matches)) && !slices.ContainsFunc(excluded, matches)
}

// IssueBroker issues the certificate of a node, appends its intermediate CAs, and returns an error unless the result works for
// the address and for any further ones. chain has the CAs above p, in PEM. With mutual, the certificate must also work as a client certificate.
func (p Pair) IssueBroker(chain, address string, mutual bool, now time.Time, more ...string) (Pair, error) {
	issued, err := p.Issue(address, now, more...)
	if err != nil {
		return Pair{}, err
	}
	issued.Certificate = issued.Complete(p.Certificate + chain)
	for _, host := range append([]string{address}, more...) {
		if err := issued.checkLeaf(p.First(), host, mutual, now); err != nil {
			return Pair{}, p.unusable(address, err)
		}
	}
	return issued, nil
}

// CheckClient returns the reason why servers that trust the CAs in the PEM text would reject the pair as a client certificate.
func (p Pair) CheckClient(cas string, now time.Time) error { return p.checkLeaf(cas, "", true, now) }

// unusable reports a certificate that the CA has just issued.
func (p Pair) unusable(name string, cause error) error {
	if p.Delegates() {
		return hint.Wrap(fmt.Errorf("kafka.tls.sign: the certificate for %s %w", name, cause),
			"correct the signing command or its certificate profile (docs/clients.md)")
	}
	return fmt.Errorf("the new certificate for %s %w", name, cause)
}

// checkLeaf checks the pair as the server certificate of an address, unless that is empty, and as a client certificate if
// client is set. The specific checks come first because Verify reports most of them as an unknown CA or an incompatible usage.
func (p Pair) checkLeaf(cas, address string, client bool, now time.Time) error {
	leaf, err := Parse(p.Certificate)
	if err != nil {
		return fmt.Errorf("is invalid: %w", err)
	}
	if err := checkValidity(leaf, now); err != nil {
		return err
	}
	if err := checkUsages(leaf, address != "", client); err != nil {
		return err
	}
	if leaf.KeyUsage != 0 && leaf.KeyUsage&x509.KeyUsageDigitalSignature == 0 {
		return errors.New("does not have the key usage digitalSignature")
	}
	if host, _, _ := strings.Cut(address, "%"); address != "" && leaf.VerifyHostname(host) != nil {
		return fmt.Errorf("does not have the subject alternative name %s, which was in the request", host)
	}
	options := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: p.intermediates(), CurrentTime: now}
	options.Roots.AppendCertsFromPEM([]byte(cas))
	if leaf.NotBefore.After(now) {
		options.CurrentTime = leaf.NotBefore
	}
	if client {
		options.KeyUsages = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	}
	_, err = leaf.Verify(options)
	switch _, unknown := errors.AsType[x509.UnknownAuthorityError](err); {
	case err == nil:
		return nil
	case SignedWithSHA1(leaf):
		return errors.New("is signed with SHA-1 instead of SHA-256 or better")
	case unknown:
		return fmt.Errorf("is issued by %q, which does not chain to the issuing CA of kafka.tls.authority", leaf.Issuer)
	}
	return fmt.Errorf("is invalid: %w", err)
}

// SignedWithSHA1 reports whether a certificate has a signature that Java still accepts from a private CA, but Go does not.
func SignedWithSHA1(c *x509.Certificate) bool {
	return slices.Contains([]x509.SignatureAlgorithm{x509.SHA1WithRSA, x509.ECDSAWithSHA1, x509.DSAWithSHA1}, c.SignatureAlgorithm)
}
