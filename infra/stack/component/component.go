// Package component defines the descriptor that connects one section of the stack file to the parser, the Pulumi
// program and recovery. Each subpackage implements it for one component, and package catalog lists them.
//
// The interfaces have no optional methods, so that the compiler reports a forgotten one.
package component

import (
	"slices"

	"weir/infra/stack/config"
	"weir/infra/stack/declare"
	"weir/infra/stack/survey"
	"weir/infra/stack/validate"
	"weir/provision/inventory"
	"weir/provision/machine"
	"weir/provision/problem"
	"weir/provision/release"
)

// Component describes one part of the stack file.
type Component interface {
	// Keys returns one row for each of the component's keys.
	Keys() []config.Key
	// Validate checks the component's keys and applies their defaults. It may rely on the defaults of the
	// components that precede it in the catalog.
	Validate(c *validate.Checker)
	// Warn adds warnings about settings that are valid but probably a mistake.
	Warn(c config.Config, w *Warnings)
	// Settings returns the component's pass-through settings, keyed by config path.
	Settings(c config.Config) map[string]Settings
	// Describe adds the component to the inventory of the project in root.
	Describe(c config.Config, root string, inv *inventory.Cluster)
	// States returns the component's desired states for the preflight checks, which read their ports and data
	// directories.
	States(c config.Config) ([]States, error)
	// Resources returns the function that declares each of the component's resource types, keyed by kind.
	Resources() map[string]declare.Func
	// Recover reconstructs the component's keys. The machines have already been named and ordered.
	Recover(r *survey.Survey)
}

// Server is a component that has an optional section, and installs software on machines that the section
// selects. Unless Configured is true, only its methods Changes, Resources, Discover and Recover are called.
type Server interface {
	Component
	// Configured reports whether the config has the component's section.
	Configured(c config.Config) bool
	// ValidateSpec runs the validation of the component's provision package. It is called only if the config
	// has no other problems.
	ValidateSpec(c *validate.Checker)
	// Roles returns the keys that select machines, after their defaults have been applied.
	Roles(c config.Config) []Role
	// Exclude removes machines from the section's lists, before defaults are applied.
	Exclude(c *config.Config, excluded func(machine string) bool)
	// Releases returns the lock files of the software that the component installs.
	Releases(c config.Config) ([]release.Lock, error)
	// Discover runs before Recover, and records the addresses and the order of machines that the component's
	// config files reveal. If complete is not nil, it is called once the machines are in order.
	Discover(r *survey.Survey) (complete func())
}

// States maps machine names to one desired state each.
type States = map[string]machine.State

// Role is a key that selects machines, such as kafka.brokers.
type Role struct {
	Key      string
	Machines []string
	// IDs maps the machines to their IDs if the default IDs depend on the order of the machines. Noun is then
	// the name of one server in messages, such as "broker".
	IDs  map[string]int
	Noun string
}

// Settings is one map of pass-through settings in the config.
type Settings struct {
	Values config.Settings
	// Textual reports whether a setting is a string. It is nil if the types are unknown.
	Textual func(name string) bool
}

// Warnings groups warnings by subject, in the order in which they are shown.
type Warnings struct {
	Quorum, SSH, Brokers, Ensemble, Permissions, Network, Durability problem.List
	// Unsafe holds the problems that stop a user from applying the config. They are not validation errors, because a
	// deployed cluster may have them, and must remain operable.
	Unsafe problem.List
}

// List returns all warnings in order, without Unsafe.
func (w Warnings) List() problem.List {
	return slices.Concat(w.Quorum, w.SSH, w.Brokers, w.Ensemble, w.Permissions, w.Network, w.Durability)
}
