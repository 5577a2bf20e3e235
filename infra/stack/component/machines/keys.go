package machines

import "weir/infra/stack/config"

// Keys implements [component.Component].
func (Component) Keys() []config.Key {
	const recreateContainer = "the value is fixed while any container exists; to change it, run `ops down`, which deletes the containers and all their data, then `ops up`"
	return []config.Key{
		{Name: "Config.name", How: config.Refused, Risks: config.Data,
			Note: "renaming a cluster requires downtime; run `ops down` with the old name, then `ops up` with the " +
				"new one, which reuses the data on machines other than containers"},
		{Name: "Config.machines", How: config.Steps, Risks: config.DataIfReduced,
			Note: "a broker is removed only after it has been drained; to drain it, run `ops drain ID`"},
		{Name: "Config.ssh", How: config.Live, Risks: config.Access, Recovery: config.Unlisted},
		{Name: "Config.containers", How: config.Refused, Recovery: config.Unlisted,
			Note: "you can add, remove and replace containers under `machines`, but these keys are fixed while any " +
				"container exists; to change them, run `ops down`, which deletes the containers and all their " +
				"data, then `ops up`"},
		{Name: "Config.java", How: config.Live},
		{Name: "Config.os", How: config.Live},

		{Name: "Machine.name", How: config.Live, Risks: config.Harmless,
			Note: "if the machine has a node id or a ZooKeeper id, set `replaces` to its old name"},
		{Name: "Machine.address", How: config.Rolls, Risks: config.Data | config.Access,
			Note: "change the address of one machine per `ops up`. A container's address is fixed; to use another " +
				"address, replace the container by giving the machine a new name and setting `replaces` to the " +
				"old one"},
		{Name: "Machine.container", How: config.Refused, Risks: config.Data, Recovery: config.Unlisted,
			Note: "declare the new machine under a different name"},
		{Name: "Machine.replaces", How: config.Steps, Risks: config.Data, Recovery: config.Unlisted},
		{Name: "Machine.sshAddress", How: config.Live, Risks: config.Access, Recovery: config.Unlisted},
		{Name: "Machine.port", How: config.Live, Risks: config.Access, Recovery: config.Unlisted},
		{Name: "Machine.user", How: config.Live, Risks: config.Access, Recovery: config.Unlisted},
		{Name: "Machine.hostKey", How: config.Live, Risks: config.Access, Recovery: config.Unlisted},
		{Name: "Machine.architecture", How: config.Live, Risks: config.Harmless},
		{Name: "Machine.rack", How: config.Rolls, Risks: config.Harmless,
			Note: "the brokers restart, but existing replicas do not move; to spread them across the racks, run " +
				"`ops topic reassign TOPIC --to IDS` with the broker ids"},

		{Name: "SSH.user", How: config.Live},
		{Name: "SSH.port", How: config.Live},
		{Name: "SSH.privateKeyFile", How: config.Live},
		{Name: "SSH.passphraseFile", How: config.Live},
		{Name: "SSH.agent", How: config.Live},
		{Name: "SSH.config", How: config.Live},
		{Name: "SSH.knownHosts", How: config.Live},
		{Name: "SSH.insecureIgnoreHostKey", How: config.Live},
		{Name: "SSH.jump", How: config.Live},

		{Name: "Jump.address", How: config.Live},
		{Name: "Jump.port", How: config.Live},
		{Name: "Jump.user", How: config.Live},
		{Name: "Jump.privateKeyFile", How: config.Live},
		{Name: "Jump.hostKey", How: config.Live},
		{Name: "Jump.jump", How: config.Live},

		{Name: "Containers.subnet", How: config.Refused, Risks: config.Data, Note: recreateContainer},
		{Name: "Containers.memory", How: config.Refused, Risks: config.Data, Note: recreateContainer},
		{Name: "Containers.basePort", How: config.Refused, Risks: config.Data, Note: recreateContainer},

		{Name: "Java.install", How: config.Live, Risks: config.Harmless, Recovery: config.Lost,
			Note: "a Java runtime that is already installed is not removed"},

		{Name: "OS.openFiles", How: config.Live, Risks: config.Harmless},
		{Name: "OS.maxMapCount", How: config.Live, Risks: config.Harmless},
		{Name: "OS.swappiness", How: config.Live, Risks: config.Harmless},
		{Name: "OS.transparentHugePages", How: config.Live, Risks: config.Harmless},
		{Name: "OS.skipChecks", How: config.Live, Risks: config.Data, Recovery: config.Lost},
	}
}
