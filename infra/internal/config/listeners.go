package config

// ExternalListener is a listener for clients that reach the brokers through NAT, a load balancer or other DNS names.
type ExternalListener struct {
	// Name is the listener's name in Kafka's configuration, in uppercase. Required.
	Name string `yaml:"name"`
	// Port is the port that each broker binds to. Required.
	Port int `yaml:"port"`
	// Advertised is the address at which clients reach each broker, as HOST or HOST:PORT. The port defaults to
	// `port`. In it, `{machine}` is the machine's name, `{id}` is the broker ID, and `{19000+id}` is a
	// sum. Only a listener whose `machines` lists every broker can omit it. Required.
	Advertised string `yaml:"advertised"`
	// Machines maps machine names to addresses that replace `advertised` for their brokers.
	Machines map[string]string `yaml:"machines"`
	// Bootstrap is a HOST or HOST:PORT that leads to any broker, such as a load balancer's shared port. Its host
	// is added to every broker's certificate. Optional.
	Bootstrap string `yaml:"bootstrap"`
	// Authentication lists the methods that the listener accepts in a secured cluster: `scram`, `oauth` or both,
	// or only `mtls`. Defaults to `scram`, and also `oauth` if `security.oauth` is set.
	Authentication []string `yaml:"authentication"`
	// Protocol is the security protocol: `PLAINTEXT`, or `SSL` if `tls` is set. With custom `listeners`, it can
	// also be `SASL_PLAINTEXT` or `SASL_SSL`. Only a secured cluster can omit it, because it follows from
	// `authentication` there. Required.
	Protocol string `yaml:"protocol"`
	// Bind makes this listener accept connections on all interfaces: `0.0.0.0` or `::`. Defaults to the address
	// that the other listeners bind to.
	Bind string `yaml:"bind"`
}

// OAuth describes the OAuth 2.0 or OpenID Connect provider whose tokens the brokers accept.
type OAuth struct {
	// Issuer is the exact value of the `iss` claim of the provider's tokens. Required.
	Issuer string `yaml:"issuer"`
	// JWKSURL is the URL from which the brokers fetch the provider's signing keys. Required.
	JWKSURL string `yaml:"jwksUrl"`
	// Audience is a value that the `aud` claim of a token must contain. Required.
	Audience string `yaml:"audience" number:"text"`
	// PrincipalClaim is the claim whose value is the username. Defaults to `sub`.
	PrincipalClaim string `yaml:"principalClaim"`
	// CACertificate is the PEM text of the CA that signs the provider's HTTPS certificate. Defaults to the public
	// CAs that Java trusts.
	CACertificate string `yaml:"caCertificate"`
	// TokenURL is the provider's token endpoint, which `ops env --client` writes into the client's settings.
	// Optional.
	TokenURL string `yaml:"tokenUrl"`
	// Scope is the scope that clients request, which `ops env --client` also writes. Optional.
	Scope string `yaml:"scope"`
}
