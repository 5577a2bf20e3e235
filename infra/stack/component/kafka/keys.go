package kafka

import "weir/infra/stack/config"

// Keys implements [component.Component].
func (Component) Keys() []config.Key {
	const stopBrokers = "stop the brokers on all machines, then run `ops up`"
	return []config.Key{
		{Name: "Config.kafka", How: config.Steps, Risks: config.DataIfReduced,
			Note: "see the individual keys below; removing the section uninstalls the brokers but keeps their data " +
				"unless `deleteData` was already set"},

		{Name: "Kafka.version", How: config.Steps, Risks: config.Access,
			Note: "the brokers are upgraded in a rolling restart, and the feature levels are finalized after you " +
				"confirm. Only the upgrade paths listed by `ops version --kafka` are allowed"},
		{Name: "Kafka.mode", How: config.Steps, Risks: config.Data,
			Note: "you can [migrate](../upgrades.md#from-zookeeper-to-kraft) from `zookeeper` to `kraft`, and roll " +
				"back as long as the `zookeeper` section is present"},
		{Name: "Kafka.brokers", How: config.Steps, Risks: config.DataIfReduced,
			Note: "you can add and remove brokers, but existing brokers must keep their ids"},
		{Name: "Kafka.controllers", How: config.Steps, Risks: config.DataIfReduced,
			Note: "controllers are added or removed one at a time; adding or removing the key [changes the " +
				"roles](../machines.md#change-roles) of a running cluster"},
		{Name: "Kafka.voters", How: config.Steps, Risks: config.DataIfReduced,
			Note: "brokers restart with their [new roles](../machines.md#change-roles), and so do the broker-only " +
				"nodes"},
		{Name: "Kafka.controllerDataDir", How: config.Refused, Risks: config.Data,
			Note: "mount the new disk at the existing path instead"},
		{Name: "Kafka.controllerHeap", How: config.Rolls, Risks: config.Harmless, Note: "only the controllers restart"},
		{Name: "Kafka.port", How: config.Refused, Risks: config.Access, Note: stopBrokers},
		{Name: "Kafka.listeners", How: config.Rolls, Risks: config.Access,
			Note: "you can add and remove listeners. To replace the inter-broker listener, add the new one at the " +
				"end, run `ops up`, then move it to the top, and remove the old one last. An existing cluster " +
				"cannot switch to or from custom listeners"},
		{Name: "Kafka.externalListeners", How: config.Rolls, Risks: config.Access,
			Note: "you can add, change and remove them. Each broker restarts with a certificate for its new names. " +
				"A dedicated controller restarts only if it shares that certificate with a broker on its machine"},
		{Name: "Kafka.secrets", How: config.Rolls, Risks: config.Access},
		{Name: "Kafka.tls", How: config.Steps, Risks: config.Access,
			Note: "enabling TLS takes two rolling restarts, one to add the TLS listeners and one to move " +
				"inter-broker traffic to them; disabling it also takes two"},
		{Name: "Kafka.security", How: config.Steps, Risks: config.Access,
			Note: "two rolling restarts add the secured listeners. Once no client uses the unauthenticated ones, " +
				"the next `ops up` disables them in a third. Removing the section also takes three restarts. See " +
				"[Secure a running cluster](../clients.md#secure-a-running-cluster)"},
		{Name: "Kafka.allowAnonymous", How: config.Live, Risks: config.Access, Note: "nothing changes in the cluster"},
		{Name: "Kafka.bind", How: config.Rolls, Risks: config.Access},
		{Name: "Kafka.chroot", How: config.Refused, Risks: config.Data,
			Note: "create a new cluster with the new path and [mirror the topics](../mirrors.md) to it"},
		{Name: "Kafka.heap", How: config.Rolls, Risks: config.Harmless},
		{Name: "Kafka.jvmOptions", How: config.Rolls},
		{Name: "Kafka.user", How: config.Refused, Risks: config.Access,
			Note: stopBrokers + ", which transfers ownership of the existing files to the new user"},
		{Name: "Kafka.configDir", How: config.Rolls, Risks: config.Access,
			Note: "apply this change in a separate `ops up`"},
		{Name: "Kafka.dataDir", How: config.Rolls, Risks: config.Data,
			Note: "each broker replicates its partitions from the other brokers into the new directory"},
		{Name: "Kafka.dataDirs", How: config.Rolls, Risks: config.Data,
			Note: "an added directory receives new partitions; a directory that still holds replicas cannot be " +
				"removed"},
		{Name: "Kafka.diskReserve", How: config.Live, Risks: config.Harmless,
			Note: "a disk that is low on space gets its reserve in a later run"},
		{Name: "Kafka.plain", How: config.Rolls, Risks: config.Data},
		{Name: "Kafka.config", How: config.Rolls,
			Note: "settings that Kafka can update dynamically are applied without a restart"},
		{Name: "Kafka.controllerConfig", How: config.Rolls, Note: "only the controllers restart"},
		{Name: "Kafka.overrides", How: config.Rolls, Risks: config.Harmless,
			Note: "only the brokers whose settings change restart"},
		{Name: "Kafka.logLevels", How: config.Live, Risks: config.Harmless,
			Note: "Kafka 0.8.2.1 needs a rolling restart"},
		{Name: "Kafka.shutdownTimeoutSeconds", How: config.Rolls, Risks: config.Harmless},
		{Name: "Kafka.startWaitSeconds", How: config.Live, Risks: config.Data},
		{Name: "Kafka.openFiles", How: config.Rolls, Risks: config.Harmless},
		{Name: "Kafka.receipt", How: config.Live, Risks: config.Harmless, Recovery: config.Lost},
		{Name: "Kafka.balance", How: config.Live, Risks: config.Harmless, Recovery: config.Lost},
		{Name: "Kafka.balanceTraffic", How: config.Live, Risks: config.Harmless, Recovery: config.Lost},
		{Name: "Kafka.raiseLevels", How: config.Live, Risks: config.DataIfEnabled, Recovery: config.Lost,
			Note: "feature levels that have already been raised are not lowered"},
		{Name: "Kafka.maxConcurrentRestarts", How: config.Live, Risks: config.Harmless, Recovery: config.Lost,
			Note: "the new value already applies to the restarts of the same `ops up`"},
		{Name: "Kafka.rebuildThrottle", How: config.Live, Risks: config.Harmless, Recovery: config.Lost,
			Note: "a new rate also applies to an interrupted rebuild"},
		{Name: "Kafka.minHealthySeconds", How: config.Live, Risks: config.Harmless, Recovery: config.Lost,
			Note: "the new value already applies to the restarts of the same `ops up`"},
		{Name: "Kafka.beforeRestart", How: config.Live, Recovery: config.Lost,
			Note: "the command runs with the credentials of the user who restarts brokers, beginning with the same " +
				"`ops up`"},
		{Name: "Kafka.afterRestart", How: config.Live, Recovery: config.Lost,
			Note: "the command runs with the credentials of the user who restarts brokers, beginning with the same " +
				"`ops up`"},
		{Name: "Kafka.hookTimeoutSeconds", How: config.Live, Risks: config.Harmless, Recovery: config.Lost},
		{Name: "Kafka.adopt", How: config.Live, Risks: config.Data, Recovery: config.Unlisted},
		{Name: "Kafka.deleteData", How: config.Live, Risks: config.DataIfEnabled, Recovery: config.Lost},
		{Name: "Kafka.release", How: config.Rolls, Risks: config.Access, Recovery: config.Unlisted,
			Note: "ZooKeeper also restarts, because it runs from the same archive"},
		{Name: "Kafka.plugins", How: config.Rolls, Risks: config.Access},

		{Name: "Override.machines", How: config.Rolls, Risks: config.Harmless,
			Note: "only the added and removed machines restart"},
		{Name: "Override.heap", How: config.Rolls, Risks: config.Harmless},
		{Name: "Override.jvmOptions", How: config.Rolls},
		{Name: "Override.dataDirs", How: config.Rolls, Risks: config.Data,
			Note: "the same checks apply as for `kafka.dataDir` and `kafka.dataDirs`"},
		{Name: "Override.config", How: config.Rolls,
			Note: "settings that Kafka can update dynamically are applied without a restart"},

		{Name: "Listener.name", How: config.Refused,
			Note: "add a listener with the new name, then remove the old one once clients have moved"},
		{Name: "Listener.protocol", How: config.Refused,
			Note: "add a listener with a different name and the new protocol, then remove the old one once clients " +
				"have moved"},
		{Name: "Listener.port", How: config.Refused,
			Note: "add a listener with a different name and the new port, then remove the old one once clients " +
				"have moved"},

		{Name: "ExternalListener.name", How: config.Rolls},
		{Name: "ExternalListener.port", How: config.Rolls},
		{Name: "ExternalListener.advertised", How: config.Rolls,
			Note: "keep both the old and the new addresses working until the restart has finished"},
		{Name: "ExternalListener.machines", How: config.Rolls, Note: "only the brokers whose address changes restart"},
		{Name: "ExternalListener.bootstrap", How: config.Rolls},
		{Name: "ExternalListener.authentication", How: config.Rolls},
		{Name: "ExternalListener.protocol", How: config.Rolls},
		{Name: "ExternalListener.bind", How: config.Rolls},

		{Name: "TLS.port", How: config.Rolls},
		{Name: "TLS.brokersPort", How: config.Rolls},
		{Name: "TLS.authority", How: config.Steps, Recovery: config.Lost,
			Note: "starts a [CA rotation](../clients.md#rotate-the-ca), which takes three rolling restarts; you " +
				"confirm the second and third"},
		{Name: "TLS.sign", How: config.Live, Recovery: config.Lost},

		{Name: "Security.port", How: config.Rolls},
		{Name: "Security.oauth", How: config.Rolls},

		{Name: "OAuth.issuer", How: config.Rolls},
		{Name: "OAuth.jwksUrl", How: config.Rolls},
		{Name: "OAuth.audience", How: config.Rolls},
		{Name: "OAuth.principalClaim", How: config.Rolls},
		{Name: "OAuth.caCertificate", How: config.Rolls},
		{Name: "OAuth.tokenUrl", How: config.Live},
		{Name: "OAuth.scope", How: config.Live},
		{Name: "OAuth.audienceClaim", How: config.Rolls},
		{Name: "OAuth.requestAudience", How: config.Live},

		{Name: "Release.archive", How: config.Rolls},
		{Name: "Release.sha256", How: config.Rolls},

		{Name: "Plugin.name", How: config.Rolls},
		{Name: "Plugin.maven", How: config.Rolls},
		{Name: "Plugin.archive", How: config.Rolls},
		{Name: "Plugin.sha256", How: config.Rolls},
		{Name: "Plugin.exclude", How: config.Rolls},
		{Name: "Plugin.isolated", How: config.Rolls},
	}
}
