package hdfs

import "weir/infra/internal/config"

// Changes implements [component.Component].
func (Component) Changes() config.Changes {
	return config.Changes{
		"Config.hdfs":       {How: config.Steps, Note: "see the individual keys below; removing the section uninstalls HDFS but keeps its data unless `deleteData` was already set"},
		"HDFS.nameNode":     {How: config.Refused, Note: "stop HDFS and copy the NameNode's files to the new machine first"},
		"HDFS.dataNodes":    {How: config.Steps, Note: "a DataNode is removed only after its blocks have been replicated to the other DataNodes"},
		"HDFS.replication":  {How: config.Rolls, Note: "existing files keep their replication factor; change it with `hdfs dfs -setrep`"},
		"HDFS.nameNodeHeap": {How: config.Rolls, Note: "only the machines that run the NameNode and the secondary NameNode are affected"},
		"HDFS.dataNodeHeap": {How: config.Rolls},
		"HDFS.dataDirs": {How: config.Rolls, Note: "each DataNode starts using an added directory, and the blocks of a removed directory are re-replicated from " +
			"the other DataNodes. To replace all directories, list both the old and the new ones for one `ops up`"},
		"HDFS.deleteData": {How: config.Live},
	}.
		WithRisk(config.Data, "HDFS.nameNode", "HDFS.dataDirs").
		WithRisk(config.DataIfReduced, "Config.hdfs", "HDFS.dataNodes", "HDFS.replication").
		WithRisk(config.DataIfEnabled, "HDFS.deleteData").
		WithRisk(config.Harmless, "HDFS.nameNodeHeap", "HDFS.dataNodeHeap")
}
