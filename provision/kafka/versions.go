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
	"weir/provision/problem"
)

// Feature is something that some versions of Kafka can do and others cannot.
// Settings and checks name the features that they need, so that a version is a
// row in a table and not a branch in the code.
type Feature uint32

// The features that tell versions apart.
const (
	// ZooKeeperMode: brokers register in ZooKeeper (up to 3.9).
	ZooKeeperMode Feature = 1 << iota
	// KRaftMode: controllers keep the metadata (production since 3.3).
	KRaftMode
	// Listeners: listeners= instead of port= and host.name= (KIP-2, 0.9).
	Listeners
	// NamedListeners: listener.security.protocol.map (KIP-103, 0.10.2).
	NamedListeners
	// BrokerClients: clients and tools need only the brokers, bootstrap.servers (0.9).
	BrokerClients
	// Compaction: the log cleaner runs without being asked for (KAFKA-2238, 0.9.0.1).
	Compaction
	// AdminProtocol: topics are created, described and deleted by request (KIP-4, 0.10.1).
	AdminProtocol
	// Transactions: idempotent and transactional producers, record headers (KIP-98, KIP-82, 0.11).
	Transactions
	// IncrementalConfig: single topic settings are changed by request (KIP-339, 2.3).
	IncrementalConfig
	// ElectLeaders: a preferred election is asked for by request (KIP-460, 2.4).
	ElectLeaders
	// TopicDeletion: brokers delete topics unless delete.topic.enable=false says otherwise
	// (KIP-162, 1.0); before, only where it is true.
	TopicDeletion
	// CappedMinISR: a min.insync.replicas above a partition's replicas asks for no
	// more than there are (KAFKA-15583, 3.7); before, it refuses writes.
	CappedMinISR
	// Racks: broker.rack, over which the copies of new topics are spread (KIP-36, 0.10).
	Racks
	// MovedTools: Kafka's tools have other classes, and log by Log4j 2 (KIP-653, KAFKA-14525, 4.0).
	MovedTools
	// ClusterMinISR: running brokers have one min.insync.replicas, and what their files
	// say of it counts once, when the cluster is made (KIP-966, on by default since 4.1).
	ClusterMinISR
	// ListedToMetadata: controllers that are a list in files can become one in the metadata
	// (KAFKA-16538, 4.1).
	StaticQuorumUpgrade
	// MovableControllers: controllers tell their leader of new listeners (KAFKA-16538, 4.1). Before, they try
	// only while no fetch of theirs is under way, which is hardly ever so.
	MovableControllers
	// HostNetworks: rules about users can name networks of clients (KIP-1276, 4.4), once metadata.version is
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

// ReplicaMoves are the features with which topics, settings and replicas are changed by request.
const ReplicaMoves = AdminProtocol | IncrementalConfig | ElectLeaders

// Has says that all features of need are among f.
func (f Feature) Has(need Feature) bool { return f&need == need }

// Version has the features of one version of Kafka.
type Version struct {
	// Name is Apache's, "3.9.2".
	Name     string
	Features Feature
	// Dynamic are the broker settings that take effect without a restart.
	Dynamic []string
	// Protocol is the version for sarama.
	Protocol sarama.KafkaVersion
	// Negotiates says that brokers tell their request versions (KIP-35, 0.10).
	Negotiates bool
	// Java is the oldest release that runs it; 0 is systemd.OldestJava.
	Java int
	// After are the versions that it takes a running cluster over from, broker by broker.
	After []string
	// Levels has the range of each feature level that its brokers support, as they report it
	// while they run (KIP-584).
	Levels map[string]broker.Levels
}

// Mode says who keeps a cluster's metadata.
type Mode string

// The modes. A cluster has one; some versions of Kafka know both.
const (
	ZooKeeper Mode = "zookeeper"
	KRaft     Mode = "kraft"
)

// modes has the feature that a version needs for each mode.
var modes = map[Mode]Feature{ZooKeeper: ZooKeeperMode, KRaft: KRaftMode}

// In returns what the version can do in a cluster of that mode: one that it knows, and
// "" is ZooKeeper.
func (v Version) In(mode Mode) Version {
	v.Features &^= ZooKeeperMode | KRaftMode
	v.Features |= modes[cmp.Or(mode, ZooKeeper)]
	return v
}

// UsesKRaft reports whether the cluster is in KRaft mode; the version is one that In returned.
func (v Version) UsesKRaft() bool {
	return v.Features.Has(KRaftMode) && !v.Features.Has(ZooKeeperMode)
}

// Runs says that the version knows the mode.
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

// versions has all for which weir writes configuration.
var versions = map[string]Version{
	"0.8.2.1": {Name: "0.8.2.1", Features: features0_8, Protocol: sarama.V0_8_2_1},
	"3.9.2":   {Name: "3.9.2", Features: features3_9, Dynamic: dynamic3, Protocol: sarama.V3_9_2_0, Negotiates: true, Levels: levels3_9},
	// sarama knows no newer protocol than that of 4.3.1.
	"4.3.2": {Name: "4.3.2", Features: features4_3, Dynamic: dynamic3, Protocol: sarama.V4_3_1_0, Negotiates: true, Java: 17,
		After: []string{"3.9.2"}, Levels: levels4_3},
	Newest: {Name: Newest, Features: features4_4, Dynamic: dynamic3, Protocol: sarama.V4_3_1_0, Negotiates: true, Java: 17,
		After: []string{"3.9.2", "4.3.2"}, Levels: levels4_4},
}

// InSync returns the number of replicas that must be in sync for an acks=all
// write, where min.insync.replicas is minISR.
func (v Version) InSync(minISR, replicas int) int {
	if v.Features.Has(CappedMinISR) {
		return min(minISR, replicas)
	}
	return minISR
}

// LookUp returns what the named version can do; ok is false where weir does
// not know it.
func LookUp(name string) (v Version, ok bool) {
	v, ok = versions[name]
	return v, ok
}

// NewestOf returns the newest version that begins with some numbers, as 4.4.0 does with 4.4; "" if none does.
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
		n, _ := strconv.Atoi(part) // the table has numbers alone
		all = append(all, n)
	}
	return all
}

