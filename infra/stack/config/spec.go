package config

import (
	"cmp"
	"errors"

	"weir/infra/stack/carry"
	"weir/provision/kafka"
	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/machine/layout"
	"weir/provision/release"
	"weir/provision/release/plugin"
	"weir/provision/zookeeper"
)

// ZooKeeperSpec returns the ensemble's spec, from which the resource, the preflight checks and the inventory
// are all derived. c.ZooKeeper must not be nil.
func (c Config) ZooKeeperSpec() zookeeper.Spec {
	z := c.ZooKeeper
	spec := zookeeper.Spec{Cluster: c.Name, Service: ZooKeeperService(*z)}
	carry.Copy(&spec, z)
	spec.Release = c.software(zookeeper.Component)
	for _, m := range c.Machines {
		if id, ok := z.Members[m.Name]; ok {
			spec.Members = append(spec.Members, zookeeper.Member{Machine: m.Name, ID: id, Address: m.Address})
		}
	}
	return spec
}

// KafkaSpec returns the spec of the brokers and controllers. c.Kafka must not be nil.
func (c Config) KafkaSpec() kafka.Spec {
	k := c.Kafka
	spec := kafka.Spec{
		Cluster: c.Name, Service: KafkaService(*k),
		Listeners: []kafka.Listener{{Name: kafka.Plaintext, Protocol: kafka.Plaintext, Port: k.Port}},
	}
	carry.Copy(&spec, k)
	if len(k.Listeners) > 0 {
		var custom []kafka.Listener
		for _, l := range k.Listeners {
			custom = append(custom, kafka.Listener(l))
		}
		spec.Listen(custom)
	}
	for _, o := range k.Overrides {
		var override kafka.Override
		carry.Copy(&override, o)
		spec.Overrides = append(spec.Overrides, override)
	}
	for _, l := range k.ExternalListeners {
		spec.ExternalListeners = append(spec.ExternalListeners, kafka.ExternalListener(c.withPublishedAddresses(l)))
	}
	for _, name := range k.Secrets {
		if spec.Secrets == nil {
			spec.Secrets = map[string]string{}
		}
		spec.Secrets[name] = c.KafkaSecrets[name].Reveal()
	}
	if k.TLS != nil {
		spec.TLS = &kafka.TLS{Port: k.TLS.Port, BrokersPort: k.TLS.BrokersPort}
	}
	if k.Security != nil {
		spec.Security = &kafka.Security{Port: k.Security.Port, OAuth: (*kafka.OAuth)(k.Security.OAuth)}
	}
	spec.Release, spec.Plugins = c.software(kafka.Component), PluginSpecs(k.Plugins)
	members := map[string]int{}
	if c.ZooKeeper != nil {
		spec.ZooKeeper, members = c.ZooKeeperSpec().Connect(), c.ZooKeeper.Members
	}
	for _, m := range c.Machines {
		if id, ok := k.Controllers[m.Name]; ok {
			spec.Controllers = append(spec.Controllers, kafka.Controller{Machine: m.Name, ID: id, Address: m.Address, Bind: k.Bind})
		}
		id, ok := k.Brokers[m.Name]
		if !ok {
			continue
		}
		broker := kafka.Broker{Machine: m.Name, ID: id, Address: m.Address, Bind: k.Bind, Rack: m.Rack}
		if _, member := members[m.Name]; member {
			broker.After = []string{zookeeper.Unit}
		}
		spec.Brokers = append(spec.Brokers, broker)
	}
	return spec
}

// ZooKeeperService returns the ensemble's JVM service settings, without the release.
func ZooKeeperService(z ZooKeeper) jvm.Service {
	s := jvm.Service{Layout: layout.Custom(z.User, z.ConfigDir, z.DataDir)}
	carry.Copy(&s, z)
	return s
}

// KafkaService returns the brokers' JVM service settings, without the release.
func KafkaService(k Kafka) jvm.Service {
	s := jvm.Service{Layout: layout.Custom(k.User, k.ConfigDir, k.DataDir).On(k.DataDirs...)}
	carry.Copy(&s, k)
	return s
}

// SoftwareRoot contains one directory per component, each with a symlink to the active release.
const SoftwareRoot = "/opt/weir/"

// software returns the name, location and version of a component's release. The digest comes from the lock
// file, and is omitted if computing it would require downloading an archive.
func (c Config) software(component string) machine.Release {
	r := machine.Release{Name: kafka.ReleaseName, Root: SoftwareRoot + component, Version: kafka.DefaultVersion}
	if c.Kafka == nil {
		return r
	}
	r.Version = cmp.Or(c.Kafka.Version, kafka.DefaultVersion)
	r.Tools = kafka.Tools(r.Version)
	if c.Kafka.Release != nil {
		return r
	}
	locked := c.KafkaRelease
	if component == kafka.Component {
		locked = c.BrokerRelease
	}
	if lock, err := locked(); err == nil {
		r.Digest, _ = lock.Digest() // best effort; without a digest, the release is not inspected
	}
	return r
}

// KafkaRelease returns the lock file of the release that the brokers and ZooKeeper run.
func (c Config) KafkaRelease() (release.Lock, error) {
	if c.Offline {
		return release.Lock{}, errors.New("an offline config has no release")
	}
	if r := c.Kafka.Release; r != nil {
		return kafka.ReleaseFrom(c.Kafka.Version, r.Archive, r.SHA256)
	}
	return kafka.ReleaseIn(c.Root, c.Kafka.Version)
}

// BrokerRelease returns KafkaRelease with the plugins of the brokers and controllers.
func (c Config) BrokerRelease() (release.Lock, error) {
	lock, err := c.KafkaRelease()
	if err != nil {
		return release.Lock{}, err
	}
	return kafka.WithPlugins(lock, PluginSpecs(c.Kafka.Plugins), c.Root)
}

// PluginSpecs converts the plugins of a stack file.
func PluginSpecs(plugins []Plugin) (specs []plugin.Plugin) {
	for _, p := range plugins {
		specs = append(specs, plugin.Plugin(p))
	}
	return specs
}
