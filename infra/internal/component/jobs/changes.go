package jobs

import "weir/infra/internal/config"

// Changes implements [component.Component].
func (Component) Changes() config.Changes {
	return config.Changes{
		"Config.jobs": {How: config.Live},
		"Job.name":    {How: config.Live, Note: "a new name creates a new job, which has no state; a `popularity` job resumes from its published totals"},
		"Job.machine": {How: config.Live, Note: "the job moves to the new machine; its state directory stays on the old one, and a `popularity` job resumes from its published totals"},
	}.WithDefault(config.Change{How: config.Live, Note: "the job restarts", Risks: config.Restart}, config.Job{}, config.HTTP{}).
		WithRisk(config.Data, "Job.machine").
		WithRisk(config.DataIfReduced, "Config.jobs").
		WithRisk(config.Access, "Job.http", "Job.kind", "Job.topic", "Job.jar", "Job.class", "Job.packages").
		WithRisk(config.Restart, "Job.machine").
		WithRisk(config.Harmless, "Job.name", "Job.interval", "Job.cores", "Job.memory", "Job.driverMemory")
}
