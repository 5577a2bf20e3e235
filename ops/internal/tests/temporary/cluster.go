package temporary

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"weir/infra/stack"
	"weir/ops/internal/drive"
	"weir/ops/internal/stacks/client"
	"weir/ops/internal/subnet"
	"weir/ops/internal/tests/keeper"
	"weir/provision/inventory"
	"weir/provision/remote/timeout"
)

// cluster is a running test cluster.
type cluster struct {
	keeper.Cluster
	slot      slot
	inventory inventory.Cluster
}

// start leaves nothing behind if it fails.
func start(ctx context.Context, o keeper.Options, routes func() (subnet.Routing, error)) (c cluster, err error) {
	d, err := declare(o)
	if err != nil {
		return c, err
	}
	if c.slot, err = reserve(ctx, routes, d.brokers, o.Say); err != nil {
		return c, err
	}
	c.Name, c.Dir, c.User, c.Sources = c.slot.name, c.slot.dir, d.user, d.sources
	if err := c.create(ctx, d, o); err != nil {
		return c, errors.Join(err, c.slot.remove())
	}
	return c, nil
}

func (c *cluster) create(ctx context.Context, d declaration, o keeper.Options) error {
	text, err := d.file(c.slot)
	if err != nil {
		return err
	}
	p := drive.Project{Root: c.Dir}
	if _, err := p.Create(); err != nil {
		return err
	}
	if err := os.WriteFile(p.StackFile(c.Name), text, 0o600); err != nil {
		return err
	}
	s, err := drive.New(p, c.Name, stack.ProgramIn(c.Dir), o.Say)
	if err != nil {
		return err
	}
	s = s.With(func(run *drive.Options) {
		run.TimeoutFactor, run.SkipTrials = timeout.Factor(ctx), len(o.Config) == 0 // a trial explains a rejected setting best
	})
	if _, err := s.Up(ctx, nil); err != nil {
		return err
	}
	if c.inventory, err = s.Cluster(ctx); err != nil {
		return err
	}
	for _, m := range c.inventory.Machines {
		c.Machines = append(c.Machines, m.Name)
	}
	logins, err := s.Logins(ctx)
	if err != nil {
		return err
	}
	return c.writeClientFiles(logins)
}

// bootstrap returns the addresses of the listener for the tests.
func bootstrap(c inventory.Cluster) []string {
	switch published := c.PublishedListener(); {
	case published != nil:
		return c.BootstrapExternal(*published)
	case c.Kafka.Closed():
		return c.BootstrapPasswords()
	case c.Kafka.TLS != nil:
		return c.BootstrapTLS()
	}
	return c.Bootstrap()
}

// writeClientFiles also fills in the connection details.
func (c *cluster) writeClientFiles(logins map[string]stack.Login) error {
	addresses, tls := bootstrap(c.inventory), c.inventory.Kafka.TLS
	c.Bootstrap, c.Properties, c.Passwords = strings.Join(addresses, ","), filepath.Join(c.Dir, "client.properties"), map[string]string{}
	properties := "bootstrap.servers=" + c.Bootstrap + "\n"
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
