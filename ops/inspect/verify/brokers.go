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

	"weir/ops/inspect/status"
	"weir/ops/inspect/verify/observe"
	"weir/ops/inspect/verify/report"
	"weir/provision/inventory"
	"weir/provision/kafka"
)

const (
	// brokersLimit is above two rounds of brokers that do not answer (6 s each).
	brokersLimit = 16 * time.Second
	// brokersSettle limits the time in which a registration or an election of the controller
	// may be under way.
	brokersSettle = 4 * time.Second
)

// answers holds the answers of all brokers about themselves and the topics.
type clusterMetadata struct {
	kafka  *status.Kafka
	topics []status.Topic
}

// ask asks every broker itself; a look that began after from will do.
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

// heard is like ask, for checks that need the answer of one broker.
func (c *checker) requireMetadata(ctx context.Context, from time.Time) (clusterMetadata, error) {
	a, err := c.queryBrokers(ctx, from)
	if err == nil {
		err = a.kafka.Err()
	}
	return a, err
}

// checkBrokers passes if the brokers are exactly the declared ones, and each answers and is
// registered. There must be one cluster id, in meta.properties too, one controller, and one
// version, which is that of the jar that the process has open. Without ZooKeeper every declared
// controller votes and follows the leader, and no other node votes.
func checkBrokers(ctx context.Context, c *checker, r *recorder) {
	r.setActivity("waiting for every broker to answer")
	var k *status.Kafka
	var states []observe.State
	r.fail(settle(ctx, brokersSettle, func(from time.Time) []report.Finding {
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
		return slices.Concat(evalBrokers(c.cluster, *k), c.evalControllers(*k), evalIdentity(c.cluster, *k, states), evalVersions(c.cluster, states))
	})...)
	r.addMachines(brokerMachines(c.cluster)...)
	if k == nil {
		return
	}
	responding := 0
	for _, b := range k.Brokers {
		if b.Answers && b.Registered {
			responding++
			r.note("%s: broker %d at %s leads %d partitions and follows %d", b.Machine, b.ID, b.Advertised, b.Leads, b.Follows)
		}
	}
	r.note("cluster %s", cmp.Or(k.ClusterID, "unknown"))
	r.summarize("%d of %d, controller %d, Kafka %s", responding, len(k.Brokers), k.Controller, cmp.Or(runningVersions(states), "of an unknown version"))
}

// runningVersions returns the versions that brokers run, by the files that they have open.
func runningVersions(states []observe.State) string {
	var all []string
	for _, s := range states {
		if u, ok := s.Unit(inventory.KafkaService); ok && u.Process != nil && u.Process.Version != "" {
			all = append(all, u.Process.Version)
		}
	}
	slices.Sort(all)
	return strings.Join(slices.Compact(all), " and ")
}

func evalBrokers(c inventory.Cluster, k status.Kafka) []report.Finding {
	var f []report.Finding
	for _, b := range k.Brokers {
		if found, expected := evalBroker(c, k, b); found != "" {
			f = append(f, report.Finding{Machine: b.Machine, Found: found, Expected: expected, Next: kafkaLog(c, b.ID)}.WithCause(b.Err(), report.AllBrokers))
		}
	}
	for _, s := range k.Undeclared {
		f = append(f, report.Finding{
			Machine: s.Address, Found: fmt.Sprintf("broker %d is registered and not declared", s.ID),
			Expected: "only the declared brokers", Next: "ops preview",
		})
	}
	if k.Leaderless || k.LeaderUnknown { // reported by judgeControllers
		return f
	}
	if registered(k, k.Controller) || isSeparateController(c, k.Controller) || k.Err() != nil {
		return f
	}
	return append(f, report.Finding{
		Machine: strings.Join(brokerMachines(c), ", "), Found: fmt.Sprintf("the controller is broker %d, which is not registered", k.Controller),
		Expected: "one controller among the brokers", Next: "ops status",
	})
}

func evalBroker(c inventory.Cluster, k status.Kafka, b status.Broker) (found, expected string) {
	switch {
	case !b.Answers:
		return fmt.Sprintf("broker %d does not answer at %s: %s", b.ID, b.Address, b.Error), "an answer to a client"
	case !b.Registered:
		return fmt.Sprintf("broker %d answers but is not registered in the cluster", b.ID), "registered"
	case b.ClusterID != k.ClusterID:
		return fmt.Sprintf("broker %d belongs to cluster %q", b.ID, b.ClusterID), fmt.Sprintf("cluster %q, as the other brokers", k.ClusterID)
	// An inventory that names neither ensemble nor mode is of brokers that name any.
	case (c.ZooKeeper != nil || c.Kafka.Mode != "") && b.Controller != k.Controller:
		return fmt.Sprintf("broker %d takes broker %d for the controller", b.ID, b.Controller), fmt.Sprintf("broker %d, as the other brokers", k.Controller)
	}
	return "", ""
}

// judgeIdentity looks at whose each data directory says it is: a broker refuses to
// start on another's, and says so in its log alone.
func evalIdentity(c inventory.Cluster, k status.Kafka, states []observe.State) (f []report.Finding) {
	for _, s := range states {
		id, ok := c.Kafka.Brokers[s.Machine]
		if !ok {
			continue
		}
		add := func(found, expected string) {
			f = append(f, report.Finding{
				Machine: s.Machine, Found: strings.TrimRight(c.Kafka.DataDir, "/") + "/meta.properties says that the data is " + found,
				Expected: expected, Next: kafkaLog(c, id), Cause: true,
			})
		}
		if s.ClusterID != "" && k.ClusterID != "" && s.ClusterID != k.ClusterID {
			add(fmt.Sprintf("cluster %q's", s.ClusterID), fmt.Sprintf("cluster %q", k.ClusterID))
		}
		if s.BrokerID != "" && s.BrokerID != fmt.Sprint(id) {
			add("broker "+s.BrokerID+"'s", fmt.Sprintf("broker %d", id))
		}
	}
	return f
}

// judgeVersions takes the version from the jar that a broker's or controller's process has open:
// what runs is not always what is installed.
func evalVersions(c inventory.Cluster, states []observe.State) (f []report.Finding) {
	for _, s := range states {
		for _, component := range []string{inventory.KafkaService, inventory.ControllerService} {
			u, ok := s.Unit(component)
			if !ok || u.Process == nil || u.Process.Version == "" || u.Process.Version == c.Kafka.Version {
				continue
			}
			f = append(f, report.Finding{
				Machine: s.Machine, Found: u.Unit + " runs Kafka " + u.Process.Version, Expected: "Kafka " + c.Kafka.Version, Next: "ops preview", Cause: true,
			})
		}
	}
	return f
}

func registered(k status.Kafka, id int32) bool {
	return slices.ContainsFunc(k.Brokers, func(b status.Broker) bool { return b.ID == id && b.Registered }) ||
		slices.ContainsFunc(k.Undeclared, func(s status.Registered) bool { return s.ID == id })
}

// beside says that a controller is none of the brokers: one of its own, or one of those beside
// the brokers while a cluster is between ZooKeeper and KRaft.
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

// brokerMachines returns the machines of the brokers, in the inventory's order.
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
		Expected: "at least one broker that answers", Next: "ops status",
	}.WithCause(err, report.AllBrokers)
}
