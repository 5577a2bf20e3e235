package opsconn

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

// ConsoleConsumer is the name of Kafka's console consumer script.
const ConsoleConsumer = "kafka-console-consumer.sh"

// ConsoleProducer is the name of Kafka's console producer script. Unlike the other tools, it connects to
// brokers in every version.
const ConsoleProducer = "kafka-console-producer.sh"

// Tool returns the command line that runs one of Kafka's tools on a broker's machine, with the connection flags
// for the cluster's version.
func Tool(c inventory.Cluster, name string, args ...string) string {
	program := strings.TrimRight(c.Kafka.Home, "/") + "/bin/" + name
	return remote.QuoteAll(slices.Concat([]string{program}, bootstrapFlags(c, name), authFlags(c, name), args)...)
}

// authFlags returns the flags that make a tool authenticate, if the brokers require it. The tool must then run
// as root to read the key.
func authFlags(c inventory.Cluster, name string) []string {
	if c.Kafka.LoginFrom() == "" {
		return nil
	}
	option := map[string]string{ConsoleProducer: "--producer.config", ConsoleConsumer: "--consumer.config"}[name]
	return []string{cmp.Or(option, "--command-config"), path.Dir(c.Kafka.ConfigFile) + "/" + kafka.LoginFile}
}

// bootstrapFlags returns the flags that point a tool at the cluster. In current versions, all tools connect to
// brokers. In old versions, all but the producer use ZooKeeper.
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
	return kafka.VersionOrDefault(c.Kafka.Version).Features.Has(kafka.BrokerClients)
}

// ProducerTool returns the command line for Kafka's console producer, configured to send each line
// synchronously with acks=all.
func ProducerTool(c inventory.Cluster, topic string, args ...string) string {
	acks := "all"
	if !brokerClients(c) {
		acks, args = "-1", append(args, "--new-producer") // the old producer does not partition by the key's bytes
	}
	// Without --timeout 0 each message lingers for a second.
	all := []string{"--topic", topic, "--sync", "--timeout", "0", "--request-required-acks", acks}
	return Tool(c, ConsoleProducer, append(all, args...)...)
}

// archiveText sets KAFKA_OPTS so that a Kafka tool uses a class data sharing archive (JEP 350). Loading and
// verifying classes takes half of a tool's startup time, and the archive speeds that up. An archive is valid
// only for the JVM and jars that created it, so its name includes a checksum that identifies them.
//
// The JVM writes the archive when the tool exits, unless the machine is busy. The archive is renamed into place
// only once it is complete and synced, because the JVM crashes on a partial archive. The directory is owned by
// the user who runs the tool, so that classes from other users are never loaded.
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

// ToolArchive returns a shell prelude that makes a Kafka tool start from a class archive, if the machine has a
// matching one. If there is none and create is true, the tool writes one unless the machine is busy, which
// delays its exit by two or three seconds. The tool must run under timeout(1). The script must call `keep $?`
// afterwards, and `finish PID` to stop the tool early.
func ToolArchive(c inventory.Cluster, tool string, create bool) string {
	return strings.NewReplacer(
		"LIBS", remote.Quote(strings.TrimRight(c.Kafka.Home, "/")+"/libs"),
		"NAME", strings.TrimSuffix(tool, ".sh"),
		"MAKE", strconv.FormatBool(create),
	).Replace(archiveText)
}
