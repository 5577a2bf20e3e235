package update

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	shared "weir/provision/component"
	"weir/provision/remote"
)

// Identity names the object that a resource manages. Objects with one identity can still be in different locations.
type Identity struct {
	Kind Kind
	// Name joins the inputs in [Rules.Identity].
	Name string
}

type rulesByKind map[Kind]Rules

func (r rulesByKind) of(urn resource.URN) Rules { return r[KindOf(urn)] }

func (r rulesByKind) identity(urn resource.URN, properties property.Map) Identity {
	var parts []string
	for _, key := range r.of(urn).Identity {
		parts = append(parts, adapter.TextAt(properties, key))
	}
	return Identity{KindOf(urn), strings.Join(parts, "/")}
}

// ByRoute locates an object by the SSH addresses of its machines.
func ByRoute(properties property.Map) (all []string) {
	for _, server := range servers(properties) {
		all = append(all, route(server))
	}
	return all
}

// ByMachine is like [ByRoute], and also accepts the name of a machine, which can get a new address.
func ByMachine(properties property.Map) []string {
	all := ByRoute(properties)
	for _, server := range servers(properties) {
		if name := adapter.TextAt(server, "machine"); name != "" && adapter.TextAt(properties, "cluster") != "" {
			all = append(all, name)
		}
	}
	return all
}

// ByBroker locates an object whose inputs name no cluster. It includes the jump host, because private addresses repeat.
func ByBroker(properties property.Map) (all []string) {
	for _, broker := range servers(properties) {
		all = append(all, route(broker)+" "+adapter.TextAt(broker, "address")+" "+adapter.TextAt(broker, "connection", "jump", "address"))
	}
	return all
}

// servers returns the current objects that have a connection.
func servers(properties property.Map) (all []property.Map) {
	adapter.Transform("", property.New(properties.Delete("before", "lost")), func(_ string, v property.Value) property.Value {
		if v.IsMap() && v.AsMap().Get("connection").IsMap() {
			all = append(all, v.AsMap())
		}
		return v
	})
	return all
}

func route(server property.Map) string {
	port := float64(remote.DefaultPort)
	if given := adapter.ValueAt(server, "connection", "port"); given.IsNumber() {
		port = given.AsNumber()
	}
	return fmt.Sprintf("%s %v", adapter.TextAt(server, "connection", "address"), port)
}

// Overlap reports whether two lists have a common location.
func Overlap(some, others []string) bool {
	return slices.ContainsFunc(some, func(one string) bool { return slices.Contains(others, one) })
}

// ScopeOf returns the name of the Cluster resource that urn is or belongs to, or "".
func ScopeOf(urn resource.URN) string {
	if urn.Type() == shared.ClusterType {
		return urn.Name()
	}
	if i := strings.LastIndex(urn.Name(), "/"); i >= 0 && strings.Contains(string(urn.QualifiedType()), shared.ClusterType+"$") {
		return urn.Name()[:i]
	}
	return ""
}
