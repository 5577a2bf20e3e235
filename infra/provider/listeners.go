package provider

import (
	"weir/infra/stack/carry"
	"weir/provision/kafka"
)

// KafkaExternalListener is a listener for clients that reach the brokers through NAT, a load balancer or other
// DNS names.
type KafkaExternalListener struct {
	// The listener's name in Kafka's configuration, in uppercase.
	Name string `pulumi:"name"`
	// The port that each broker binds to.
	Port int `pulumi:"port"`
	// Each broker's address for clients, as HOST or HOST:PORT, with the placeholders {machine}, {id} and
	// {19000+id}.
	Advertised *string `pulumi:"advertised,optional"`
	// Addresses that replace advertised, keyed by machine name.
	Machines map[string]string `pulumi:"machines,optional"`
	// A HOST or HOST:PORT that leads to any broker.
	Bootstrap *string `pulumi:"bootstrap,optional"`
	// The methods that a secured cluster accepts: scram, oauth or both, or only mtls. Defaults to scram, and also
	// oauth if that is configured.
	Authentication []string `pulumi:"authentication,optional"`
	// The security protocol. It is required unless the cluster is secured.
	Protocol *string `pulumi:"protocol,optional"`
	// The bind address: 0.0.0.0 or :: to listen on all interfaces. Defaults to the brokers' bind address.
	Bind *string `pulumi:"bind,optional"`
}

// KafkaOAuth describes the identity provider whose tokens the brokers accept. The principal of a token is
// User:oauth: followed by its principal claim.
type KafkaOAuth struct {
	// The exact value of the iss claim.
	Issuer string `pulumi:"issuer"`
	// The URL of the provider's signing keys.
	JWKSURL string `pulumi:"jwksUrl"`
	// A value that the aud claim must contain.
	Audience string `pulumi:"audience"`
	// The claim whose value is the username. Defaults to sub.
	PrincipalClaim *string `pulumi:"principalClaim,optional"`
	// The PEM text of the CA that signs the provider's HTTPS certificate. Defaults to the CAs that Java trusts.
	CACertificate *string `pulumi:"caCertificate,optional"`
	// The provider's token endpoint, for clients.
	TokenURL *string `pulumi:"tokenUrl,optional"`
	// The scope that clients request.
	Scope *string `pulumi:"scope,optional"`
	// The claim that must contain the audience. Defaults to aud.
	AudienceClaim *string `pulumi:"audienceClaim,optional"`
	// Whether clients send the audience as a parameter of their token requests.
	RequestAudience *bool `pulumi:"requestAudience,optional"`
}

func (o *KafkaOAuth) spec() *kafka.OAuth {
	if o == nil {
		return nil
	}
	var spec kafka.OAuth
	carry.Copy(&spec, o)
	return &spec
}
