package verify

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/procedure"
)

const (
	// brokersLimit allows for two rounds of queries to unresponsive brokers (6 s each).
	brokersLimit = 16 * time.Second
	// brokersSettle is the grace period for a broker registration or controller election in progress.
	brokersSettle = 4 * time.Second
)

// clusterMetadata holds the broker and topic metadata reported by the brokers.
type clusterMetadata struct {
	kafka  *status.Kafka
	topics []status.Topic
}

// queryBrokers queries every broker directly. It reuses a query that started at or after from.
func (c *checker) queryBrokers(ctx context.Context, from time.Time) (clusterMetadata, error) {
	return c.brokers.since(ctx, from, func() clusterMetadata {
		k, topics := status.Brokers(c.ctx, c.Session)
		for _, b := range k.Brokers {
			if b.Answers {
				c.anyResponded.Store(true)
				c.responders.broker(b.Machine)
			}
		}
		return clusterMetadata{k, topics}
	})
}

// requireMetadata is like queryBrokers, but returns an error if no broker responded.
func (c *checker) requireMetadata(ctx context.Context, from time.Time) (clusterMetadata, error) {
	a, err := c.queryBrokers(ctx, from)
	if err == nil {
		err = a.kafka.Err()
	}
	return a, err
}

// checkBrokers passes if the registered brokers are exactly the declared ones and each of them responds. All
// brokers must agree on the cluster ID (also in meta.properties) and the controller, and run the same version,
// as determined from the jar that the process has open. In KRaft mode, every declared controller must be a
// voter that has its data and follows the leader, and there must be no other voters. No file that a node needs for a restart may be
// missing, truncated or owned by another user, and the Java of its next start must be new enough.
func checkBrokers(ctx context.Context, c *checker, r *recorder) {
	r.setActivity("waiting for all brokers to respond")
	var files sync.WaitGroup
	defer files.Wait()
	files.Go(func() { checkFiles(ctx, c, r) })
	var k *status.Kafka
	var states []status.Machine
	r.fail(c.settle(ctx, brokersSettle, func(from time.Time) []report.Finding {
		var wg sync.WaitGroup
		wg.Go(func() {
			if seen, err := c.states(ctx, from); err == nil {
				states = seen
			}
		})
		a, err := c.queryBrokers(ctx, from)
		wg.Wait()
		if err != nil {
			return []report.Finding{noBroker(c.cluster, err)}
		}
		k = a.kafka
		return slices.Concat(evalBrokers(c.cluster, *k, c.unfinished), c.evalControllers(*k), c.checkControllerData(ctx, *k, states),
			evalIdentity(c.cluster, *k, states), evalVersions(c.cluster, states))
	})...)
	r.fail(uncheckedMachines(states, "the node's version and meta.properties", c.hasNode)...)
	r.addMachines(brokerMachines(c.cluster)...)
	if k == nil {
		return
	}
	responding := 0
	for _, b := range k.Brokers {
		if b.Answers && b.Registered {
			responding++
			r.note("%s: broker %d at %s is leader for %d partitions and follower for %d", b.Machine, b.ID, b.Advertised, b.Leads, b.Follows)
		}
	}
	r.note("cluster id %s", cmp.Or(k.ClusterID, "unknown"))
	r.summarize("%d of %d brokers up, controller %d, Kafka %s", responding, len(k.Brokers), k.Controller, cmp.Or(runningVersions(states), "version unknown"))
}

// runningVersions returns the Kafka versions that the brokers are running, based on the jars they have open.
func runningVersions(states []status.Machine) string {
	var all []string
	for _, s := range states {
		if u, ok := s.Service(inventory.KafkaService); ok && u.KafkaVersion != "" {
			all = append(all, u.KafkaVersion)
		}
	}
	slices.Sort(all)
	return strings.Join(slices.Compact(all), " and ")
}

func evalBrokers(c inventory.Cluster, k status.Kafka, unfinished procedure.Observation) []report.Finding {
	var f []report.Finding
	for _, b := range k.Brokers {
		if found, expected := evalBroker(c, k, b); found != "" {
			one := report.Finding{Machine: b.Machine, Found: found, Expected: expected, Next: kafkaLog(c, b.ID)}
			if b.Answers && !b.Registered && c.ZooKeeper != nil { // a broker registers only once in each ZooKeeper session
				one.Next, one.Cause = "unless it has just started, restart it with `ops roll --only "+b.Machine+"`", true
			}
			f = append(f, one.WithCause(b.Err(), report.AllBrokers))
		}
	}
	for _, s := range k.Undeclared {
		if added, found := addedNode(unfinished, "broker", s.ID); found {
			f = append(f, added)
			continue
		}
		f = append(f, report.Finding{
			Machine: s.Address, Found: fmt.Sprintf("broker %d is registered but not declared in the stack file", s.ID),
			Expected: "only the declared brokers", Next: "`ops preview`",
		})
	}
	if k.Leaderless || k.LeaderUnknown { // reported by evalControllers
		return f
	}
	if _, _, added := unfinished.Node(k.Controller); added && k.Quorum().Quorum != nil { // evalControllers checks the voters
		return f
	}
	if registered(k, k.Controller) || isSeparateController(c, k.Controller) || k.Err() != nil {
		return f
	}
	return append(f, report.Finding{
		Machine: strings.Join(brokerMachines(c), ", "), Found: fmt.Sprintf("the controller is broker %d, which is not registered", k.Controller),
		Expected: "a registered broker as the controller", Next: "`ops status`",
	})
}

