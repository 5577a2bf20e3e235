package adopt

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka"
	"weir/provision/kafka/configdef"
	"weir/provision/machine/jvm"
	"weir/provision/machine/layout"
	"weir/provision/zookeeper"
)

// kafkaDefaults holds Kafka's default values for the settings that weir writes (see "Broker Configs" in the
// Kafka documentation).
var kafkaDefaults = map[string]string{
	"num.partitions": "1", "default.replication.factor": "1", "min.insync.replicas": "1",
	"unclean.leader.election.enable": "false", "auto.create.topics.enable": "true", "delete.topic.enable": "true",
	"offsets.topic.replication.factor": "3", "transaction.state.log.replication.factor": "3", "transaction.state.log.min.isr": "2",
	"log.retention.hours": "168", "log.retention.bytes": "-1", "log.retention.check.interval.ms": "300000", "log.segment.bytes": "1073741824",
	"offsets.retention.minutes": "10080", "controlled.shutdown.enable": "true", "controlled.shutdown.max.retries": "3",
	"controlled.shutdown.retry.backoff.ms": "5000", "zookeeper.connection.timeout.ms": "18000", "zookeeper.session.timeout.ms": "18000",
	"replica.lag.time.max.ms": "30000", "auto.leader.rebalance.enable": "true", "num.recovery.threads.per.data.dir": "1",
}

// defaultsOf returns the default broker settings of a Kafka version.
func defaultsOf(version string) map[string]string {
	near := version
	if _, known := kafka.LookUp(version); !known {
		near = kafka.DefaultVersion
	}
	all := configdef.Of(near).Defaults(configdef.Broker)
	maps.Copy(all, kafkaDefaults)
	if !older(version, "4.0") {
		all["num.recovery.threads.per.data.dir"] = "2" // KIP-1030
	}
	return all
}

// obsoleteKeys lists settings that are ignored by every version with the admin protocol but still appear in
// files, including the article's typo zookeeper.contact.
var obsoleteKeys = []string{"port", "host.name", "advertised.host.name", "advertised.port", "zookeeper.contact"}

// reporters lists the settings that name metrics reporter classes. Kafka's built-in reporter exposes JMX.
var reporters = []string{"metric.reporters", "kafka.metrics.reporters"}

func kafkaManaged(key string) bool {
	return slices.Contains(obsoleteKeys, key) || slices.Contains(reporters, key) || strings.HasPrefix(key, "confluent.") || slices.Contains([]string{
		"broker.id", "broker.rack", "broker.id.generation.enable", "listeners", "advertised.listeners", "listener.security.protocol.map",
		"inter.broker.listener.name", "security.inter.broker.protocol", "zookeeper.connect", "log.dir", "log.dirs",
	}, key)
}

