package zookeeper

import "weir/infra/stack/config"

// Keys implements [component.Component].
func (Component) Keys() []config.Key {
	const stopBoth = "stop the brokers and then ZooKeeper on all machines, then run `ops up`"
	return []config.Key{
		{Name: "Config.zookeeper", How: config.Steps, Risks: config.DataIfReduced,
			Note: "see the individual keys below"},

		{Name: "ZooKeeper.members", How: config.Steps, Risks: config.DataIfReduced,
			Note: "you can add and remove members, but existing members must keep their ids"},
		{Name: "ZooKeeper.clientPort", How: config.Refused, Risks: config.Access, Note: stopBoth},
		{Name: "ZooKeeper.peerPort", How: config.Refused, Risks: config.Access, Note: stopBoth},
		{Name: "ZooKeeper.electionPort", How: config.Refused, Risks: config.Access, Note: stopBoth},
		{Name: "ZooKeeper.tickTime", How: config.Rolls, Risks: config.Harmless},
		{Name: "ZooKeeper.initLimit", How: config.Rolls, Risks: config.Harmless},
		{Name: "ZooKeeper.syncLimit", How: config.Rolls, Risks: config.Harmless},
		{Name: "ZooKeeper.heap", How: config.Rolls, Risks: config.Harmless},
		{Name: "ZooKeeper.jvmOptions", How: config.Rolls},
		{Name: "ZooKeeper.user", How: config.Refused, Risks: config.Access,
			Note: stopBoth + ", which transfers ownership of the existing files to the new user"},
		{Name: "ZooKeeper.configDir", How: config.Rolls, Risks: config.Access,
			Note: "apply this change in a separate `ops up`"},
		{Name: "ZooKeeper.dataDir", How: config.Rolls, Risks: config.Data,
			Note: "each member resynchronizes its data from the others. With fewer than three members, the change " +
				"is refused; mount the new disk at the existing path instead"},
		{Name: "ZooKeeper.plain", How: config.Rolls, Risks: config.Data},
		{Name: "ZooKeeper.config", How: config.Rolls},
		{Name: "ZooKeeper.adopt", How: config.Rolls, Risks: config.Data | config.Access, Recovery: config.Unlisted},
	}
}
