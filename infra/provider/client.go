package provider

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"sync"

	p "github.com/pulumi/pulumi-go-provider"

	"weir/infra/provider/internal/adapter"
	"weir/provision/kafka/client/appclient"
	"weir/provision/kafka/client/clientconfig"
	"weir/provision/message/hint"
)

// clientManual is the section that describes the provider's configuration.
const clientManual = "docs/pulumi-cluster.md#topics-in-an-applications-stack"

// Config holds the credentials of a Kafka client, with which the provider manages each Topic that lists no brokers. No other
// resource needs them.
type Config struct {
	// The brokers' addresses as host:port, separated by commas. They replace those in clientConfig.
	BootstrapServers string `pulumi:"bootstrapServers,optional"`
	// The PEM-encoded CA certificates that verify the brokers. Defaults to the system's CAs.
	CACertificate string `pulumi:"caCertificate,optional"`
	// The SASL username.
	Username string `pulumi:"username,optional"`
	// The SASL password.
	Password string `pulumi:"password,optional" provider:"secret"`
	// The SASL mechanism: SCRAM-SHA-512 (the default), SCRAM-SHA-256 or PLAIN. A Cluster changes it with each password rotation.
	SASLMechanism string `pulumi:"saslMechanism,optional"`
	// The PEM-encoded certificate chain for mTLS.
	ClientCertificate string `pulumi:"clientCertificate,optional"`
	// The PEM-encoded private key for mTLS.
	ClientKey string `pulumi:"clientKey,optional" provider:"secret"`
	// The value of security.protocol. Defaults to SASL_SSL with a login, SSL with a certificate, and otherwise PLAINTEXT.
	SecurityProtocol string `pulumi:"securityProtocol,optional"`
	// The path of a Java or librdkafka client's properties file, instead of the other settings.
	ClientConfig string `pulumi:"clientConfig,optional"`
}

func (c Config) load() (clientconfig.Config, error) {
	switch {
	case c.ClientConfig+c.BootstrapServers == "":
		return clientconfig.Config{}, hint.Wrap(errors.New("the provider has no connection to a cluster"), "set its bootstrapServers or clientConfig (%s)", clientManual)
	case c == Config{ClientConfig: c.ClientConfig, BootstrapServers: c.BootstrapServers}:
		return clientconfig.Load(c.ClientConfig, c.BootstrapServers)
	case c.ClientConfig != "":
		return clientconfig.Config{}, errors.New("the provider's clientConfig can be combined only with bootstrapServers")
	case (c.Username == "") != (c.Password == ""), (c.ClientCertificate == "") != (c.ClientKey == ""):
		return clientconfig.Config{}, errors.New("the provider needs username and password together, and likewise clientCertificate and clientKey")
	}
	if c.Username != "" {
		c.SecurityProtocol, c.SASLMechanism = cmp.Or(c.SecurityProtocol, "SASL_SSL"), cmp.Or(c.SASLMechanism, "SCRAM-SHA-512")
	}
	settings := map[string]string{
		"bootstrap.servers": c.BootstrapServers, "security.protocol": cmp.Or(c.SecurityProtocol, "SSL"),
		"sasl.mechanism": c.SASLMechanism, "sasl.username": c.Username, "sasl.password": c.Password,
		"ssl.ca.pem": c.CACertificate, "ssl.certificate.pem": c.ClientCertificate, "ssl.key.pem": c.ClientKey,
	}
	maps.DeleteFunc(settings, func(_, value string) bool { return value == "" })
	return clientconfig.FromSettings(settings)
}

// withConfig accepts a [Config]. It implements no DiffConfig, so the engine updates a changed provider in place. It ignores
// other keys, because the default provider also receives the stack file's.
func withConfig(provider p.Provider, env *Env) p.Provider {
	provider.CheckConfig = func(_ context.Context, req p.CheckRequest) (p.CheckResponse, error) {
		for _, key := range adapter.SecretsOf[Config]() {
			if v, set := req.Inputs.GetOk(key); set {
				req.Inputs = req.Inputs.Set(key, v.WithSecret(true))
			}
		}
		return p.CheckResponse{Inputs: req.Inputs}, nil
	}
	provider.Configure = func(_ context.Context, req p.ConfigureRequest) error {
		env.client.mu.Lock()
		defer env.client.mu.Unlock()
		env.client.config = adapter.Decode[Config](req.Args)
		return nil
	}
	return provider
}

// configuredClient connects on first use. It keeps a failure too, so that wrong credentials cost one attempt for all topics.
type configuredClient struct {
	mu     sync.Mutex
	config Config
	client *appclient.Client
	err    error
}

func (c *configuredClient) get(ctx context.Context) (*appclient.Client, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.client != nil || c.err != nil {
		return c.client, c.err
	}
	loaded, err := c.config.load()
	if err != nil {
		return nil, err
	}
	for _, warning := range loaded.Warnings {
		p.GetLogger(ctx).Warning(warning)
	}
	c.client, c.err = appclient.Connect(ctx, loaded.Bootstrap, loaded.Identity)
	return c.client, c.err
}

func (c *configuredClient) close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.client == nil {
		return nil
	}
	return c.client.Close()
}
