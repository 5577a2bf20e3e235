package stack

import "reflect"

// How classifies the effect of changing a key on a running cluster.
type How string

// The possible effects of changing a key.
const (
	// Live changes interrupt neither the brokers nor ZooKeeper.
	Live How = "live"
	// Rolls changes cause a rolling restart of the servers that read the key.
	Rolls How = "rolls"
	// Steps changes are applied in several stages, in an order that preserves the data.
	Steps How = "steps"
	// Refused changes make preview and up fail before anything is modified.
	Refused How = "refused"
)

// Change describes the effect of changing one key.
type Change struct {
	How How
	// Note explains how to make a refused change manually. For other changes, it describes side effects.
	Note string
}

const (
	stopBoth          = "stop the brokers, then the ensemble, on all machines, and run `ops up`"
	stopBrokers       = "stop the brokers on all machines, and run `ops up`"
	recreateContainer = "remove the container first, with all that is in it"
	jobRestarts       = "the job is restarted"
	workersRestart    = "the workers restart one by one"
)

// sectionDefaults returns, for each section, the effect of changing a key that has no explicit entry in
// Changes.
func sectionDefaults() map[reflect.Type]Change {
	return map[reflect.Type]Change{
		reflect.TypeFor[SSH](): {Live, ""}, reflect.TypeFor[Jump](): {Live, ""}, reflect.TypeFor[OS](): {Live, ""},
		reflect.TypeFor[ZooKeeper](): {Rolls, ""}, reflect.TypeFor[Kafka](): {Rolls, ""}, reflect.TypeFor[TLS](): {Rolls, ""},
		reflect.TypeFor[Security](): {Rolls, ""}, reflect.TypeFor[Release](): {Rolls, ""}, reflect.TypeFor[Monitoring](): {Live, ""},
		reflect.TypeFor[User](): {Live, ""}, reflect.TypeFor[ACL](): {Live, ""},
		reflect.TypeFor[Job](): {Live, jobRestarts}, reflect.TypeFor[HTTP](): {Live, jobRestarts},
	}
}

