package roll

import (
	"fmt"
	"slices"
	"strings"

	"weir/ops/internal/connection"
	"weir/provision/catalog"
	"weir/provision/fleet"
	"weir/provision/hdfs"
	"weir/provision/spark"
)

// chooseServers returns the selected machines of a system other than Kafka, by component.
func chooseServers(s *connection.Session, only []string, system string, components ...string) (map[string][]string, error) {
	all, known := map[string][]string{}, []string(nil)
	for _, component := range components {
		machines, _ := servers(s, component)
		known = append(known, machines...)
		all[component] = slices.DeleteFunc(machines, func(name string) bool { return len(only) > 0 && !slices.Contains(only, name) })
	}
	if len(known) == 0 {
		return nil, fmt.Errorf("the stack file does not declare %s", system)
	}
	for _, name := range only {
		if !slices.Contains(known, name) {
			slices.Sort(known)
			return nil, fmt.Errorf("no %[2]s server is declared on %[1]q; available machines: %[3]s", name, system, strings.Join(slices.Compact(known), ", "))
		}
	}
	return all, nil
}

// servers returns the sorted machines that run an HDFS or Spark component, and the component's unit.
func servers(s *connection.Session, component string) (machines []string, unit string) {
	for _, m := range s.Cluster.Machines {
		for _, service := range catalog.Services(s.Cluster, m.Name) {
			if service.Name == component && !service.Job {
				machines, unit = append(machines, m.Name), service.Unit
			}
		}
	}
	slices.Sort(machines)
	return machines, unit
}

// gates returns the guard for an HDFS or Spark component.
func gates(s *connection.Session, component string) fleet.Guard {
	switch component {
	case spark.MasterService, spark.WorkerService:
		workers := spark.Workers{Spec: spark.Of(s.Cluster), On: s.On(s.Cluster.Spark.Master)}
		return spark.Restarts{Workers: workers, OfMaster: component == spark.MasterService}.Guard()
	}
	return hdfs.FileSystem{Spec: hdfs.Of(s.Cluster), On: func(machine string) hdfs.Machine { return s.On(machine) }}.Guard()
}
