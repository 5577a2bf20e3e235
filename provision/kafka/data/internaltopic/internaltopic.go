// Package internaltopic decides which changes would damage the topics in which Kafka, Connect, MirrorMaker and weir keep
// their state. Its owner finds a key by the partition count, and rebuilds its state by reading the whole log, so the
// partition count, the cleanup policy and the retention are fixed. All other changes are allowed.
//
// The checks apply to changes, not to states, so a topic that is already damaged can be declared and repaired.
//
// This package is not part of weir's public API.
package internaltopic

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"weir/provision/kafka/configdef"
	"weir/provision/message/hint"
)

// Manual is the section that describes the rule.
const Manual = "docs/topics.md#internal-topics"

const (
	policyKey            = "cleanup.policy"
	compacted, unlimited = "compact", "-1"
)

// kind describes the topics that match a pattern.
type kind struct {
	pattern, holds string
	// policy is the only cleanup policy that keeps the state.
	policy string
	// ordered is true if the owner reads only one partition.
	ordered bool
}

// kinds repeats names from packages that import this one. Tests compare them. It omits weir-verify and MirrorMaker's
// heartbeats, whose records nothing reads again.
var kinds = []kind{
	{"__consumer_offsets", "the offsets of consumer groups", compacted, false},
	{"__transaction_state", "the state of transactions", compacted, false},
	{"__share_group_state", "the state of share groups", "delete", false},
	{"__remote_log_metadata", "the locations of offloaded segments", "delete", false},
	{"__weir_client_certificates", "the list of client certificates", compacted, true},
	{"__weir_mirror*", "the history of mirrors", compacted, true},
	{"weir-connect-configs", "Connect's configuration", compacted, true},
	{"weir-connect-offsets", "the offsets of connectors", compacted, false},
	{"weir-connect-status", "the status of connectors", compacted, false},
	{"connect-configs", "Connect's configuration", compacted, true},
	{"connect-offsets", "the offsets of connectors", compacted, false},
	{"connect-status", "the status of connectors", compacted, false},
	{"mm2-configs.*.internal", "MirrorMaker's configuration", compacted, true},
	{"mm2-offsets.*.internal", "MirrorMaker's offsets", compacted, false},
	{"mm2-status.*.internal", "MirrorMaker's status", compacted, false},
	{"mm2-offset-syncs.*.internal", "a mirror's offset translation", compacted, true},
	{"*.checkpoints.internal", "a mirror's translated group offsets", compacted, false},
}

func kindOf(name string) (kind, bool) {
	for _, k := range kinds {
		if matches, _ := path.Match(k.pattern, name); matches { // the patterns are valid
			return k, true
		}
	}
	return kind{}, false
}

// Reserved reports whether a name has the prefix with which only Kafka, its plugins and weir create topics.
func Reserved(name string) bool { return strings.HasPrefix(name, "__") }

// Is reports whether a topic is internal. Its records must not be deleted or mixed with another topic's records.
func Is(name string) bool {
	_, known := kindOf(name)
	return known || Reserved(name)
}

// Policy returns the cleanup policy that an internal topic needs, or "" for any other topic.
func Policy(name string) string {
	k, _ := kindOf(name)
	return k.policy
}

// Replicas returns the replication factor that Kafka's internal topics need in a cluster of that size.
func Replicas(brokers int) int { return min(3, brokers) }

// CheckPolicy returns an error if a new topic does not set the cleanup policy that its owner needs.
func CheckPolicy(name string, config map[string]string) error {
	if k, known := kindOf(name); known && strings.TrimSpace(config[policyKey]) != k.policy {
		return fmt.Errorf("internal topic %s holds %s, so it needs %s: %s", name, k.holds, policyKey, k.policy)
	}
	return nil
}

// CheckPartitionCount returns an error if the owner of a new topic would not read all of its partitions.
func CheckPartitionCount(name string, partitions int32) error {
	if k, _ := kindOf(name); k.ordered && partitions > 1 {
		return fmt.Errorf("internal topic %s holds %s in order, so it needs exactly 1 partition", name, k.holds)
	}
	return nil
}

// CheckCreate returns an error if a new topic has an internal topic's name, but could not hold its state.
func CheckCreate(name string, partitions int32, config map[string]string) error {
	return hint.Wrap(cmp.Or(CheckPolicy(name, config), CheckPartitionCount(name, partitions)), "correct that, or choose another name (%s)", Manual)
}

// CheckGrowth returns an error if a topic must not get more partitions.
func CheckGrowth(name string, from, to int32) error {
	if k, known := kindOf(name); known && to > from {
		return fmt.Errorf("cannot add partitions to internal topic %s: it holds %s, and its keys would map to other partitions; keep its count at %d", name, k.holds, from)
	}
	return nil
}

// CheckSettings returns an error if a change of a topic's effective settings lets Kafka discard its state. A setting that is
// missing from to stays as it is, and one that is missing from from is assumed to keep everything.
func CheckSettings(name string, from, to map[string]string) error {
	k, known := kindOf(name)
	if !known {
		return nil
	}
	refuse := func(key, safe string) error {
		return hint.Wrap(fmt.Errorf("cannot apply %s=%s to internal topic %s: it holds %s, which Kafka could then discard", key, to[key], name, k.holds),
			"keep %s=%s on the topic; if you are changing the brokers' default, first run `ops config set topic %s %[1]s=%[2]s` (%[4]s)", key, safe, name, Manual)
	}
	if policy, set := to[policyKey]; set && policy != from[policyKey] && strings.TrimSpace(policy) != k.policy {
		return refuse(policyKey, k.policy)
	}
	deletes := func(settings map[string]string) bool {
		policy, set := settings[policyKey]
		return !set || strings.Contains(policy, "delete")
	}
	limits := []string{"retention.ms", "retention.bytes"}
	if i := slices.IndexFunc(limits, func(key string) bool {
		d, _ := configdef.DeletionOf(key)
		return deletes(to) && (d.KeepsLess(from[key], to[key]) || !deletes(from) && d.KeepsLess(unlimited, to[key]))
	}); i >= 0 {
		return refuse(limits[i], unlimited)
	}
	return nil
}