// Changes returns the effect of changing each key, indexed by type and key name, such as
// "ZooKeeper.clientPort". The table is only descriptive; the components enforce refusals through the settings
// that they declare as [weir/provision/machine.Fixed].
func Changes() map[string]Change {
	rows := map[string]Change{
		"Config.name":       {Refused, "keep the name, or accept downtime: `ops down` under the old name, then `ops up`, which reuses the data on your own machines"},
		"Config.machines":   {Steps, "a broker leaves once it has no replicas: `ops topic reassign --remove-broker ID`"},
		"Config.ssh":        {Live, ""},
		"Config.containers": {Refused, recreateContainer},
		"Config.java":       {Live, ""},
		"Config.os":         {Live, ""},
		"Config.zookeeper":  {Steps, "its keys are below"},
		"Config.kafka":      {Steps, "its keys are below; taken out, the brokers are removed, and their data stays"},
		"Config.hdfs":       {Steps, "its keys are below; taken out, the servers are removed, and their data stays"},
		"Config.spark":      {Live, "its keys are below; jobs go on while it restarts"},
		"Config.monitoring": {Live, "brokers show metrics after their next restart; `ops roll` does it at once"},
		"Config.topics":     {Live, ""},
		"Config.users":      {Live, "a user who is taken out loses all rights at once, also on open connections"},
		"Config.jobs":       {Live, ""},

		"Machine.name":         {Live, "with `replaces`, where the machine has an id"},
		"Machine.address":      {Rolls, "one machine an `up`; refused for a container: " + recreateContainer},
		"Machine.container":    {Refused, "list the new machine by a name of its own"},
		"Machine.replaces":     {Steps, ""},
		"Machine.sshAddress":   {Live, ""},
		"Machine.port":         {Live, ""},
		"Machine.user":         {Live, ""},
		"Machine.hostKey":      {Live, ""},
		"Machine.architecture": {Live, ""},
		"Machine.rack":         {Rolls, "the brokers; `ops topic reassign TOPIC --to` their ids then spreads what is there"},

		"Containers.subnet": {Refused, recreateContainer},
		"Containers.memory": {Refused, recreateContainer},
		"Java.install":      {Live, "a Java that was installed stays"},

		"ZooKeeper.members":      {Steps, "ids that are there stay"},
		"ZooKeeper.clientPort":   {Refused, stopBoth},
		"ZooKeeper.peerPort":     {Refused, stopBoth},
		"ZooKeeper.electionPort": {Refused, stopBoth},
		"ZooKeeper.user":         {Refused, stopBoth + ": the new user is given what is there"},
		"ZooKeeper.configDir":    {Rolls, "in an `up` of its own"},
		"ZooKeeper.dataDir":      {Rolls, "each member copies from the others; with fewer than three it is refused: mount the other disk at the old path"},
		"ZooKeeper.adopt":        {Live, ""},

		"Kafka.version":           {Steps, "the brokers, one at a time; then, once agreed to, the feature levels; `ops version --kafka` lists what may follow what, and the rest is refused"},
		"Kafka.mode":              {Steps, "from `zookeeper` to `kraft`, and back while the section `zookeeper` is there ([how](../upgrades.md#from-zookeeper-to-kraft))"},
		"Kafka.brokers":           {Steps, "ids that are there stay"},
		"Kafka.controllers":       {Steps, "one joins or leaves at a time; refused where the brokers are the controllers, and the other way round"},
		"Kafka.controllerDataDir": {Refused, "mount the other disk at the old path"},
		"Kafka.controllerHeap":    {Rolls, "the controllers alone"},
		"Kafka.port":              {Refused, stopBrokers},
		"Kafka.listeners":         {Rolls, "list a new listener after the others first; one by which the servers reach each other goes last. A cluster has listeners of your own from its beginning, or not at all"},
		"Listener.name":           {Refused, "it is another listener"},
		"Listener.port":           {Refused, "it is another listener"},
		"Listener.protocol":       {Refused, "it is another listener"},
		"Kafka.controllerConfig":  {Rolls, "the controllers alone"},
		"Kafka.tls":               {Steps, "two rolling restarts: the first opens the listeners, the second has the brokers use them; taking it out takes two as well"},
		"Kafka.security":          {Steps, "two rolling restarts open the new ports; once no client uses the open ones, the next `up` closes them by a third; taking it out takes three ([how](../clients.md#secure-a-running-cluster))"},
		"TLS.authority":           {Steps, "starts a [CA rotation](../clients.md#rotate-the-ca): three rolling restarts, of which you confirm the second and the third"},
		"TLS.sign":                {Live, ""},
		"Kafka.chroot":            {Refused, "a cluster at another path is one of its own, to which the topics are copied"},
		"Kafka.user":              {Refused, stopBrokers + ": the new user is given what is there"},
		"Kafka.configDir":         {Rolls, "in an `up` of its own"},
		"Kafka.dataDir":           {Rolls, "each broker copies its replicas from the others"},
		"Kafka.dataDirs":          {Rolls, "new partitions go to a disk that is added; one on which replicas lie is not taken out"},
		"Kafka.config":            {Rolls, "live, where a running broker takes the setting"},
		"Kafka.adopt":             {Live, ""},
		"Kafka.deleteData":        {Live, ""},
		"Kafka.receipt":           {Live, ""},
		"Kafka.balance":           {Live, ""},
		"Kafka.raiseLevels":       {Live, "levels that were raised stay"},
		"Kafka.release":           {Rolls, "the ensemble too, as it runs from the same archive"},

		"HDFS.nameNode":       {Refused, "stop HDFS, and copy the NameNode's files to the other machine first"},
		"HDFS.dataNodes":      {Steps, "a DataNode leaves once its blocks are copied to the others"},
		"HDFS.replication":    {Rolls, "files that are there keep theirs: `hdfs dfs -setrep`"},
		"HDFS.nameNodeHeap":   {Rolls, "the machines of the NameNode and its secondary"},
		"HDFS.dataNodeHeap":   {Rolls, ""},
		"HDFS.dataDirs":       {Rolls, "each DataNode uses a disk that is added; of one that is taken out, the blocks are copied from the others. To replace all, list the old ones too for one `ops up`"},
		"HDFS.deleteData":     {Live, ""},
		"Spark.master":        {Live, "the master moves, and jobs restart"},
		"Spark.workers":       {Live, "executors move to the workers that stay"},
		"Spark.cores":         {Live, workersRestart},
		"Spark.memory":        {Live, workersRestart},
		"Spark.checkpointDir": {Live, "copy what is there first, or jobs begin anew"},
		"Spark.config":        {Live, "the master and the workers restart one by one"},

		"Monitoring.prometheus": {Live, "on another machine it begins anew"},

		"Topic.name":              {Live, "another name is another topic; the old one stays with its messages"},
		"Topic.partitions":        {Live, "fewer are refused"},
		"Topic.replicationFactor": {Live, "replicas are copied with a throttle, after all other changes"},
		"Topic.config":            {Live, ""},
		"Topic.deleteData":        {Live, ""},
		"Topic.needsAllReplicas":  {Live, "nothing in the cluster changes"},

		"Job.name":    {Live, "another name is another job, which starts from the beginning"},
		"Job.machine": {Live, "the job moves, and leaves its directory behind"},
	}
	for section, change := range sectionDefaults() {
		for _, f := range fieldsOf(section) {
			if key := section.Name() + "." + f.Tag.Get("yaml"); rows[key] == (Change{}) {
				rows[key] = change
			}
		}
	}
	return rows
}
