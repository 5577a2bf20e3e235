// Package keeper controls the process that owns a test cluster, `ops test --keeper`. The two exchange JSON over that process's
// standard input and output. The keeper has its own session, so it survives a kill of its caller's process group, and then
// removes the cluster when its input ends. If the keeper is killed too, the cluster's lease ends, which stops the machines.
// A reusable cluster has one keeper for each run, and remains for the next run.
//
// Package testcluster can come from another release than ops, so fields are only ever added. This package must import only the
// standard library of Go 1.21, because users' tests compile it.
package keeper

import "path/filepath"

// Flag is the hidden flag of ops test that starts a keeper.
const Flag = "keeper"

// Options has the fields of testcluster.Options, which documents them.
type Options struct {
	Brokers   int
	Version   string
	ZooKeeper bool
	TLS       bool
	User      string
	Config    map[string]string
	Like      string
	Include   []string
	Reuse     bool         `json:",omitempty"`
	Say       func(string) `json:"-"`
}

// The actions that a keeper performs once its cluster has started.
const (
	Fault     = "fault"
	Logs      = "logs"
	Denials   = "denials"
	Supervise = "supervise"
	Create    = "create"
	// Close also interrupts the start.
	Close = "close"
)

// Request is a message to a keeper. The first one has Options, and each later one an Action.
type Request struct {
	Options Options `json:",omitzero"`
	// Outlives is ignored. Earlier releases of testcluster send it, and a keeper rejects unknown fields.
	Outlives               bool   `json:",omitempty"`
	Action, Fault, Machine string `json:",omitempty"`
	PID                    int    `json:",omitempty"`
	// Lines limits the Logs of each broker. The default suits the report of a failed test.
	Lines int    `json:",omitempty"`
	Topic *Topic `json:",omitempty"`
}

// Topic describes the topic to Create.
type Topic struct {
	Name       string
	Partitions int32
	Config     map[string]string
}

// Response is a keeper's response to a request, or a Note that precedes it.
type Response struct {
	Note, Error, Report string  `json:",omitempty"`
	Cluster             Cluster `json:",omitzero"`
}

// Cluster has the fields of testcluster.Cluster.
type Cluster struct {
	Name, Dir, Bootstrap, Properties, Authority string
	User, Password, Mechanism                   string
	Passwords                                   map[string]string
	Machines                                    []string
	// Sources lists the files from which the cluster was copied, for earlier releases of testcluster.
	Sources []string
	// Variables holds the NAME=VALUE pairs that do not follow from the other fields.
	Variables []string
}

// ClientsDir returns the directory that has a directory of client files for each user.
func (c Cluster) ClientsDir() string { return filepath.Join(c.Dir, "clients") }

// Environment returns the variables that point a command at the cluster.
func (c Cluster) Environment() []string {
	all := []string{
		"KAFKA_BOOTSTRAP_SERVERS=" + c.Bootstrap, "KAFKA_CLIENT_PROPERTIES=" + c.Properties,
		"WEIR_ROOT=" + c.Dir, "PULUMI_STACK=" + c.Name,
	}
	if c.Authority != "" {
		all = append(all, "KAFKA_CA_FILE="+c.Authority)
	}
	if c.User != "" {
		all = append(all, "KAFKA_USER="+c.User, "KAFKA_PASSWORD="+c.Password, "KAFKA_SASL_MECHANISM="+c.Mechanism, "KAFKA_CLIENTS_DIR="+c.ClientsDir())
	}
	return append(all, c.Variables...)
}
