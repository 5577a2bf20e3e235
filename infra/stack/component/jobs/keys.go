package jobs

import "weir/infra/stack/config"

// Keys implements [component.Component].
func (Component) Keys() []config.Key {
	const jobRestarts = "the job restarts"
	return []config.Key{
		{Name: "Config.jobs", How: config.Live, Risks: config.DataIfReduced},

		{Name: "Job.name", How: config.Live, Risks: config.Harmless,
			Note: "a new name creates a new job, which has no state; a `popularity` job resumes from its published " +
				"totals"},
		{Name: "Job.kind", How: config.Live, Risks: config.Access | config.Restart, Note: jobRestarts},
		{Name: "Job.machine", How: config.Live, Risks: config.Data | config.Restart,
			Note: "the job moves to the new machine; its state directory stays on the old one, and a `popularity` " +
				"job resumes from its published totals"},
		{Name: "Job.topic", How: config.Live, Risks: config.Access | config.Restart, Note: jobRestarts},
		{Name: "Job.interval", How: config.Live, Risks: config.Restart | config.Harmless, Note: jobRestarts},
		{Name: "Job.args", How: config.Live, Risks: config.Restart, Note: jobRestarts},
		{Name: "Job.http", How: config.Live, Risks: config.Access | config.Restart, Note: jobRestarts},
		{Name: "Job.jar", How: config.Live, Risks: config.Access | config.Restart, Note: jobRestarts},
		{Name: "Job.class", How: config.Live, Risks: config.Access | config.Restart, Note: jobRestarts},
		{Name: "Job.arguments", How: config.Live, Risks: config.Restart, Note: jobRestarts},
		{Name: "Job.packages", How: config.Live, Risks: config.Access | config.Restart, Note: jobRestarts},
		{Name: "Job.cores", How: config.Live, Risks: config.Restart | config.Harmless, Note: jobRestarts},
		{Name: "Job.memory", How: config.Live, Risks: config.Restart | config.Harmless, Note: jobRestarts},
		{Name: "Job.driverMemory", How: config.Live, Risks: config.Restart | config.Harmless, Note: jobRestarts},
		{Name: "Job.config", How: config.Live, Risks: config.Restart, Note: jobRestarts},

		{Name: "HTTP.port", How: config.Live, Risks: config.Restart, Note: jobRestarts},
		{Name: "HTTP.access", How: config.Live, Risks: config.Restart, Note: jobRestarts},
	}
}
