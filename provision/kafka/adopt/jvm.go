package adopt

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"weir/provision/kafka"
	"weir/provision/kafka/internal/jaas"
	"weir/provision/machine/properties"
	"weir/provision/machine/systemd"
	"weir/provision/message/phrase"
	"weir/provision/problem"
)

// stock lists the JVM options that Kafka's or weir's start scripts add automatically. A server that has only
// these can use weir's defaults.
var stock = []string{
	"-server", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35", "-XX:+ExplicitGCInvokesConcurrent",
	"-XX:MaxInlineLevel=15", "-XX:-UsePerfData", "-XX:+ExitOnOutOfMemoryError", "-verbose:gc",
}

// harmless lists prefixes of the system properties for logging and monitoring. weir's units set their own.
var harmless = []string{
	"java.awt.headless", "java.io.tmpdir", "kafka.logs.dir", "kafka.log4j", "log4j", "com.sun.management.jmxremote", "java.rmi.server.hostname",
	"log4j2", "kafka.log4j2", "zookeeper.log", "zookeeper.root.logger", "zookeeper.4lw.commands.whitelist", "file.encoding",
}

// jvm returns the heap size and JVM options shared by the ZooKeeper servers or the dedicated controllers.
func (j *evaluator) jvm(what string, servers []Server) (heap, options string) {
	heaps, own := map[string]string{}, map[string]string{}
	for _, s := range servers {
		words := j.options(what, s)
		heaps[s.Machine], own[s.Machine] = maxHeap(s.Options), strings.Join(words, " ")
	}
	return j.heap(what, heaps), j.same(what+" JVM options", own)
}

// options returns the JVM options and system properties that weir preserves. One that cannot be preserved is a
// problem if it may affect the server's behavior, and is otherwise reported as a difference.
func (j *evaluator) options(what string, s Server) []string {
	var keep, systemProperties []string
	file, _ := jaas.ParseFile(s.JAAS) // withJAAS reports errors
	inlined := file.Properties()
	for _, word := range s.Options {
		name, isProperty := strings.CutPrefix(word, "-D")
		key, value, _ := strings.Cut(name, "=")
		switch {
		case slices.Contains(stock, word), strings.HasPrefix(word, "-Xm"), strings.HasPrefix(word, "-Xlog"):
		case isProperty && strings.Contains(name, "jmxremote.port="):
			j.differs("%s: remote JMX on port %s will no longer be available", what, value)
		case isProperty && slices.ContainsFunc(harmless, func(p string) bool { return strings.HasPrefix(name, p) }):
		case isProperty && key == jaasProperty && j.found.Kafka.Mode == kafka.KRaft:
			j.differs("%s: the JAAS file %s is converted to encrypted sasl.jaas.config settings", what, value)
		case isProperty && slices.Contains(inlined, key):
			j.differs("%s: -D%s is omitted, because its value is now part of the converted JAAS file", what, key)
		case isProperty && key == kafka.AllowedURLsProperty && j.found.Kafka.DerivesAllowedURLs():
			j.differs("%s: -D%s is now derived from the OAuth settings", what, key)
		case isProperty && !hasReader(key):
			j.differs("%s: -D%s is omitted, because neither Java nor Kafka reads it", what, key)
		case isProperty && properties.Sensitive(key, value):
			j.add(s.Machine, "%s has a secret in -D%s, but jvmOptions is not encrypted; remove the option, restart the server and retry", s.Java, key)
		case isProperty && passable(word) && !isSecurityProperty(name):
			systemProperties = append(systemProperties, word)
		case isProperty:
			j.add(s.Machine, "%s was started with -D%s, which weir cannot preserve; remove the option, restart the server and retry", s.Java, key)
		case properties.ContainsSecret(word):
			j.differs("%s: the option %s=[secret] is omitted", what, key)
		case removedOption.MatchString(word):
			j.differs("%s: the option %s is omitted, because newer Java versions reject it", what, word)
		case strings.HasPrefix(word, "-XX:") && passable(word):
			keep = append(keep, word)
		default:
			j.differs("%s: the option %s is omitted", what, word)
		}
	}
	// JVM options are version-specific, and a different JVM might reject them.
	if m := j.machines[s.Machine]; m.Java != s.Program {
		j.differs("%s on %s runs with %s, but the new service will use %s; JVM options are omitted", what, s.Machine, s.Program, cmp.Or(m.Java, "the system's default Java"))
		return systemProperties
	}
	return append(keep, systemProperties...)
}

