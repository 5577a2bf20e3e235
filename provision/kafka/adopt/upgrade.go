package adopt

import (
	"cmp"
	"strings"

	"weir/provision/kafka"
)

// oldestAdoptable holds the oldest version that can be adopted in each mode. A cluster that is older than every
// supported series is upgraded to [kafka.DefaultVersion] in two steps: first to new software that speaks the old
// protocol, then to the new protocol. With ZooKeeper, the oldest version is the first whose ensemble (3.5) weir's
// ZooKeeper can join. With KRaft, it is the first production-ready version (KIP-833), which also reports controller
// lag.
var oldestAdoptable = map[kafka.Mode]string{kafka.ZooKeeper: "2.8", kafka.KRaft: "3.3"}

const (
	oldestZooKeeper = "3.5"
	// protocolKey is the setting for the inter-broker protocol version.
	protocolKey = "inter.broker.protocol.version"
)

// older reports whether dotted version a precedes b.
func older(a, b string) bool { return kafka.CompareVersions(a, b) < 0 }

// successor returns the version that a cluster is upgraded to if it cannot keep its own, or "" if no upgrade is
// supported. For Confluent's packages, only the series is known.
func successor(version string, mode kafka.Mode) string {
	if version != "" && !older(version, oldestAdoptable[mode]) && older(version, kafka.DefaultVersion) {
		return kafka.DefaultVersion
	}
	if v, ok := kafka.LookUp(version + ".0"); ok && v.Runs(mode) {
		return kafka.NewestOf(v.Series)
	}
	return ""
}

// adoptableVersions describes the range of versions that can be adopted.
func adoptableVersions(mode kafka.Mode) string {
	newest := ""
	for _, v := range kafka.AllSeries() {
		if v.Runs(mode) {
			newest = v.Pattern()
		}
	}
	return oldestAdoptable[mode] + " to " + newest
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
		return "node ids, addresses, ports, data, the cluster id and the version remain unchanged"
	}
	return "node ids, addresses, ports, data and the cluster id remain unchanged"
}
