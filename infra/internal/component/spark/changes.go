package spark

import "weir/infra/internal/config"

// Changes implements [component.Component].
func (Component) Changes() config.Changes {
	const workersRestart = "the workers restart one at a time"
	return config.Changes{
		"Config.spark":        {How: config.Live, Note: "see the individual keys below; jobs keep running while Spark restarts"},
		"Spark.master":        {How: config.Live, Note: "the master moves to the new machine, and the jobs restart"},
		"Spark.workers":       {How: config.Live, Note: "executors move to the remaining workers"},
		"Spark.cores":         {How: config.Live, Note: workersRestart},
		"Spark.memory":        {How: config.Live, Note: workersRestart},
		"Spark.checkpointDir": {How: config.Live, Note: "copy the existing checkpoints to the new location first; otherwise the jobs start from scratch"},
		"Spark.config":        {How: config.Live, Note: "the master and the workers restart one at a time"},
	}.
		WithRisk(config.Data, "Spark.checkpointDir").
		WithRisk(config.Restart, "Spark.master", "Spark.cores", "Spark.memory", "Spark.config").
		WithRisk(config.DataIfReduced, "Config.spark").
		WithRisk(config.Harmless, "Spark.master", "Spark.workers", "Spark.cores", "Spark.memory")
}
