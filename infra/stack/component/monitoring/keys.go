package monitoring

import "weir/infra/stack/config"

// Keys implements [component.Component].
func (Component) Keys() []config.Key {
	return []config.Key{
		{Name: "Config.monitoring", How: config.Live, Risks: config.DataIfReduced,
			Note: "brokers export metrics after their next restart; run `ops roll` to restart them now"},

		{Name: "Monitoring.machines", How: config.Live, Risks: config.DataIfReduced,
			Note: "Prometheus starts on a new machine without the previous metrics"},
		{Name: "Monitoring.prometheus", How: config.Live, Risks: config.Data,
			Note: "Prometheus starts on the new machine without its previous metrics"},
		{Name: "Monitoring.bind", How: config.Live, Risks: config.Access,
			Note: "the metrics ports of brokers and controllers move at their next restart; run `ops roll` to " +
				"restart them now"},
		{Name: "Monitoring.allow", How: config.Live, Risks: config.Access},
		{Name: "Monitoring.retention", How: config.Live, Risks: config.Data},
		{Name: "Monitoring.interval", How: config.Live, Risks: config.Harmless},
		{Name: "Monitoring.alertmanager", How: config.Live, Risks: config.Access},
		{Name: "Monitoring.watchdog", How: config.Live, Risks: config.Harmless},
		{Name: "Monitoring.alerts", How: config.Live, Risks: config.Harmless},
	}
}
