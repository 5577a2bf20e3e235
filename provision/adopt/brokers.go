package adopt

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"weir/provision/configdef"
	"weir/provision/kafka"
	"weir/provision/layout"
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

// listener is a parsed NAME://HOST:PORT entry.
type listener struct {
	name, host string
	port       int
}

func parseListener(text string) (listener, bool) {
	name, rest, ok := strings.Cut(text, "://")
	host, port, err := net.SplitHostPort(rest)
	n, err2 := strconv.Atoi(port)
	return listener{name: strings.ToUpper(name), host: strings.ToLower(host), port: n}, ok && err == nil && err2 == nil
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
			j.add(b.Machine, "has broker.id %d, as has %s: these are two clusters", id, other)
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
		for _, key := range reporters {
			if classes := b.settings[key]; classes != "" && !strings.HasSuffix(classes, "JmxReporter") {
				j.differs("server.properties: %s (%s) is left out, as its classes are not in Kafka's release", key, classes)
			}
		}
		for _, key := range obsoleteKeys {
			if b.settings[key] != "" {
				j.differs("server.properties: %s, which this Kafka does not read, is left out", key)
			}
		}
	}
	j.found.ClusterID = j.same("kafka cluster.id", clusters)
	k.Layout = layout.Layout{}.On(strings.Split(j.dataDir("kafka log.dirs", brokers), ",")...)
	j.same("kafka listeners", listeners)
	k.Chroot = j.same("kafka path in ZooKeeper", chroots)
	j.sameBind(brokers)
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
	j.add("kafka listeners", "is %s: some brokers listen on all addresses, and others on one; make them alike, as with listeners=PLAINTEXT://:%d, restart those servers, and run again",
		strings.Join(shown, ", "), j.found.Kafka.Listeners[0].Port)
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
		j.add(b.Machine, "%s/meta.properties has no %s: weir cannot tell which broker's data that is", b.Data, key)
		return -1, ""
	}
	if configured := cmp.Or(b.settings[key], b.settings["broker.id"], "-1"); configured != "-1" && configured != stored {
		j.add(b.Machine, "%s is %s in %s and %d in %s/meta.properties: the file was changed since the broker started; the data is broker %[4]d's, so correct the file",
			key, configured, b.ConfigFile(), n, b.Data)
	}
	return int32(n), meta["cluster.id"]
}

// migrateFirst is the hint for secured ZooKeeper clusters.
const migrateFirst = "migrate the cluster to KRaft as Kafka's documentation describes, and run again: then listeners, TLS, SASL and ACLs are kept"

// listener returns the broker's only listener. address is the advertised host, and bind is empty if the broker
// listens only on that address.
func (j *evaluator) listener(b Server) (address string, port int, bind string) {
	text := cmp.Or(b.settings["listeners"], "PLAINTEXT://:9092")
	l, ok := parseListener(text)
	advertised, advertisedOK := parseListener(cmp.Or(b.settings["advertised.listeners"], text))
	switch protocol := cmp.Or(b.settings["listener.security.protocol.map"], l.name+":"+l.name); {
	case strings.Contains(text, ","):
		j.add(b.Machine, "listeners are %s: with ZooKeeper, weir runs brokers with one; %s", text, migrateFirst)
	case !ok || !advertisedOK:
		j.add(b.Machine, "listeners %q, advertised as %q, cannot be read as NAME://HOST:PORT", text, b.settings["advertised.listeners"])
	case l.name != kafka.Plaintext || !slices.Contains(strings.Split(strings.ReplaceAll(protocol, " ", ""), ","), kafka.Plaintext+":"+kafka.Plaintext):
		j.add(b.Machine, "its listener %s has the protocol %s: with ZooKeeper, weir runs brokers with one listener PLAINTEXT, of that protocol; %s", l.name, protocol, migrateFirst)
	case advertised.port != l.port:
		j.add(b.Machine, "listens on port %d and tells clients %d: weir has one port for both", l.port, advertised.port)
	case !b.Listens(l.port):
		j.add(b.Machine, "%s says port %d, and %s does not listen there: the file was changed since; correct it", b.ConfigFile(), l.port, b.Java)
	}
	address = cmp.Or(advertised.host, l.host)
	if wildcard(address) {
		address = strings.ToLower(j.machines[b.Machine].Hostname)
	}
	switch {
	case wildcard(l.host):
		bind = "0.0.0.0"
	case !j.sameHost(b.Machine, l.host, address):
		j.add(b.Machine, "listens on %s and tells clients %s, which is another address there: weir listens on the address that it tells, or on all (listeners=PLAINTEXT://:%d)", l.host, address, l.port)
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
		j.add(b.Machine, "%s has no zookeeper.connect: its cluster keeps no metadata in ZooKeeper (KRaft), and cannot be taken over", b.ConfigFile())
	}
	for address := range strings.SplitSeq(list, ",") {
		host, port, err := net.SplitHostPort(strings.TrimSpace(address))
		if err != nil && address != "" { // Kafka defaults to port 2181
			host, port = strings.TrimSpace(address), "2181"
		}
		if address != "" && !j.memberAt(b.Machine, strings.ToLower(host), port, members) {
			j.add(b.Machine, "zookeeper.connect names %s, where none of the members that were found serves: name that machine too, or correct it", address)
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

// brokerSettings determines the remaining settings. The addresses must already be known.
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
	k.Config = j.extraSettings("kafka", brokers, written, defaultsOf(j.found.Runs()), managed, refused)
	k.Heap, k.JVMOptions = j.jvm("kafka", brokers)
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
			j.add(z.Machine, "is %s to the ensemble and %s to the brokers' clients: weir has one address for a machine; use one in both, restart those servers, and run again", z.Address, address)
		default:
			z.Address = address
		}
	}
}
