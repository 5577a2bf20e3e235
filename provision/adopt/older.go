package adopt

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka"
)

// follower is a version that takes over from older ones, the first of which is from.
type upgradePath struct{ from, to string }

// followers are listed by where the metadata is kept. Apache upgrades brokers in two steps:
// first to newer software that speaks the old protocol, then to the new protocol. With
// ZooKeeper, the oldest version is the first whose ensemble ours can join (3.5). With
// KRaft, it is the first one for production (KIP-833), which also reports how far its
// controllers lag.
var upgradePaths = map[kafka.Mode][]upgradePath{
	kafka.ZooKeeper: {{"2.8", kafka.DefaultVersion}},
	kafka.KRaft:     {{"3.3", kafka.DefaultVersion}, {"4.0", kafka.Newest}},
}

const (
	oldestZooKeeper = "3.5"
	// protocolKey says which version's protocol brokers speak among themselves.
	protocolKey = "inter.broker.protocol.version"
)

// older says that a version comes before another; each is numbers apart by full stops.
func older(a, b string) bool { return slices.Compare(numbers(a), numbers(b)) < 0 }

func numbers(version string) []int {
	var all []int
	for part := range strings.SplitSeq(version, ".") {
		n, _ := strconv.Atoi(part) // the pattern of its jar has nothing else
		all = append(all, n)
	}
	return all
}

// successor is the version that takes over from an older one; "" where there is none.
func successor(version string, mode kafka.Mode) string {
	for _, f := range upgradePaths[mode] {
		if version != "" && !older(version, f.from) && older(version, f.to) {
			return f.to
		}
	}
	return ""
}

// takenOver says which versions are, in words.
func adoptableVersions(mode kafka.Mode) string {
	var ranges []string
	for _, f := range upgradePaths[mode] {
		ranges = append(ranges, fmt.Sprintf("%s to %s", f.from, f.to))
	}
	return strings.Join(ranges, " and ")
}

// upgrade declares the default version for a cluster that runs an older one, with the
// protocol that its brokers speak now.
func (j *evaluator) upgrade(brokers, members []Server) {
	k := &j.found.Kafka
	was := j.found.Was
	major, rest, _ := strings.Cut(was, ".")
	minor, _, _ := strings.Cut(rest, ".")
	if k.Config == nil {
		k.Config = map[string]string{}
	}
	protocol := cmp.Or(brokers[0].settings[protocolKey], major+"."+minor)
	if older(protocol, kafka.DefaultVersion[:strings.LastIndexByte(kafka.DefaultVersion, '.')]) {
		k.Config[protocolKey] = protocol
		j.differs("Kafka %s becomes %s, and speaks the protocol of %s: until that is raised, there is a way back", was, k.Version, protocol)
		j.differs("to raise it, take %s out of kafka.config later, and run ops up: that restarts the brokers once more, and there is no way back then", protocolKey)
	} else {
		j.differs("Kafka %s becomes %s", was, k.Version)
	}
	bundled := bundledZooKeeper(k.Version)
	for _, m := range members {
		switch v := version(m.Jars, zookeeperJar); {
		case v == "":
			j.add(m.Machine, "%s has no ZooKeeper jar open whose name shows the version", m.Java)
		case older(bundled, v):
			j.add(m.Machine, "ZooKeeper is %s, and Kafka %s brings the older %s: weir does not take that ensemble over", v, k.Version, bundled)
		case older(v, oldestZooKeeper):
			j.add(m.Machine, "ZooKeeper is %s, and Kafka %s brings %s, which takes over from %s and later: bring the ensemble to one of these first", v, k.Version, bundled, oldestZooKeeper)
		case v != bundled:
			j.differs("ZooKeeper %s becomes %s", v, bundled)
		}
	}
}

// Runs is the version that the brokers run until they are taken over.
func (f Found) Runs() string { return cmp.Or(f.Was, f.Kafka.Version) }

// Stays says what a take-over leaves as it is.
func (f Found) Stays() string {
	if f.Was == "" {
		return "ids, addresses, ports, data, cluster id and version stay"
	}
	return "ids, addresses, ports, data and cluster id stay"
}
