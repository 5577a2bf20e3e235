// Package testcluster runs a Kafka cluster on containers of this computer, for as long as a test
// needs it.
//
// It needs Linux, a Docker engine and weir's programs: built in a checkout, installed, or in a
// directory on PATH. The first cluster on a computer takes minutes, as the machines' image is built.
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
	"weir/ops/drive"
	"weir/provision/inventory"
)

// removal limits the time in which a cluster is removed. The end of the test's context does not end it.
const removeTimeout = 2 * time.Minute

// Cluster is a running cluster.
type Cluster struct {
	// Name is the name of its stack, Dir the directory of its project: `ops --stack NAME`, run
	// there, works on it.
	Name, Dir string
	// Bootstrap lists the brokers' addresses for clients, host:port, separated by commas.
	Bootstrap string
	// Properties is a file of settings for Java clients and Kafka's tools.
	Properties string
	// Authority is the file with the certificate by which clients know the brokers, where they have TLS.
	Authority string
	// User, Password and Mechanism are the login of clients, where they have one.
	User, Password, Mechanism string
	// Machines are the names of the machines, for faults.
	Machines []string

	subnet  netip.Prefix
	release func()
}

// Start returns a cluster once clients can use it. Close it: containers outlive the process. Those of
// a process that was killed are removed by a later Start.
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
		return errors.New("interrupted while the cluster was starting; it is removed")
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

// describe writes down how clients reach the cluster.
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

// Environment returns the variables by which a command finds the cluster: KAFKA_BOOTSTRAP_SERVERS,
// KAFKA_CLIENT_PROPERTIES, those of a login, and those that make it the default of ops.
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

// Fault breaks a machine, or repairs it; see [stack.Faults].
func (c *Cluster) Fault(ctx context.Context, fault, machine string) error {
	return stack.Fault(ctx, c.Name, machine, fault)
}

// Close removes the cluster with all that is in it.
func (c *Cluster) Close() error {
	defer c.release()
	return remove(c.Name, c.Dir)
}

// remove removes the containers of a stack and its project's directory. Another user's containers of that
// name stay.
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
