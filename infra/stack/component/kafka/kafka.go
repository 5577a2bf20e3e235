// Package kafka is the component for the kafka section of the stack file: the brokers and controllers.
package kafka

import (
	"maps"
	"slices"
	"strconv"

	"weir/infra/stack/component"
	"weir/infra/stack/config"
	"weir/infra/stack/declare"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/configdef"
	"weir/provision/kafka/data/storage"
	"weir/provision/release"
)

// Component is the descriptor of the kafka section.
type Component struct{}

// Configured reports whether the config has the kafka section.
func (Component) Configured(c config.Config) bool { return c.Kafka != nil }

// Roles returns the brokers and the dedicated controllers. The controllers' IDs are always explicit.
func (Component) Roles(c config.Config) []component.Role {
	ids := map[string]int{}
	for name, id := range c.Kafka.Brokers {
		ids[name] = int(id)
	}
	return []component.Role{
		{Key: "kafka.brokers", Machines: slices.Collect(maps.Keys(ids)), IDs: ids, Noun: "broker"},
		{Key: "kafka.controllers", Machines: slices.Collect(maps.Keys(c.Kafka.Controllers))},
		{Key: "kafka.voters", Machines: c.Kafka.Voters},
	}
}

// Exclude removes machines from the brokers and controllers.
func (Component) Exclude(c *config.Config, excluded func(string) bool) {
	maps.DeleteFunc(c.Kafka.Brokers, func(name string, _ int32) bool { return excluded(name) })
	maps.DeleteFunc(c.Kafka.Controllers, func(name string, _ int32) bool { return excluded(name) })
	excludeFromOverrides(c.Kafka, excluded)
	c.Kafka.Voters = slices.DeleteFunc(c.Kafka.Voters, excluded)
}

// Settings returns kafka.config, kafka.controllerConfig and the settings of the overrides.
func (Component) Settings(c config.Config) map[string]component.Settings {
	known := configdef.Of(c.Kafka.Version)
	textual := func(name string) bool { return known.Textual(configdef.Broker, name) }
	all := map[string]component.Settings{
		"kafka.config":           {Values: c.Kafka.Config, Textual: textual},
		"kafka.controllerConfig": {Values: c.Kafka.ControllerConfig, Textual: textual},
	}
	for i, o := range c.Kafka.Overrides {
		all[overridePath(i)+".config"] = component.Settings{Values: o.Config, Textual: textual}
	}
	return all
}

// Releases returns the release that the servers run.
func (Component) Releases(c config.Config) ([]release.Lock, error) {
	lock, err := c.BrokerRelease()
	return []release.Lock{lock}, err
}

// States returns the desired states of the servers.
func (Component) States(c config.Config) ([]component.States, error) {
	states, err := kafka.States(c.KafkaSpec())
	return []component.States{states}, err
}

// Resources implements [component.Component].
func (Component) Resources() map[string]declare.Func {
	return map[string]declare.Func{"Kafka": declareBrokers}
}

// Describe adds the brokers and controllers to the inventory.
func (Component) Describe(c config.Config, _ string, inv *inventory.Cluster) {
	inv.Kafka = Inventory(c)
}

// Inventory returns the inventory entry for the brokers and controllers. c.Kafka must not be nil.
func Inventory(c config.Config) *inventory.Kafka {
	spec := c.KafkaSpec().WithDefaults()
	inv := &inventory.Kafka{
		Version: spec.Version, Chroot: spec.Chroot, Brokers: c.Kafka.Brokers, Port: spec.BaseListener().Port, Unit: kafka.Unit,
		Home: spec.Release.Link(), ConfigFile: spec.ConfigFile(), DataDir: spec.Layout.DataDir, MoreDataDirs: spec.Layout.MoreDataDirs, MinInsyncReplicas: spec.MinInsyncReplicas(),
	}
	inv.DataDirsByMachine, inv.LogLevels = dataDirsByMachine(spec), spec.LogLevels
	inv.RebuildThrottle, inv.Throttles = spec.RebuildThrottle, kafka.DeclaredThrottles(spec.Config)
	if spec.MaxConcurrentRestarts > 1 {
		inv.MaxConcurrentRestarts = spec.MaxConcurrentRestarts
	}
	if spec.OpenFiles > kafka.OpenFiles {
		inv.OpenFiles = spec.OpenFiles
	}
	inv.DiskReserveBytes = spec.ReserveBytes()
	inv.MinHealthySeconds, inv.BeforeRestart, inv.AfterRestart = spec.MinHealthySeconds, spec.BeforeRestart, spec.AfterRestart
	if spec.BeforeRestart+spec.AfterRestart != "" {
		inv.HookTimeoutSeconds = spec.HookTimeoutSeconds
	}
	if c.Kafka.Receipt != nil && !*c.Kafka.Receipt {
		inv.NoReceipt = true
	}
	if controllers, port := spec.RunningControllers(); len(controllers) > 0 {
		disk, members := storage.ControllerDisk(spec, nil), map[string]int32{}
		for _, c := range controllers {
			members[c.Machine] = c.ID
		}
		inv.Controllers = &inventory.Controllers{Members: members, Port: port, Unit: kafka.ControllerUnit, DataDir: disk.Dir, ConfigFile: disk.Config}
	}
	describeListeners(inv, spec)
	if spec.Mode != kafka.ZooKeeper {
		inv.Mode, inv.BrokerOnly = string(spec.Mode), spec.BrokerOnly()
	}
	if n, err := strconv.Atoi(spec.Config["min.insync.replicas"]); err == nil && n > 0 {
		inv.MinInsyncReplicas = n
	}
	return inv
}
