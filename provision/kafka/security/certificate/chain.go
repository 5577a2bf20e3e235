package certificate

import (
	"bytes"
	"crypto/x509"
	"slices"
)

// Chain returns the leaf followed by its issuer, that one's issuer and so on, as far as they are among the candidates. Of
// several certificates for the same issuer it takes the one that expires last.
func Chain(leaf *x509.Certificate, candidates []*x509.Certificate) []*x509.Certificate {
	chain := []*x509.Certificate{leaf}
	for last := leaf; !issuedBy(last, last); {
		var issuer *x509.Certificate
		for _, c := range candidates {
			if issuedBy(last, c) && !slices.ContainsFunc(chain, c.Equal) && (issuer == nil || c.NotAfter.After(issuer.NotAfter)) {
				issuer = c
			}
		}
		if issuer == nil {
			break
		}
		chain, last = append(chain, issuer), issuer
	}
	return chain
}

// issuedBy compares names and the signature only, so that a CA that must not sign is still found and can be reported.
func issuedBy(c, issuer *x509.Certificate) bool {
	return namesIssuer(c, issuer) && issuer.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature) == nil
}

func namesIssuer(c, issuer *x509.Certificate) bool {
	return bytes.Equal(c.RawIssuer, issuer.RawSubject)
}

// Complete returns the pair's certificate followed by its intermediate CAs, which it takes from the pair's own chain and from
// candidates. It omits the root and all unrelated certificates: Java does not load a key store whose chain has one of those.
func (p Pair) Complete(candidates string) string {
	all, err := ParseAll(p.Certificate + candidates)
	if err != nil || p.Certificate == "" || len(all) == 0 {
		return p.Certificate
	}
	chain := Chain(all[0], all[1:])
	if last := len(chain) - 1; last > 0 && issuedBy(chain[last], chain[last]) {
		chain = chain[:last]
	}
	return encodeAll(chain)
}

// loadable reports whether Java accepts the chain in a key store: each certificate is followed by its issuer, and none is
// repeated (PKCS12KeyStore.validateChain).
func loadable(chain []*x509.Certificate) bool {
	for i := 1; i < len(chain); i++ {
		if !namesIssuer(chain[i-1], chain[i]) || slices.ContainsFunc(chain[:i], chain[i].Equal) {
			return false
		}
	}
	return true
}