// kafkaUnsupported reports whether a setting prevents adoption because it configures secured listeners, a
// different deployment mode, or classes that are not in the release.
func kafkaUnsupported(key string) bool {
	if slices.Contains([]string{"process.roles", "node.id", "super.users", "zookeeper.set.acl", "principal.builder.class", "config.providers"}, key) {
		return true
	}
	return slices.ContainsFunc([]string{"ssl.", "sasl.", "listener.name.", "authorizer.", "zookeeper.ssl.", "controller.quorum.", "controller.listener.", "delegation.token.", "zookeeper.metadata.migration."},
		func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}

// unusedInPlaintext reports whether a setting has no effect because the broker uses neither TLS, SASL nor an
// authorizer.
func unusedInPlaintext(s Server, key string) bool {
	switch {
	case key == "super.users":
		return s.settings["authorizer.class.name"] == ""
	case strings.HasPrefix(key, "zookeeper.ssl."):
		return !strings.EqualFold(s.settings["zookeeper.ssl.client.enable"], "true")
	}
	return slices.ContainsFunc([]string{"ssl.", "sasl.", "listener.name.", "delegation.token."}, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}

// listenerEntry is a parsed NAME://HOST:PORT entry.
type listenerEntry struct {
	name, host string
	port       int
}

func parseListener(text string) (listenerEntry, bool) {
	name, rest, ok := strings.Cut(text, "://")
	host, port, err := net.SplitHostPort(rest)
	n, err2 := strconv.Atoi(port)
	return listenerEntry{name: strings.ToUpper(name), host: strings.ToLower(host), port: n}, ok && err == nil && err2 == nil
}

// brokers determines the brokers' IDs and listeners, and the ensemble that they use.
func (j *evaluator) brokers(brokers, members []Server) {
	k := &j.found.Kafka
	*k = kafka.Spec{Cluster: "adopted", Version: k.Version, Mode: k.Mode}
	k.Adopt, k.Release.Root = true, "/opt/weir/kafka"
	listeners, clusters, chroots := map[string]string{}, map[string]string{}, map[string]string{}
	byID := map[int32]string{}
	for i := range brokers {
		b := &brokers[i]
		j.data(b, "log.dirs", cmp.Or(b.settings["log.dirs"], b.settings["log.dir"]))
		id, cluster := j.identity(*b)
		if other := byID[id]; other != "" {
			j.add(b.Machine, "broker.id %d is also used on %s; the machines belong to different clusters", id, other)
		}
		byID[id], clusters[b.Machine] = b.Machine, cluster
		all, address, bind := j.listeners(*b)
		listeners[b.Machine] = formatListeners(all)
		if i == 0 {
			k.Listeners = all
		}
		if len(members) > 0 {
			chroots[b.Machine] = j.connect(*b, members)
		}
		k.Brokers = append(k.Brokers, kafka.Broker{Machine: b.Machine, ID: id, Address: address, Bind: bind, Rack: b.settings["broker.rack"]})
		j.notePlugins(*b)
		for _, key := range reporters {
			if classes := b.settings[key]; classes != "" && !strings.HasSuffix(classes, "JmxReporter") {
				j.differs("server.properties: %s (%s) is omitted, because its classes are not part of Apache Kafka", key, classes)
			}
		}
		for _, key := range obsoleteKeys {
			if b.settings[key] != "" {
				j.differs("server.properties: %s is omitted, because this Kafka version ignores it", key)
			}
		}
	}
	j.found.ClusterID = j.same("kafka cluster.id", clusters)
	k.Layout = layout.Layout{}.On(brokers[0].DataDirs()...) // brokerSettings declares the directories of the others
	j.same("kafka listeners", listeners)
	k.Chroot = j.same("kafka ZooKeeper chroot", chroots)
	j.sameBind(brokers)
	j.externalListeners()
}

// formatListeners formats listeners in Kafka's notation.
func formatListeners(all []kafka.Listener) string {
	var texts []string
	for _, l := range all {
		texts = append(texts, fmt.Sprintf("%s://:%d (%s)", l.Name, l.Port, l.Protocol))
	}
	return strings.Join(texts, ", ")
}

// sameBind checks that either all brokers bind to the wildcard address or each binds to its own address.
func (j *evaluator) sameBind(brokers []Server) {
	all := j.found.Kafka.Brokers
	if !slices.ContainsFunc(all, func(b kafka.Broker) bool { return b.Bind != all[0].Bind }) {
		return
	}
	var shown []string
	for _, b := range brokers {
		shown = append(shown, fmt.Sprintf("%q on %s", b.settings["listeners"], b.Machine))
	}
	j.add("kafka listeners", "some brokers bind to all interfaces and others to a single address (%s); use the same "+
		"form on all brokers, such as listeners=PLAINTEXT://:%d, restart them and retry",
		strings.Join(shown, ", "), j.found.Kafka.BaseListener().Port)
}

// identity returns the broker's node ID and cluster ID from its meta.properties.
func (j *evaluator) identity(b Server) (id int32, cluster string) {
	meta, err := parseProperties(j.machines[b.Machine].Data[b.Data].Meta)
	key := "broker.id"
	if b.settings[rolesKey] != "" {
		key = "node.id"
	}
	stored := cmp.Or(meta[key], meta["broker.id"]) // a broker migrated from ZooKeeper keeps broker.id
	n, numErr := strconv.ParseInt(stored, 10, 32)
	if err != nil || numErr != nil || n < 0 {
		j.add(b.Machine, "cannot identify the broker that owns the data: %s/meta.properties has no valid %s", b.Data, key)
		return -1, ""
	}
	if configured := cmp.Or(b.settings[key], b.settings["broker.id"], "-1"); configured != "-1" && configured != stored {
		j.add(b.Machine, "%s is %s in %s but %d in %s/meta.properties; the configuration was modified after the broker started, so set it back to %[4]d",
			key, configured, b.ConfigFile(), n, b.Data)
	}
	return int32(n), meta["cluster.id"]
}

// migrateFirst is the hint for secured ZooKeeper clusters.
const migrateFirst = "migrate the cluster to KRaft first (see the Kafka documentation), so that adoption can preserve its listeners, TLS, SASL and ACLs"

// listener returns the broker's only listener. address is the advertised host, and bind is empty if the broker
// listens only on that address.
func (j *evaluator) listener(b Server) (address string, port int, bind string) {
	text := cmp.Or(b.settings["listeners"], "PLAINTEXT://:9092")
	l, ok := parseListener(text)
	advertised, advertisedOK := parseListener(cmp.Or(b.settings["advertised.listeners"], text))
	switch protocol := cmp.Or(b.settings["listener.security.protocol.map"], l.name+":"+l.name); {
	case strings.Contains(text, ","):
		j.add(b.Machine, "multiple listeners (%s) are not supported in ZooKeeper mode; %s", text, migrateFirst)
	case !ok || !advertisedOK:
		j.add(b.Machine, "invalid listeners %q or advertised.listeners %q: expected NAME://HOST:PORT", text, b.settings["advertised.listeners"])
	case l.name != kafka.Plaintext || !slices.Contains(strings.Split(strings.ReplaceAll(protocol, " ", ""), ","), kafka.Plaintext+":"+kafka.Plaintext):
		j.add(b.Machine, "listener %s (protocol %s) is not supported in ZooKeeper mode, which requires a single unencrypted listener named PLAINTEXT; %s", l.name, protocol, migrateFirst)
	case advertised.port != l.port:
		j.add(b.Machine, "the broker listens on port %d but advertises port %d; the two ports must be the same", l.port, advertised.port)
	case !b.Listens(l.port):
		j.add(b.Machine, "%s specifies port %d, but %s is not listening on it; correct the file, which was modified after the broker started", b.ConfigFile(), l.port, b.Java)
	}
	address = cmp.Or(advertised.host, l.host)
	if wildcard(address) {
		address = strings.ToLower(j.machines[b.Machine].Hostname)
	}
	switch {
	case wildcard(l.host):
		bind = "0.0.0.0"
	case !j.sameHost(b.Machine, l.host, address):
		j.add(b.Machine, "the broker listens on %s but advertises a different address, %s; it must listen on the advertised address or on all interfaces (listeners=PLAINTEXT://:%d)", l.host, address, l.port)
	}
	return address, l.port, bind
}

// connect checks that a broker uses the discovered ensemble, and returns its chroot.
func (j *evaluator) connect(b Server, members []Server) (chroot string) {
	text := b.settings["zookeeper.connect"]
	list, chroot := text, ""
	if i := strings.IndexByte(text, '/'); i >= 0 {
		list, chroot = text[:i], strings.TrimRight(text[i:], "/")
	}
	if list == "" {
		j.add(b.Machine, "%s does not set zookeeper.connect; a broker that does not use ZooKeeper cannot be adopted as part of a ZooKeeper-based cluster", b.ConfigFile())
	}
	for address := range strings.SplitSeq(list, ",") {
		host, port, err := net.SplitHostPort(strings.TrimSpace(address))
		if err != nil && address != "" { // Kafka defaults to port 2181
			host, port = strings.TrimSpace(address), "2181"
		}
		if address != "" && !j.memberAt(b.Machine, strings.ToLower(host), port, members) {
			j.add(b.Machine, "zookeeper.connect lists %s, which matches none of the discovered ZooKeeper members; include that machine or correct the setting", address)
		}
	}
	return chroot
}

func (j *evaluator) memberAt(machine, host, port string, members []Server) bool {
	if port != strconv.Itoa(j.found.ZooKeeper.ClientPort) {
		return false
	}
	if host == "localhost" || j.loopback(machine, host) {
		return slices.ContainsFunc(members, func(m Server) bool { return m.Machine == machine })
	}
	return slices.ContainsFunc(j.found.ZooKeeper.Members, func(z zookeeper.Member) bool {
		return z.Address == "" || wildcard(z.Address) || j.sameHost(machine, host, z.Address)
	})
}

// brokerSettings determines the remaining settings, and each broker's overrides. The addresses must already be
// known.
func (j *evaluator) brokerSettings(brokers []Server, managed, refused func(key string) bool) {
	k := &j.found.Kafka
	declared := *k
	declared.Config = maps.Clone(brokers[0].settings) // the spec is invalid without the listeners' security settings
	maps.DeleteFunc(declared.Config, func(key, _ string) bool { return !isAccessSetting(key) || managed(key) || refused(key) })
	states, err := kafka.States(declared)
	if err != nil {
		j.add("kafka", "%v", err)
	}
	written := contents(states, "server.properties")
	maps.DeleteFunc(written, func(key, _ string) bool { return isAccessSetting(key) })
	defaults := defaultsOf(j.found.Runs())
	varying := j.varyingSettings(brokers, defaults, func(key string) bool { return managed(key) || refused(key) })
	shared := j.extraSettings("kafka", brokers, written, defaults, func(key string) bool { return managed(key) || slices.Contains(varying, key) }, refused)
	var each []jvm.Service
	for _, b := range brokers {
		own := jvm.Service{Heap: maxHeap(b.Options), JVMOptions: strings.Join(j.options("kafka", b), " "), Layout: layout.Layout{}.On(b.DataDirs()...)}
		own.Config = j.ownSettings(b, varying, written, defaults)
		maps.Copy(own.Config, shared)
		each = append(each, own)
		k.KeepOpenFiles(b.OpenFiles)
	}
	declareBrokers(k, each)
}

// addresses picks the single address that weir uses for each machine: the broker's advertised address,
// otherwise the address in the ensemble's server list, otherwise the address used to connect. It updates the
// ensemble's members to match.
func (j *evaluator) addresses() {
	for _, b := range j.found.Kafka.Brokers {
		j.found.Addresses[b.Machine] = b.Address
	}
	for _, c := range j.found.Kafka.Controllers {
		j.found.Addresses[c.Machine] = c.Address
	}
	for i := range j.found.ZooKeeper.Members {
		z := &j.found.ZooKeeper.Members[i]
		if wildcard(z.Address) {
			z.Address = cmp.Or(j.found.Addresses[z.Machine], j.machines[z.Machine].Address)
		}
		switch address := j.found.Addresses[z.Machine]; {
		case address == "":
			j.found.Addresses[z.Machine] = z.Address
		case !j.sameMachine(z.Machine, z.Address, address):
			j.add(z.Machine, "ZooKeeper uses the address %s but the broker advertises %s; weir supports one address per machine, so use the same for both, restart the servers and retry", z.Address, address)
		default:
			z.Address = address
		}
	}
}
