package verify

import (
	"context"
	"slices"
	"time"

	"weir/ops/internal/components/descriptor"
	"weir/provision/inventory"
)

// check is the row of one health check.
type check struct {
	name, title string
	// of is the part of the cluster that the check covers. The check is skipped if that part is not declared.
	of    declared
	limit time.Duration
	run   func(ctx context.Context, c *checker, r *recorder)
	// inStatus states when ops status and ops doctor run the check. By default, they do not.
	inStatus statusRule
	// persistent and symptom are copied to the check's result, which documents them.
	persistent, symptom bool
}

// statusRule states when [Assess] runs a check.
type statusRule int

const (
	// never is for a check that writes records, starts JVMs or provokes failed authentications.
	never statusRule = iota
	always
	// exceptInWatch is for a check that is too expensive to repeat, such as one that searches a journal.
	exceptInWatch
	// whileUnauthenticated is for a check that makes no attempt while a secured cluster accepts anonymous clients.
	whileUnauthenticated
)

func (rule statusRule) allows(c inventory.Cluster, watch bool) bool {
	switch rule {
	case always:
		return true
	case exceptInWatch:
		return !watch
	case whileUnauthenticated:
		return ofSecurity.in(c) && c.Kafka.TLS.Open
	}
	return false
}

// checks returns all checks in report order, which puts causes before their consequences.
func checks() []check {
	cluster := []check{
		{name: Machines, title: "machines are reachable, services are running and listening",
			of: ofMachines, limit: machinesLimit, run: checkMachines, inStatus: always},
		{name: "zookeeper", title: "the ensemble has one leader and consistent members with unique ids",
			of: ofZooKeeper, limit: zookeeperLimit, run: checkZooKeeper, inStatus: always},
		{name: "brokers", title: "declared brokers are registered and agree on cluster id, controller and version",
			of: ofKafka, limit: brokersLimit, run: checkBrokers, inStatus: always, symptom: true},
		{name: "listeners", title: "advertised listeners are reachable from this host and between brokers",
			of: ofKafka, limit: listenersLimit, run: checkListeners, inStatus: exceptInWatch},
		{name: "access", title: "unauthenticated clients are rejected, users can authenticate",
			of: ofSecurity, limit: accessLimit, run: checkAccess, inStatus: whileUnauthenticated},
		{name: "keystores", title: "every node can restart with its current key stores",
			of: ofTLS, limit: keyStoresLimit, run: checkKeyStores},
		{name: "partitions", title: "all partitions, including internal ones, have a leader and in-sync replicas",
			of: ofKafka, limit: partitionsLimit, run: checkPartitions, inStatus: always, symptom: true},
		{name: Topics, title: "topics match the stack file and have their preferred leaders",
			of: ofKafka, limit: topicsLimit, run: checkTopics, inStatus: always},
		{name: "console", title: "console producer and consumer work between two machines",
			of: ofKafka, limit: consoleLimit, run: checkConsole},
		{name: "probe", title: "messages can be produced and consumed through every leader",
			of: ofKafka, limit: probeLimit, run: checkProbe},
		{name: "replicas", title: "end offsets are correct and all replicas match",
			of: ofKafka, limit: replicasLimit, run: checkReplicas},
		{name: "groups", title: "group coordinators commit and return offsets",
			of: ofKafka, limit: groupsLimit, run: checkGroups},
		{name: Cleaner, title: "log cleaners are running and compact every partition",
			of: ofCleaner, limit: cleanerLimit, run: checkCleaner, inStatus: exceptInWatch},
	}
	resources := []check{
		{name: "disk", title: "disks are writable with enough free space, log directories are online",
			of: ofMachines, limit: singleProbeLimit, run: checkDisk, inStatus: always, persistent: true},
		{name: "clock", title: "machine and broker clocks are synchronized",
			of: ofMachines, limit: clockLimit, run: checkClock, inStatus: always, persistent: true},
		{name: "limits", title: "running processes have sufficient resource limits",
			of: ofMachines, limit: singleProbeLimit, run: checkLimits, inStatus: always, persistent: true},
	}
	jobs := []check{
		{name: "jobs", title: "jobs are running and their results match a recount",
			of: ofJobs, limit: jobsLimit, run: checkJobs, inStatus: always},
	}
	storage := componentChecks(descriptor.Storage)
	processing := componentChecks(descriptor.Processing)
	return slices.Concat(cluster, storage, resources, processing, jobs)
}
