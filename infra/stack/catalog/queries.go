package catalog

import (
	"context"
	"maps"

	"weir/infra/stack/component"
	"weir/infra/stack/config"
	"weir/infra/stack/declare"
	"weir/infra/stack/include"
	shared "weir/provision/component/catalog"
	"weir/provision/inventory"
	"weir/provision/preflight"
	"weir/provision/problem"
	"weir/provision/release"
)

// Warnings returns the settings that are valid but probably a mistake.
func Warnings(c config.Config) problem.List { return include.Locate(c.Included, warnings(c).List()) }

// Unsafe returns the problems that fail the validation, the preview and the update of a config, but no other command.
func Unsafe(c config.Config) problem.List { return include.Locate(c.Included, warnings(c).Unsafe) }

func warnings(c config.Config) component.Warnings {
	var w component.Warnings
	for _, comp := range Configured(c) {
		comp.Warn(c, &w)
	}
	return w
}

// Settings returns all pass-through settings, keyed by config path.
func Settings(c config.Config) map[string]component.Settings {
	all := map[string]component.Settings{}
	for _, comp := range Configured(c) {
		maps.Copy(all, comp.Settings(c))
	}
	return all
}

// Inventory returns the description of the cluster, including plaintext secrets. root is the project directory.
func Inventory(c config.Config, root string) inventory.Cluster {
	inv := inventory.Cluster{Name: c.Name}
	for _, comp := range Configured(c) {
		comp.Describe(c, root, &inv)
	}
	return inv
}

// Releases returns the lock files of all software installed on the machines, except the jobs' binaries.
func Releases(c config.Config) ([]release.Lock, error) {
	var all []release.Lock
	for _, server := range ConfiguredServers(c) {
		locks, err := server.Releases(c)
		if err != nil {
			return nil, err
		}
		all = append(all, locks...)
	}
	return all, nil
}

// Subjects returns the machines, in order, with their desired states for a preflight check. root is the project
// directory.
func Subjects(c config.Config, root string) ([]preflight.Subject, error) {
	var all []component.States
	for _, comp := range Configured(c) {
		states, err := comp.States(c)
		if err != nil {
			return nil, err
		}
		all = append(all, states...)
	}
	subjects, cluster := make([]preflight.Subject, len(c.Machines)), Inventory(c, root)
	for i, m := range c.Machines {
		subjects[i] = preflight.Subject{Host: c.Host(root, m), Address: m.Address, Made: m.Container, Endpoints: cluster.Endpoints(m.Name)}
		for _, states := range all {
			if state, ok := states[m.Name]; ok {
				subjects[i].States = append(subjects[i].States, state)
			}
		}
	}
	return subjects, nil
}

// Declarations returns the functions that declare the config's resources. They are in the order of the resource
// types, so that each resource is declared after its dependencies. more adds the types that belong to no component.
func Declarations(c config.Config, more map[string]declare.Func) []declare.Func {
	byKind := map[string][]declare.Func{}
	for kind, f := range more {
		byKind[kind] = []declare.Func{f}
	}
	for _, comp := range Configured(c) {
		for kind, f := range comp.Resources() {
			byKind[kind] = append(byKind[kind], f)
		}
	}
	var all []declare.Func
	for _, r := range shared.Resources() {
		all = append(all, byKind[r.Kind]...)
	}
	return all
}

// CheckJobs runs each job's binary to validate its flags before any resource is declared. A service with
// invalid flags would otherwise crash-loop forever. root is the project directory.
func CheckJobs(ctx context.Context, c config.Config, root string) problem.List {
	return Jobs().Check(ctx, c, root, Inventory(c, root))
}
