package adopt

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// Confluent packages use their own version numbers. The -ccs suffix marks the community edition, and -ce marks
// Confluent Server.
var (
	confluentJar       = regexp.MustCompile(`^kafka_[0-9.]+-([0-9]+(?:\.[0-9]+)+)-(?:ccs|ce)\.jar$`)
	confluentServerJar = regexp.MustCompile(`^kafka_[0-9.]+-([0-9]+(?:\.[0-9]+)+)-ce\.jar$`)
)

// apacheVersion returns the Apache Kafka version that corresponds to a Confluent Platform version, such as 3.6
// for 7.6.0 (see "Supported Versions and Interoperability" in the Confluent documentation). It returns "" for
// an empty string.
func apacheVersion(confluentVersion string) string {
	major, rest, _ := strings.Cut(confluentVersion, ".")
	minor, _, _ := strings.Cut(rest, ".")
	m, _ := strconv.Atoi(major)
	n, _ := strconv.Atoi(minor)
	switch {
	case confluentVersion == "":
		return ""
	case m >= 7:
		return fmt.Sprintf("%d.%d", m-4, n)
	case m == 6:
		return fmt.Sprintf("2.%d", 6+n)
	}
	return fmt.Sprintf("2.%d", n)
}

// confluent reports how adoption affects the parts of Confluent Platform that are not in Apache Kafka.
func (j *evaluator) confluent(servers []Server) {
	for _, s := range servers {
		v := version(s.Jars, confluentJar)
		switch {
		case v == "":
		case version(s.Jars, confluentServerJar) != "":
			j.add(s.Machine, "runs Confluent Server %s, whose records and settings Apache's Kafka does not all know: "+
				"install the package confluent-kafka in place of confluent-server, restart that server, and run again", v)
		default:
			j.differs("Confluent %s, which is Kafka %s, becomes Apache's Kafka; settings that begin with confluent. are left out", v, apacheVersion(v))
			j.differs("Confluent's Schema Registry, Connect, REST Proxy and ksqlDB run on as they are, and weir does not look after them")
		}
	}
}
