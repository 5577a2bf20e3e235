package certificate

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"slices"
	"strings"
	"time"
)

// Bundle is the PEM list of the CAs that a cluster trusts. The first one signs new certificates. Any others are being
// rotated out.
//
// The bundle also records the phase of that rotation, so the phase reaches the jobs with it, and can be read back from
// the machines when the stack's state is lost. Key stores and trust stores are named after the bundle's [Mark], so
// every phase is a rolling restart. A reload would not do: Kafka's Raft client keeps the stores that its process
// started with (KAFKA-20025).
type Bundle string

// Phase is a step of a CA rotation.
type Phase string

// The phases of a CA rotation, in order.
const (
	// Trusted means that nodes and jobs trust the new CA too, and keep their certificates.
	Trusted Phase = "trusted"
	// Reissued means that nodes and jobs have certificates of the new CA, and still trust the old one.
	Reissued Phase = "reissued"
	// Dropped means that only one CA is trusted. It is also the phase of a cluster that never rotated its CA.
	Dropped Phase = "dropped"
)

// PhaseVariable names the environment variable that takes the place of the flags of ops certificate when the Pulumi CLI runs
// the provider. Its value is a Phase.
const PhaseVariable = "WEIR_CA_ROTATION"

// reissuedComment ends a bundle in the phase Reissued. PEM parsers ignore text between blocks (RFC 7468, section 2).
const reissuedComment = "# CA rotation: certificates were reissued by the first CA\n"

// CAs returns the certificates of the bundle, each in PEM.
func (b Bundle) CAs() (all []string) {
	for block, rest := pem.Decode([]byte(b)); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			all = append(all, encode(block.Type, block.Bytes))
		}
	}
	return all
}

// Bundle returns the certificates of a CA as a bundle.
func (p Pair) Bundle() Bundle { return Bundle(p.Certificate) }

// Signer returns the CA that signs new certificates, or "" if the bundle is empty.
func (b Bundle) Signer() string { return Pair{Certificate: string(b)}.First() }

// Contains reports whether the bundle trusts a CA.
func (b Bundle) Contains(ca string) bool { return slices.Contains(b.CAs(), ca) }

// Phase returns the phase that the bundle records.
func (b Bundle) Phase() Phase {
	switch {
	case len(b.CAs()) < 2:
		return Dropped
	case strings.HasSuffix(string(b), reissuedComment):
		return Reissued
	}
	return Trusted
}

// Issuers returns the CAs that may have signed the certificates of nodes and jobs in the bundle's phase.
func (b Bundle) Issuers() Bundle {
	if b.Phase() == Reissued {
		return Bundle(b.Signer())
	}
	return b
}

// RotateTo starts a rotation to another CA. All CAs of the bundle stay trusted.
func (b Bundle) RotateTo(ca string) Bundle {
	old := slices.DeleteFunc(b.CAs(), func(c string) bool { return c == ca })
	return Bundle(ca + strings.Join(old, ""))
}

// ErrNotReissued is returned for an attempt to drop a CA whose certificates may still be in use.
var ErrNotReissued = errors.New("cannot drop the old CA: the certificates of nodes and jobs have not been reissued")

// Advance returns the bundle in a later phase. A bundle that has already reached that phase is returned unchanged.
func (b Bundle) Advance(to Phase) (Bundle, error) {
	switch from := b.Phase(); {
	case from == Trusted && to == Reissued:
		return b + reissuedComment, nil
	case from == Trusted && to == Dropped:
		return b, ErrNotReissued
	case from == Reissued && to == Dropped:
		return Bundle(b.Signer()), nil
	}
	return b, nil
}

// AwaitsReissue reports whether a node's certificate is valid for its address and comes from a CA that is being rotated
// out. Such a certificate is kept even if it is due for renewal, because clients may not trust the new CA yet.
func (b Bundle) AwaitsReissue(node Pair, address string, now time.Time) bool {
	leaf, err := Parse(node.Certificate)
	if err != nil || b.Phase() != Trusted || b.Signed(leaf) {
		return false
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(strings.Join(b.CAs()[1:], "")))
	_, err = leaf.Verify(x509.VerifyOptions{Roots: roots, Intermediates: node.intermediates(), DNSName: address, CurrentTime: now})
	return err == nil
}

// Accepts reports whether a node's certificate chains to a CA of the bundle and has not expired.
func (b Bundle) Accepts(node Pair, now time.Time) bool {
	leaf, err := Parse(node.Certificate)
	if err != nil {
		return false
	}
	options := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: node.intermediates(), CurrentTime: now}
	options.Roots.AppendCertsFromPEM([]byte(b))
	if leaf.NotBefore.After(now) { // a signing command issued it a moment ago
		options.CurrentTime = leaf.NotBefore
	}
	_, err = leaf.Verify(options)
	return err == nil
}

// Signed reports whether the bundle's first CA signed a certificate.
func (b Bundle) Signed(leaf *x509.Certificate) bool {
	signer, err := Parse(b.Signer())
	return err == nil && issuedBy(leaf, signer)
}

// CanFollow reports whether nodes that run with this bundle and nodes that still run with an earlier one accept each
// other's certificates, as a rolling restart requires.
func (b Bundle) CanFollow(earlier Bundle) bool {
	inUse := earlier.Issuers().CAs()
	if len(inUse) == 0 || slices.ContainsFunc(inUse, func(ca string) bool { return !b.Contains(ca) }) {
		return false
	}
	return b.Phase() == Trusted || earlier.Contains(b.Signer())
}

// Neighbors returns the bundles that can be derived from this one, and that nodes may be running with when it is
// rolled out.
func (b Bundle) Neighbors() (all []Bundle) {
	cas := b.CAs()
	switch b.Phase() {
	case Trusted:
		for i := 1; i < len(cas); i++ {
			earlier := Bundle(strings.Join(cas[i:], ""))
			all = append(all, earlier, earlier+reissuedComment)
		}
	case Reissued: // the second one is found if the state was lost while the old CA was being dropped
		all = []Bundle{Bundle(strings.Join(cas, "")), Bundle(b.Signer())}
	}
	return all
}

// AppliedIn reports whether a clients' ca.pem, which is a bundle followed by the issuers of its CAs, was made from
// this bundle.
func (b Bundle) AppliedIn(clients string) bool {
	return strings.HasPrefix(clients, string(b)) && strings.Contains(clients, reissuedComment) == (b.Phase() == Reissued)
}

// Ancestors returns the certificates of a PEM list that lead from any CA of the bundle to its root, in the list's order.
func (b Bundle) Ancestors(list string) []string {
	cas, _ := ParseAll(string(b)) // what cannot be parsed leads nowhere
	candidates, _ := ParseAll(list)
	var above string
	for _, ca := range cas {
		above += encodeAll(Chain(ca, candidates)[1:])
	}
	return slices.DeleteFunc(Bundle(list).CAs(), func(c string) bool { return !strings.Contains(above, c) })
}
