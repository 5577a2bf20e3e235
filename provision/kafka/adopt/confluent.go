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
			j.add(s.Machine, "Confluent Server %s uses records and settings that Apache Kafka does not support; replace "+
				"the confluent-server package with confluent-kafka, restart the server and retry", v)
		default:
			j.differs("Confluent Platform %s (Kafka %s) is replaced by Apache Kafka; all confluent.* settings are omitted", v, apacheVersion(v))
			j.differs("Confluent Schema Registry, Connect, REST Proxy and ksqlDB keep running and are not managed by weir")
		}
	}
}
