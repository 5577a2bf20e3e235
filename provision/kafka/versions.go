package kafka

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"

	"weir/provision/broker"
	"weir/provision/configdef"
	"weir/provision/hint"
	"weir/provision/problem"
)

// Feature is a capability that only some Kafka versions have. Settings and checks name the features that they
// need, so that supporting a version means adding a table row rather than branches in the code.
type Feature uint32

// The features that distinguish Kafka versions.
const (
	// ZooKeeperMode means that brokers can register in ZooKeeper (up to 3.9).
	ZooKeeperMode Feature = 1 << iota
	// KRaftMode means that controllers can store the metadata (production-ready since 3.3).
	KRaftMode
	// Listeners means that the listeners setting replaces port and host.name (KIP-2, 0.9).
	Listeners
	// NamedListeners means that listener.security.protocol.map is supported (KIP-103, 0.10.2).
	NamedListeners
	// BrokerClients means that clients and tools need only bootstrap.servers, not ZooKeeper (0.9).
	BrokerClients
	// Compaction means that the log cleaner is enabled by default (KAFKA-2238, 0.9.0.1).
	Compaction
	// AdminProtocol means that topics can be created, described and deleted through the admin API (KIP-4,
	// 0.10.1).
	AdminProtocol
	// Transactions means that idempotent and transactional producers and record headers are supported (KIP-98,
	// KIP-82, 0.11).
	Transactions
	// IncrementalConfig means that individual settings can be changed with IncrementalAlterConfigs (KIP-339,
	// 2.3).
	IncrementalConfig
	// ElectLeaders means that a preferred leader election can be triggered through the admin API (KIP-460,
	// 2.4).
	ElectLeaders
	// TopicDeletion means that delete.topic.enable defaults to true (KIP-162, 1.0). Older brokers delete topics
	// only if it is set explicitly.
	TopicDeletion
	// CappedMinISR means that min.insync.replicas is capped at a partition's replica count (KAFKA-15583, 3.7).
	// In older versions, a higher value rejects writes.
	CappedMinISR
	// Racks means that replicas of new topics are spread across racks according to broker.rack (KIP-36, 0.10).
	Racks
	// MovedTools means that the tool classes have moved to new packages and logging uses Log4j 2 (KIP-653,
	// KAFKA-14525, 4.0).
	MovedTools
	// ClusterMinISR means that min.insync.replicas is a cluster-wide setting. The value in server.properties
	// applies only when the cluster is created (KIP-966, enabled by default since 4.1).
	ClusterMinISR
	// StaticQuorumUpgrade means that a static quorum can be converted to a dynamic one (KAFKA-16538, 4.1).
	StaticQuorumUpgrade
	// MovableControllers means that controllers report new listeners to the quorum leader (KAFKA-16538, 4.1).
	// Older versions try only when they have no fetch in flight, which almost never happens.
	MovableControllers
	// HostNetworks means that ACL hosts can be CIDR ranges (KIP-1276, 4.4) once metadata.version reaches
	// HostNetworksLevel.
	HostNetworks
	// OAuthAllowList: OAuth URLs must be listed in [AllowedURLsProperty], and the callback handlers
	// in oauthbearer.secured are removed (4.0).
	OAuthAllowList
	// OAuthClaims: a listener that validates tokens with a JWKS requires an expected issuer and audience (4.4).
	OAuthClaims
	// QuorumRecovery marks the versions on which package recovery is tested. It writes to their metadata log.
	QuorumRecovery
	// CordonedLogDirs: log directories can be closed to new replicas (KIP-1066, 4.3), once metadata.version is CordonLevel.
	CordonedLogDirs
)

// HostNetworksLevel is IBP_4_4_IV1 (MetadataVersion.isCidrAclSupported).
const HostNetworksLevel = 32

// ReplicaMoves is the set of features needed to manage topics, settings and replica assignments through the
// admin API.
const ReplicaMoves = AdminProtocol | IncrementalConfig | ElectLeaders

// Has reports whether f includes every feature in need.
func (f Feature) Has(need Feature) bool { return f&need == need }

