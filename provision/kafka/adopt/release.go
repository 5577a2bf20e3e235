package adopt

import (
	"cmp"
	"path"
	"regexp"
	"slices"

	"weir/provision/kafka"
	"weir/provision/release"
)

var (
	kafkaJar     = regexp.MustCompile(`^kafka_[0-9.]+-([0-9]+(?:\.[0-9]+)+)\.jar$`)
	zookeeperJar = regexp.MustCompile(`^zookeeper-([0-9]+(?:\.[0-9]+)+)\.jar$`)
)

// version returns the version in the name of the first jar that matches pattern.
func version(jars []string, pattern *regexp.Regexp) string {
	for _, jar := range jars {
		if m := pattern.FindStringSubmatch(path.Base(jar)); m != nil {
			return m[1]
		}
	}
	return ""
}

// checkVersion rejects Kafka versions for which weir cannot determine whether a broker is safe to stop. It runs
// first, because those versions interpret their configuration differently.
func (j *evaluator) checkVersion(brokers []Server, mode kafka.Mode) {
	if j.confluent(brokers); len(j.problems) > 0 {
		return
	}
	versions := map[string]string{}
	for _, b := range brokers {
		at := b.Machine
		if b.ReplacementUnit() == kafka.ControllerUnit {
			at += " (controller)"
		}
		versions[at] = cmp.Or(version(b.Jars, kafkaJar), apacheVersion(version(b.Jars, confluentJar)))
	}
	v := j.same("kafka version", versions)
	j.found.Kafka.Version, j.found.Kafka.Mode = v, mode
	known, ok := kafka.LookUp(v)
	if next := successor(v, mode); !ok && next != "" {
		j.found.RunningVersion, j.found.Kafka.Version = v, next
		return
	}
	switch {
	case v == "":
		j.add(brokers[0].Machine, "cannot determine the Kafka version: %s has no versioned Kafka jar open", brokers[0].Java)
	case !ok || !known.Runs(mode):
		with := map[kafka.Mode]string{kafka.ZooKeeper: "ZooKeeper mode", kafka.KRaft: "KRaft mode"}[mode]
		j.add("kafka version", "%s cannot be adopted; supported versions in %s are %s, so move the cluster to one of them first", v, with, adoptableVersions(mode))
	case !known.Features.Has(kafka.AdminProtocol):
		j.add("kafka version", "%s cannot report whether a broker is safe to stop; upgrade the cluster to %s first", v, kafka.DefaultVersion)
	}
}

// release checks that the ensemble runs the ZooKeeper version bundled with the Kafka release. Otherwise
// adoption would also upgrade or downgrade ZooKeeper. That is allowed only if Kafka is being upgraded too.
func (j *evaluator) release(members, brokers []Server) {
	k := &j.found.Kafka
	bundled := bundledZooKeeper(k.Version)
	differs := slices.ContainsFunc(members, func(m Server) bool { return version(m.Jars, zookeeperJar) != bundled })
	if next := successor(k.Version, k.Mode); j.found.RunningVersion == "" && differs && next != "" {
		j.found.RunningVersion, k.Version = k.Version, next
	}
	if j.found.RunningVersion != "" {
		j.upgrade(brokers, members)
		return
	}
	if bundled == "" {
		return // this version has no ZooKeeper
	}
	for _, m := range members {
		if v := version(m.Jars, zookeeperJar); v != bundled {
			j.add(m.Machine, "ZooKeeper is version %s, but Kafka %s bundles %s; adoption does not change the version, so move the ensemble to %[3]s first", v, k.Version, bundled)
		}
	}
}

// bundledZooKeeper returns the ZooKeeper version bundled with a Kafka version, or "" if it is unknown. For a
// version without a built-in lock file, it uses the newest built-in release of the series.
func bundledZooKeeper(kafkaVersion string) string {
	if v, ok := kafka.LookUp(kafkaVersion); ok && !slices.Contains(kafka.Supported(), kafkaVersion) {
		kafkaVersion = kafka.NewestOf(v.Series)
	}
	lock, err := release.Named(kafka.ReleaseName, kafkaVersion)
	if err != nil {
		return ""
	}
	i := slices.IndexFunc(lock.Items, func(i release.Item) bool { return zookeeperJar.MatchString(path.Base(i.Place)) })
	if i < 0 {
		return ""
	}
	return version([]string{lock.Items[i].Place}, zookeeperJar)
}
