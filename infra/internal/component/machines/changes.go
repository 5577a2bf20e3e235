package machines

import "weir/infra/internal/config"

// Changes implements [component.Component].
func (Component) Changes() config.Changes {
	const recreateContainer = "the value is fixed while any container exists; to change it, run `ops down`, which deletes the containers and all their data, then `ops up`"
	return config.Changes{
		"Config.name":     {How: config.Refused, Note: "renaming a cluster requires downtime; run `ops down` with the old name, then `ops up` with the new one, which reuses the data on machines other than containers"},
		"Config.machines": {How: config.Steps, Note: "a broker is removed only after it has been drained; to drain it, run `ops drain ID`"},
		"Config.ssh":      {How: config.Live},
		"Config.containers": {How: config.Refused, Note: "you can add, remove and replace containers under `machines`, but these keys are fixed while any container " +
			"exists; to change them, run `ops down`, which deletes the containers and all their data, then `ops up`"},
		"Config.java":  {How: config.Live},
		"Config.os":    {How: config.Live},
		"Machine.name": {How: config.Live, Note: "if the machine has a node id or a ZooKeeper id, set `replaces` to its old name"},
		"Machine.address": {How: config.Rolls, Note: "change the address of one machine per `ops up`. A container's address is fixed; to use another address, " +
			"replace the container by giving the machine a new name and setting `replaces` to the old one"},
		"Machine.container":    {How: config.Refused, Note: "declare the new machine under a different name"},
		"Machine.replaces":     {How: config.Steps},
		"Machine.sshAddress":   {How: config.Live},
		"Machine.port":         {How: config.Live},
		"Machine.user":         {How: config.Live},
		"Machine.hostKey":      {How: config.Live},
		"Machine.architecture": {How: config.Live},
		"Machine.rack":         {How: config.Rolls, Note: "the brokers restart, but existing replicas do not move; to spread them across the racks, run `ops topic reassign TOPIC --to IDS` with the broker ids"},
		"Containers.subnet":    {How: config.Refused, Note: recreateContainer},
		"Containers.memory":    {How: config.Refused, Note: recreateContainer},
		"Containers.basePort":  {How: config.Refused, Note: recreateContainer},
		"Java.install":         {How: config.Live, Note: "a Java runtime that is already installed is not removed"},
	}.WithDefault(config.Change{How: config.Live}, config.SSH{}, config.Jump{}, config.OS{}).
		WithRisk(config.Data, "Machine.address", "Machine.container", "Machine.replaces", "Config.name", "Containers.subnet", "Containers.memory", "Containers.basePort", "OS.skipChecks").
		WithRisk(config.DataIfReduced, "Config.machines").
		WithRisk(config.Access, "Config.ssh", "Machine.sshAddress", "Machine.port", "Machine.user", "Machine.hostKey", "Machine.address").
		WithRisk(config.Harmless, "Machine.name", "Machine.architecture", "Machine.rack", "Java.install", "OS.openFiles", "OS.maxMapCount", "OS.swappiness", "OS.transparentHugePages")
}
