package connect

import (
	"cmp"
	"path"
	"slices"
	"strconv"
	"strings"

	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/remote"
)

// ConsoleConsumer is Kafka's program that prints records.
const ConsoleConsumer = "kafka-console-consumer.sh"

// ConsoleProducer is Kafka's program that writes records, which asked brokers always.
const ConsoleProducer = "kafka-console-producer.sh"

// Tool returns the command line of one of Kafka's own programs on a broker's machine, with the
// option that names the cluster in the cluster's version.
func Tool(c inventory.Cluster, name string, args ...string) string {
	program := strings.TrimRight(c.Kafka.Home, "/") + "/bin/" + name
	return remote.QuoteAll(slices.Concat([]string{program}, bootstrapFlags(c, name), authFlags(c, name), args)...)
}

// logsIn has a program log in where the brokers ask for that; it must run as root, who can read the key.
func authFlags(c inventory.Cluster, name string) []string {
	if c.Kafka.LoginFrom() == "" {
		return nil
	}
	option := map[string]string{ConsoleProducer: "--producer.config", ConsoleConsumer: "--consumer.config"}[name]
	return []string{cmp.Or(option, "--command-config"), path.Dir(c.Kafka.ConfigFile) + "/" + kafka.LoginFile}
}

// finds says how a program finds the cluster: today all ask the brokers, once only
// the producer did.
func bootstrapFlags(c inventory.Cluster, name string) []string {
	switch {
	case brokerClients(c):
		return []string{"--bootstrap-server", strings.Join(c.Bootstrap(), ",")}
	case name == ConsoleProducer:
		return []string{"--broker-list", strings.Join(c.Bootstrap(), ",")}
	}
	return []string{"--zookeeper", strings.Join(c.ZooKeeperConnect(), ",") + c.Kafka.Chroot}
}

func brokerClients(c inventory.Cluster) bool {
	return kafka.Assume(c.Kafka.Version).Features.Has(kafka.BrokerClients)
}

// ProducerTool returns the command line of Kafka's console producer that waits, line by
// line, for all replicas in sync.
func ProducerTool(c inventory.Cluster, topic string, args ...string) string {
	acks := "all"
	if !brokerClients(c) {
		acks, args = "-1", append(args, "--new-producer") // the old one's choice of a partition is not by the key's bytes
	}
	// Without --timeout 0 each message lingers for a second.
	all := []string{"--topic", topic, "--sync", "--timeout", "0", "--request-required-acks", acks}
	return Tool(c, ConsoleProducer, append(all, args...)...)
}

// archiveText sets KAFKA_OPTS for one of Kafka's tools. Loading and checking its classes
// is half of a tool's start; Java takes them from an archive faster (JEP 350). One fits
// the Java and the jars that it was made with, which its name tells by a checksum.
//
// Java makes the archive as the tool ends, if the machine is not busy. The archive gets its
// name once it is complete and on disk: Java crashes on an incomplete one. The directory
// belongs to the user who runs the tool, so that no classes of other users are loaded.
const archiveText = `kept=/var/tmp/weir-$(id -u) archive= new=
fits=$(java=$(command -v "${JAVA_HOME:+$JAVA_HOME/bin/}java") && java=$(readlink -f -- "$java") && libs=$(readlink -f -- LIBS) &&
  stat -c '%n %s %Y' -- "${java%/bin/java}/lib/server/libjvm.so" "$libs") 2>/dev/null || fits=
if [ -n "$fits" ] && (umask 077; mkdir "$kept" 2>/dev/null; [ -O "$kept" ] && [ ! -L "$kept" ]); then
  archive=$kept/NAME-$(printf %s "$fits" | cksum | tr ' ' -)
  if [ -s "$archive" ]; then
    export KAFKA_OPTS="${KAFKA_OPTS:-} -XX:SharedArchiveFile=$archive -Xlog:cds=off"
  elif MAKE && read -r load _ </proc/loadavg && [ "${load%%.*}" -lt $((4 * $(nproc))) ]; then
    new=$archive.$$
    export KAFKA_OPTS="${KAFKA_OPTS:-} -XX:+IgnoreUnrecognizedVMOptions -XX:ArchiveClassesAtExit=$new -Xlog:cds=off -Xlog:cds+dynamic=off"
  fi
fi
finish() { # PID of the tool's timeout(1), which would soon kill what it was told to end: Java may need longer for an archive
  inner=$(cat "/proc/$1/task/$1/children" 2>/dev/null)
  if [ -n "$inner" ] && [ -z "$new" ]; then
    kill -KILL $inner 2>/dev/null # in good order, a consumer waits half a second for its last request
  else
    kill ${inner:-"$1"} 2>/dev/null
  fi
}
keep() { # STATUS of the tool, which is returned
  case $1 in
  0 | 143) if [ -n "$new" ] && [ -s "$new" ]; then sync "$new" && mv -f -- "$new" "$archive"; fi ;;
  134 | 135 | 139) if [ -n "$archive" ]; then rm -f -- "$archive"; fi ;; # Java crashed: not with this one again
  esac
  [ -n "$new" ] || return "$1"
  rm -f -- "$new"
  [ "$1" -ne 137 ] || return 124 # killed over the archive, when its time was over
  return "$1"
}
`

// ToolArchive returns shell text that precedes one of Kafka's tools. It has the tool start from
// an archive of its classes if the machine has one that fits. If not, making has the tool write
// one, unless the machine is busy; the tool then takes two or three seconds longer to end. The
// tool runs under timeout(1). The script must call `keep $?` after it, and `finish PID` to end
// it early.
func ToolArchive(c inventory.Cluster, tool string, create bool) string {
	return strings.NewReplacer(
		"LIBS", remote.Quote(strings.TrimRight(c.Kafka.Home, "/")+"/libs"),
		"NAME", strings.TrimSuffix(tool, ".sh"),
		"MAKE", strconv.FormatBool(create),
	).Replace(archiveText)
}
