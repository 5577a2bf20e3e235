package connect

import "weir/infra/stack/config"

// Keys implements [component.Component].
func (Component) Keys() []config.Key {
	const workersRestart = "only the workers restart"
	return []config.Key{
		{Name: "Config.connect", How: config.Live, Risks: config.DataIfReduced,
			Note: "removing the section deletes the connectors and uninstalls the workers, but keeps the offsets"},

		{Name: "Connect.machines", How: config.Live, Risks: config.Harmless,
			Note: "the tasks are rebalanced between the workers"},
		{Name: "Connect.port", How: config.Rolls, Risks: config.Access, Note: workersRestart},
		{Name: "Connect.heap", How: config.Rolls, Risks: config.Harmless, Note: workersRestart},
		{Name: "Connect.jvmOptions", How: config.Rolls, Note: workersRestart},
		{Name: "Connect.config", How: config.Rolls, Note: workersRestart},
		{Name: "Connect.plugins", How: config.Rolls, Risks: config.Access, Note: workersRestart},
		{Name: "Connect.connectors", How: config.Live, Risks: config.DataIfReduced},
		{Name: "Connect.mirrors", How: config.Live, Risks: config.DataIfReduced},

		{Name: "Connector.name", How: config.Live, Risks: config.Harmless,
			Note: "the connector is replaced by one that has no offsets"},
		{Name: "Connector.class", How: config.Live, Risks: config.Restart},
		{Name: "Connector.tasks", How: config.Live, Risks: config.Restart | config.Harmless},
		{Name: "Connector.config", How: config.Live, Risks: config.Restart},
		{Name: "Connector.secrets", How: config.Live, Risks: config.Access | config.Restart},
		{Name: "Connector.read", How: config.Live, Risks: config.Access},
		{Name: "Connector.write", How: config.Live, Risks: config.Access},

		{Name: "Mirror.name", How: config.Live, Risks: config.Harmless,
			Note: "the mirror is replaced by one that has no offsets, which is refused unless `merge` is set"},
		{Name: "Mirror.from", How: config.Live, Risks: config.Data | config.Access},
		{Name: "Mirror.topics", How: config.Live, Risks: config.DataIfReduced | config.Access | config.Restart},
		{Name: "Mirror.groups", How: config.Live, Risks: config.Data | config.Restart},
		{Name: "Mirror.tasks", How: config.Live, Risks: config.Restart | config.Harmless},
		{Name: "Mirror.merge", How: config.Live, Risks: config.DataIfEnabled},
		{Name: "Mirror.config", How: config.Live, Risks: config.Restart},

		{Name: "MirrorSource.bootstrap", How: config.Live, Risks: config.Data},
		{Name: "MirrorSource.tls", How: config.Live},
		{Name: "MirrorSource.caCertificate", How: config.Live},
		{Name: "MirrorSource.user", How: config.Live},
		{Name: "MirrorSource.password", How: config.Live},
		{Name: "MirrorSource.mechanism", How: config.Live},
		{Name: "MirrorSource.certificate", How: config.Live},
	}
}
