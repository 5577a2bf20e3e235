package kafka

import (
	"cmp"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"

	"weir/provision/address"
	"weir/provision/configdef"
	"weir/provision/layout"
	"weir/provision/problem"
	"weir/provision/systemd"
)

var (
	listenerPattern = regexp.MustCompile(`^[A-Z][A-Z0-9_]*$`)
	chrootPattern   = regexp.MustCompile(`^(/[A-Za-z0-9._:,-]+)+$`) // allows commas, because ZooKeeper treats per-host paths as a single path
)

// Validate returns all problems with the spec, in field order.
func Validate(s Spec) problem.List {
	s = s.WithDefaults()
	var p problem.List
	if s.Cluster == "" {
		p.Add("cluster", "is empty; write the cluster's name")
	}
	if _, ok := LookUp(s.Version); !ok {
		p.Add("version", "%q is not supported; write one of %s", s.Version, strings.Join(Supported(), ", "))
	}
	validateMode(s, &p)
	validateBrokers(s.Brokers, &p)
	validateControllers(s, &p)
	validateControllerService(s, &p)
	validateStaticQuorum(s, &p)
	validateRacks(s, &p)
	if s.Mode == ZooKeeper || s.Phase() == Migrated {
		validateZooKeeper(s, &p)
	}
	validateListeners(s, &p)
	validateTLS(s, &p)
	validateSecurity(s, &p)
	validateCustomListeners(s, &p)
	validateOAuth(s, &p)
	s.Service.Validate(managedKeyHint, &p)
	validateHeap(s, &p)
	configdef.Of(s.Version).Validate(configdef.Broker, "config", s.Config, &p)
	return p
}

// MaxControllers is the maximum number of controllers, and of brokers in combined mode. Every additional voter
// slows down metadata changes, and the Kafka documentation recommends three or five.
const MaxControllers = 5

func validateMode(s Spec, p *problem.List) {
	if _, known := modes[s.Mode]; !known {
		p.Add("mode", "%q is not one; write %s or %s", s.Mode, ZooKeeper, KRaft)
		return
	}
	if v, ok := LookUp(s.Version); ok && !v.Runs(s.Mode) {
		other := map[Mode]Mode{ZooKeeper: KRaft, KRaft: ZooKeeper}[s.Mode]
		p.Add("mode", "is %s, which Kafka %s does not know; write %s", s.Mode, s.Version, other)
	}
	if s.Mode != KRaft {
		return
	}
	if s.Phase() == Migrated {
		validateMigration(s, p)
	} else if s.Chroot != "" {
		p.Add("chroot", "is a path in ZooKeeper, and the cluster's mode is %s; leave it out", KRaft)
	}
	if _, set := s.Config["metadata.log.dir"]; set {
		p.Add("config", "metadata.log.dir is the first directory of data; leave it out")
	}
	switch {
	case len(s.Brokers) <= MaxControllers || s.HasDedicated():
	case s.Phase() == Migrated:
		p.Add("brokers", "are %d, and each would be a controller too; a cluster with more than %d brokers cannot be migrated", len(s.Brokers), MaxControllers)
	default:
		p.Add("brokers", "are %d, and each is a controller too; name up to %d machines under controllers, which are the controllers then, or write %d brokers at most",
			len(s.Brokers), MaxControllers, MaxControllers)
	}
}

// validateControllerService checks the data directory and heap size of dedicated controllers.
func validateControllerService(s Spec, p *problem.List) {
	for _, f := range []struct{ key, value string }{{"controllerDataDir", s.ControllerDataDir}, {"controllerHeap", s.ControllerHeap}} {
		if f.value != "" && !s.HasDedicated() {
			p.Add(f.key, "is for dedicated controllers, and there are none; leave it out, or name their machines under controllers")
		}
	}
	systemd.CheckHeap("controllerHeap", s.ControllerHeap, p)
	if s.ControllerDataDir == "" {
		return
	}
	layout.CheckPath("controllerDataDir", s.ControllerDataDir, p)
	l := s.ControllerLayout()
	for _, dir := range append(s.Layout.DataDirs(), l.ConfigDir, l.LogDir, l.TempDir) {
		if layout.Overlap(dir, s.ControllerDataDir) {
			p.Add("controllerDataDir", "%s and %s are in each other; give controllers a directory of their own", s.ControllerDataDir, dir)
		}
	}
}

