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
	stopBoth          = "stop the brokers and then ZooKeeper on all machines, then run `ops up`"
	stopBrokers       = "stop the brokers on all machines, then run `ops up`"
	recreateContainer = "the value is fixed while any container exists; to change it, run `ops down`, which deletes the containers and all their data, then `ops up`"
	jobRestarts       = "the job restarts"
	workersRestart    = "the workers restart one at a time"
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
		"Config.name":     {Refused, "renaming a cluster requires downtime; run `ops down` with the old name, then `ops up` with the new one, which reuses the data on machines other than containers"},
		"Config.machines": {Steps, "a broker is removed only after it has been drained; to drain it, run `ops topic reassign --remove-broker ID`"},
		"Config.ssh":      {Live, ""},
		"Config.containers": {Refused, "you can add, remove and replace containers under `machines`, but `subnet` and `memory` are fixed while any container " +
			"exists; to change them, run `ops down`, which deletes the containers and all their data, then `ops up`"},
		"Config.java":       {Live, ""},
		"Config.os":         {Live, ""},
		"Config.zookeeper":  {Steps, "see the individual keys below"},
		"Config.kafka":      {Steps, "see the individual keys below; removing the section uninstalls the brokers but keeps their data unless `deleteData` was already set"},
		"Config.hdfs":       {Steps, "see the individual keys below; removing the section uninstalls HDFS but keeps its data unless `deleteData` was already set"},
		"Config.spark":      {Live, "see the individual keys below; jobs keep running while Spark restarts"},
		"Config.monitoring": {Live, "brokers export metrics after their next restart; run `ops roll` to restart them now"},
		"Config.topics":     {Live, ""},
		"Config.users":      {Live, "removing a user revokes its ACLs immediately, even for existing connections"},
		"Config.jobs":       {Live, ""},

		"Machine.name": {Live, "if the machine has a node id or a ZooKeeper id, set `replaces` to its old name"},
		"Machine.address": {Rolls, "change the address of one machine per `ops up`. A container's address is fixed; to use another address, " +
			"replace the container by giving the machine a new name and setting `replaces` to the old one"},
		"Machine.container":    {Refused, "declare the new machine under a different name"},
		"Machine.replaces":     {Steps, ""},
		"Machine.sshAddress":   {Live, ""},
		"Machine.port":         {Live, ""},
		"Machine.user":         {Live, ""},
		"Machine.hostKey":      {Live, ""},
		"Machine.architecture": {Live, ""},
		"Machine.rack":         {Rolls, "the brokers restart, but existing replicas do not move; to spread them across the racks, run `ops topic reassign TOPIC --to IDS` with the broker ids"},

		"Containers.subnet": {Refused, recreateContainer},
		"Containers.memory": {Refused, recreateContainer},
		"Java.install":      {Live, "a Java runtime that is already installed is not removed"},

		"ZooKeeper.members":      {Steps, "you can add and remove members, but existing members must keep their ids"},
		"ZooKeeper.clientPort":   {Refused, stopBoth},
		"ZooKeeper.peerPort":     {Refused, stopBoth},
		"ZooKeeper.electionPort": {Refused, stopBoth},
		"ZooKeeper.user":         {Refused, stopBoth + ", which transfers ownership of the existing files to the new user"},
		"ZooKeeper.configDir":    {Rolls, "apply this change in a separate `ops up`"},
		"ZooKeeper.dataDir":      {Rolls, "each member resynchronizes its data from the others. With fewer than three members, the change is refused; mount the new disk at the existing path instead"},
		"ZooKeeper.adopt":        {Live, ""},

		"Kafka.version":           {Steps, "the brokers are upgraded one at a time, and the feature levels are finalized after you confirm. Only the upgrade paths listed by `ops version --kafka` are allowed"},
		"Kafka.mode":              {Steps, "you can [migrate](../upgrades.md#from-zookeeper-to-kraft) from `zookeeper` to `kraft`, and roll back as long as the `zookeeper` section is present"},
		"Kafka.brokers":           {Steps, "you can add and remove brokers, but existing brokers must keep their ids"},
		"Kafka.controllers":       {Steps, "controllers are added or removed one at a time; switching between combined mode and dedicated controllers is refused"},
		"Kafka.controllerDataDir": {Refused, "mount the new disk at the existing path instead"},
		"Kafka.controllerHeap":    {Rolls, "only the controllers restart"},
		"Kafka.port":              {Refused, stopBrokers},
		"Kafka.listeners": {Rolls, "you can add and remove listeners. To replace the inter-broker listener, add the new one at the end, run `ops up`, " +
			"then move it to the top, and remove the old one last. An existing cluster cannot switch to or from custom listeners"},
		"Listener.name":          {Refused, "add a listener with the new name, then remove the old one once clients have moved"},
		"Listener.port":          {Refused, "add a listener with a different name and the new port, then remove the old one once clients have moved"},
		"Listener.protocol":      {Refused, "add a listener with a different name and the new protocol, then remove the old one once clients have moved"},
		"Kafka.controllerConfig": {Rolls, "only the controllers restart"},
		"Kafka.tls":              {Steps, "enabling TLS takes two rolling restarts, one to add the TLS listeners and one to move inter-broker traffic to them; disabling it also takes two"},
		"Kafka.security": {Steps, "two rolling restarts add the secured listeners. Once no client uses the unauthenticated ones, the next `ops up` disables them in " +
			"a third. Removing the section also takes three restarts. See [Secure a running cluster](../clients.md#secure-a-running-cluster)"},
		"TLS.authority":     {Steps, "starts a [CA rotation](../clients.md#rotate-the-ca), which takes three rolling restarts; you confirm the second and third"},
		"TLS.sign":          {Live, ""},
		"Kafka.chroot":      {Refused, "create a new cluster with the new path and mirror the topics to it"},
		"Kafka.user":        {Refused, stopBrokers + ", which transfers ownership of the existing files to the new user"},
		"Kafka.configDir":   {Rolls, "apply this change in a separate `ops up`"},
		"Kafka.dataDir":     {Rolls, "each broker replicates its partitions from the other brokers into the new directory"},
		"Kafka.dataDirs":    {Rolls, "an added directory receives new partitions; a directory that still holds replicas cannot be removed"},
		"Kafka.config":      {Rolls, "settings that Kafka can update dynamically are applied without a restart"},
		"Kafka.adopt":       {Live, ""},
		"Kafka.deleteData":  {Live, ""},
		"Kafka.receipt":     {Live, ""},
		"Kafka.balance":     {Live, ""},
		"Kafka.raiseLevels": {Live, "feature levels that have already been raised are not lowered"},
		"Kafka.release":     {Rolls, "ZooKeeper also restarts, because it runs from the same archive"},

		"HDFS.nameNode":     {Refused, "stop HDFS and copy the NameNode's files to the new machine first"},
		"HDFS.dataNodes":    {Steps, "a DataNode is removed only after its blocks have been replicated to the other DataNodes"},
		"HDFS.replication":  {Rolls, "existing files keep their replication factor; change it with `hdfs dfs -setrep`"},
		"HDFS.nameNodeHeap": {Rolls, "only the machines that run the NameNode and the secondary NameNode are affected"},
		"HDFS.dataNodeHeap": {Rolls, ""},
		"HDFS.dataDirs": {Rolls, "each DataNode starts using an added directory, and the blocks of a removed directory are re-replicated from " +
			"the other DataNodes. To replace all directories, list both the old and the new ones for one `ops up`"},
		"HDFS.deleteData":     {Live, ""},
		"Spark.master":        {Live, "the master moves to the new machine, and the jobs restart"},
		"Spark.workers":       {Live, "executors move to the remaining workers"},
		"Spark.cores":         {Live, workersRestart},
		"Spark.memory":        {Live, workersRestart},
		"Spark.checkpointDir": {Live, "copy the existing checkpoints to the new location first; otherwise the jobs start from scratch"},
		"Spark.config":        {Live, "the master and the workers restart one at a time"},

		"Monitoring.prometheus": {Live, "Prometheus starts on the new machine without its previous metrics"},

		"Topic.name":              {Live, "a new name creates a new topic; the old topic and its records are kept unless `deleteData` was already set"},
		"Topic.partitions":        {Live, "the partition count can only be increased"},
		"Topic.replicationFactor": {Live, "replicas are added or removed by a throttled reassignment after all other changes"},
		"Topic.config":            {Live, ""},
		"Topic.deleteData":        {Live, ""},
		"Topic.needsAllReplicas":  {Live, "nothing changes in the cluster"},

		"Job.name":    {Live, "a new name creates a new job, which starts from scratch"},
		"Job.machine": {Live, "the job moves to the new machine; its state directory stays on the old one"},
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
