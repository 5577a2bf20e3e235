package stack

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"

	"weir/provision/configdef"
	"weir/provision/jvm"
	"weir/provision/kafka"
	"weir/provision/layout"
	"weir/provision/problem"
	"weir/provision/properties"
	"weir/provision/systemd"
	"weir/provision/zookeeper"
)

// Defaults and limits for ZooKeeper and Kafka.
const (
	defaultClientPort = 2181
	defaultKafkaPort  = 9092
	// maxMyID is ZooKeeper's limit, because the myid takes up one byte of a session ID.
	maxMyID = 255
)

func (c *checker) zookeeper() {
	z := c.config.ZooKeeper
	if z == nil {
		return
	}
	c.port("zookeeper.clientPort", &z.ClientPort, defaultClientPort)
	c.timing(z)
	c.service("zookeeper", z.service(), zookeeperSettings)
	configdef.Ensemble.Validate(configdef.ZooKeeper, "zookeeper.config", z.Config, &c.problems)
	if len(z.Members) == 0 {
		z.Members = numbered(c.config.Machines, 1)
	}
	ids(c, "zookeeper.members", z.Members, 1, maxMyID)
}

// service validates the settings common to ZooKeeper servers and brokers. See settings for the meaning of
// owned.
func (c *checker) service(path string, s jvm.Service, owned map[string]string) {
	systemd.CheckHeap(path+".heap", s.Heap, &c.problems)
	systemd.CheckJVMOptions(path+".jvmOptions", s.JVMOptions, &c.problems)
	c.userName(path+".user", s.Layout.User)
	c.remotePath(path+".configDir", s.Layout.ConfigDir)
	c.remotePath(path+".dataDir", s.Layout.DataDir)
	c.settings(path+".config", s.Config, owned)
}

// timing applies defaults to the ports and timeouts that all ensemble members must agree on.
func (c *checker) timing(z *ZooKeeper) {
	defaults := zookeeper.Spec{}.WithDefaults()
	c.port("zookeeper.peerPort", &z.PeerPort, defaults.PeerPort)
	c.port("zookeeper.electionPort", &z.ElectionPort, defaults.ElectionPort)
	for _, f := range []struct {
		path         string
		value        *int
		defaultValue int
	}{
		{"zookeeper.tickTime", &z.TickTime, defaults.TickTime}, {"zookeeper.initLimit", &z.InitLimit, defaults.InitLimit},
		{"zookeeper.syncLimit", &z.SyncLimit, defaults.SyncLimit},
	} {
		if *f.value == 0 && !c.broken[f.path] {
			*f.value = f.defaultValue
		}
		if *f.value < 0 {
			c.add(f.path, "must be greater than 0, got %d; omit it to use the default of %d", *f.value, f.defaultValue)
		}
	}
}

func (c *checker) kafka() {
	k := c.config.Kafka
	if k == nil {
		return
	}
	c.version(k)
	c.mode(k)
	c.balance(k)
	c.customListeners(k)
	c.port("kafka.port", &k.Port, defaultKafkaPort)
	if k.TLS != nil {
		c.port("kafka.tls.port", &k.TLS.Port, kafka.DefaultTLSPort)
		c.port("kafka.tls.brokersPort", &k.TLS.BrokersPort, kafka.DefaultBrokersPort)
		if k.TLS.Sign != "" && k.TLS.Authority == "" {
			c.add("kafka.tls.authority", "is required when kafka.tls.sign is set; specify the certificate file of the signing CA")
		}
	}
	c.security(k)
	if k.Bind != "" && k.Bind != "0.0.0.0" && k.Bind != "::" {
		c.add("kafka.bind", "must be 0.0.0.0 or ::, got %q; omit it to listen only on each machine's address", k.Bind)
	}
	if k.Chroot != "" && !chrootForm.MatchString(k.Chroot) {
		c.add("kafka.chroot", "must be a ZooKeeper path such as /kafka, got %q", k.Chroot)
	}
	service := k.service()
	service.Layout.DataDir = k.DataDir
	for i, dir := range k.DataDirs {
		if at := fmt.Sprintf("kafka.dataDirs[%d]", i); !c.broken[at] {
			layout.CheckPath(at, dir, &c.problems)
		}
	}
	c.service("kafka", service, kafkaSettings)
	if k.DataDir != "" && len(k.DataDirs) > 0 {
		c.add("kafka.dataDir", "cannot be used together with kafka.dataDirs; remove one of them")
	}
	configdef.Of(k.Version).Validate(configdef.Broker, "kafka.config", k.Config, &c.problems)
	c.settings("kafka.controllerConfig", k.ControllerConfig, kafkaSettings)
	configdef.Of(k.Version).Validate(configdef.Broker, "kafka.controllerConfig", k.ControllerConfig, &c.problems)
	c.secrets(k)
	if len(k.Brokers) == 0 {
		k.Brokers = numbered[int32](c.config.Machines, 0)
	}
	ids(c, "kafka.brokers", k.Brokers, 0, math.MaxInt32)
	ids(c, "kafka.controllers", k.Controllers, 0, math.MaxInt32)
	c.portConflicts()
}