// Version describes the capabilities of a Kafka version.
type Version struct {
	// Name is the Apache version number, such as "3.9.2".
	Name     string
	Features Feature
	// Dynamic lists the broker settings that take effect without a restart.
	Dynamic []string
	// Protocol is the protocol version to configure in sarama.
	Protocol sarama.KafkaVersion
	// Negotiates is true if brokers support the ApiVersions request (KIP-35, 0.10).
	Negotiates bool
	// Java is the minimum Java version. Zero means systemd.OldestJava.
	Java int
	// After lists the versions from which a rolling upgrade to this one is supported.
	After []string
	// Levels holds the supported range of each feature level, as running brokers report it (KIP-584).
	Levels map[string]broker.Levels
}

// Mode selects where a cluster stores its metadata.
type Mode string

// The metadata modes. A cluster uses one, although some Kafka versions support both.
const (
	ZooKeeper Mode = "zookeeper"
	KRaft     Mode = "kraft"
)

// modes maps each mode to the feature that it requires.
var modes = map[Mode]Feature{ZooKeeper: ZooKeeperMode, KRaft: KRaftMode}

// In returns the version with its features restricted to the given mode, which the version must support. An
// empty mode means ZooKeeper.
func (v Version) In(mode Mode) Version {
	v.Features &^= ZooKeeperMode | KRaftMode
	v.Features |= modes[cmp.Or(mode, ZooKeeper)]
	return v
}

// UsesKRaft reports whether the cluster is in KRaft mode. v must have been returned by [Version.In].
func (v Version) UsesKRaft() bool {
	return v.Features.Has(KRaftMode) && !v.Features.Has(ZooKeeperMode)
}

// Runs reports whether the version supports the mode.
func (v Version) Runs(mode Mode) bool {
	need, known := modes[cmp.Or(mode, ZooKeeper)]
	return known && v.Features.Has(need)
}

const (
	features0_8 = ZooKeeperMode
	features3_9 = ZooKeeperMode | KRaftMode | Listeners | NamedListeners | BrokerClients | Compaction |
		AdminProtocol | Transactions | IncrementalConfig | ElectLeaders | TopicDeletion | CappedMinISR | Racks
	features4_3 = features3_9&^ZooKeeperMode | MovedTools | ClusterMinISR | StaticQuorumUpgrade | MovableControllers | OAuthAllowList | CordonedLogDirs | QuorumRecovery
	features4_4 = features4_3 | HostNetworks | OAuthClaims
)

var (
	levels3_9 = map[string]broker.Levels{"metadata.version": {Min: 1, Max: 21}, "kraft.version": {Min: 0, Max: 1}}
	levels4_3 = map[string]broker.Levels{
		"metadata.version": {Min: 7, Max: 30}, "kraft.version": {Min: 0, Max: 1}, "transaction.version": {Min: 0, Max: 2}, "group.version": {Min: 0, Max: 1},
		"eligible.leader.replicas.version": {Min: 0, Max: 1}, "share.version": {Min: 0, Max: 1}, "streams.version": {Min: 0, Max: 1},
	}
	levels4_4 = map[string]broker.Levels{
		"metadata.version": {Min: 7, Max: 33}, "kraft.version": {Min: 0, Max: 1}, "transaction.version": {Min: 0, Max: 2}, "group.version": {Min: 0, Max: 1},
		"eligible.leader.replicas.version": {Min: 0, Max: 1}, "share.version": {Min: 0, Max: 2}, "streams.version": {Min: 0, Max: 1},
	}
)

// versions holds every Kafka version that weir can configure.
var versions = map[string]Version{
	"0.8.2.1": {Name: "0.8.2.1", Features: features0_8, Protocol: sarama.V0_8_2_1},
	"3.9.2":   {Name: "3.9.2", Features: features3_9, Dynamic: dynamic3, Protocol: sarama.V3_9_2_0, Negotiates: true, Levels: levels3_9},
	// The newest protocol version that sarama supports is 4.3.1.
	"4.3.2": {Name: "4.3.2", Features: features4_3, Dynamic: dynamic3, Protocol: sarama.V4_3_1_0, Negotiates: true, Java: 17,
		After: []string{"3.9.2"}, Levels: levels4_3},
	Newest: {Name: Newest, Features: features4_4, Dynamic: dynamic3, Protocol: sarama.V4_3_1_0, Negotiates: true, Java: 17,
		After: []string{"3.9.2", "4.3.2"}, Levels: levels4_4},
}

