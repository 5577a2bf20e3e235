// Package testcluster runs a temporary Kafka cluster in local containers for the duration of a test.
//
// It requires Linux, a Docker engine and weir's binaries, which may be built in a checkout, installed, or in a
// directory on PATH. The first cluster on a host takes several minutes to start, because the machine image has
// to be built.
package testcluster

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"time"

	"weir/infra/stack"
	"weir/ops/internal/drive"
	"weir/provision/inventory"
)

// removeTimeout bounds removing a cluster. Removal continues even if the test's context is canceled.
const removeTimeout = 2 * time.Minute

// Cluster is a running cluster.
type Cluster struct {
	// Name is the name of the cluster's stack, and Dir is its project directory. Run `ops --stack NAME` in that
	// directory to operate on the cluster.
	Name, Dir string
	// Bootstrap is a comma-separated list of the brokers' host:port addresses.
	Bootstrap string
	// Properties is the path of a properties file for Java clients and Kafka's tools.
	Properties string
	// Authority is the path of the CA certificate file, if the brokers use TLS.
	Authority string
	// User, Password and Mechanism are the SASL credentials, if authentication is enabled.
	User, Password, Mechanism string
	// Machines lists the machine names, for use with Fault.
	Machines []string

	subnet  netip.Prefix
	release func()
}

// Start starts a cluster and returns once it is ready for clients. The caller must call Close, because the
// containers outlive the process. If the process is killed, a later Start removes them.
func Start(ctx context.Context, o Options) (*Cluster, error) {
	if o.Say == nil {
		o.Say = func(string) {}
	}
	if err := o.complete(); err != nil {
		return nil, err
	}
	c, err := reserve()
	if err != nil {
		return nil, err
	}
	if err := c.start(ctx, o); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

func (c *Cluster) start(ctx context.Context, o Options) error {
	text := o.file(c.subnet)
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
	if _, err := s.Up(ctx, nil); ctx.Err() != nil {
		return errors.New("interrupted during startup; removing the test cluster")
	} else if err != nil {
		return err
	}
	cluster, err := s.Cluster(ctx)
	if err != nil {
		return err
	}
	for _, m := range cluster.Machines {
		c.Machines = append(c.Machines, m.Name)
	}
	logins, err := s.Logins(ctx)
	if err != nil {
		return err
	}
	return c.writeClientConfig(o, cluster, logins[o.User])
}

// writeClientConfig fills in the connection details and writes the client files.
func (c *Cluster) writeClientConfig(o Options, inv inventory.Cluster, login stack.Login) error {
	addresses, more := inv.Bootstrap(), ""
	if o.TLS || o.User != "" {
		c.Authority = filepath.Join(c.Dir, "ca.pem")
		if err := os.WriteFile(c.Authority, []byte(inv.Kafka.TLS.Authority), 0o600); err != nil {
			return err
		}
		addresses, more = inv.BootstrapTLS(), "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location="+c.Authority+"\n"
	}
	if o.User != "" {
		c.User, c.Password, c.Mechanism, addresses = o.User, login.Password, login.Mechanism, inv.BootstrapPasswords()
		more = strings.Replace(more, "=SSL\n", "=SASL_SSL\n", 1) + fmt.Sprintf(
			"sasl.mechanism=%s\nsasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=%q password=%q;\n", c.Mechanism, c.User, c.Password)
	}
	c.Bootstrap = strings.Join(addresses, ",")
	return os.WriteFile(c.Properties, fmt.Appendf(nil, "bootstrap.servers=%s\n%s", c.Bootstrap, more), 0o600)
}

// Environment returns the environment variables that point a command at the cluster: KAFKA_BOOTSTRAP_SERVERS,
// KAFKA_CLIENT_PROPERTIES, any TLS and SASL settings, and the variables that make it the default stack for ops.
func (c *Cluster) Environment() []string {
	all := []string{
		"KAFKA_BOOTSTRAP_SERVERS=" + c.Bootstrap, "KAFKA_CLIENT_PROPERTIES=" + c.Properties,
		"WEIR_ROOT=" + c.Dir, "PULUMI_STACK=" + c.Name,
	}
	if c.Authority != "" {
		all = append(all, "KAFKA_CA_FILE="+c.Authority)
	}
	if c.User != "" {
		all = append(all, "KAFKA_USER="+c.User, "KAFKA_PASSWORD="+c.Password, "KAFKA_SASL_MECHANISM="+c.Mechanism)
	}
	return all
}

// Fault injects a fault into a machine or heals it; see [stack.Faults].
func (c *Cluster) Fault(ctx context.Context, fault, machine string) error {
	return stack.Fault(ctx, c.Name, machine, fault)
}

// Close removes the cluster and all of its data.
func (c *Cluster) Close() error {
	defer c.release()
	return remove(c.Name, c.Dir)
}

// remove removes a stack's containers and project directory. It does not touch containers of the same name that
// belong to another user.
func remove(name, dir string) error {
	ctx, cancel := context.WithTimeout(context.Background(), removeTimeout)
	defer cancel()
	err := stack.CheckOwner(ctx, dir, name)
	if errors.As(err, new(*stack.ForeignError)) {
		return os.RemoveAll(dir)
	}
	if err == nil {
		_, err = stack.Sweep(ctx, name)
	}
	if err != nil {
		return fmt.Errorf("remove the containers of %s: %w", name, err)
	}
	return os.RemoveAll(dir)
}
