package provider

import (
	"context"
	"errors"
	"sync"
	"time"

	p "github.com/pulumi/pulumi-go-provider"

	"weir/infra/provider/internal/adapter"
	"weir/provision/kafka/client/appclient"
	"weir/provision/kafka/client/clientconfig"
	"weir/provision/message/hint"
	"weir/provision/remote"
)

// clientManual is the section that describes the provider's configuration.
const clientManual = "docs/application-stacks.md#connect"

// Config holds the credentials of a Kafka client, with which the provider manages each Topic and User that
// lists no brokers, and looks up topics. No other resource needs them.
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
	if c.ClientConfig+c.BootstrapServers == "" {
		return clientconfig.Config{}, hint.Wrap(errors.New("the provider has no connection to a cluster"), "set its bootstrapServers or clientConfig (%s)", clientManual)
	}
	return clientconfig.Provider(c).Load()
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

// configuredClient connects on first use, and again after a failure, because the update may have started the brokers since.
type configuredClient struct {
	mu     sync.Mutex
	config Config
	client *appclient.Client
	// err is the last failure, which is reused until retryAt.
	err     error
	retryAt time.Time
}

// unreachableError means that no broker has responded.
type unreachableError struct{ error }

func isUnreachable(err error) bool {
	return errors.As(err, new(unreachableError)) || appclient.Unreachable(err)
}

// get reuses a failure for as long as the attempt took, so that many topics share one timeout.
func (c *configuredClient) get(ctx context.Context) (*appclient.Client, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	start := time.Now()
	if c.client != nil || start.Before(c.retryAt) {
		return c.client, c.err
	}
	loaded, err := c.config.load()
	if err != nil {
		return nil, err
	}
	for _, warning := range loaded.Warnings {
		p.GetLogger(ctx).Warning(warning)
	}
	c.client, err = appclient.Connect(ctx, loaded.Bootstrap, loaded.Identity)
	c.err, c.retryAt = clientconfig.Provider(c.config).Explain(err), time.Now().Add(time.Since(start))
	if appclient.Unreachable(err) {
		c.err = unreachableError{c.err}
	}
	return c.client, c.err
}

// flags returns the flags with which ops connects in the same way. They contain no secret.
func (c *configuredClient) flags(stack string) (flags string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if servers := c.config.BootstrapServers; servers != "" {
		flags = " --bootstrap-server " + remote.Quote(servers)
	}
	if c.config.ClientConfig != "" {
		flags += " --client-config " + remote.Quote(c.config.ClientConfig)
	} else if c.config != (Config{BootstrapServers: c.config.BootstrapServers}) {
		flags += " --client-config <(pulumi config --json --show-secrets --stack " + remote.Quote(stack) + ")"
	}
	return flags
}

func (c *configuredClient) close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.client == nil {
		return nil
	}
	return c.client.Close()
}