func evalBroker(c inventory.Cluster, k status.Kafka, b status.Broker) (found, expected string) {
	switch {
	case !b.Answers:
		return fmt.Sprintf("broker %d did not respond at %s: %s", b.ID, b.Address, b.Error), "a response to client requests"
	case !b.Registered:
		return fmt.Sprintf("broker %d responds but is not registered with the cluster", b.ID), "a registered broker"
	case b.ClusterID != k.ClusterID:
		return fmt.Sprintf("broker %d belongs to cluster %q", b.ID, b.ClusterID), fmt.Sprintf("cluster %q, as reported by the other brokers", k.ClusterID)
	// If the inventory specifies neither ZooKeeper nor a mode, brokers may report any broker as the controller.
	case (c.ZooKeeper != nil || c.Kafka.Mode != "") && b.Controller != k.Controller:
		return fmt.Sprintf("broker %d reports broker %d as the controller", b.ID, b.Controller), fmt.Sprintf("broker %d, as reported by the other brokers", k.Controller)
	}
	return "", ""
}

// evalIdentity checks the cluster and broker IDs in each data directory. A broker refuses to start on another
// broker's data, and reports that only in its log.
func evalIdentity(c inventory.Cluster, k status.Kafka, states []status.Machine) (f []report.Finding) {
	for _, s := range states {
		id, ok := c.Kafka.Brokers[s.Name]
		if !ok {
			continue
		}
		add := func(found, expected string) {
			f = append(f, report.Finding{
				Machine: s.Name, Found: strings.TrimRight(c.Kafka.LogDirs(s.Name)[0], "/") + "/meta.properties belongs to " + found,
				Expected: expected, Next: kafkaLog(c, id), Cause: true,
			})
		}
		if s.ClusterID != "" && k.ClusterID != "" && s.ClusterID != k.ClusterID {
			add(fmt.Sprintf("cluster %q", s.ClusterID), fmt.Sprintf("cluster %q", k.ClusterID))
		}
		if s.BrokerID != "" && s.BrokerID != fmt.Sprint(id) {
			add("broker "+s.BrokerID, fmt.Sprintf("broker %d", id))
		}
	}
	return f
}

// evalVersions checks the version of the jar that each broker or controller process has open, because the
// running version may differ from the installed one.
func evalVersions(c inventory.Cluster, states []status.Machine) (f []report.Finding) {
	for _, s := range states {
		for _, component := range []string{inventory.KafkaService, inventory.ControllerService} {
			u, ok := s.Service(component)
			if !ok || u.KafkaVersion == "" || u.KafkaVersion == c.Kafka.Version {
				continue
			}
			f = append(f, report.Finding{
				Machine: s.Name, Found: u.Unit + " is running Kafka " + u.KafkaVersion, Expected: "Kafka " + c.Kafka.Version, Cause: true,
				Next: status.WrongVersionHint,
			})
		}
	}
	return f
}

func registered(k status.Kafka, id int32) bool {
	return slices.ContainsFunc(k.Brokers, func(b status.Broker) bool { return b.ID == id && b.Registered }) ||
		slices.ContainsFunc(k.Undeclared, func(s status.Registered) bool { return s.ID == id })
}

// isSeparateController reports whether the controller is not a broker: either a dedicated controller, or one
// that runs alongside a broker during a migration from ZooKeeper to KRaft.
func isSeparateController(c inventory.Cluster, controller int32) bool {
	if q := c.Kafka.Controllers; q != nil && slices.Contains(slices.Collect(maps.Values(q.Members)), controller) {
		return true
	}
	for _, id := range c.Kafka.Brokers {
		if c.ZooKeeper != nil && kafka.ControllerID(id) == controller {
			return true
		}
	}
	return false
}

// brokerMachines returns the machines that run a broker, in inventory order.
func brokerMachines(c inventory.Cluster) []string {
	var names []string
	for _, m := range c.Machines {
		if c.Kafka != nil {
			if _, ok := c.Kafka.Brokers[m.Name]; ok {
				names = append(names, m.Name)
			}
		}
	}
	return names
}

func noBroker(c inventory.Cluster, err error) report.Finding {
	return report.Finding{
		Machine: strings.Join(brokerMachines(c), ", "), Found: err.Error(),
		Expected: "a response from at least one broker", Next: "`ops status`",
	}.WithCause(err, report.AllBrokers)
}
