package provider

import (
	"weir/provision/kafka/security/certificate"
)

// Certificate is a PEM-encoded certificate and its private key.
type Certificate struct {
	// The PEM-encoded certificate.
	Certificate string `pulumi:"certificate"`
	// The PEM-encoded private key.
	PrivateKey string `pulumi:"privateKey" provider:"secret"`
}

func (c Certificate) pair() certificate.Pair {
	return certificate.Pair{Certificate: c.Certificate, Key: c.PrivateKey}
}

func certificateOf(p certificate.Pair) Certificate { return Certificate{p.Certificate, p.Key} }

func certificatesOf(pairs map[string]certificate.Pair) map[string]Certificate {
	all := map[string]Certificate{}
	for machine, pair := range pairs {
		all[machine] = certificateOf(pair)
	}
	return all
}

func (c Certificate) bundle() certificate.Bundle { return certificate.Bundle(c.Certificate) }

// The inputs that Check computes.
const (
	authorityKey    = "authority"
	oldAuthorityKey = "oldAuthority"
	certificatesKey = "certificates"
)
