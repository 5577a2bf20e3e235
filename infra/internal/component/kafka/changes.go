package kafka

import "weir/infra/internal/config"

// Changes implements [component.Component].
func (Component) Changes() config.Changes {
	const stopBrokers = "stop the brokers on all machines, then run `ops up`"
	return config.Changes{
		"Config.kafka":            {How: config.Steps, Note: "see the individual keys below; removing the section uninstalls the brokers but keeps their data unless `deleteData` was already set"},
		"Kafka.version":           {How: config.Steps, Note: "the brokers are upgraded in a rolling restart, and the feature levels are finalized after you confirm. Only the upgrade paths listed by `ops version --kafka` are allowed"},
		"Kafka.mode":              {How: config.Steps, Note: "you can [migrate](../upgrades.md#from-zookeeper-to-kraft) from `zookeeper` to `kraft`, and roll back as long as the `zookeeper` section is present"},
		"Kafka.brokers":           {How: config.Steps, Note: "you can add and remove brokers, but existing brokers must keep their ids"},
		"Kafka.controllers":       {How: config.Steps, Note: "controllers are added or removed one at a time; adding or removing the key [changes the roles](../machines.md#change-roles) of a running cluster"},
		"Kafka.voters":            {How: config.Steps, Note: "brokers restart with their [new roles](../machines.md#change-roles), and so do the broker-only nodes"},
		"Kafka.controllerDataDir": {How: config.Refused, Note: "mount the new disk at the existing path instead"},
		"Kafka.controllerHeap":    {How: config.Rolls, Note: "only the controllers restart"},
		"Kafka.port":              {How: config.Refused, Note: stopBrokers},
		"Kafka.listeners": {How: config.Rolls, Note: "you can add and remove listeners. To replace the inter-broker listener, add the new one at the end, run `ops up`, " +
			"then move it to the top, and remove the old one last. An existing cluster cannot switch to or from custom listeners"},
		"Kafka.externalListeners":     {How: config.Rolls, Note: "you can add, change and remove them. Each broker restarts with a certificate for its new names. A dedicated controller restarts only if it shares that certificate with a broker on its machine"},
		"ExternalListener.advertised": {How: config.Rolls, Note: "keep both the old and the new addresses working until the restart has finished"},
		"ExternalListener.machines":   {How: config.Rolls, Note: "only the brokers whose address changes restart"},
		"OAuth.tokenUrl":              {How: config.Live},
		"OAuth.requestAudience":       {How: config.Live},
		"OAuth.scope":                 {How: config.Live},
		"Listener.name":               {How: config.Refused, Note: "add a listener with the new name, then remove the old one once clients have moved"},
		"Listener.port":               {How: config.Refused, Note: "add a listener with a different name and the new port, then remove the old one once clients have moved"},
		"Listener.protocol":           {How: config.Refused, Note: "add a listener with a different name and the new protocol, then remove the old one once clients have moved"},
		"Kafka.controllerConfig":      {How: config.Rolls, Note: "only the controllers restart"},
		"Kafka.tls":                   {How: config.Steps, Note: "enabling TLS takes two rolling restarts, one to add the TLS listeners and one to move inter-broker traffic to them; disabling it also takes two"},
		"Kafka.security": {How: config.Steps, Note: "two rolling restarts add the secured listeners. Once no client uses the unauthenticated ones, the next `ops up` disables them in " +
			"a third. Removing the section also takes three restarts. See [Secure a running cluster](../clients.md#secure-a-running-cluster)"},
		"TLS.authority":               {How: config.Steps, Note: "starts a [CA rotation](../clients.md#rotate-the-ca), which takes three rolling restarts; you confirm the second and third"},
		"TLS.sign":                    {How: config.Live},
		"Kafka.chroot":                {How: config.Refused, Note: "create a new cluster with the new path and [mirror the topics](../mirrors.md) to it"},
		"Kafka.user":                  {How: config.Refused, Note: stopBrokers + ", which transfers ownership of the existing files to the new user"},
		"Kafka.configDir":             {How: config.Rolls, Note: "apply this change in a separate `ops up`"},
		"Kafka.dataDir":               {How: config.Rolls, Note: "each broker replicates its partitions from the other brokers into the new directory"},
		"Kafka.dataDirs":              {How: config.Rolls, Note: "an added directory receives new partitions; a directory that still holds replicas cannot be removed"},
		"Kafka.diskReserve":           {How: config.Live, Note: "a disk that is low on space gets its reserve in a later run"},
		"Kafka.config":                {How: config.Rolls, Note: "settings that Kafka can update dynamically are applied without a restart"},
		"Kafka.overrides":             {How: config.Rolls, Note: "only the brokers whose settings change restart"},
		"Override.machines":           {How: config.Rolls, Note: "only the added and removed machines restart"},
		"Override.dataDirs":           {How: config.Rolls, Note: "the same checks apply as for `kafka.dataDir` and `kafka.dataDirs`"},
		"Override.config":             {How: config.Rolls, Note: "settings that Kafka can update dynamically are applied without a restart"},
		"Kafka.maxConcurrentRestarts": {How: config.Live, Note: "the new value already applies to the restarts of the same `ops up`"},
		"Kafka.rebuildThrottle":       {How: config.Live, Note: "a new rate also applies to an interrupted rebuild"},
		"Kafka.minHealthySeconds":     {How: config.Live, Note: "the new value already applies to the restarts of the same `ops up`"},
		"Kafka.beforeRestart":         {How: config.Live, Note: "the command runs with the credentials of the user who restarts brokers, beginning with the same `ops up`"},
		"Kafka.afterRestart":          {How: config.Live, Note: "the command runs with the credentials of the user who restarts brokers, beginning with the same `ops up`"},
		"Kafka.hookTimeoutSeconds":    {How: config.Live},
		"Kafka.logLevels":             {How: config.Live, Note: "Kafka 0.8.2.1 needs a rolling restart"},
		"Kafka.adopt":                 {How: config.Live},
		"Kafka.deleteData":            {How: config.Live},
		"Kafka.startWaitSeconds":      {How: config.Live},
		"Kafka.receipt":               {How: config.Live},
		"Kafka.balance":               {How: config.Live},
		"Kafka.balanceTraffic":        {How: config.Live},
		"Kafka.raiseLevels":           {How: config.Live, Note: "feature levels that have already been raised are not lowered"},
		"Kafka.release":               {How: config.Rolls, Note: "ZooKeeper also restarts, because it runs from the same archive"},
	}.WithDefault(config.Change{How: config.Rolls}, config.Kafka{}, config.Override{}, config.TLS{}, config.Security{}, config.ExternalListener{}, config.OAuth{}, config.Release{}, config.Plugin{}).
		WithRisk(config.Data, "Kafka.mode", "Kafka.chroot", "Kafka.dataDir", "Kafka.dataDirs", "Kafka.controllerDataDir", "Kafka.plain", "Override.dataDirs", "Kafka.adopt", "Kafka.startWaitSeconds").
		WithRisk(config.DataIfReduced, "Config.kafka", "Kafka.brokers", "Kafka.controllers", "Kafka.voters").
		WithRisk(config.DataIfEnabled, "Kafka.deleteData", "Kafka.raiseLevels").
		WithRisk(config.Access, "Kafka.tls", "Kafka.security", "Kafka.listeners", "Kafka.externalListeners", "Kafka.bind", "Kafka.secrets", "Kafka.plugins", "Kafka.release",
			"Kafka.version", "Kafka.port", "Kafka.user", "Kafka.configDir").
		WithRisk(config.Harmless, "Kafka.heap", "Kafka.controllerHeap", "Kafka.overrides", "Override.machines", "Override.heap", "Kafka.logLevels",
			"Kafka.shutdownTimeoutSeconds", "Kafka.maxConcurrentRestarts", "Kafka.rebuildThrottle", "Kafka.receipt", "Kafka.balance", "Kafka.balanceTraffic", "Kafka.diskReserve",
			"Kafka.minHealthySeconds", "Kafka.hookTimeoutSeconds", "Kafka.openFiles")
}