// Assume returns what the named version can do; one that weir does not know is
// treated as DefaultVersion.
func Assume(name string) Version {
	if v, ok := LookUp(name); ok {
		return v
	}
	return versions[DefaultVersion]
}

// Supported returns the names of the versions weir knows, sorted.
func Supported() []string { return slices.Sorted(maps.Keys(versions)) }

// MetadataVersion names the level of a cluster's metadata records.
const MetadataVersion = "metadata.version"

// CordonLevel is the level of MetadataVersion from which brokers can be told to get no new partitions (4.3-IV0).
const CordonLevel = 30

// KRaftVersion says how controllers know each other, and no release needs it: raising it
// makes a static quorum dynamic for ever, without a word (KAFKA-21426).
const KRaftVersion = "kraft.version"

// Level is the level of a feature that is in force in a cluster, and the highest that all of
// its brokers can work with.
type Level struct {
	Feature string `json:"feature"`
	Is      int16  `json:"is"`
	Can     int16  `json:"can"`
}

func (l Level) String() string { return fmt.Sprintf("%s %d of %d", l.Feature, l.Is, l.Can) }

// Behind returns the features that could have a higher level, as each broker reports;
// sorted by feature.
func UpgradableLevels(brokers []broker.Features) []Level {
	if len(brokers) == 0 {
		return nil
	}
	var all []Level
	for _, name := range slices.Sorted(maps.Keys(brokers[0].Supported)) {
		l := Level{Feature: name, Can: brokers[0].Supported[name].Max}
		for _, b := range brokers { // one that has just started may not know the last level yet
			l.Is, l.Can = max(l.Is, b.Finalised[name]), min(l.Can, b.Supported[name].Max)
		}
		if l.Is < l.Can && name != KRaftVersion {
			all = append(all, l)
		}
	}
	return all
}

// Follows says that a running cluster of that mode may go from one version to another.
func CanUpgrade(from, to string, mode Mode) bool {
	was, known := LookUp(from)
	will, known2 := LookUp(to)
	return known && known2 && was.Runs(mode) && will.Runs(mode) && slices.Contains(will.After, from)
}

// Neighbours are the versions from which a running cluster may come to this one: those
// before it, and later ones, to which it can be a rollback while the feature levels allow.
func CompatibleVersions(version string, mode Mode) []string {
	return slices.DeleteFunc(Supported(), func(other string) bool {
		return !CanUpgrade(other, version, mode) && !CanUpgrade(version, other, mode)
	})
}

// Before returns the versions to which a running cluster may be downgraded from this one.
// behind has the levels in force of the features that can still be raised.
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

// refusedTopics bounds how many settings of topics a refusal names.
const maxListedProblems = 10

// Unfit returns the error that refuses a version; nil where there is nothing against it.
func (v Version) Unfit(levels, topics problem.List) error {
	switch {
	case len(levels) > 0:
		return backoff.Permanent(fmt.Errorf("the cluster cannot go to Kafka %s: %s; set kafka.version back: feature levels can be raised, with ops up --yes-finish, and not lowered", v.Name, joinProblems(levels)))
	case len(topics) > 0:
		return backoff.Permanent(fmt.Errorf("brokers of Kafka %s do not start with the settings of these topics: %s; change them first, in the stack file or with ops topic alter", v.Name, joinProblems(topics)))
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

// RefusedLevels are the levels in force that brokers of this version cannot work with.
func (v Version) RefusedLevels(finalised map[string]int16) (refused problem.List) {
	for _, name := range slices.Sorted(maps.Keys(finalised)) {
		level, can := finalised[name], v.Levels[name]
		switch {
		case can.Has(level):
		case can.Max == 0:
			refused.Add(name, "is %d, and Kafka %s does not know it", level, v.Name)
		case level > can.Max:
			refused.Add(name, "is %d, and Kafka %s knows none above %d", level, v.Name, can.Max)
		default:
			refused.Add(name, "is %d, and Kafka %s knows none below %d", level, v.Name, can.Min)
		}
	}
	return refused
}

// RefusedSettings are the settings of topics with which brokers of this version do not
// start: a log is not opened with a value that is out of range.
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
