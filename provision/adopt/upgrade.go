package adopt

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka"
)

// upgradePath describes a supported upgrade. Versions in the range [from, to) are upgraded to the version at
// its end.
type upgradePath struct{ from, to string }

// upgradePaths lists the supported upgrades for each mode. A Kafka upgrade has two steps: first to new software
// that speaks the old protocol, then to the new protocol. With ZooKeeper, the oldest supported version is the
// first whose ensemble (3.5) weir's ZooKeeper can join. With KRaft, it is the first production-ready version
// (KIP-833), which also reports controller lag.
var upgradePaths = map[kafka.Mode][]upgradePath{
	kafka.ZooKeeper: {{"2.8", kafka.DefaultVersion}},
	kafka.KRaft:     {{"3.3", kafka.DefaultVersion}, {"4.0", kafka.Newest}},
}

const (
	oldestZooKeeper = "3.5"
	// protocolKey is the setting for the inter-broker protocol version.
	protocolKey = "inter.broker.protocol.version"
)

// older reports whether dotted version a precedes b.
func older(a, b string) bool { return slices.Compare(numbers(a), numbers(b)) < 0 }

func numbers(version string) []int {
	var all []int
	for part := range strings.SplitSeq(version, ".") {
		n, _ := strconv.Atoi(part) // the jar name pattern matches only digits
		all = append(all, n)
	}
	return all
}

// successor returns the version that an older cluster is upgraded to, or "" if no upgrade is supported.
func successor(version string, mode kafka.Mode) string {
	for _, f := range upgradePaths[mode] {
		if version != "" && !older(version, f.from) && older(version, f.to) {
			return f.to
		}
	}
	return ""
}

// adoptableVersions describes the version ranges that can be adopted.
func adoptableVersions(mode kafka.Mode) string {
	var ranges []string
	for _, f := range upgradePaths[mode] {
		ranges = append(ranges, fmt.Sprintf("%s to %s", f.from, f.to))
	}
	return strings.Join(ranges, " and ")
}

// upgrade declares the default version for a cluster that runs an older one, and pins its current inter-broker
// protocol.
func (j *evaluator) upgrade(brokers, members []Server) {
	k := &j.found.Kafka
	was := j.found.RunningVersion
	major, rest, _ := strings.Cut(was, ".")
	minor, _, _ := strings.Cut(rest, ".")
	if k.Config == nil {
		k.Config = map[string]string{}
	}
	protocol := cmp.Or(brokers[0].settings[protocolKey], major+"."+minor)
	if older(protocol, kafka.DefaultVersion[:strings.LastIndexByte(kafka.DefaultVersion, '.')]) {
		k.Config[protocolKey] = protocol
		j.differs("Kafka is upgraded from %s to %s but keeps inter-broker protocol %s; the upgrade can be rolled back until the protocol version is raised", was, k.Version, protocol)
		j.differs("to finalize the upgrade later, remove %s from kafka.config and run `ops up`; this restarts the brokers again and cannot be undone", protocolKey)
	} else {
		j.differs("Kafka is upgraded from %s to %s", was, k.Version)
	}
	bundled := bundledZooKeeper(k.Version)
	for _, m := range members {
		switch v := version(m.Jars, zookeeperJar); {
		case v == "":
			j.add(m.Machine, "cannot determine the ZooKeeper version: %s has no versioned ZooKeeper jar open", m.Java)
		case older(bundled, v):
			j.add(m.Machine, "cannot adopt ZooKeeper %s: Kafka %s bundles the older version %s, and downgrades are not supported", v, k.Version, bundled)
		case older(v, oldestZooKeeper):
			j.add(m.Machine, "ZooKeeper %s is too old: Kafka %s bundles %s, which can only replace %s or later; upgrade the ensemble first", v, k.Version, bundled, oldestZooKeeper)
		case v != bundled:
			j.differs("ZooKeeper is upgraded from %s to %s", v, bundled)
		}
	}
}

// Runs returns the Kafka version that the brokers run before adoption.
func (f Found) Runs() string { return cmp.Or(f.RunningVersion, f.Kafka.Version) }

// Preserved describes the properties of the cluster that adoption preserves.
func (f Found) Preserved() string {
	if f.RunningVersion == "" {
		return "Node ids, addresses, ports, data, the cluster id and the version remain unchanged"
	}
	return "Node ids, addresses, ports, data and the cluster id remain unchanged"
}
