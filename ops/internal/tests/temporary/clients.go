package temporary

import (
	"context"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"weir/infra/stack/component/users"
	"weir/ops/internal/stacks/client"
	"weir/provision/inventory"
	"weir/provision/remote/timeout"
)

// bootstrap returns the addresses of the listener for the tests.
func bootstrap(c inventory.Cluster) []string {
	if published := c.PublishedListener(); published != nil {
		return c.BootstrapExternal(*published)
	}
	return networkBootstrap(c)
}

// networkBootstrap returns the addresses for clients on the cluster's network.
func networkBootstrap(c inventory.Cluster) []string {
	switch {
	case c.Kafka.Closed():
		return c.BootstrapPasswords()
	case c.Kafka.TLS != nil:
		return c.BootstrapTLS()
	}
	return c.Bootstrap()
}

// writeClientFiles also fills in the connection details.
func (c *cluster) writeClientFiles(logins map[string]users.Login) error {
	addresses, tls := bootstrap(c.inventory), c.inventory.Kafka.TLS
	c.Bootstrap, c.Properties, c.Passwords = strings.Join(addresses, ","), filepath.Join(c.Dir, "client.properties"), map[string]string{}
	properties := "bootstrap.servers=" + c.Bootstrap + "\nisolation.level=read_committed\n"
	if tls != nil {
		c.Authority = filepath.Join(c.Dir, "ca.pem")
		properties += "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location=" + c.Authority + "\n"
		if err := os.WriteFile(c.Authority, []byte(tls.Authority), 0o600); err != nil {
			return err
		}
	}
	if c.User == "" {
		return os.WriteFile(c.Properties, []byte(properties), 0o600)
	}
	for user, l := range logins {
		files := client.Client{
			User: user, Password: l.Password, Mechanism: l.Mechanism, Reads: true,
			Bootstrap: addresses, Authority: tls.Authority, Dir: filepath.Join(c.ClientsDir(), user),
		}
		if _, err := files.Write(); err != nil {
			return err
		}
		c.Passwords[user] = l.Password
	}
	c.Password, c.Mechanism = logins[c.User].Password, logins[c.User].Mechanism
	return os.Link(filepath.Join(c.ClientsDir(), c.User, "client.properties"), c.Properties)
}

// allowMounts lets any user of a container read the client files. The cluster's directory keeps out the host's other users.
func (c *cluster) allowMounts() error {
	paths := []string{c.Properties}
	if c.Authority != "" {
		paths = append(paths, c.Authority)
	}
	if c.User != "" {
		paths = append(paths, c.ClientsDir())
	}
	for _, path := range paths {
		if err := filepath.WalkDir(path, makeReadable); err != nil {
			return err
		}
	}
	return nil
}

func makeReadable(path string, entry fs.DirEntry, err error) error {
	switch {
	case err != nil:
		return err
	case entry.IsDir():
		return os.Chmod(path, 0o755)
	}
	return os.Chmod(path, 0o644)
}

// variables returns the value of keeper.Cluster.Variables.
func (c *cluster) variables(goFlags, fixtures string) []string {
	all := []string{
		"KAFKA_DOCKER_NETWORK=" + c.slot.lease.Network, "KAFKA_DOCKER_BOOTSTRAP_SERVERS=" + strings.Join(networkBootstrap(c.inventory), ","),
		"GOFLAGS=" + goFlags,
	}
	if tls := c.inventory.Kafka.TLS; tls != nil {
		all = append(all, "KAFKA_CA_PEM="+tls.Authority)
	}
	if fixtures != "" {
		all = append(all, "KAFKA_FIXTURES_USER="+fixtures, "KAFKA_FIXTURES_PASSWORD="+c.Passwords[fixtures])
	}
	return all
}

// uncachedGoFlags disables the cache of go test, which cannot tell two clusters at the same address apart.
func uncachedGoFlags(ctx context.Context) string {
	flags := []byte(os.Getenv("GOFLAGS"))
	if len(flags) == 0 { // the variable would hide a value from go env -w
		ctx, cancel := timeout.Limit(ctx, actionTimeout)
		defer cancel()
		cmd := exec.CommandContext(ctx, "go", "env", "GOFLAGS")
		cmd.Dir, cmd.Env = "/", append(os.Environ(), "GOTOOLCHAIN=local")
		flags, _ = cmd.Output() // Go may not be installed
	}
	return strings.TrimSpace("-count=1 " + string(flags))
}
