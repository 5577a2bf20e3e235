package provider

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/provision/certificate"
	"weir/provision/kafka"
)

// KafkaTLS are the ports of the listeners with encryption, and who signs the certificates.
type KafkaTLS struct {
	// The port of clients with TLS; 9094 where not set.
	Port *int `pulumi:"port,optional"`
	// The port by which brokers reach each other, and ops reaches them; 9091 where not set.
	BrokersPort *int `pulumi:"brokersPort,optional"`
	// A file on this computer with the certificates of your own authority, in PEM: first the one that signs, with its
	// key unless sign is set. weir makes an authority where not set.
	Authority *string `pulumi:"authority,optional"`
	// A command that signs certificates: it reads a request in PEM, and prints the certificate.
	Sign *string `pulumi:"sign,optional"`
}

// KafkaSecurity has the settings of a closed cluster.
type KafkaSecurity struct {
	// The port of clients with a name and a password; 9096 where not set.
	Port *int `pulumi:"port,optional"`
	// Computed: the cluster was open, and still serves everybody, as its clients have to move first.
	Open *bool `pulumi:"open,optional"`
}

// Certificate is a certificate and its key, in PEM.
type Certificate struct {
	// The certificate, in PEM.
	Certificate string `pulumi:"certificate"`
	// Its private key, in PEM.
	PrivateKey string `pulumi:"privateKey" provider:"secret"`
}

func (c Certificate) pair() certificate.Pair {
	return certificate.Pair{Certificate: c.Certificate, Key: c.PrivateKey}
}

func (c Certificate) bundle() certificate.Bundle { return certificate.Bundle(c.Certificate) }

// tls returns the settings of the brokers' TLS listeners, or nil if there are none.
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

// trust returns the certificate of the authority.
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
	certificatesKey = "certificates"
)

// certified is a component whose servers prove who they are.
type certified interface {
	// certify makes the certificates that are missing or expire soon. It keeps the other
	// certificates of the previous inputs.
	certify(ctx context.Context, e *Env, before property.Map) error
}

// spec returns the security of the brokers, or nil if the cluster is open.
func (s *KafkaSecurity) spec() *kafka.Security {
	switch {
	case s == nil:
		return nil
	case value(s.Open):
		return &kafka.Security{Port: value(s.Port), Stage: kafka.Moved}
	}
	return &kafka.Security{Port: value(s.Port)}
}

// open keeps a cluster that was open so until its clients have moved: the change ends before the
// open ports are closed, and jobs of the cluster move after it.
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

// certified returns the servers that have a certificate.
func (k *KafkaArgs) certified() servers {
	if k.Security == nil {
		return k.servers()
	}
	return k.all()
}

func (k *KafkaArgs) certify(ctx context.Context, e *Env, inputs property.Map) error {
	was, _ := decodePrevious[KafkaArgs](inputs)
	// It stays where TLS is taken out: clients trust it, and TLS may come back.
	k.Authority, k.Certificates = was.Authority, nil
	k.Security.keepOpen(&was)
	if k.TLS == nil {
		return nil
	}
	now := time.Now()
	if err := k.chooseCA(ctx, e, &was, now); err != nil {
		return err
	}
	k.Certificates = map[string]Certificate{}
	for _, s := range k.certified() {
		c, err := k.certificateOf(ctx, e, s, &was, now)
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
func (k *KafkaArgs) certificateOf(ctx context.Context, e *Env, s *Server, was *KafkaArgs, now time.Time) (Certificate, error) {
	bundle := k.Authority.bundle()
	previous := append([]Certificate{was.Certificates[s.Machine]}, slices.Collect(maps.Values(was.Certificates))...)
	if k.entersPhase(certificate.Reissued, was) {
		previous = nil
	}
	for _, c := range previous {
		if bundle.AwaitsReissue(c.pair(), s.Address, now) {
			if k.startsRotation(was) { // the node is about to restart, and an earlier version may have left an unloadable chain
				c.Certificate = c.pair().Complete("")
			}
			return c, nil
		}
		if !e.Renew && c.pair().Serves(bundle.Signer(), s.Address, now) && (k.Security == nil || c.pair().CheckClient(bundle.Signer(), now) == nil) {
			return c, nil
		}
	}
	if _, known := was.Certificates[s.Machine]; bundle.Phase() == certificate.Trusted && !known {
		warn(ctx, fmt.Sprintf("%s gets a certificate of the new CA, so clients need the new bundle to reach it", s.Machine))
	}
	issued, err := k.Authority.pair().In(e.root()).IssueBroker(value(k.Chain), s.Address, k.Security != nil, now)
	return Certificate{issued.Certificate, issued.Key}, err
}

// root returns the project's directory; "" where there is none that ops has prepared.
func (e *Env) root() string {
	if e == nil || e.Runs == nil {
		return ""
	}
	return e.Runs.Root
}
