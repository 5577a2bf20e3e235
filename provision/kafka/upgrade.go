package kafka

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/configdef"
	"weir/provision/message/hint"
	"weir/provision/problem"
)

// MetadataVersion is the feature that versions a cluster's metadata records.
const MetadataVersion = "metadata.version"

// CordonLevel is the first MetadataVersion level at which brokers can be cordoned, so that they get no new
// partitions (4.3-IV0).
const CordonLevel = 30

// EligibleLeaders is the feature that enables eligible leader replicas (ELR, KIP-966).
const EligibleLeaders = "eligible.leader.replicas.version"

// KRaftVersion is the feature that selects a static or dynamic quorum. No release requires raising it, and
// doing so silently and irreversibly makes a static quorum dynamic (KAFKA-21426).
const KRaftVersion = "kraft.version"

// Level holds a feature's finalized level in a cluster and the highest level that all of its brokers support.
type Level struct {
	Feature string `json:"feature"`
	Is      int16  `json:"is"`
	Can     int16  `json:"can"`
}

func (l Level) String() string { return fmt.Sprintf("%s %d of %d", l.Feature, l.Is, l.Can) }

// UpgradableLevels returns the features whose finalized level is below what every broker supports, sorted by
// name. It omits levels that a new cluster of the brokers' release would not have, such as share groups in 4.1, where
// they are a preview.
func UpgradableLevels(brokers []adminapi.Features) []Level {
	if len(brokers) == 0 {
		return nil
	}
	var all []Level
	for _, name := range slices.Sorted(maps.Keys(brokers[0].Supported)) {
		l := Level{Feature: name, Can: brokers[0].Supported[name].Max}
		for _, b := range brokers { // a broker that just started may report a stale level
			l.Is, l.Can = max(l.Is, b.Finalised[name]), min(l.Can, defaultLevel(b, name))
		}
		if l.Is < l.Can && name != KRaftVersion {
			all = append(all, l)
		}
	}
	return all
}

// defaultLevel returns the level of a feature in a new cluster of the broker's release. The highest metadata.version
// identifies the release's series, which may differ from the declared one during an upgrade.
func defaultLevel(b adminapi.Features, feature string) int16 {
	highest := b.Supported[feature].Max
	for name := range series {
		known := configdef.Of(name).Features()
		if levels, ok := known[feature]; ok && known[MetadataVersion].Max == b.Supported[MetadataVersion].Max {
			return min(highest, levels.Default)
		}
	}
	return highest
}

// CanUpgrade reports whether a running cluster in the given mode can be upgraded from one version to another. Since
// 3.9, every release can be upgraded directly to any later one.
func CanUpgrade(from, to string, mode Mode) bool {
	was, known := LookUp(from)
	will, known2 := LookUp(to)
	return known && known2 && was.compatible(will, mode) && CompareVersions(from, to) < 0
}

// compatible reports whether nodes of both versions can run in one cluster, if the feature levels allow it.
func (v Version) compatible(other Version, mode Mode) bool {
	return v.Runs(mode) && other.Runs(mode) && v.Negotiates == other.Negotiates
}

// compatibleSeries returns the series from which a running cluster can move to the given version: its own, older
// ones by an upgrade, and newer ones by a downgrade while the feature levels allow it.
func compatibleSeries(v Version, mode Mode) (names []string) {
	for _, other := range AllSeries() {
		if v.compatible(other, mode) {
			names = append(names, other.Series)
		}
	}
	return names
}

// DowngradeTargets returns the older series to which a running cluster can be downgraded from the given version, each
// as its newest built-in release. behind holds the finalized levels of the features that can still be raised.
func DowngradeTargets(version string, mode Mode, behind []Level) (names []string) {
	levels := map[string]int16{}
	for _, l := range behind {
		if l.Is > 0 {
			levels[l.Feature] = l.Is
		}
	}
	own := VersionOrDefault(version).Series
	for _, other := range AllSeries() {
		if other.Series != own && CanUpgrade(other.Name, version, mode) && len(other.RefusedLevels(levels)) == 0 {
			names = append(names, other.Name)
		}
	}
	return names
}

// maxListedProblems limits how many problems an error message lists.
const maxListedProblems = 10

// Unfit returns a permanent error that explains why the cluster cannot run this version, or nil
// if both lists are empty.
func (v Version) Unfit(levels, topics problem.List) error {
	switch {
	case len(levels) > 0:
		return backoff.Permanent(hint.Wrap(fmt.Errorf("cannot switch the cluster to Kafka %s: %s", v.Name, joinProblems(levels)),
			"revert kafka.version; feature levels cannot be lowered, only raised with `ops up --yes-finalize`"))
	case len(topics) > 0:
		return backoff.Permanent(hint.Wrap(fmt.Errorf("brokers on Kafka %s would not start with these topic settings: %s", v.Name, joinProblems(topics)),
			"change them first, in the stack file or with `ops topic alter`"))
	}
	return nil
}

func joinProblems(all problem.List) string {
	var parts []string
	for _, p := range all[:min(len(all), maxListedProblems)] {
		parts = append(parts, p.String())
	}
	if more := len(all) - maxListedProblems; more > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(parts, "; ")
}

// RefusedLevels returns the finalized feature levels that brokers of this version do not support.
func (v Version) RefusedLevels(finalised map[string]int16) (refused problem.List) {
	for _, name := range slices.Sorted(maps.Keys(finalised)) {
		level, can := finalised[name], v.Levels[name]
		switch {
		case can.Has(level):
		case can.Max == 0:
			refused.Add(name, "level %d is finalized, but Kafka %s does not support this feature", level, v.Name)
		case level > can.Max:
			refused.Add(name, "level %d is finalized, but Kafka %s supports at most %d", level, v.Name, can.Max)
		default:
			refused.Add(name, "level %d is finalized, but Kafka %s requires at least %d", level, v.Name, can.Min)
		}
	}
	return refused
}

// RefusedSettings returns the topic settings that would prevent brokers of this version from starting,
// because a log cannot be opened with an out-of-range value.
func (v Version) RefusedSettings(topics []string, configs []map[string]string) (refused problem.List) {
	known := configdef.Of(v.Name)
	for i, name := range topics {
		for _, key := range slices.Sorted(maps.Keys(configs[i])) {
			if err := known.Check(configdef.Topic, key, configs[i][key]); err != nil {
				refused.Add("topic "+name, "%s=%s: %v", key, configs[i][key], err)
			}
		}
	}
	return refused
}
