package provider

import (
	"context"
	"time"

	"github.com/pulumi/pulumi-go-provider/infer"

	"weir/infra/provider/internal/recorder"
	"weir/provision/kafka"
	"weir/provision/kafka/security/certificate"
	"weir/provision/kafka/security/pki"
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

// certificates returns the computed inputs that Check has set.
func (k *KafkaArgs) certificates() pki.Certificates {
	c := pki.Certificates{CA: convert(k.Authority, Certificate.pair), OldCA: convert(k.OldAuthority, Certificate.pair), Chain: value(k.Chain), Nodes: map[string]certificate.Pair{}}
	for machine, issued := range k.Certificates {
		c.Nodes[machine] = issued.pair()
	}
	return c
}

func (k *KafkaArgs) pki() pki.Cluster {
	c := pki.Cluster{Declaration: k.declaration(), Certificates: k.certificates()}
	if tls := value(k.TLS); tls.Authority != nil {
		c.External = &pki.ExternalCA{File: *tls.Authority, Sign: value(tls.Sign)}
	}
	return c
}

func (e *Env) certifyKafka(ctx context.Context, k, was *KafkaArgs) error {
	k.Security.keepOpen(was)
	if k.Security != nil && was.Security == nil && was.TLS != nil {
		if closed, err := was.change(ctx, e).PortsAreClosed(ctx); err != nil {
			return err
		} else if closed {
			k.Security.Open = nil
		}
	}
	c, err := pki.Certify(ctx, pki.Change{
		Now: k.pki(), Was: was.pki(), Unreachable: was.UnreachableMachines(), Phase: e.CAPhase, Renew: e.Renew, Root: e.root(), Time: time.Now(),
		Fleet: e.Fleet, Warn: func(text string) { recorder.Warn(ctx, text) },
	})
	k.Authority, k.OldAuthority, k.Certificates = convert(c.CA, certificateOf), convert(c.OldCA, certificateOf), nil
	if err != nil || k.TLS == nil {
		return err
	}
	if k.Chain = nil; c.Chain != "" || k.TLS.Authority != nil {
		k.Chain = &c.Chain
	}
	k.Certificates = certificatesOf(c.Nodes)
	return nil
}

func (k *KafkaArgs) caStore(e *Env) pki.Store { return pki.Store{Root: e.root(), Cluster: k.Cluster} }

// Read refreshes the brokers. An earlier version of weir did not store oldAuthority, so if it left step 1 of a rotation
// unfinished, the old CA is taken from the arguments before that step.
func (k *Kafka) Read(ctx context.Context, req infer.ReadRequest[KafkaArgs, KafkaState]) (infer.ReadResponse[KafkaArgs, KafkaState], error) {
	known, _ := k.AppliedArgs(&req.State) // Resource.Read reports the error
	for _, was := range known[1:] {
		if req.State.Authority != nil && req.State.OldAuthority == nil {
			req.State.OldAuthority = convert(req.State.certificates().OldCAAfter(was.certificates()), certificateOf)
		}
	}
	return k.Resource.Read(ctx, req)
}

// Delete removes the brokers. Their CA is kept if their data is kept.
func (k *Kafka) Delete(ctx context.Context, req infer.DeleteRequest[KafkaState]) (infer.DeleteResponse, error) {
	res, err := k.Resource.Delete(ctx, req)
	if a := &req.State.KafkaArgs; err == nil && a.Authority != nil {
		err = a.caStore(k.env).Release(a.Authority.pair(), k.Env().DeletesData(a))
	}
	return res, err
}
