package rollcmd

import (
	"fmt"
	"slices"
	"strings"

	"weir/ops/internal/components"
	"weir/ops/internal/components/descriptor"
	"weir/ops/internal/opsconn"
	"weir/provision/component/catalog"
)

// chooseServers returns the selected machines of an optional component, by service.
func chooseServers(s *opsconn.Session, only []string, c descriptor.Component) (map[string][]string, error) {
	all, known := map[string][]string{}, []string(nil)
	for _, service := range c.Restart.Services() {
		machines, _ := servers(s, service)
		known = append(known, machines...)
		all[service] = slices.DeleteFunc(machines, func(name string) bool { return len(only) > 0 && !slices.Contains(only, name) })
	}
	if len(known) == 0 {
		return nil, fmt.Errorf("the stack file does not declare %s", c.Title)
	}
	for _, name := range only {
		if !slices.Contains(known, name) {
			slices.Sort(known)
			return nil, fmt.Errorf("no %[2]s server is declared on %[1]q; available machines: %[3]s", name, c.Title, strings.Join(slices.Compact(known), ", "))
		}
	}
	return all, nil
}

// servers returns the sorted machines that run a service other than a job, and the service's unit.
func servers(s *opsconn.Session, name string) (machines []string, unit string) {
	for _, m := range s.Cluster.Machines {
		for _, service := range catalog.Services(s.Cluster, m.Name) {
			if service.Name == name && !service.Job {
				machines, unit = append(machines, m.Name), service.Unit
			}
		}
	}
	slices.Sort(machines)
	return machines, unit
}

// groupOf returns the restart group that contains a service, and the restart of its component. ok is false
// unless the service belongs to an optional component.
func groupOf(service string) (g descriptor.Group, r *descriptor.Restart, ok bool) {
	for _, c := range components.Restartable() {
		for _, g := range c.Restart.Groups {
			if slices.Contains(g.Services, service) {
				return g, c.Restart, true
			}
		}
	}
	return descriptor.Group{}, nil, false
}

// restartOrder returns everything that can be a Part, in restart order.
func restartOrder() []string {
	all := []string{Machines, ZooKeeper, Controllers, Kafka}
	for _, c := range components.Restartable() {
		all = append(all, c.Restart.Services()...)
	}
	return all
}
