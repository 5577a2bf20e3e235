// Package catalog lists weir's components, and combines their descriptors.
//
// This package is not part of weir's public API.
package catalog

import (
	"cmp"
	"slices"

	"weir/provision/component"
	"weir/provision/connect"
	"weir/provision/hdfs"
	"weir/provision/host"
	"weir/provision/inventory"
	"weir/provision/job"
	"weir/provision/job/backup"
	"weir/provision/kafka"
	"weir/provision/monitoring"
	"weir/provision/spark"
	"weir/provision/zookeeper"
)

// Components returns all components in dependency order, with jobs last.
func Components() []component.Descriptor {
	return []component.Descriptor{
		host.Descriptor(),
		zookeeper.Descriptor(),
		kafka.Descriptor(),
		hdfs.Descriptor(),
		spark.Descriptor(),
		connect.Descriptor(),
		backup.Descriptor(),
		monitoring.Descriptor(),
		job.Descriptor(),
	}
}

// Resources returns all resource types in the order in which they are created.
func Resources() []component.Resource {
	var all []component.Resource
	for _, c := range Components() {
		all = append(all, c.Resources...)
	}
	slices.SortStableFunc(all, func(a, b component.Resource) int { return cmp.Compare(a.Stage, b.Stage) })
	return all
}

// Resource returns the resource type with the given kind, such as "Kafka", or with the given type token.
func Resource(name string) (r component.Resource, ok bool) {
	for _, r := range Resources() {
		if name == r.Kind || name == r.Type() {
			return r, true
		}
	}
	return component.Resource{}, false
}

// IsPhase reports [component.Resource.Phase] for a kind or a type token.
func IsPhase(name string) bool {
	r, _ := Resource(name)
	return r.Phase
}

// Services returns the services of a machine in dependency order, with jobs last.
func Services(c inventory.Cluster, machine string) []inventory.Service {
	var all []inventory.Service
	for _, one := range Components() {
		if one.Services != nil {
			all = append(all, one.Services(c, machine)...)
		}
	}
	return all
}