// customListeners sets kafka.port to the port of the inter-broker listener. It also repeats checks from package
// kafka, with messages that refer to the stack file.
func (c *checker) customListeners(k *Kafka) {
	if len(k.Listeners) == 0 {
		return
	}
	for _, l := range k.Listeners {
		if l.Name != kafka.ControllerListener {
			if k.Port != 0 && k.Port != l.Port {
				c.add("kafka.port", "port %d conflicts with kafka.listeners, which defines the broker ports; remove kafka.port", k.Port)
			}
			k.Port = l.Port
			return
		}
	}
	c.add("kafka.listeners", "contains only the controller listener; add the inter-broker listener as the first entry")
}

// secrets checks that each setting in kafka.secrets has a value and does not also appear in kafka.config.
func (c *checker) secrets(k *Kafka) {
	for i, name := range k.Secrets {
		at := fmt.Sprintf("kafka.secrets[%d]", i)
		if _, duplicate := k.Config[name]; duplicate {
			c.add(at, "%s is also set in kafka.config; remove it from kafka.config", name)
		}
		if c.config.KafkaSecrets != nil && !c.config.KafkaSecrets[name].Set() {
			c.add(at, "secret %s is not set; run `ops secret set %s%s`", name, keyKafka, name)
		}
	}
}

// security checks the prerequisites for enabling authentication. Package kafka has the same checks, but its
// messages refer to the resource's inputs.
func (c *checker) security(k *Kafka) {
	if k.Security == nil {
		return
	}
	c.port("kafka.security.port", &k.Security.Port, kafka.DefaultPasswordsPort)
	switch {
	case c.config.ZooKeeper != nil || slices.Contains([]string{"", string(kafka.ZooKeeper)}, k.Mode): // c.mode rejects invalid modes
		c.add("kafka.security", "is not supported with ZooKeeper; remove it until the cluster has been migrated to KRaft (docs/upgrades.md)")
	case k.TLS == nil:
		c.add("kafka.security", "requires TLS; add tls: {} under kafka")
	}
}

// numbered assigns consecutive IDs to the machines in order, starting at first.
func numbered[N int | int32](machines []Machine, first N) map[string]N {
	of := map[string]N{}
	for i, m := range machines {
		if m.Name != "" {
			of[m.Name] = first + N(i)
		}
	}
	return of
}

// portConflicts reports conflicts between the configured ZooKeeper and Kafka ports.
func (c *checker) portConflicts() {
	z, k := c.config.ZooKeeper, c.config.Kafka
	if len(k.Listeners) > 0 { // package kafka checks custom listeners for conflicts
		return
	}
	if k.Mode == string(kafka.KRaft) && k.Port == kafka.DefaultControllerPort {
		c.add("kafka.port", "port %d is reserved for the controller listener; choose a different port", k.Port)
	}
	if z == nil {
		return
	}
	if k.Mode == string(kafka.KRaft) && k.Port == kafka.MigrationPort {
		c.add("kafka.port", "port %d is reserved for the controller listener during a KRaft migration; choose a different port", k.Port)
	}
	taken := map[int]string{z.PeerPort: "followers", z.ElectionPort: "elections"}
	if z.PeerPort == z.ElectionPort {
		c.add("zookeeper.electionPort", "port %d is already used by zookeeper.peerPort; choose a different port", z.ElectionPort)
	}
	if what, ok := taken[z.ClientPort]; ok {
		c.add("zookeeper.clientPort", "port %d is already used by ZooKeeper for %s; choose a different port", z.ClientPort, what)
	}
	taken[z.ClientPort] = "clients"
	if what, ok := taken[k.Port]; ok {
		c.add("kafka.port", "port %d is already used by ZooKeeper for %s; choose a different port", k.Port, what)
	}
}

// ids checks that each machine exists, and that each ID is unique and in range.
func ids[N int | int32](c *checker, path string, of map[string]N, low, high N) {
	first := map[N]string{}
	for _, name := range slices.Sorted(maps.Keys(of)) {
		id, at := of[name], join(path, name)
		c.machineRef(at, name)
		if id < low || id > high {
			c.add(at, "id must be between %[2]d and %[3]d, got %[1]d", id, low, high)
			continue
		}
		if other, ok := first[id]; ok {
			c.add(at, "duplicate id %d, already used by %s", id, other)
			continue
		}
		first[id] = name
	}
}

