package kafka

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/configdef"
	"weir/provision/machine/memo"
	"weir/provision/machine/systemd"
	"weir/provision/release"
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
	// MovedTools means that most tool classes have moved to new packages and logging uses Log4j 2 (KIP-653,
	// KAFKA-14525, 4.0).
	MovedTools
	// MovedDumpLog means that the class of kafka-dump-log.sh has moved as well (4.3).
	MovedDumpLog
	// MovedConfigCommand means that the class of kafka-configs.sh has moved as well (4.4).
	MovedConfigCommand
	// ControllerConfigs means that a dedicated controller of a dynamic quorum accepts dynamic settings (KAFKA-18928,
	// 4.3).
	ControllerConfigs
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
	// RoleChanges marks the versions on which package roles replaces the voters of a running cluster.
	RoleChanges
	// ControllerUnregistration: a controller's registration can be removed (KAFKA-20395, 4.4).
	ControllerUnregistration
)

// HostNetworksLevel is IBP_4_4_IV1 (MetadataVersion.isCidrAclSupported).
const HostNetworksLevel = 32

// ReplicaMoves is the set of features needed to manage topics, settings and replica assignments through the
// admin API.
const ReplicaMoves = AdminProtocol | IncrementalConfig | ElectLeaders

// Has reports whether f includes every feature in need.
func (f Feature) Has(need Feature) bool { return f&need == need }

// Version describes the capabilities of a Kafka version. All patch releases of a series have the same ones.
type Version struct {
	// Name is the Apache version number, such as "3.9.2". Series is its first two parts, such as "3.9".
	Name, Series string
	Features     Feature
	// Dynamic lists the broker settings that take effect without a restart.
	Dynamic []string
	// Protocol is the protocol version to configure in sarama.
	Protocol sarama.KafkaVersion
	// Negotiates is true if brokers support the ApiVersions request (KIP-35, 0.10).
	Negotiates bool
	// Java is the minimum Java version. Zero means systemd.OldestJava.
	Java int
	// Levels holds the supported range of each feature level, as running brokers report it (KIP-584).
	Levels map[string]adminapi.Levels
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
	features4_0 = features3_9&^ZooKeeperMode | MovedTools | OAuthAllowList | QuorumRecovery
	features4_1 = features4_0 | ClusterMinISR | StaticQuorumUpgrade | MovableControllers
	features4_2 = features4_1
	features4_3 = features4_2 | MovedDumpLog | ControllerConfigs | CordonedLogDirs | RoleChanges
	features4_4 = features4_3 | MovedConfigCommand | HostNetworks | OAuthClaims | ControllerUnregistration
)

// articleVersion is the version that the original article uses. It is the only supported release of its series.
const articleVersion = "0.8.2.1"

// series holds every series that weir can configure. Settings and feature levels are not listed here, because they
// are generated from the release; see package configdef.
var series = map[string]Version{
	articleVersion: {Features: features0_8, Protocol: sarama.V0_8_2_1},
	"3.9":          {Features: features3_9, Dynamic: dynamic3, Protocol: sarama.V3_9_2_0, Negotiates: true},
	"4.0":          kafka4(features4_0, sarama.V4_0_0_0),
	"4.1":          kafka4(features4_1, sarama.V4_1_0_0),
	"4.2":          kafka4(features4_2, sarama.V4_2_0_0),
	"4.3":          kafka4(features4_3, sarama.V4_3_1_0),
	"4.4":          kafka4(features4_4, sarama.V4_3_1_0), // the newest protocol version that sarama supports
}

func kafka4(features Feature, protocol sarama.KafkaVersion) Version {
	return Version{Features: features, Dynamic: dynamic3, Protocol: protocol, Negotiates: true, Java: 17}
}

// MinJava returns the oldest Java release that runs the version.
func (v Version) MinJava() int { return max(v.Java, systemd.OldestJava) }

// InSync returns the number of in-sync replicas that an acks=all write requires, given min.insync.replicas and
// the replica count.
func (v Version) InSync(minISR, replicas int) int {
	if v.Features.Has(CappedMinISR) {
		return min(minISR, replicas)
	}
	return minISR
}

// patchPattern matches a release of Kafka 1.0 or later, and captures its series.
var patchPattern = regexp.MustCompile(`^(\d+\.\d+)\.(?:0|[1-9]\d{0,2})$`)

// LookUp returns the version with the given name, which may be any patch release of a supported series. It does not
// check that the release exists. ok is false if weir does not support the version. Results share their
// slices and maps.
func LookUp(name string) (v Version, ok bool) {
	v = versionNamed(name)
	return v, v.Name != ""
}