// InSync returns the number of in-sync replicas that an acks=all write requires, given min.insync.replicas and
// the replica count.
func (v Version) InSync(minISR, replicas int) int {
	if v.Features.Has(CappedMinISR) {
		return min(minISR, replicas)
	}
	return minISR
}

// LookUp returns the version with the given name. ok is false if weir does not support it.
func LookUp(name string) (v Version, ok bool) {
	v, ok = versions[name]
	return v, ok
}

// NewestOf returns the newest supported version with the given prefix, such as 4.4.0 for 4.4, or "" if there is
// none.
func NewestOf(numbers string) string {
	var found []string
	for _, name := range Supported() {
		if strings.HasPrefix(name, numbers+".") {
			found = append(found, name)
		}
	}
	if len(found) == 0 {
		return ""
	}
	return slices.MaxFunc(found, func(a, b string) int { return slices.Compare(numbersOf(a), numbersOf(b)) })
}

func numbersOf(version string) (all []int) {
	for part := range strings.SplitSeq(version, ".") {
		n, _ := strconv.Atoi(part) // supported versions are purely numeric
		all = append(all, n)
	}
	return all
}

// VersionOrDefault returns the version with the given name, falling back to DefaultVersion if it is not supported.
func VersionOrDefault(name string) Version {
	if v, ok := LookUp(name); ok {
		return v
	}
	return versions[DefaultVersion]
}

// Supported returns the sorted names of the supported versions.
func Supported() []string { return slices.Sorted(maps.Keys(versions)) }

// MetadataVersion is the feature that versions a cluster's metadata records.
const MetadataVersion = "metadata.version"

// CordonLevel is the first MetadataVersion level at which brokers can be cordoned, so that they get no new
// partitions (4.3-IV0).
const CordonLevel = 30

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
// name.
func UpgradableLevels(brokers []broker.Features) []Level {
	if len(brokers) == 0 {
		return nil
	}
	var all []Level
	for _, name := range slices.Sorted(maps.Keys(brokers[0].Supported)) {
		l := Level{Feature: name, Can: brokers[0].Supported[name].Max}
		for _, b := range brokers { // a broker that just started may report a stale level
			l.Is, l.Can = max(l.Is, b.Finalised[name]), min(l.Can, b.Supported[name].Max)
		}
		if l.Is < l.Can && name != KRaftVersion {
			all = append(all, l)
		}
	}
	return all
}

// CanUpgrade reports whether a running cluster in the given mode can be upgraded from one version to another.
func CanUpgrade(from, to string, mode Mode) bool {
	was, known := LookUp(from)
	will, known2 := LookUp(to)
	return known && known2 && was.Runs(mode) && will.Runs(mode) && slices.Contains(will.After, from)
}

// CompatibleVersions returns the versions from which a running cluster can move to the given one: older
// versions by an upgrade, and newer versions by a downgrade while the feature levels allow it.
func CompatibleVersions(version string, mode Mode) []string {
	return slices.DeleteFunc(Supported(), func(other string) bool {
		return !CanUpgrade(other, version, mode) && !CanUpgrade(version, other, mode)
	})
}

// DowngradeTargets returns the versions to which a running cluster can be downgraded from the given one. behind
// holds the finalized levels of the features that can still be raised.
func DowngradeTargets(version string, mode Mode, behind []Level) []string {
	levels := map[string]int16{}
	for _, l := range behind {
		if l.Is > 0 {
			levels[l.Feature] = l.Is
		}
	}
	return slices.DeleteFunc(Supported(), func(other string) bool {
		return !CanUpgrade(other, version, mode) || len(versions[other].RefusedLevels(levels)) > 0
	})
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
