package kafka

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"weir/provision/kafka/configdef"
	"weir/provision/machine/layout"
	"weir/provision/machine/systemd"
	"weir/provision/problem"
	"weir/provision/release/plugin"
	"weir/provision/remote/address"
)

var chrootPattern = regexp.MustCompile(`^(/[A-Za-z0-9._:,-]+)+$`) // allows commas, because ZooKeeper treats per-host paths as a single path

// Validate returns all problems with the spec, in field order.
func Validate(s Spec) problem.List {
	s = s.WithDefaults()
	var p problem.List
	if s.Cluster == "" {
		p.Add("cluster", "the cluster name is required")
	}
	if _, ok := LookUp(s.Version); !ok {
		p.Add("version", "%q is not supported; supported versions are %s", s.Version, SupportedText())
	}
	validateMode(s, &p)
	validateBrokers(s.Brokers, &p)
	validateControllers(s, &p)
	validateVoters(s, &p)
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
	validateSettings(s, &p)
	plugin.Validate("plugins", s.Plugins, &p)
	validatePluginClients(s, &p)
	validateLogLevels(s, &p)
	validateShutdownTimeout(s, &p)
	validateStartWait(s, &p)
	validateOpenFiles(s, &p)
	validateDiskReserve(s, &p)
	if s.MaxConcurrentRestarts < 0 {
		p.Add("maxConcurrentRestarts", "invalid value %d: must be at least 1", s.MaxConcurrentRestarts)
	}
	validateRebuildThrottle(s, &p)
	validatePacing(s, &p)
	validateOverrides(s, &p)
	return p
}

// validateSettings holds the rules for the values of broker settings, whether they are declared or dynamic.
func validateSettings(s Spec, p *problem.List) {
	validateHeap(s, p)
	configdef.Of(s.Version).Validate(configdef.Broker, "config", s.Config, p)
}

// ValidateDynamic returns the problems that [Validate] would find if a dynamic setting were in the stack file. s needs only the version,
// the mode, the controllers, the heap and the JVM options. The heap is empty if it is unknown. Keys that weir manages are allowed,
// because Kafka reloads a key store only when such a key is set.
func ValidateDynamic(s Spec, name, value string) (p problem.List) {
	s.Config = map[string]string{cleanerBufferKey: "1048576"} // the heap may rely on a buffer below the default
	s.Config[name] = value
	validateSettings(s, &p)
	return p
}

// maxPacingSeconds rejects a value in milliseconds. An interrupted rolling restart can be resumed only for a day.
const maxPacingSeconds = 24 * 60 * 60

func validatePacing(s Spec, p *problem.List) {
	seconds := func(key string, n int) {
		if n < 0 || n > maxPacingSeconds {
			p.Add(key, "invalid value %d: must be between 1 and %d", n, maxPacingSeconds)
		}
	}
	command := func(key, text string) {
		if text != "" && strings.TrimSpace(text) == "" || strings.ContainsRune(text, 0) {
			p.Add(key, "must be a shell command")
		}
	}
	seconds("minHealthySeconds", s.MinHealthySeconds)
	seconds("hookTimeoutSeconds", s.HookTimeoutSeconds)
	command("beforeRestart", s.BeforeRestart)
	command("afterRestart", s.AfterRestart)
}

func validateMode(s Spec, p *problem.List) {
	if _, known := modes[s.Mode]; !known {
		p.Add("mode", "invalid mode %q: must be %s or %s", s.Mode, ZooKeeper, KRaft)
		return
	}
	if v, ok := LookUp(s.Version); ok && !v.Runs(s.Mode) {
		other := map[Mode]Mode{ZooKeeper: KRaft, KRaft: ZooKeeper}[s.Mode]
		p.Add("mode", "%s mode is not supported by Kafka %s; use %s", s.Mode, s.Version, other)
	}
	if s.Mode != KRaft {
		return
	}
	if s.Phase() == Migrated {
		validateMigration(s, p)
	} else if s.Chroot != "" {
		p.Add("chroot", "applies only to ZooKeeper, but the mode is %s; remove it", KRaft)
	}
	if _, set := s.Config["metadata.log.dir"]; set {
		p.Add("config", "metadata.log.dir is not supported because the metadata log is always in the first data directory; remove it")
	}
}