var versionNamed = memo.Of(func(name string) Version {
	key := name
	if m := patchPattern.FindStringSubmatch(name); m != nil {
		key = m[1]
	} else if name != articleVersion {
		return Version{}
	}
	v, ok := series[key]
	if !ok {
		return Version{}
	}
	v.Name, v.Series = name, key
	for feature, levels := range configdef.Of(name).Features() {
		if v.Levels == nil {
			v.Levels = map[string]adminapi.Levels{}
		}
		v.Levels[feature] = adminapi.Levels{Min: levels.Min, Max: levels.Max}
	}
	return v
})

// Pattern returns the form in which messages name all releases of the version's series, such as "4.4.x".
func (v Version) Pattern() string {
	if v.Series == articleVersion {
		return v.Series
	}
	return v.Series + ".x"
}

// AllSeries returns the newest built-in version of each supported series, oldest first.
func AllSeries() []Version { return slices.Clone(allSeries()) }

var allSeries = sync.OnceValue(func() (all []Version) {
	for _, name := range slices.SortedFunc(maps.Keys(series), CompareVersions) {
		v, _ := LookUp(cmp.Or(NewestOf(name), name+".0")) // a series that is being added has no lock file yet
		all = append(all, v)
	}
	return all
})

// SupportedText lists the supported versions for a message, as in "0.8.2.1, 3.9.x, 4.0.x".
func SupportedText() string { return patterns(AllSeries()) }

func patterns(versions []Version) string {
	var all []string
	for _, v := range versions {
		all = append(all, v.Pattern())
	}
	return strings.Join(all, ", ")
}

// NewestOf returns the newest built-in version with the given prefix, such as 4.4.0 for 4.4, or "" if there is
// none.
func NewestOf(numbers string) string {
	for _, name := range slices.Backward(Supported()) {
		if strings.HasPrefix(name+".", numbers+".") {
			return name
		}
	}
	return ""
}

// CompareVersions compares two dotted version numbers numerically. A part that is not a number counts as 0.
func CompareVersions(a, b string) int { return slices.Compare(numbersOf(a), numbersOf(b)) }

func numbersOf(version string) (all []int) {
	for part := range strings.SplitSeq(version, ".") {
		n, _ := strconv.Atoi(part)
		all = append(all, n)
	}
	return all
}

// VersionOrDefault returns the version with the given name, falling back to DefaultVersion if it is not supported.
func VersionOrDefault(name string) Version {
	v, ok := LookUp(name)
	if !ok {
		v, _ = LookUp(DefaultVersion)
	}
	return v
}

// Supported returns the versions that have a built-in lock file, oldest first. [LookUp] also accepts the other patch
// releases of their series.
func Supported() (names []string) {
	for _, lock := range release.Available() {
		if name, ok := strings.CutPrefix(lock, ReleaseName+" "); ok {
			names = append(names, name)
		}
	}
	slices.SortFunc(names, CompareVersions)
	return names
}

// DefaultVersion is the last Kafka version that supports ZooKeeper, which the article's cluster uses.
const DefaultVersion = "3.9.2"

// Newest is the newest Kafka version that weir supports. New clusters use it.
const Newest = "4.4.0"

// ReleaseName is the name of the Kafka release, which also includes ZooKeeper.
const ReleaseName = "kafka"

// dynamic3 lists the broker settings that Kafka 3 can update without a restart, according to "Dynamic Update
// Mode" in the broker configuration reference (KIP-226). Per-listener settings, including the security
// settings, are omitted.
var dynamic3 = []string{
	"background.threads", "compression.type", "follower.replication.throttled.rate", "leader.replication.throttled.rate",
	"log.cleaner.backoff.ms", "log.cleaner.dedupe.buffer.size", "log.cleaner.delete.retention.ms",
	"log.cleaner.io.buffer.load.factor", "log.cleaner.io.buffer.size", "log.cleaner.io.max.bytes.per.second",
	"log.cleaner.max.compaction.lag.ms", "log.cleaner.min.cleanable.ratio", "log.cleaner.min.compaction.lag.ms",
	"log.cleaner.threads", "log.cleanup.policy", "log.flush.interval.messages", "log.flush.interval.ms",
	"log.index.interval.bytes", "log.index.size.max.bytes", "log.preallocate", "log.retention.bytes", "log.retention.ms",
	"log.roll.jitter.ms", "log.roll.ms", "log.segment.bytes", "log.segment.delete.delay.ms",
	"max.connection.creation.rate", "max.connections", "max.connections.per.ip", "max.connections.per.ip.overrides",
	"message.max.bytes", "min.insync.replicas", "num.io.threads", "num.network.threads",
	"num.recovery.threads.per.data.dir", "num.replica.fetchers", "producer.id.expiration.ms", uncleanKey,
}

// LiveLogLevels is the set of features needed to change the log levels of a running node (KIP-412).
const LiveLogLevels = AdminProtocol | IncrementalConfig
