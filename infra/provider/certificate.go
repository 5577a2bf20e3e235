package provider

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/provision/certificate"
	"weir/provision/hint"
	"weir/provision/kafka"
)

// KafkaTLS configures the TLS listeners and the CA that signs their certificates.
type KafkaTLS struct {
	// The port of the TLS listener for clients. Defaults to 9094.
	Port *int `pulumi:"port,optional"`
	// The port of the inter-broker listener, which ops also connects to. Defaults to 9091.
	BrokersPort *int `pulumi:"brokersPort,optional"`
	// The path of a local PEM file with your own CA's certificate chain. The signing certificate comes first,
	// together with its private key unless sign is set. If unset, weir generates a CA.
	Authority *string `pulumi:"authority,optional"`
	// A command that signs certificates. It reads a PEM-encoded certificate signing request and prints the
	// certificate.
	Sign *string `pulumi:"sign,optional"`
}

// KafkaSecurity configures authentication and authorization.
type KafkaSecurity struct {
	// The port for clients that authenticate with a username and password. Defaults to 9096.
	Port *int `pulumi:"port,optional"`
	// Accepts tokens from an identity provider on the SASL listeners.
	OAuth *KafkaOAuth `pulumi:"oauth,optional"`
	// Computed: whether a previously unauthenticated cluster still accepts anonymous clients while they migrate
	// to the secured listeners.
	Open *bool `pulumi:"open,optional"`
}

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

func (c Certificate) bundle() certificate.Bundle { return certificate.Bundle(c.Certificate) }

// tls returns the settings of the brokers' TLS listeners, or nil if TLS is disabled.
func (k *KafkaArgs) tls() *kafka.TLS {
	if k.TLS == nil {
		return nil
	}
	t := kafka.TLS{Port: value(k.TLS.Port), BrokersPort: value(k.TLS.BrokersPort)}
	if k.Authority == nil {
		return &t
	}
	t.Authority, t.Certificates = k.Authority.Certificate, map[string]string{}
	if !k.Authority.pair().Kept() {
		t.AuthorityKey = k.Authority.PrivateKey
	}
	for machine, c := range k.Certificates {
		t.Certificates[machine] = c.PrivateKey + c.Certificate
	}
	return &t
}

// trust returns the CA certificate and its chain, or nil if TLS is disabled.
func (k *KafkaArgs) trust() *string {
	if k.TLS == nil || k.Authority == nil {
		return nil
	}
	known := k.Authority.Certificate + value(k.Chain)
	return &known
}

// The inputs that certify computes.
const (
	authorityKey    = "authority"
	oldAuthorityKey = "oldAuthority"
	certificatesKey = "certificates"
)

// certified is implemented by components that need generated certificates or secrets.
type certified interface {
	// certify issues certificates that are missing or about to expire, and carries over the rest from the
	// previous inputs.
	certify(ctx context.Context, e *Env, before property.Map) error
}

// spec returns the brokers' security settings, or nil if the cluster is unauthenticated.
func (s *KafkaSecurity) spec() *kafka.Security {
	switch {
	case s == nil:
		return nil
	case value(s.Open):
		return &kafka.Security{Port: value(s.Port), Stage: kafka.Moved, OAuth: s.OAuth.spec()}
	}
	return &kafka.Security{Port: value(s.Port), OAuth: s.OAuth.spec()}
}

// keepOpen keeps the unauthenticated listeners of a previously unauthenticated cluster until its clients have
// migrated. The change stops short of closing those ports, so that the cluster's jobs can migrate afterwards.
func (s *KafkaSecurity) keepOpen(was *KafkaArgs) {
	if s == nil || len(was.Brokers) == 0 {
		return
	}
	s.Open = nil
	if was.Security == nil || value(was.Security.Open) {
		yes := true
		s.Open = &yes
	}
}

// certified returns the servers that need a certificate.
func (k *KafkaArgs) certified() servers {
	if k.Security == nil {
		return k.servers()
	}
	return k.all()
}

func (k *KafkaArgs) certify(ctx context.Context, e *Env, inputs property.Map) error {
	was, _ := decodePrevious[KafkaArgs](inputs)
	// Keep the CA even if TLS is disabled, because clients trust it and TLS may be enabled again.
	k.Authority, k.OldAuthority, k.Certificates = was.Authority, was.OldAuthority, nil
	k.Security.keepOpen(&was)
	if k.TLS == nil {
		return nil
	}
	now := time.Now()
	if err := k.chooseCA(ctx, e, &was, now); err != nil {
		return err
	}
	issuer, err := k.nodeIssuer(ctx, e, &was, now)
	if err != nil {
		return err
	}
	k.Certificates = map[string]Certificate{}
	for _, s := range k.certified() {
		c, err := k.certificateOf(ctx, e, s, issuer)
		if err != nil {
			return err
		}
		k.Certificates[s.Machine] = c
	}
	if e.Renew && len(k.ofOldCA()) > 0 {
		return errRenewWhileRotating
	}
	k.warnOfOldCA(ctx, now)
	return nil
}

// certificateOf returns the node's previous certificate if it can keep it, or a new one. Its machine may have been renamed.
func (k *KafkaArgs) certificateOf(ctx context.Context, e *Env, s *Server, issuer nodeIssuer) (Certificate, error) {
	bundle, was, now := k.Authority.bundle(), issuer.was, issuer.now
	previous := append([]Certificate{was.Certificates[s.Machine]}, slices.Collect(maps.Values(was.Certificates))...)
	if k.entersPhase(certificate.Reissued, was) {
		previous = nil
	}
	names := k.Spec().ExternalNames(s.Machine)
	// A broker refuses to reload a certificate that has lost a name, so names are dropped now, when it restarts anyway.
	dropped := slices.ContainsFunc(was.Spec().ExternalNames(s.Machine), func(name string) bool { return !slices.Contains(names, name) })
	for _, c := range previous {
		if len(issuer.rejecting(s, c)) > 0 {
			continue
		}
		missing := c.pair().MissingHosts(names)
		if bundle.AwaitsReissue(c.pair(), s.Address, now) {
			if len(missing) > 0 {
				return c, hint.Wrap(fmt.Errorf("cannot add %s to the certificate for %s during a CA rotation, because clients may not trust the new CA yet", missing[0], s.Machine),
					"revert kafka.externalListeners, finish the rotation (docs/clients.md#rotate-the-ca), then change it again")
			}
			if k.startsRotation(was) { // the node is about to restart, and an earlier version may have left an unloadable chain
				c.Certificate = c.pair().Complete("")
			}
			return c, nil
		}
		if !e.Renew && !dropped && len(missing) == 0 && c.pair().Serves(bundle.Signer(), s.Address, now) && (k.Security == nil || c.pair().CheckClient(bundle.Signer(), now) == nil) {
			return c, nil
		}
	}
	return issuer.issue(ctx, s, names)
}
