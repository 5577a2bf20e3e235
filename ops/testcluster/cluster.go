// Package testcluster runs a temporary Kafka cluster in local containers for the duration of a test.
//
// It requires a Docker engine, and weir's ops on PATH. That program creates the containers, so this package imports no other
// module and changes no setting of the process. The first cluster on a host takes several minutes to start, because the
// machine image has to be built. go test does not cache the result of a package that starts a cluster.
package testcluster

import (
	"context"
	"fmt"
	"path/filepath"
	"testing"

	"weir/ops/internal/tests/keeper"
	"weir/provision/workstation/programs"
)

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
	// Passwords maps all users to their passwords. With Like or Include, that includes the administrator "fixtures".
	Passwords map[string]string
	// Machines lists the machine names, for use with Fault. The index of a machine is the ID of its broker.
	Machines []string

	keeper    *keeper.Process
	variables []string
}

// New starts a cluster for a test, and returns once it is ready for clients. The cluster is removed when the
// test ends or its process is killed, or kept for the next run with [Options.Reuse]. After a failure, the test's log
// gets the brokers' latest log lines and the requests that ACLs denied.
func New(t testing.TB, o Options) *Cluster {
	t.Helper()
	if o.Say == nil {
		o.Say = func(line string) { t.Log(line) }
	}
	c, err := Start(context.Background(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log("\n" + c.keeper.Report(context.Background(), keeper.Logs) + c.keeper.Report(context.Background(), keeper.Denials))
		}
		if err := c.Close(); err != nil {
			t.Log("the next run removes the remains of this cluster:", err)
		}
	})
	return c
}

// Start starts a cluster and returns once it is ready for clients. The cluster is removed by Close, or when the process
// ends. With [Options.Reuse], it is kept for the next run instead. Canceling ctx interrupts only the start.
func Start(ctx context.Context, o Options) (*Cluster, error) {
	ops, err := filepath.EvalSymlinks(filepath.Join(programs.Dir("."), programs.Provider)) // an unrelated program is also called ops
	if err != nil {
		return nil, fmt.Errorf("weir's program ops is not on PATH; install weir's package, or add a checkout's bin directory (%w)", err)
	}
	process, c, err := keeper.Start(ctx, ops, keeper.Options(o))
	if err != nil {
		return nil, err
	}
	return &Cluster{
		Name: c.Name, Dir: c.Dir, Bootstrap: c.Bootstrap, Properties: c.Properties, Authority: c.Authority,
		User: c.User, Password: c.Password, Mechanism: c.Mechanism, Passwords: c.Passwords, Machines: c.Machines, keeper: process, variables: c.Variables,
	}, nil
}

// Environment returns the environment variables that point a command at the cluster: KAFKA_BOOTSTRAP_SERVERS,
// KAFKA_CLIENT_PROPERTIES, any TLS and SASL settings, and the variables that make it the default stack for ops.
// `ops test --help` describes them all.
func (c *Cluster) Environment() []string {
	return keeper.Cluster{
		Name: c.Name, Dir: c.Dir, Bootstrap: c.Bootstrap, Properties: c.Properties, Authority: c.Authority,
		User: c.User, Password: c.Password, Mechanism: c.Mechanism, Variables: c.variables,
	}.Environment()
}

// The faults of a machine. Its data is preserved.
const (
	Kill  = "kill"  // kills all processes, like a power failure
	Pause = "pause" // freezes all processes and leaves connections open
	Cut   = "cut"   // drops all packets to and from the machine
	Heal  = "heal"  // clears any of the faults above
)

// Fault injects a fault, such as [Kill], into a machine. With Options.Reuse, it fails while another run holds the
// cluster, and later runs get a new one.
func (c *Cluster) Fault(ctx context.Context, fault, machine string) error {
	return c.keeper.Fault(ctx, fault, machine)
}

// maxLogLines keeps the logs of three brokers within a few megabytes.
const maxLogLines = 10000

// Logs returns each broker's latest 10,000 log lines, in order of time, and each prefixed with its machine's name. A
// machine that is down has one line that says so. With Options.Reuse, the lines from before this run are omitted.
func (c *Cluster) Logs(ctx context.Context) (string, error) { return c.keeper.Logs(ctx, maxLogLines) }

// Close removes the cluster and all of its data, or leaves a reusable one to the next run.
// Later calls only repeat the result.
func (c *Cluster) Close() error { return c.keeper.Close() }