// validateVoters checks the list of brokers that are also controllers.
func validateVoters(s Spec, p *problem.List) {
	switch {
	case len(s.Voters) > 0 && s.HasDedicated():
		p.Add("voters", "cannot be combined with dedicated controllers; remove either voters or controllers")
	case len(s.Voters) > MaxControllers:
		p.Add("voters", "%d voters are too many; use three or five, because each additional voter slows down metadata changes", len(s.Voters))
	}
	for i, name := range s.Voters {
		at := fmt.Sprintf("voters[%d]", i)
		if !slices.ContainsFunc(s.Brokers, func(b Broker) bool { return b.Machine == name }) {
			p.Add(at, "machine %q has no broker; list a broker's machine instead", name)
		} else if slices.Index(s.Voters, name) < i {
			p.Add(at, "machine %s is listed twice", name)
		}
	}
}

// validateControllerService checks the data directory and heap size of dedicated controllers.
func validateControllerService(s Spec, p *problem.List) {
	for _, f := range []struct{ key, value string }{{"controllerDataDir", s.ControllerDataDir}, {"controllerHeap", s.ControllerHeap}} {
		if f.value != "" && !s.HasDedicated() {
			p.Add(f.key, "applies only to dedicated controllers; remove it, or list their machines under controllers")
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
			p.Add("controllerDataDir", "%s overlaps with %s; use a separate directory for the controllers", s.ControllerDataDir, dir)
		}
	}
}

// validateControllers checks the dedicated controllers, including that node IDs are unique across the cluster.
func validateControllers(s Spec, p *problem.List) {
	switch {
	case !s.HasDedicated():
		return
	case s.Mode != KRaft:
		p.Add("controllers", "dedicated controllers require KRaft, but the mode is %s; remove them", s.Mode)
	case len(s.ZooKeeper) > 0:
		p.Add("controllers", "dedicated controllers are not supported during a migration from ZooKeeper, which runs a controller on each broker's machine; remove them")
	case len(s.Controllers) > MaxControllers:
		p.Add("controllers", "%d controllers are too many; use three or five, because each additional voter slows down metadata changes", len(s.Controllers))
	}
	machines, ids := map[string]bool{}, map[int32]string{}
	for _, b := range s.Brokers {
		ids[b.ID] = "already used by the broker on " + b.Machine
	}
	for i, c := range s.Controllers {
		at := fmt.Sprintf("controllers[%d]", i)
		if c.Machine == "" || machines[c.Machine] {
			p.Add(at+".machine", "must be a non-empty, unique machine name, got %q", c.Machine)
		}
		if other, taken := ids[c.ID]; taken || c.ID < 0 {
			p.Add(at+".id", "invalid node id %d: %s; choose a unique id such as %d", c.ID, cmp.Or(other, "must not be negative"), ControllerID(int32(i)))
		}
		if !address.Valid(c.Address) || address.Wildcard(c.Address) {
			p.Add(at+".address", "invalid address %q: must be a DNS name or an IP address, without a port", c.Address)
		}
		machines[c.Machine], ids[c.ID] = true, "already used by the controller on "+c.Machine
	}
}

// validateMigration checks the prerequisites for migrating from ZooKeeper.
func validateMigration(s Spec, p *problem.List) {
	if v, ok := LookUp(s.Version); ok && !v.Runs(ZooKeeper) {
		p.Add("zooKeeper", "is not supported by Kafka %s; remove it", s.Version)
	}
	if is := s.Config[protocolVersionKey]; is != "" && !strings.HasPrefix(is, migrationProtocolVersion) {
		p.Add("config", "%s is %s, but the migration requires %s; remove it, and run `ops up` in %s mode before migrating", protocolVersionKey, is, migrationProtocolVersion, ZooKeeper)
	}
	ids := map[int32]bool{}
	for _, b := range s.Brokers {
		ids[b.ID] = true
	}
	for i, b := range s.Brokers {
		if ids[ControllerID(b.ID)] && s.isVoter(b) {
			p.Add(fmt.Sprintf("brokers[%d].id", i), "cannot migrate broker %d: its temporary controller needs node id %d, which another broker uses", b.ID, ControllerID(b.ID))
		}
	}
}

