package hdfs

import "weir/infra/stack/config"

// Keys implements [component.Component].
func (Component) Keys() []config.Key {
	return []config.Key{
		{Name: "Config.hdfs", How: config.Steps, Risks: config.DataIfReduced,
			Note: "see the individual keys below; removing the section uninstalls HDFS but keeps its data unless " +
				"`deleteData` was already set"},

		{Name: "HDFS.nameNode", How: config.Refused, Risks: config.Data,
			Note: "stop HDFS and copy the NameNode's files to the new machine first"},
		{Name: "HDFS.dataNodes", How: config.Steps, Risks: config.DataIfReduced,
			Note: "a DataNode is removed only after its blocks have been replicated to the other DataNodes"},
		{Name: "HDFS.replication", How: config.Rolls, Risks: config.DataIfReduced,
			Note: "existing files keep their replication factor; change it with `hdfs dfs -setrep`"},
		{Name: "HDFS.nameNodeHeap", How: config.Rolls, Risks: config.Harmless,
			Note: "only the machines that run the NameNode and the secondary NameNode are affected"},
		{Name: "HDFS.dataNodeHeap", How: config.Rolls, Risks: config.Harmless},
		{Name: "HDFS.dataDirs", How: config.Rolls, Risks: config.Data,
			Note: "each DataNode starts using an added directory, and the blocks of a removed directory are " +
				"re-replicated from the other DataNodes. To replace all directories, list both the old and the " +
				"new ones for one `ops up`"},
		{Name: "HDFS.deleteData", How: config.Live, Risks: config.DataIfEnabled, Recovery: config.Lost},
	}
}