// machineRef checks that name refers to a declared machine.
func (c *checker) machineRef(path, name string) {
	var names []string
	for _, m := range c.config.Machines {
		names = append(names, m.Name)
	}
	switch {
	case name == "":
		c.add(path, "is required; specify a machine name")
		return
	case slices.Contains(names, name):
		return
	}
	if near := problem.Nearest(name, names); near != "" {
		c.add(path, "machine %q is not listed under machines; did you mean %s?", name, near)
		return
	}
	c.add(path, "machine %q is not listed under machines; expected one of %s", name, strings.Join(names, ", "))
}

var chrootForm = regexp.MustCompile(`^(/[A-Za-z0-9._:,-]+)+$`)

var sha256Hex = regexp.MustCompile(`^[0-9a-fA-F]{64}$`)

// mode checks that the mode is valid for the Kafka version and consistent with the zookeeper section.
func (c *checker) mode(k *Kafka) {
	version, known := kafka.LookUp(k.Version)
	switch mode := cmp.Or(kafka.Mode(k.Mode), kafka.ZooKeeper); {
	case mode != kafka.ZooKeeper && mode != kafka.KRaft:
		c.add("kafka.mode", "must be %[2]s or %[3]s, got %[1]q", k.Mode, kafka.ZooKeeper, kafka.KRaft)
	case known && !version.Runs(mode):
		other := map[kafka.Mode]kafka.Mode{kafka.ZooKeeper: kafka.KRaft, kafka.KRaft: kafka.ZooKeeper}[mode]
		c.add("kafka.mode", "%s mode is not supported by Kafka %s; use %s", mode, k.Version, other)
	case mode == kafka.KRaft && c.config.ZooKeeper != nil && known && !version.Runs(kafka.ZooKeeper):
		c.add("zookeeper", "is not supported by Kafka %s; remove the section, or if the cluster still uses ZooKeeper, "+
			"stay on kafka.version %s until the migration to KRaft is complete (docs/upgrades.md)", k.Version, kafka.DefaultVersion)
	case mode == kafka.ZooKeeper && c.config.ZooKeeper == nil:
		c.add("zookeeper", "is required in ZooKeeper mode; add zookeeper: {}, or set kafka.mode: kraft to run without ZooKeeper")
	}
}

// Values of kafka.balance.
const (
	AskToBalance  = "ask"
	AlwaysBalance = "always"
	NeverBalance  = "never"
)

func (c *checker) balance(k *Kafka) {
	if k.Balance != "" && !slices.Contains([]string{AskToBalance, AlwaysBalance, NeverBalance}, k.Balance) {
		c.add("kafka.balance", "must be %[2]s, %[3]s or %[4]s, got %[1]q", k.Balance, AskToBalance, AlwaysBalance, NeverBalance)
	}
}

func (c *checker) version(k *Kafka) {
	if k.Version == "" {
		k.Version = kafka.DefaultVersion
	}
	if _, ok := kafka.LookUp(k.Version); !ok {
		c.add("kafka.version", "unsupported Kafka version %q; use %s", k.Version, knownVersions(k.Version))
	}
	if k.Release == nil {
		return
	}
	switch r := k.Release; {
	case r.Archive == "":
		c.add("kafka.release.archive", "is required; specify the HTTPS URL or local path of an Apache Kafka .tgz archive")
	case strings.HasPrefix(r.Archive, "http://"):
		c.add("kafka.release.archive", "URL must use HTTPS, got %s", r.Archive)
	case !strings.HasPrefix(r.Archive, "https://"):
		c.localFile("kafka.release.archive", &r.Archive)
	}
	if !sha256Hex.MatchString(k.Release.SHA256) {
		c.add("kafka.release.sha256", "must be the archive's SHA-256 checksum (64 hexadecimal digits), got %q", k.Release.SHA256)
	}
	k.Release.SHA256 = strings.ToLower(k.Release.SHA256)
}

// Settings that weir manages, each mapped to the stack file key to use instead.
var (
	zookeeperSettings = map[string]string{
		"clientPort": "zookeeper.clientPort", "dataDir": "zookeeper.dataDir",
		"tickTime": "zookeeper.tickTime", "initLimit": "zookeeper.initLimit", "syncLimit": "zookeeper.syncLimit",
		"dynamicConfigFile": "zookeeper.members", "4lw.commands.whitelist": "leave it unset, because the health checks depend on these commands",
	}
	kafkaSettings = map[string]string{
		"broker.id": "kafka.brokers", "broker.id.generation.enable": "kafka.brokers", "node.id": "kafka.brokers",
		"host.name": "machines[].address and kafka.bind", "advertised.host.name": "machines[].address",
		"port": "kafka.port", "advertised.port": "kafka.port", "listeners": "kafka.port or kafka.listeners",
		"advertised.listeners":           "machines[].address with kafka.port or kafka.listeners",
		"listener.security.protocol.map": "kafka.listeners", "inter.broker.listener.name": "kafka.listeners",
		"security.inter.broker.protocol": "kafka.listeners",
		"zookeeper.connect":              "zookeeper.members and kafka.chroot", "zookeeper.contact": "zookeeper.members",
		"log.dir": "kafka.dataDir", "log.dirs": "kafka.dataDir or, for multiple disks, kafka.dataDirs", "process.roles": "kafka.mode",
	}
)