func validateBrokers(brokers []Broker, p *problem.List) {
	if len(brokers) == 0 {
		p.Add("brokers", "at least one broker is required; use three to tolerate the loss of one")
	}
	machines, ids, addresses := map[string]int{}, map[int32]int{}, map[string]int{}
	for i, b := range brokers {
		at := fmt.Sprintf("brokers[%d]", i)
		if b.Machine == "" {
			p.Add(at+".machine", "a machine name is required")
		} else if first, taken := machines[b.Machine]; taken {
			p.Add(at+".machine", "machine %s is already used by brokers[%d]; a machine can run only one broker", b.Machine, first)
		} else {
			machines[b.Machine] = i
		}
		if b.ID < 0 {
			p.Add(at+".id", "must not be negative, got %d", b.ID)
		} else if first, taken := ids[b.ID]; taken {
			p.Add(at+".id", "id %d is already used by brokers[%d]; broker ids must be unique", b.ID, first)
		} else {
			ids[b.ID] = i
		}
		switch first, taken := addresses[b.Address]; {
		case !address.Valid(b.Address):
			p.Add(at+".address", "invalid address %q: must be a DNS name or an IP address, without a port", b.Address)
		case address.Wildcard(b.Address):
			p.Add(at+".address", "%s cannot be advertised to clients; use an address that clients can reach, and set bind to %s", b.Address, b.Address)
		case taken:
			p.Add(at+".address", "address %s is already used by brokers[%d]; addresses must be unique", b.Address, first)
		default:
			addresses[b.Address] = i
		}
		if b.Bind != "" && !address.Wildcard(b.Bind) && !address.Valid(b.Bind) {
			p.Add(at+".bind", "invalid address %q: must be one of the machine's addresses, or 0.0.0.0", b.Bind)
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
		p.Add("brokers", "rack awareness is not supported by Kafka %s; remove the racks", s.Version)
	}
	if _, twice := s.Config["broker.rack"]; twice {
		p.Add("config", "broker.rack is already set from each machine's rack; remove it")
	}
	for i, b := range s.Brokers {
		switch at := fmt.Sprintf("brokers[%d].rack", i); {
		case b.Rack == "":
			p.Add(at, "is required because other brokers have a rack; set it on all brokers or on none")
		case !rackPattern.MatchString(b.Rack):
			p.Add(at, "invalid rack %q: must be 1 to 100 letters, digits, '.', '_', ':', '/' or '-'", b.Rack)
		}
	}
}

func validateZooKeeper(s Spec, p *problem.List) {
	if len(s.ZooKeeper) == 0 {
		p.Add("zooKeeper", "at least one ZooKeeper client address (host:port) is required")
	}
	for i, addr := range s.ZooKeeper {
		if !address.ValidWithPort(addr) {
			p.Add(fmt.Sprintf("zooKeeper[%d]", i), "invalid address %q: expected host:port, such as 192.168.1.1:2181", addr)
		}
	}
	if s.Chroot != "" && !chrootPattern.MatchString(s.Chroot) {
		p.Add("chroot", "invalid ZooKeeper path %q; use a path such as /kafka, or omit it", s.Chroot)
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
	"advertised.listeners":           "use listeners and brokers[].address, or externalListeners",
	"listener.security.protocol.map": "use listeners[].protocol",
	"inter.broker.listener.name":     "put that listener first in listeners",
	"security.inter.broker.protocol": "put that listener first in listeners",
	"zookeeper.connect":              "use zooKeeper and chroot",
	"zookeeper.contact":              "use zooKeeper (zookeeper.contact is a misspelling of zookeeper.connect)",
	"log.dir":                        "use layout.dataDir",
	"log.dirs":                       "use layout.dataDir",
	"process.roles":                  "use mode",
	"node.id":                        "use brokers[].id",
}

// managedKeyHint returns what to use instead of a managed key, or "" if the key is allowed.
func managedKeyHint(key string) string {
	if key == VotersKey || key == "controller.quorum.append.linger.ms" { // the latter only trades latency for throughput
		return ""
	}
	if strings.HasPrefix(key, "controller.quorum.") || strings.HasPrefix(key, "controller.listener.") {
		return managed["process.roles"]
	}
	return managed[key]
}
