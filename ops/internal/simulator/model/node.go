package model

import (
	"cmp"
	"fmt"
	"net"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/configdef"
	"weir/provision/machine/properties"
)

// nodeUnits lists the units that can run Kafka.
var nodeUnits = []string{kafka.Unit, kafka.ControllerUnit, manualUnit}

// node is a running Kafka process.
type node struct {
	*config
	machine     *machine
	unit        string
	incarnation int
	version     string
	// stores are the key and trust stores of the listeners and of the broker's clients. raftStores are those that the
	// process started with, because the Raft client never reloads them (KAFKA-20025).
	stores, raftStores *stores

	// ready is true once the JVM has started. serving is true once the broker has been unfenced for the first time.
	started        time.Time
	ready, serving bool
	// following is the quorum epoch whose leader the node fetches from, or 0.
	following int32
	// stranded is true if the node has followed a quorum that no longer exists.
	stranded bool
	// stale is the world whose metadata the broker serves while it is cut off, or nil. It is immutable.
	stale *World
	// reloads and crashes are the times at which a change of a dynamic setting takes effect.
	reloads, crashes time.Time
}

// config is a parsed properties file. It is immutable.
type config struct {
	settings             map[string]string
	id                   int32
	isBroker, controller bool
	listeners            []listener
	protocols            map[string]string
	interBroker          string
	// controllerNames lists the controller listeners. The node's own connections use the first.
	controllerNames []string
	bootstrap       []string
	dir             string
	// zooKeeper is zookeeper.connect, and migrates is zookeeper.metadata.migration.enable.
	zooKeeper []string
	migrates  bool
}

// listener is an endpoint of a node.
type listener struct {
	name, host string
	port       int
}

func (l listener) address() string { return net.JoinHostPort(l.host, strconv.Itoa(l.port)) }

func named(listeners []listener, name string) (listener, bool) {
	i := slices.IndexFunc(listeners, func(l listener) bool { return l.name == name })
	if i < 0 {
		return listener{}, false
	}
	return listeners[i], true
}

// configs caches parsed properties files by content.
var configs = newCache[string, *config]()

func parseConfig(text string) *config {
	return configs.get(text, func() *config { return newConfig(text) })
}

func newConfig(text string) *config {
	settings, _ := properties.Parse(text) // a node with invalid settings exits when it boots
	list := func(key string) []string {
		return strings.FieldsFunc(settings[key], func(r rune) bool { return r == ',' })
	}
	id, _ := strconv.Atoi(cmp.Or(settings["node.id"], settings["broker.id"]))
	c := &config{
		settings: settings, id: int32(id), protocols: map[string]string{}, interBroker: settings["inter.broker.listener.name"],
		isBroker: slices.Contains(list("process.roles"), "broker"), controller: slices.Contains(list("process.roles"), "controller"),
		controllerNames: list("controller.listener.names"), bootstrap: list(kafka.BootstrapControllersKey), dir: settings["log.dirs"],
	}
	c.zooKeeper, c.migrates = list("zookeeper.connect"), settings["zookeeper.metadata.migration.enable"] == "true"
	c.isBroker = c.isBroker || c.inZooKeeperMode()
	for _, entry := range list("listener.security.protocol.map") {
		name, protocol, _ := strings.Cut(entry, ":")
		c.protocols[name] = protocol
	}
	for _, entry := range list(kafka.VotersKey) {
		_, address, _ := strings.Cut(entry, "@")
		c.bootstrap = append(c.bootstrap, address)
	}
	for _, entry := range list("listeners") {
		name, address, _ := strings.Cut(entry, "://")
		c.listeners = append(c.listeners, listenerAt(name, address))
	}
	return c
}

func listenerAt(name, address string) listener {
	host, text, _ := net.SplitHostPort(address)
	port, _ := strconv.Atoi(text)
	return listener{name, host, port}
}

func (c *config) forControllers(l listener) bool { return slices.Contains(c.controllerNames, l.name) }

// endpoints returns the listeners of the controller, or the broker's listeners.
func (c *config) endpoints(controller bool) []listener {
	return slices.DeleteFunc(slices.Clone(c.listeners), func(l listener) bool { return c.forControllers(l) != controller })
}

func (c *config) usesTLS(listener string) bool {
	return strings.HasSuffix(c.protocols[listener], "SSL")
}

// listenerSetting returns a setting that a listener can override.
func (c *config) listenerSetting(listener, key string) string {
	return cmp.Or(c.settings["listener.name."+strings.ToLower(listener)+"."+key], c.settings[key])
}

const anonymous = "User:ANONYMOUS"

// isSuperUser reports whether a principal may perform cluster operations on the node.
func (c *config) isSuperUser(principal string) bool {
	return !c.authorizes() || slices.Contains(strings.Split(c.settings["super.users"], ";"), principal)
}

func (c *config) authorizes() bool { return c.settings["authorizer.class.name"] != "" }

func newNode(m *machine, unit string, incarnation int, release, properties string, now time.Time) *node {
	n := &node{config: parseConfig(properties), machine: m, unit: unit, incarnation: incarnation, version: versionOf(release), started: now}
	n.stores = n.loadStores()
	n.raftStores = n.stores
	if m.defect == ChangedTrust {
		m.defect = ""
	}
	return n
}

// versionOf returns the Kafka version in the name of a release's directory.
func versionOf(release string) string {
	_, rest, _ := strings.Cut(path.Base(release), "-")
	version, _, _ := strings.Cut(rest, "-")
	return version
}

