package spark

import "weir/infra/stack/config"

// Keys implements [component.Component].
func (Component) Keys() []config.Key {
	const workersRestart = "the workers restart one at a time"
	return []config.Key{
		{Name: "Config.spark", How: config.Live, Risks: config.DataIfReduced,
			Note: "see the individual keys below; jobs keep running while Spark restarts"},

		{Name: "Spark.master", How: config.Live, Risks: config.Restart | config.Harmless,
			Note: "the master moves to the new machine, and the jobs restart"},
		{Name: "Spark.workers", How: config.Live, Risks: config.Harmless,
			Note: "executors move to the remaining workers"},
		{Name: "Spark.cores", How: config.Live, Risks: config.Restart | config.Harmless, Note: workersRestart},
		{Name: "Spark.memory", How: config.Live, Risks: config.Restart | config.Harmless, Note: workersRestart},
		{Name: "Spark.checkpointDir", How: config.Live, Risks: config.Data,
			Note: "copy the existing checkpoints to the new location first; otherwise the jobs start from scratch"},
		{Name: "Spark.config", How: config.Live, Risks: config.Restart,
			Note: "the master and the workers restart one at a time"},
	}
}