// validateControllers checks the dedicated controllers, including that node IDs are unique across the cluster.
func validateControllers(s Spec, p *problem.List) {
	switch {
	case !s.HasDedicated():
		return
	case s.Mode != KRaft:
		p.Add("controllers", "keep the metadata in place of ZooKeeper, and the cluster's mode is %s; leave them out", s.Mode)
	case len(s.ZooKeeper) > 0:
		p.Add("controllers", "are those beside the brokers while the cluster is led from ZooKeeper to KRaft; leave them out")
	case len(s.Controllers) > MaxControllers:
		p.Add("controllers", "are %d; write three or five, as each more makes every change of the metadata slower", len(s.Controllers))
	}
	machines, ids := map[string]bool{}, map[int32]string{}
	for _, b := range s.Brokers {
		ids[b.ID] = "broker on " + b.Machine
	}
	for i, c := range s.Controllers {
		at := fmt.Sprintf("controllers[%d]", i)
		if c.Machine == "" || machines[c.Machine] {
			p.Add(at+".machine", "%q; write the name of a machine, each once", c.Machine)
		}
		if other, taken := ids[c.ID]; taken || c.ID < 0 {
			p.Add(at+".id", "%d is not free (%s); give each node an id of its own, such as %d", c.ID, cmp.Or(other, "ids begin with 0"), ControllerID(int32(i)))
		}
		if !address.Valid(c.Address) || unspecified(c.Address) {
			p.Add(at+".address", "%q is not an address; write a DNS name or an IP address without a port", c.Address)
		}
		machines[c.Machine], ids[c.ID] = true, "controller on "+c.Machine
	}
}

// validateMigration checks the prerequisites for migrating from ZooKeeper.
func validateMigration(s Spec, p *problem.List) {
	if v, ok := LookUp(s.Version); ok && !v.Runs(ZooKeeper) {
		p.Add("zooKeeper", "is not known to Kafka %s; leave it out", s.Version)
	}
	if is := s.Config[protocolVersionKey]; is != "" && !strings.HasPrefix(is, migrationProtocolVersion) {
		p.Add("config", "%s is %s, and brokers migrate with %s; leave it out, and run ops up with mode %s first", protocolVersionKey, is, migrationProtocolVersion, ZooKeeper)
	}
	ids := map[int32]bool{}
	for _, b := range s.Brokers {
		ids[b.ID] = true
	}
	for i, b := range s.Brokers {
		if ids[ControllerID(b.ID)] {
			p.Add(fmt.Sprintf("brokers[%d].id", i), "%d leaves no id for its controller, as %d is a broker's, too; clusters with such ids cannot be migrated", b.ID, ControllerID(b.ID))
		}
	}
	for i, l := range s.Listeners {
		if l.Port == MigrationPort {
			p.Add(fmt.Sprintf("listeners[%d].port", i), "%d is the port of the controllers while a cluster is migrated; write another", l.Port)
		}
	}
}

func validateBrokers(brokers []Broker, p *problem.List) {
	if len(brokers) == 0 {
		p.Add("brokers", "is empty; write at least one machine, and three to survive the loss of one")
	}
	machines, ids, addresses := map[string]int{}, map[int32]int{}, map[string]int{}
	for i, b := range brokers {
		at := fmt.Sprintf("brokers[%d]", i)
		if b.Machine == "" {
			p.Add(at+".machine", "is empty; write the name of a machine")
		} else if first, taken := machines[b.Machine]; taken {
			p.Add(at+".machine", "%s is brokers[%d] already; a machine holds one broker", b.Machine, first)
		} else {
			machines[b.Machine] = i
		}
		if b.ID < 0 {
			p.Add(at+".id", "%d is not a broker id; write 0 or more", b.ID)
		} else if first, taken := ids[b.ID]; taken {
			p.Add(at+".id", "%d is the id of brokers[%d] already; give each broker its own", b.ID, first)
		} else {
			ids[b.ID] = i
		}
		switch first, taken := addresses[b.Address]; {
		case !address.Valid(b.Address):
			p.Add(at+".address", "%q is not an address; write a DNS name or an IP address without a port", b.Address)
		case unspecified(b.Address):
			p.Add(at+".address", "%s cannot be advertised to clients; write the address at which they reach the machine, and %s as bind", b.Address, b.Address)
		case taken:
			p.Add(at+".address", "%s is the address of brokers[%d] already; give each machine its own", b.Address, first)
		default:
			addresses[b.Address] = i
		}
		if b.Bind != "" && !unspecified(b.Bind) && !address.Valid(b.Bind) {
			p.Add(at+".bind", "%q is not an address; write an address of the machine, or 0.0.0.0", b.Bind)
		}
	}
}

// rackPattern excludes characters that are special in a properties file.
var rackPattern = regexp.MustCompile(`^[A-Za-z0-9._:/-]{1,100}$`)

