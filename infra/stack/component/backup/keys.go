package backup

import "weir/infra/stack/config"

// Keys implements [component.Component].
func (Component) Keys() []config.Key {
	const serviceRestarts = "the service restarts"
	return []config.Key{
		{Name: "Config.backups", How: config.Live, Risks: config.DataIfReduced,
			Note: "the service starts or stops; stored objects always stay"},

		{Name: "Backup.name", How: config.Live, Risks: config.Restart | config.Harmless, Note: serviceRestarts},
		{Name: "Backup.topics", How: config.Live, Risks: config.DataIfReduced | config.Access | config.Restart,
			Note: "a topic that no longer matches expires after `keep`"},
		{Name: "Backup.exclude", How: config.Live, Risks: config.Data | config.Access | config.Restart,
			Note: "an excluded topic expires after `keep`"},
		{Name: "Backup.to", How: config.Live, Risks: config.Data | config.Access | config.Restart,
			Note: "an empty destination gets a new copy of all topics; the old one stays"},
		{Name: "Backup.accessKeyId", How: config.Live, Risks: config.Access | config.Restart, Note: serviceRestarts},
		{Name: "Backup.instanceRole", How: config.Live, Risks: config.Access | config.Restart, Note: serviceRestarts},
		{Name: "Backup.encryptionKeys", How: config.Live, Risks: config.Data | config.Access | config.Restart,
			Note: "the service restarts; stored objects are not encrypted again"},
		{Name: "Backup.keep", How: config.Live, Risks: config.Data | config.Restart, Note: serviceRestarts},
		{Name: "Backup.interval", How: config.Live, Risks: config.Restart | config.Harmless, Note: serviceRestarts},
		{Name: "Backup.machine", How: config.Live, Risks: config.Data | config.Restart,
			Note: "the service moves; a directory does not move with it"},
		{Name: "Backup.port", How: config.Live, Risks: config.Access | config.Restart, Note: serviceRestarts},
	}
}