// settings validates a settings map. It rejects the keys in owned, which have a dedicated key in the stack
// file.
func (c *checker) settings(path string, settings Settings, owned map[string]string) {
	instead := func(key string) string {
		place := owned[key]
		if path == "zookeeper.config" && strings.HasPrefix(key, "server.") {
			place = "zookeeper.members"
		}
		if place == "" || strings.HasPrefix(place, "leave") {
			return place
		}
		return "use " + place + " instead"
	}
	properties.Check(path, settings, instead, &c.problems)
}

// evenVotersWarning explains why an even number of voters is probably a mistake.
func evenVotersWarning(n int, voters string) string {
	if n == 2 {
		return "with 2 " + voters + ", the quorum is lost whenever one is down, including during every restart; use an odd number"
	}
	return fmt.Sprintf("with %d %s, losing %d breaks the quorum, just as with %d; use an odd number", n, voters, n/2, n-1)
}

// Warnings returns the settings that are valid but probably a mistake. They do not block a run.
func (c Config) Warnings() problem.List {
	var warnings problem.List
	if k := c.Kafka; k != nil && len(k.Controllers) > 0 && len(k.Controllers)%2 == 0 {
		warnings.Add("kafka.controllers", "%s", evenVotersWarning(len(k.Controllers), "controllers"))
	} else if k != nil && k.Mode == string(kafka.KRaft) && len(k.Brokers)%2 == 0 && len(k.Controllers) == 0 {
		warnings.Add("kafka.brokers", "%s", evenVotersWarning(len(k.Brokers), "brokers in combined mode"))
	}
	if z := c.ZooKeeper; z != nil && len(z.Members)%2 == 0 {
		warnings.Add("zookeeper.members", "%s", evenVotersWarning(len(z.Members), "members"))
	}
	for _, note := range c.ignoredSSHOptions() {
		warnings.Add("ssh.config", "%s", note)
	}
	if c.SSH.InsecureIgnoreHostKey {
		warnings.Add("ssh.insecureIgnoreHostKey", "host key verification is disabled, so any host at a machine's address is trusted; set hostKey on each machine instead")
	}
	if c.Kafka != nil {
		for _, name := range slices.Sorted(maps.Keys(c.KafkaSecrets)) {
			if !slices.Contains(c.Kafka.Secrets, name) {
				warnings.Add("kafka.secrets", "does not list %s, so the secret %s%s has no effect; add the setting to this list", name, keyKafka, name)
			}
		}
		for _, name := range slices.Sorted(maps.Keys(c.Passwords)) {
			if len(c.Kafka.Listeners) > 0 {
				warnings.Add("users", "the secret %s%s has no effect, because weir does not manage passwords when kafka.listeners is set (docs/adopt.md)", keyPassword, name)
			}
		}
		warnings = append(warnings, plaintextSecrets("kafka", c.Kafka.JVMOptions)...)
		warnings = append(warnings, ineffectiveSettingWarnings(c.Kafka)...)
		warnings = append(warnings, replicaCountWarnings(c.Kafka)...)
		warnings = append(warnings, c.minISRWarnings()...)
		warnings = append(warnings, c.compactedTopicWarnings()...)
	}
	if c.Kafka != nil && c.ZooKeeper != nil {
		warnings = append(warnings, zookeeperSettingWarnings(c.ZooKeeper, c.Kafka.Version)...)
		warnings = append(warnings, sessionTimeoutWarnings(c.ZooKeeper)...)
		warnings = append(warnings, plaintextSecrets("zookeeper", c.ZooKeeper.JVMOptions)...)
	}
	warnings = append(warnings, c.topicTypoWarnings()...)
	warnings = append(warnings, c.hdfsAccessWarnings()...)
	for i, t := range c.Topics {
		if k := c.Kafka; k != nil && t.ImpliedBy == "" && t.ReplicationFactor == 1 && len(k.Brokers) > 1 {
			warnings.Add(fmt.Sprintf("topics[%d].replicationFactor", i), "with a replication factor of 1, losing a single broker loses data; use 2 or 3")
		}
	}
	return warnings
}
