package zookeeper

import "weir/infra/internal/config"

// Changes implements [component.Component].
func (Component) Changes() config.Changes {
	const stopBoth = "stop the brokers and then ZooKeeper on all machines, then run `ops up`"
	return config.Changes{
		"Config.zookeeper":       {How: config.Steps, Note: "see the individual keys below"},
		"ZooKeeper.members":      {How: config.Steps, Note: "you can add and remove members, but existing members must keep their ids"},
		"ZooKeeper.clientPort":   {How: config.Refused, Note: stopBoth},
		"ZooKeeper.peerPort":     {How: config.Refused, Note: stopBoth},
		"ZooKeeper.electionPort": {How: config.Refused, Note: stopBoth},
		"ZooKeeper.user":         {How: config.Refused, Note: stopBoth + ", which transfers ownership of the existing files to the new user"},
		"ZooKeeper.configDir":    {How: config.Rolls, Note: "apply this change in a separate `ops up`"},
		"ZooKeeper.dataDir":      {How: config.Rolls, Note: "each member resynchronizes its data from the others. With fewer than three members, the change is refused; mount the new disk at the existing path instead"},
		"ZooKeeper.adopt":        {How: config.Live},
	}.WithDefault(config.Change{How: config.Rolls}, config.ZooKeeper{}).
		WithRisk(config.Data, "ZooKeeper.dataDir", "ZooKeeper.plain", "ZooKeeper.adopt").
		WithRisk(config.DataIfReduced, "Config.zookeeper", "ZooKeeper.members").
		WithRisk(config.Access, "ZooKeeper.clientPort", "ZooKeeper.peerPort", "ZooKeeper.electionPort", "ZooKeeper.user", "ZooKeeper.configDir").
		WithRisk(config.Harmless, "ZooKeeper.tickTime", "ZooKeeper.initLimit", "ZooKeeper.syncLimit", "ZooKeeper.heap")
}
