package kafka

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/kafka/listener"
	"weir/provision/machine/layout"
	"weir/provision/machine/properties"
	"weir/provision/problem"
)

// sharedSettings lists the settings that must be equal on all nodes, grouped by what would otherwise
// happen. An entry that ends with a dot is a prefix.
var sharedSettings = []struct {
	reason string
	keys   []string
}{
	{"a partition's guarantees would depend on which node leads it or is the active controller", []string{
		MinISRKey, uncleanKey, "log.cleanup.policy", "log.message.timestamp.type", "remote.log.storage.system.enable",
	}},
	{"the result would depend on which node handles the request", []string{
		"auto.create.topics.enable", "delete.topic.enable", "num.partitions", "default.replication.factor",
		"offsets.topic.num.partitions", "offsets.topic.replication.factor",
		"transaction.state.log.num.partitions", "transaction.state.log.replication.factor", "transaction.state.log.min.isr",
		"share.coordinator.state.topic.num.partitions", "share.coordinator.state.topic.replication.factor", "share.coordinator.state.topic.min.isr",
		"group.coordinator.rebalance.protocols", "create.topic.policy.class.name", "alter.config.policy.class.name",
	}},
	{"the nodes could fail to communicate", []string{
		protocolVersionKey, "log.message.format.version", VotersKey, heartbeatKey, sessionKey, "zookeeper.metadata.migration.",
	}},
	{"a client's access would depend on which broker it connects to", []string{
		"ssl.", "sasl.", "authorizer.", "super.users", "allow.everyone.if.no.acl.found", "principal.builder.class", "delegation.token.",
	}},
}

// MustBeShared returns the consequence of nodes differing in a setting, or "" if they may differ in it.
// The locations of key stores and trust stores may differ.
func MustBeShared(key string) string {
	if listener.NamesStore(key) {
		return ""
	}
	perListener := strings.HasPrefix(key, "listener.name.")
	matches := func(entry string) bool {
		return key == entry || strings.HasSuffix(entry, ".") && strings.HasPrefix(key, entry) || perListener && strings.Contains(key, "."+entry)
	}
	for _, group := range sharedSettings {
		if slices.ContainsFunc(group.keys, matches) {
			return group.reason
		}
	}
	return ""
}

// validateOverrides checks each override, and the settings that result from it. p must hold the problems of the
// spec without overrides.
func validateOverrides(s Spec, p *problem.List) {
	known := slices.Clone(*p)
	for i, o := range s.Overrides {
		at, before := fmt.Sprintf("overrides[%d]", i), len(*p)
		o.validate(at, s, p)
		if len(*p) > before {
			continue // the remaining checks could repeat these problems
		}
		for _, name := range o.Machines {
			node := s
			node.Service, node.Overrides = overrideFor(s.Overrides[:i+1], name).applyTo(s.Service), nil
			for _, found := range Validate(node) {
				if !slices.Contains(known, found) {
					known = append(known, found)
					p.Add(at+overrideKey(found.Path), "%s", found.Message)
				}
			}
		}
	}
}

func (o Override) validate(at string, s Spec, p *problem.List) {
	if len(o.Machines) == 0 {
		p.Add(at+".machines", "is required; list the machines whose brokers get these settings")
	}
	for i, name := range o.Machines {
		if !slices.ContainsFunc(s.Brokers, func(b Broker) bool { return b.Machine == name }) {
			p.Add(fmt.Sprintf("%s.machines[%d]", at, i), "machine %s runs no broker; remove it from this list (dedicated controllers use controllerHeap, controllerDataDir and controllerConfig)", name)
		}
	}
	for _, dir := range o.DataDirs {
		if metadata := s.ControllerLayout().DataDir; layout.Overlap(dir, metadata) {
			p.Add(at+".dataDirs", "%s is the metadata directory of dedicated controllers, and overlaps with %s; use a separate directory", metadata, dir)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(o.Config)) {
		_, secret := s.Secrets[key]
		switch path, reason := fmt.Sprintf("%s.config[%q]", at, key), MustBeShared(key); {
		case key == "broker.rack":
			p.Add(path, "cannot be overridden; set rack on each machine instead")
		case reason != "":
			p.Add(path, "must be the same on all nodes, because otherwise %s; set it under kafka.config", reason)
		case secret || properties.Sensitive(key, o.Config[key]):
			p.Add(path, "is a secret, which cannot differ between brokers; list it under kafka.secrets")
		}
	}
}

// overrideKey converts the path of a problem in a spec to the corresponding suffix of an override's path.
func overrideKey(path string) string {
	var extra int
	if _, err := fmt.Sscanf(path, "layout.moreDataDirs[%d]", &extra); err == nil {
		return fmt.Sprintf(".dataDirs[%d]", extra+1)
	}
	switch {
	case path == "layout.dataDir":
		return ".dataDirs"
	case path == "heap" || path == "jvmOptions" || strings.HasPrefix(path, "config"):
		return "." + path
	}
	return ""
}
