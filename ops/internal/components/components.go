// Package components lists the optional components for the ops commands. Each subpackage contains all the code that
// the commands need for one component.
//
// The health checks import these packages, which therefore must not import package app, because it links the Pulumi
// engine. A component's own commands are in a separate package, such as backup/backupcmd, which package root lists.
package components

import (
	"context"
	"slices"

	"weir/ops/internal/components/backup"
	"weir/ops/internal/components/connect"
	"weir/ops/internal/components/descriptor"
	"weir/ops/internal/components/hdfs"
	"weir/ops/internal/components/monitoring"
	"weir/ops/internal/components/spark"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
)

// All returns the optional components in dependency order.
func All() []descriptor.Component {
	return []descriptor.Component{
		hdfs.Descriptor(),
		spark.Descriptor(),
		connect.Descriptor(),
		backup.Descriptor(),
		monitoring.Descriptor(),
	}
}

// Restartable returns the components that ops roll can restart.
func Restartable() []descriptor.Component {
	return slices.DeleteFunc(All(), func(c descriptor.Component) bool { return c.Restart == nil })
}

// JobsOf returns the description of a kind of job that runs on a component. It returns nil for other kinds.
func JobsOf(kind string) *descriptor.Jobs {
	for _, c := range All() {
		if c.Jobs != nil && c.Jobs.Kind == kind {
			return c.Jobs
		}
	}
	return nil
}

// JobWarnings returns the warnings of the cluster's components about a plan that changes or removes jobs.
func JobWarnings(ctx context.Context, s *opsconn.Session, declared inventory.Cluster) (warnings []string) {
	for _, c := range All() {
		if c.JobWarnings != nil && c.Declared(s.Cluster) {
			warnings = append(warnings, c.JobWarnings(ctx, s, declared)...)
		}
	}
	return warnings
}

// TopicNotes returns the notes of the cluster's components about topics that are about to be removed or created.
func TopicNotes(ctx context.Context, s *opsconn.Session, removed, created []string) (notes []string) {
	for _, c := range All() {
		if c.TopicNotes != nil && c.Declared(s.Cluster) {
			notes = append(notes, c.TopicNotes(ctx, s, removed, created)...)
		}
	}
	return notes
}
