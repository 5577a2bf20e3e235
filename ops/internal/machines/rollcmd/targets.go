package rollcmd

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"weir/ops/internal/components"
	"weir/ops/internal/opsconn"
	"weir/provision/message/hint"
)

// members returns the machines of a component, sorted.
func members(s *opsconn.Session, component string) []string {
	switch {
	case component == Machines:
		return machines(s)
	case component == Kafka && s.Cluster.Kafka != nil:
		return slices.Sorted(maps.Keys(s.Cluster.Kafka.Brokers))
	case component == Controllers && s.Cluster.Kafka != nil && s.Cluster.Kafka.Controllers != nil:
		return slices.Sorted(maps.Keys(s.Cluster.Kafka.Controllers.Members))
	case component == ZooKeeper && s.Cluster.ZooKeeper != nil:
		return slices.Sorted(maps.Keys(s.Cluster.ZooKeeper.Members))
	}
	machines, _ := servers(s, component)
	return machines
}

// choose returns the machines to restart, by component, sorted.
func choose(s *opsconn.Session, o Options) (map[string][]string, error) {
	if o.Reboot {
		return chooseMachines(s, o.Only)
	}
	for _, c := range components.Restartable() {
		if c.Name == o.Component {
			return chooseServers(s, o.Only, c)
		}
	}
	if s.Cluster.Kafka == nil {
		return nil, opsconn.ErrNoKafka
	}
	if o.ZooKeeper && s.Cluster.ZooKeeper == nil {
		return nil, errors.New("cannot use --zookeeper: the cluster has no ZooKeeper ensemble")
	}
	if o.Controllers && s.Cluster.Kafka.Controllers == nil {
		return nil, hint.Wrap(errors.New("cannot use --controllers: the cluster has no dedicated controllers"),
			"in combined mode, restarting a broker also restarts its controller")
	}
	all := map[string][]string{Kafka: members(s, Kafka)}
	if o.Controllers || o.IfRequired { // controllers have the same restart deadlines as brokers
		all[Controllers] = members(s, Controllers)
	}
	if o.ZooKeeper {
		all[ZooKeeper] = members(s, ZooKeeper)
	}
	if len(o.Only) == 0 {
		return all, nil
	}
	chosen := map[string][]string{}
	for _, word := range o.Only {
		machine, parts, err := resolveTarget(s, all, word)
		if err != nil {
			return nil, err
		}
		for _, c := range parts {
			chosen[c] = append(chosen[c], machine)
		}
	}
	for c, machines := range chosen {
		chosen[c] = slices.Compact(slices.Sorted(slices.Values(machines)))
	}
	return chosen, nil
}

// resolveTarget returns the servers that an entry of Options.Only selects. A machine name or broker ID selects
// all servers on that machine. A dedicated controller's ID, or its machine if that has no broker, selects only
// the controller.
func resolveTarget(s *opsconn.Session, all map[string][]string, word string) (machine string, parts []string, err error) {
	machine, controllerOnly, err := find(s, word)
	if err != nil || controllerOnly {
		return machine, []string{Controllers}, err
	}
	for _, c := range []string{ZooKeeper, Controllers, Kafka} {
		if slices.Contains(all[c], machine) {
			parts = append(parts, c)
		}
	}
	controllers := s.Cluster.Kafka.Controllers
	switch {
	case len(parts) > 0:
		return machine, parts, nil
	case controllers.Has(machine):
		return machine, []string{Controllers}, nil
	}
	return "", nil, fmt.Errorf("machine %s has no broker%s%s", machine,
		map[bool]string{true: " and no ZooKeeper server"}[all[ZooKeeper] != nil], map[bool]string{true: " and no controller"}[controllers != nil])
}

// find resolves a machine name or node ID to a machine. controller is true if word is a dedicated controller's
// ID.
func find(s *opsconn.Session, word string) (machine string, controller bool, err error) {
	names, orController := machines(s), ""
	if slices.Contains(names, word) {
		return word, false, nil
	}
	if machine, ok := withID(s.Cluster.Kafka.Brokers, word); ok {
		return machine, false, nil
	}
	if c := s.Cluster.Kafka.Controllers; c != nil {
		if machine, ok := withID(c.Members, word); ok {
			return machine, true, nil
		}
		orController = " or controller"
	}
	return "", false, fmt.Errorf("%q is not a machine name or a broker%s id; available machines: %s", word, orController, strings.Join(names, ", "))
}

// withID returns the machine of the server with the given ID.
func withID(servers map[string]int32, id string) (machine string, ok bool) {
	for m, serverID := range servers {
		if strconv.Itoa(int(serverID)) == id {
			return m, true
		}
	}
	return "", false
}

func machines(s *opsconn.Session) []string {
	var all []string
	for _, m := range s.Cluster.Machines {
		all = append(all, m.Name)
	}
	return all
}
