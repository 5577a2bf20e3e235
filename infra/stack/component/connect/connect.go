// Package connect is the component for the connect section of the stack file.
package connect

import (
	"slices"

	"weir/infra/stack/carry"
	"weir/infra/stack/component"
	kafkacomponent "weir/infra/stack/component/kafka"
	"weir/infra/stack/component/machines"
	"weir/infra/stack/config"
	"weir/provision/connect"
	"weir/provision/inventory"
	"weir/provision/job"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/release"
)

// Component is the descriptor of the connect section.
type Component struct{}

var _ component.Monitored = Component{}

// Configured reports whether the config has the connect section.
func (Component) Configured(c config.Config) bool { return c.Connect != nil }

// Roles returns the workers.
func (Component) Roles(c config.Config) []component.Role {
	return []component.Role{{Key: "connect.machines", Machines: c.Connect.Machines}}
}

// Exclude removes machines from the workers.
func (Component) Exclude(c *config.Config, excluded func(string) bool) {
	c.Connect.Machines = slices.DeleteFunc(c.Connect.Machines, excluded)
}

// Releases returns the release that the workers run.
func (Component) Releases(c config.Config) ([]release.Lock, error) {
	lock, err := workerRelease(c)
	return []release.Lock{lock}, err
}

func workerRelease(c config.Config) (release.Lock, error) {
	base, err := c.KafkaRelease()
	if err != nil {
		return release.Lock{}, err
	}
	return connect.Release(base, config.PluginSpecs(c.Connect.Plugins), c.Root)
}

// States returns the desired states of the workers, without their certificates.
func (Component) States(c config.Config) ([]component.States, error) {
	s := spec(c)
	if lock, err := workerRelease(c); err == nil {
		s.Release.Digest, _ = lock.Digest() // best effort; without a digest, the release is not inspected
	}
	states, err := connect.States(s)
	return []component.States{states}, err
}

// Describe adds the workers, their topics and their user to the inventory.
func (Component) Describe(c config.Config, _ string, inv *inventory.Cluster) {
	inv.Connect = spec(c).Inventory()
	for _, t := range impliedTopics(c) {
		inv.Topics = append(inv.Topics, inventory.Topic{Name: t.Name, Partitions: t.Partitions, ReplicationFactor: t.ReplicationFactor, Config: t.Config})
	}
	if hasUser(c) {
		acls := slices.SortedFunc(slices.Values(append(connect.ACLs(), c.ConnectorSet().ACLs()...)), access.Compare)
		inv.Users = append(inv.Users, inventory.User{Name: userName(), ACLs: acls})
	}
}

// Probe installs the alerts. It has no address, because the workers' supervisors report through the node exporter.
func (Component) Probe(config.Config, string) (component.Probe, bool) {
	return component.Probe{Component: connect.Component}, true
}

// spec returns the workers' spec without the release's digest and the certificates.
func spec(c config.Config) connect.Spec {
	s := connect.Spec{
		Cluster: c.Name, KafkaVersion: c.Kafka.Version, Bootstrap: bootstrap(c), Plugins: config.PluginSpecs(c.Connect.Plugins),
		Release: machine.Release{Name: kafka.ReleaseName, Version: c.Kafka.Version, Root: config.SoftwareRoot + connect.Component, Tools: kafka.Tools(c.Kafka.Version)},
	}
	carry.Copy(&s, c.Connect)
	for _, m := range c.Machines {
		if slices.Contains(c.Connect.Machines, m.Name) {
			s.Workers = append(s.Workers, jvm.Node{Machine: m.Name, Address: m.Address})
		}
	}
	return s
}

// bootstrap returns the brokers' addresses on the listener that the jobs use.
func bootstrap(c config.Config) []string {
	var inv inventory.Cluster
	for _, comp := range []component.Component{machines.Component{}, kafkacomponent.Component{}} {
		comp.Describe(c, c.Root, &inv)
	}
	return inv.BootstrapJobs()
}

// hasUser reports whether the workers have their own principal. With custom listeners, they authenticate with
// the brokers' credentials, as jobs do.
func hasUser(c config.Config) bool { return c.Kafka.Security != nil }

// userName returns the workers' Kafka user. It has the prefix of jobs, which no declared user can have.
func userName() string { return job.User(connect.Component) }

// defaultReplicas is the replication factor of the workers' topics in a cluster that has enough brokers.
const defaultReplicas = 3

// impliedTopics returns the workers' internal topics that are not declared under topics.
func impliedTopics(c config.Config) (all []kafka.Topic) {
	for _, t := range connect.Topics() {
		if !slices.ContainsFunc(c.Topics, func(declared config.Topic) bool { return declared.Name == t.Name }) {
			t.ReplicationFactor = int16(min(defaultReplicas, len(c.Kafka.Brokers)))
			all = append(all, t)
		}
	}
	return all
}

// Secrets implements [component.SecretHolder].
func (Component) Secrets() component.Secrets {
	return component.Secrets{
		Prefix: config.KeyConnect, Section: "connect",
		Names:  func(c config.Config) []string { return c.ConnectorSet().SecretNames() },
		Values: func(c *config.Config) *map[string]config.Secret { return &c.ConnectSecrets },
	}
}