// features caches the result of supportedLevels.
var features = newCache[string, map[string]adminapi.Levels]()

// supportedLevels returns the feature levels that a Kafka version supports.
func supportedLevels(version string) map[string]adminapi.Levels {
	return features.get(version, func() map[string]adminapi.Levels {
		v, _ := kafka.LookUp(version)
		return v.Levels
	})
}

// defaultLevels returns the feature levels of a new cluster with a dynamic quorum.
func defaultLevels(version string) map[string]int16 {
	levels := map[string]int16{}
	for name, l := range configdef.Of(version).Features() {
		levels[name] = l.Default
	}
	levels[kafka.KRaftVersion] = 1
	return levels
}

func (n *node) String() string { return fmt.Sprintf("node %d on %s", n.id, n.machine.name) }

func (n *node) disk() *logDir { return n.machine.dirs[n.dir] }

func (n *node) key() replicaKey { return replicaKey{n.id, n.disk().directory} }

// nodes returns the nodes whose JVM has started and is not frozen, in the order of their machines.
func (s *state) nodes() (all []*node) {
	for _, m := range s.machines {
		for _, name := range nodeUnits {
			if u := m.units[name]; u != nil && u.node != nil && u.node.ready && !u.frozen {
				all = append(all, u.node)
			}
		}
	}
	return all
}

// boot completes a node's startup, or makes it exit as Kafka would.
func (s *state) boot(n *node) {
	if why := s.startupError(n); why != "" {
		s.exit(n, why)
		return
	}
	n.ready, s.changed = true, s.now
	n.machine.units[n.unit].check, n.disk().committed, n.disk().unused = startCheck{}, nil, false
	s.formStaticQuorum(n)
	if d := n.disk(); len(s.cluster.voters) == 0 && len(d.initialVoters) > 0 {
		s.cluster.bootstrap(d, n.config)
	}
}

func (s *state) startupError(n *node) string {
	d := n.disk()
	switch {
	case n.version == "" || len(n.listeners) == 0:
		return "the release or the properties file is missing"
	case n.machine.defect == CrashLoop:
		return "java.lang.NoClassDefFoundError"
	case n.machine.full(n.dir):
		return "No space left on device"
	case n.inZooKeeperMode():
		return s.joinEnsemble(n)
	case d == nil:
		return "No readable meta.properties files found"
	case d.node != n.id || s.cluster.id != "" && d.cluster != s.cluster.id:
		return "Invalid cluster.id or node.id in meta.properties"
	case !d.fromZooKeeper && !supportedLevels(n.version)[kafka.MetadataVersion].Has(d.levels[kafka.MetadataVersion]):
		return "the bootstrap metadata has an unknown metadata.version"
	case s.cluster.isStatic() && n.settings[kafka.VotersKey] == "":
		return "the node finds no voters, because the quorum is static"
	case d.ownVote && s.cluster.voter(n.key()) == nil:
		return "a node that is not a voter cannot become a candidate"
	case n.stores == nil && (n.usesTLS(n.controllerNames[0]) || slices.ContainsFunc(n.listeners, func(l listener) bool { return n.usesTLS(l.name) })):
		return "Failed to load PEM SSL keystore"
	}
	for _, l := range n.listeners {
		if other, _ := s.listening(l.address()); other != nil {
			return fmt.Sprintf("Socket server failed to bind to %s: Address already in use", l.address())
		}
	}
	return s.joinEnsemble(n)
}

// listening returns the node that accepts connections at an address, and its listener. A broker opens its listeners
// once it is unfenced.
func (s *state) listening(address string) (*node, listener) {
	at := listenerAt("", address)
	m := s.machineAt(at.host)
	if m == nil {
		return nil, listener{}
	}
	for _, name := range nodeUnits {
		u := m.units[name]
		if u == nil || u.node == nil || !u.node.ready {
			continue
		}
		for _, l := range u.node.listeners {
			if l.port == at.port && (u.node.serving || u.node.forControllers(l)) {
				return u.node, l
			}
		}
	}
	return nil, listener{}
}

// connect returns the node at an address if it serves cluster operations to a client of another node. The client has
// the given stores, and speaks the protocol of the named listener.
func (s *state) connect(from *node, client *stores, listener, address string) *node {
	to, l := s.listening(address)
	if to == nil || to.frozen() || !from.machine.routes(to.machine) || from.protocols[listener] != to.protocols[l.name] {
		return nil
	}
	principal := anonymous
	if to.usesTLS(l.name) {
		if !client.trusts(to.stores, l.host) {
			return nil
		}
		if auth := to.listenerSetting(l.name, "ssl.client.auth"); to.stores.trusts(client, "") && (auth == "required" || auth == "requested") {
			principal = client.principal
		} else if auth == "required" {
			return nil
		}
	}
	if !to.isSuperUser(principal) {
		return nil
	}
	return to
}

// shutDown stops a node gracefully. A controlled shutdown needs the active controller; without one, systemd kills the
// broker after a timeout.
func (s *state) shutDown(n *node) {
	if !n.ready {
		return
	}
	if r := s.cluster.brokers[n.id]; r != nil && r.incarnation == n.incarnation && s.reachesController(n) {
		s.fence(n.id, "shut down")
		n.disk().cleanShutdown = n.incarnation
	}
	if s.hasSession(n) && s.serving() != nil && !s.cutOff(n) {
		s.closeSession(n.id)
	}
	if fetched, known := s.cluster.fetched[n.key()]; known { // a real shutdown takes time
		s.cluster.fetched[n.key()] = fetched.Add(-tick)
	}
}
