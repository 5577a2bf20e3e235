// Package descriptor defines how an optional component extends the ops commands. Kafka and ZooKeeper have no such
// descriptor, because support for them is built into the commands.
package descriptor

import (
	"context"
	"net/http"
	"time"

	"weir/ops/internal/opsconn"
	"weir/provision/component"
	"weir/provision/fleet"
	"weir/provision/inventory"
)

// Component describes an optional component to the commands. A command ignores a component whose field for that
// command is nil.
type Component struct {
	component.Descriptor
	// Declared reports whether a cluster has the component. It must not be nil.
	Declared func(inventory.Cluster) bool

	Check   *Check
	Restart *Restart
	Preset  *Preset
	WebUI   *WebUI
	Jobs    *Jobs
	// Next returns the line that ops up prints about a running component.
	Next func(context.Context, Deployed) (label, text string)
	// TopicNotes returns notes about topics that are about to be removed or created.
	TopicNotes func(ctx context.Context, s *opsconn.Session, removed, created []string) []string
	// JobWarnings returns warnings about a plan that changes or removes jobs. The session has the applied cluster.
	JobWarnings func(ctx context.Context, s *opsconn.Session, declared inventory.Cluster) []string
}

// Restart describes a component's rolling restart. ops roll gets a flag with the component's name, and a rolling
// reboot applies the same gates.
type Restart struct {
	// Usage describes the flag, and Help is a paragraph of the command's help.
	Usage, Help string
	// Groups lists the component's services in restart order.
	Groups []Group
	// Outcome describes the component after a successful restart.
	Outcome string
}

// Group is a list of services that have the same gates.
type Group struct {
	Services []string
	// Guard returns the gates. The session's cluster must have the component.
	Guard func(*opsconn.Session) fleet.Restarter
}

// Services returns the names of all services in restart order.
func (r Restart) Services() (all []string) {
	for _, g := range r.Groups {
		all = append(all, g.Services...)
	}
	return all
}

// Preset describes what a component adds to a new stack file.
type Preset struct {
	// Usage describes the flag of ops init, which has the component's name. If it is empty, there is no flag, and
	// every new stack except the article's includes the component.
	Usage string
	// Sections returns the YAML. machines holds at least one name, each encoded as a YAML value.
	Sections func(machines []string, containers bool) string
	// DemoJob is the kind and name of a job that reads the demo topic, or "".
	DemoJob string
	// OldestKafka is the oldest Kafka version that a component with a flag supports. It is newer than the
	// article's.
	OldestKafka string
}

// WebUI describes a web UI that ops open forwards if its argument is the component's name.
type WebUI struct {
	// Help is a paragraph of the command's help.
	Help string
	// Default opens this UI if the command has no argument and the cluster has no calculator.
	Default bool
	// Proxy returns a handler that serves the UI, and the path to open. job is the value of --job. The session's
	// cluster must have the component.
	Proxy func(ctx context.Context, s *opsconn.Session, job string) (h http.Handler, path string, err error)
}

// Jobs describes the jobs that run on a component. Such a job is a calculator if it has a snapshot topic, and
// otherwise a user's program, which may exit on its own.
type Jobs struct {
	// Kind is the jobs' kind in the stack file.
	Kind string
	// SettleTimeout is how long a cluster with such a job may take to become healthy after a change.
	SettleTimeout time.Duration
	// PublishMargin is how much later than its interval a calculator may publish.
	PublishMargin time.Duration
}

// Deployed gives [Component.Next] access to a cluster that ops up has just changed.
type Deployed struct {
	Cluster inventory.Cluster
	// StackOption selects the stack in a command. It is empty or starts with a space.
	StackOption string
	// Open opens a session, which the caller must close.
	Open func(context.Context) (*opsconn.Session, error)
	// Failing reports whether a service is stopped or crash-looping on all of its machines that are reachable.
	Failing func(ctx context.Context, s *opsconn.Session, service string) bool
}