// validateRacks requires a rack on all brokers or on none, because Kafka cannot create topics otherwise
// (AdminUtils.assignReplicasToBrokers).
func validateRacks(s Spec, p *problem.List) {
	if !slices.ContainsFunc(s.Brokers, func(b Broker) bool { return b.Rack != "" }) {
		return
	}
	if v, ok := LookUp(s.Version); ok && !v.Features.Has(Racks) {
		p.Add("brokers", "have racks, which Kafka %s does not know; leave them out", s.Version)
	}
	if _, twice := s.Config["broker.rack"]; twice {
		p.Add("config", "broker.rack is set for each broker; leave it out here")
	}
	for i, b := range s.Brokers {
		switch at := fmt.Sprintf("brokers[%d].rack", i); {
		case b.Rack == "":
			p.Add(at, "is missing, and other brokers have one; write it for each broker or for none")
		case !rackPattern.MatchString(b.Rack):
			p.Add(at, "is %q; write up to 100 letters, digits and . _ : / -", b.Rack)
		}
	}
}

func unspecified(address string) bool {
	ip := net.ParseIP(address)
	return ip != nil && ip.IsUnspecified()
}

func validateZooKeeper(s Spec, p *problem.List) {
	if len(s.ZooKeeper) == 0 {
		p.Add("zooKeeper", "is empty; write the ensemble's client addresses, host:port")
	}
	for i, addr := range s.ZooKeeper {
		if !address.ValidWithPort(addr) {
			p.Add(fmt.Sprintf("zooKeeper[%d]", i), "%q is not host:port; write an address such as 192.168.1.1:2181", addr)
		}
	}
	if s.Chroot != "" && !chrootPattern.MatchString(s.Chroot) {
		p.Add("chroot", "%q is not a path in ZooKeeper; write one such as /kafka, or nothing", s.Chroot)
	}
}

func validateListeners(s Spec, p *problem.List) {
	names, ports := map[string]int{}, map[int]int{}
	if s.Mode == KRaft && (s.ControllerPort < 1 || s.ControllerPort > 65535) {
		p.Add("controllerPort", "%d is not a port; write a number from 1 to 65535", s.ControllerPort)
	}
	for i, l := range s.Listeners {
		at := fmt.Sprintf("listeners[%d]", i)
		if first, taken := names[l.Name]; taken {
			p.Add(at+".name", "%s is listeners[%d] already; give each its own", l.Name, first)
		} else if !listenerPattern.MatchString(l.Name) {
			p.Add(at+".name", "%q is not a listener's name; write capital letters, digits and _", l.Name)
		}
		names[l.Name] = i
		if !slices.Contains(protocols, l.Protocol) {
			p.Add(at+".protocol", "%q is not one; write one of %s", l.Protocol, strings.Join(protocols, ", "))
		}
		if first, taken := ports[l.Port]; taken {
			p.Add(at+".port", "%d is the port of listeners[%d] already; give each its own", l.Port, first)
		} else if l.Port < 1 || l.Port > 65535 {
			p.Add(at+".port", "%d is not a port; write a number from 1 to 65535", l.Port)
		} else if l.Port == s.ControllerPort {
			p.Add(at+".port", "%d is the port of the controllers; write another", l.Port)
		}
		ports[l.Port] = i
	}
	if v, ok := LookUp(s.Version); ok && !v.Features.Has(Listeners) && len(s.Listeners) > 1 {
		p.Add("listeners", "Kafka %s has one listener; write one", s.Version)
	}
}

// managed maps each key that weir sets to a hint about what to use instead.
var managed = map[string]string{
	"broker.id":                      "use brokers[].id",
	"broker.id.generation.enable":    "use brokers[].id",
	"host.name":                      "use brokers[].bind",
	"port":                           "use listeners[].port",
	"listeners":                      "use listeners and brokers[].bind",
	"advertised.host.name":           "use brokers[].address",
	"advertised.port":                "use listeners[].port",
	"advertised.listeners":           "use listeners and brokers[].address",
	"listener.security.protocol.map": "use listeners[].protocol",
	"inter.broker.listener.name":     "put that listener first in listeners",
	"security.inter.broker.protocol": "put that listener first in listeners",
	"zookeeper.connect":              "use zooKeeper and chroot",
	"zookeeper.contact":              "use zooKeeper: Kafka's key is zookeeper.connect, the article's is a slip of the pen",
	"log.dir":                        "use layout.dataDir",
	"log.dirs":                       "use layout.dataDir",
	"process.roles":                  "use mode",
	"node.id":                        "use brokers[].id",
}

// managedKeyHint returns what to use instead of a managed key, or "" if the key is allowed.
func managedKeyHint(key string) string {
	if key == VotersKey {
		return ""
	}
	if strings.HasPrefix(key, "controller.quorum.") || strings.HasPrefix(key, "controller.listener.") {
		return managed["process.roles"]
	}
	return managed[key]
}