// readProperties are the prefixes of the system properties that Java, Kafka, ZooKeeper and their
// libraries read. An adopted server runs no other code. Omitting all other properties also keeps
// secrets out of jvmOptions whose names do not reveal them.
var readProperties = []string{
	"java.", "javax.", "jdk.", "sun.", "com.sun.", "user.", "file.", "native.", "stdout.", "stderr.", "line.separator", "os.", "policy.", "keystore.", "jsse.", "ocsp.",
	"http.", "https.", "ftp.", "socks", "networkaddress.",
	"kafka.", "kafka_", "org.apache.", "scala.", "zookeeper.", "jute.", "znode.", "readonlymode.", "fsync.", "snapDir",
	"io.netty.", "org.eclipse.jetty.", "org.jose4j.", "org.slf4j.", "slf4j.", "org.xerial.", "org.lz4.", "net.jpountz.", "Zstd",
}

func hasReader(property string) bool {
	return slices.ContainsFunc(readProperties, func(prefix string) bool { return strings.HasPrefix(property, prefix) })
}

// isSecurityProperty reports whether a system property configures keystores or credentials, whose files weir
// does not manage.
func isSecurityProperty(name string) bool {
	return slices.ContainsFunc([]string{"java.security.", "javax.net.ssl.", "zookeeper.ssl.", "zookeeper.sasl."}, func(p string) bool { return strings.HasPrefix(name, p) })
}

// removedOption matches Java 8 options that later versions reject (JEP 158, JEP 363). Kafka's start scripts
// used the GC logging options on Java 8.
var removedOption = regexp.MustCompile(`^-XX:[+-]?(Print(GC|Heap|Tenuring|Adaptive|Promotion|Reference)\w*|UseGCLogFileRotation|NumberOfGCLogFiles|GCLogFileSize|UseConcMarkSweepGC|UseParNewGC|CMS\w+|UseCMS\w+|(Max)?PermSize)\b`)

func passable(word string) bool {
	var p problem.List
	systemd.CheckJVMOptions("", word, &p)
	return len(p) == 0
}

var heapOption = regexp.MustCompile(`^-Xmx([1-9][0-9]{0,17})([kKmMgG]?)$`)

// maxHeap returns the last -Xmx value in whole megabytes or gigabytes, as a stack file expects, or "" if it is
// not set.
func maxHeap(options []string) string {
	heap := ""
	for _, word := range options {
		m := heapOption.FindStringSubmatch(word)
		if m == nil {
			continue
		}
		if heap = strings.ToLower(m[1] + m[2]); !strings.ContainsAny(heap, "mg") {
			bytes, _ := phrase.ParseSize(heap, phrase.Byte)
			heap = fmt.Sprintf("%dm", max(1, bytes>>20))
		}
	}
	return heap
}

// heap returns the smallest of the heap sizes, because it is known to be enough for one server and fits on
// every machine.
func (j *evaluator) heap(what string, byMachine map[string]string) string {
	var sizes []string
	for _, size := range byMachine {
		sizes = append(sizes, size)
	}
	slices.SortFunc(sizes, func(a, b string) int {
		return cmp.Or(cmp.Compare(systemd.HeapBytes(a), systemd.HeapBytes(b)), cmp.Compare(a, b))
	})
	if first, last := sizes[0], sizes[len(sizes)-1]; first != last {
		j.differs("%s: the heap size will be %s on every machine (currently up to %s)", what, cmp.Or(first, "derived from the available memory"), last)
	}
	return sizes[0]
}
