package kafka

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"weir/provision/release/plugin"
)

// The settings that enable tiered storage on a broker and for a topic.
const (
	TieredStorageKey = "remote.log.storage.system.enable"
	TieredTopicKey   = "remote.storage.enable"
)

const (
	storageManager  = "remote.log.storage.manager."
	metadataManager = "remote.log.metadata.manager."
)

// IsTrue reports whether Kafka parses a setting's value as true.
func IsTrue(value string) bool { return strings.EqualFold(strings.TrimSpace(value), "true") }

// UsesTieredStorage reports whether any broker enables tiered storage.
func (s Spec) UsesTieredStorage() bool {
	s = s.WithDefaults()
	return slices.ContainsFunc(s.Brokers, func(b Broker) bool { return IsTrue(s.BrokerNode(b).Config[TieredStorageKey]) })
}

// TieredStorageGap describes why a broker could not read tiered topics. It returns "" if all brokers have the
// settings and the plugins.
func (s Spec) TieredStorageGap() string {
	s = s.WithDefaults()
	for _, b := range s.Brokers {
		config := s.BrokerNode(b).Config
		switch {
		case !IsTrue(config[TieredStorageKey]):
			return TieredStorageKey + " is not true"
		case config[storageManager+"class.name"] == "":
			return fmt.Sprintf("%sclass.name is not set on %s", storageManager, b.Machine)
		}
		for _, manager := range []string{storageManager, metadataManager} {
			if class := config[manager+"class.name"]; class != "" && !s.mayProvide(class, config[manager+"class.path"]) {
				return "no plugin provides the class " + class
			}
		}
	}
	return ""
}

// mayProvide returns false if a class is certain to be missing. Only the machines can tell whether a plugin has it.
func (s Spec) mayProvide(class, classPath string) bool {
	if IsBuiltInClass(class) || slices.ContainsFunc(s.Plugins, func(p plugin.Plugin) bool { return !p.Isolated }) {
		return true
	}
	for entry := range strings.SplitSeq(classPath, ":") {
		_, below, inRelease := strings.Cut(entry, "/current/"+plugin.Dir+"/")
		name, _, _ := strings.Cut(below, "/")
		if entry != "" && !inRelease || slices.ContainsFunc(s.Plugins, func(p plugin.Plugin) bool { return p.Name == name }) {
			return true
		}
	}
	return false
}

// remoteLocation matches the settings that usually determine where remote segments or their metadata are.
var remoteLocation = regexp.MustCompile(`^(remote\.log\.(storage|metadata)\.manager\.class\.name|rsm\.config\..*(backend|bucket|container|endpoint|prefix|root).*)$`)

// MovedTieredStorage returns the sorted settings whose change since previous may direct a broker to another remote storage.
func (s Spec) MovedTieredStorage(previous Spec) (keys []string) {
	s, previous = s.WithDefaults(), previous.WithDefaults()
	for _, b := range s.Brokers {
		now, before := s.BrokerNode(b).Config, previous.BrokerNode(b).Config
		for _, key := range slices.Concat(slices.Collect(maps.Keys(now)), slices.Collect(maps.Keys(before))) {
			if IsTrue(before[TieredStorageKey]) && remoteLocation.MatchString(key) && now[key] != before[key] {
				keys = append(keys, key)
			}
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// metadataClientPrefix returns the prefix of the settings for the Kafka clients of the default remote log metadata manager.
func (s Spec) metadataClientPrefix() string { return s.metadataManagerPrefix() + "common.client." }

func (s Spec) metadataManagerPrefix() string {
	return cmp.Or(s.Config[metadataManager+"impl.prefix"], "rlmm.config.") + "remote.log.metadata."
}
