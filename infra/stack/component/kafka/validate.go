package kafka

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"

	"weir/infra/stack/config"
	"weir/infra/stack/validate"
	"weir/provision/kafka"
	"weir/provision/kafka/configdef"
	"weir/provision/machine/layout"
)

const defaultPort = 9092

// managedSettings maps each setting that weir manages to the stack file key to use instead.
var managedSettings = map[string]string{
	"broker.id": "kafka.brokers", "broker.id.generation.enable": "kafka.brokers", "node.id": "kafka.brokers",
	"host.name": "machines[].address and kafka.bind", "advertised.host.name": "machines[].address",
	"port": "kafka.port", "advertised.port": "kafka.port", "listeners": "kafka.port or kafka.listeners",
	"advertised.listeners":           "machines[].address or kafka.externalListeners",
	"listener.security.protocol.map": "kafka.listeners", "inter.broker.listener.name": "kafka.listeners",
	"security.inter.broker.protocol": "kafka.listeners",
	"zookeeper.connect":              "zookeeper.members and kafka.chroot", "zookeeper.contact": "zookeeper.members",
	"log.dir": "kafka.dataDir", "log.dirs": "kafka.dataDir or, for multiple disks, kafka.dataDirs", "process.roles": "kafka.mode",
}

// managedSettingsOf returns a copy of managedSettings with the advice that fits the cluster's mode.
func managedSettingsOf(k *config.Kafka) map[string]string {
	managed := maps.Clone(managedSettings)
	if k.Mode == string(kafka.KRaft) {
		managed["zookeeper.connect"] = "leave it unset in KRaft mode"
		managed["zookeeper.contact"] = "leave it unset in KRaft mode"
	}
	return managed
}

// Validate implements [component.Component].
func (Component) Validate(c *validate.Checker) {
	k := c.Config.Kafka
	checkVersion(c, k)
	checkMode(c, k)
	checkBalance(c, k)
	checkListeners(c, k)
	c.Port("kafka.port", &k.Port, defaultPort)
	if k.TLS != nil {
		c.Port("kafka.tls.port", &k.TLS.Port, kafka.DefaultTLSPort)
		c.Port("kafka.tls.brokersPort", &k.TLS.BrokersPort, kafka.DefaultBrokersPort)
		if k.TLS.Sign != "" && k.TLS.Authority == "" {
			c.Add("kafka.tls.authority", "is required when kafka.tls.sign is set; specify the certificate file of the signing CA")
		}
	}
	checkSecurity(c, k)
	if k.Bind != "" && k.Bind != "0.0.0.0" && k.Bind != "::" {
		c.Add("kafka.bind", "must be 0.0.0.0 or ::, got %q; omit it to listen only on each machine's address", k.Bind)
	}
	if k.Chroot != "" && !chrootForm.MatchString(k.Chroot) {
		c.Add("kafka.chroot", "must be a ZooKeeper path such as /kafka, got %q", k.Chroot)
	}
	service := config.KafkaService(*k)
	service.Layout.DataDir = k.DataDir
	for i, dir := range k.DataDirs {
		if at := fmt.Sprintf("kafka.dataDirs[%d]", i); !c.Undecodable[at] {
			layout.CheckPath(at, dir, &c.Problems)
		}
	}
	c.Service("kafka", service, managedSettingsOf(k))
	if k.DataDir != "" && len(k.DataDirs) > 0 {
		c.Add("kafka.dataDir", "cannot be used together with kafka.dataDirs; remove one of them")
	}
	configdef.Of(k.Version).Validate(configdef.Broker, "kafka.config", k.Config, &c.Problems)
	c.Settings("kafka.controllerConfig", k.ControllerConfig, managedSettingsOf(k))
	configdef.Of(k.Version).Validate(configdef.Broker, "kafka.controllerConfig", k.ControllerConfig, &c.Problems)
	checkOverrides(c, k)
	CheckSecrets(c, k)
	if len(k.Brokers) == 0 {
		k.Brokers = config.Numbered[int32](c.Config.Machines, 0)
	}
	validate.IDs(c, "kafka.brokers", k.Brokers, 0, math.MaxInt32)
	validate.IDs(c, "kafka.controllers", k.Controllers, 0, math.MaxInt32)
	checkPorts(c)
}

// ValidateSpec implements [component.Server].
func (Component) ValidateSpec(c *validate.Checker) {
	spec, servers := c.Config.KafkaSpec(), map[string][]string{}
	for _, b := range spec.Brokers {
		servers["brokers"] = append(servers["brokers"], b.Machine)
	}
	for _, controller := range spec.Controllers {
		servers["controllers"] = append(servers["controllers"], controller.Machine)
	}
	c.AddSpecProblems(validate.Section{Key: "kafka", Servers: servers, ListsDataDirs: len(c.Config.Kafka.DataDirs) > 0}, kafka.Validate(spec))
}

// checkListeners sets kafka.port to the port of the inter-broker listener. It also repeats checks from package
// kafka, with messages that refer to the stack file.
func checkListeners(c *validate.Checker, k *config.Kafka) {
	if len(k.Listeners) == 0 {
		return
	}
	for _, l := range k.Listeners {
		if l.Name != kafka.ControllerListener {
			if k.Port != 0 && k.Port != l.Port {
				c.Add("kafka.port", "port %d conflicts with kafka.listeners, which defines the broker ports; remove kafka.port", k.Port)
			}
			k.Port = l.Port
			return
		}
	}
	c.Add("kafka.listeners", "contains only the controller listener; add the inter-broker listener as the first entry")
}

// CheckSecrets checks that each setting in kafka.secrets has a value and does not also appear in kafka.config.
func CheckSecrets(c *validate.Checker, k *config.Kafka) {
	for i, name := range k.Secrets {
		at := fmt.Sprintf("kafka.secrets[%d]", i)
		if _, duplicate := k.Config[name]; duplicate {
			c.Add(at, "%s is also set in kafka.config; remove it from kafka.config", name)
		}
		if c.Config.KafkaSecrets != nil && !c.Config.KafkaSecrets[name].Set() {
			c.Add(at, "secret %s is not set; run `ops secret set %s%s`", name, config.KeyKafka, name)
		}
	}
}

// checkSecurity checks the prerequisites for enabling authentication. Package kafka has the same checks, but its
// messages refer to the resource's inputs.
func checkSecurity(c *validate.Checker, k *config.Kafka) {
	if k.Security == nil {
		return
	}
	c.Port("kafka.security.port", &k.Security.Port, kafka.DefaultPasswordsPort)
	switch {
	case c.Config.ZooKeeper != nil || slices.Contains([]string{"", string(kafka.ZooKeeper)}, k.Mode): // c.mode rejects invalid modes
		c.Add("kafka.security", "is not supported with ZooKeeper; remove it until the cluster has been migrated to KRaft (docs/upgrades.md)")
	case k.TLS == nil:
		c.Add("kafka.security", "requires TLS; add tls: {} under kafka")
	}
}

// checkPorts reports conflicts between the configured ZooKeeper and Kafka ports.
func checkPorts(c *validate.Checker) {
	z, k := c.Config.ZooKeeper, c.Config.Kafka
	if len(k.Listeners) > 0 { // package kafka checks custom listeners for conflicts
		return
	}
	if k.Mode == string(kafka.KRaft) && k.Port == kafka.DefaultControllerPort {
		c.Add("kafka.port", "port %d is reserved for the controller listener; choose a different port", k.Port)
	}
	if z == nil {
		return
	}
	if k.Mode == string(kafka.KRaft) && k.Port == kafka.MigrationPort {
		c.Add("kafka.port", "port %d is reserved for the controller listener during a KRaft migration; choose a different port", k.Port)
	}
	taken := map[int]string{z.PeerPort: "followers", z.ElectionPort: "elections"}
	if z.PeerPort == z.ElectionPort {
		c.Add("zookeeper.electionPort", "port %d is already used by zookeeper.peerPort; choose a different port", z.ElectionPort)
	}
	if what, ok := taken[z.ClientPort]; ok {
		c.Add("zookeeper.clientPort", "port %d is already used by ZooKeeper for %s; choose a different port", z.ClientPort, what)
	}
	taken[z.ClientPort] = "clients"
	for i, l := range k.ExternalListeners {
		if what, ok := taken[l.Port]; ok {
			c.Add(fmt.Sprintf("kafka.externalListeners[%d].port", i), "port %d is already used by ZooKeeper for %s; choose a different port", l.Port, what)
		}
	}
	if what, ok := taken[k.Port]; ok {
		c.Add("kafka.port", "port %d is already used by ZooKeeper for %s; choose a different port", k.Port, what)
	}
}

var chrootForm = regexp.MustCompile(`^(/[A-Za-z0-9._:,-]+)+$`)

var sha256Hex = regexp.MustCompile(`^[0-9a-fA-F]{64}$`)

// checkMode checks that the mode is valid for the Kafka version and consistent with the zookeeper section.
func checkMode(c *validate.Checker, k *config.Kafka) {
	version, known := kafka.LookUp(k.Version)
	switch mode := cmp.Or(kafka.Mode(k.Mode), kafka.ZooKeeper); {
	case mode != kafka.ZooKeeper && mode != kafka.KRaft:
		c.Add("kafka.mode", "must be %[2]s or %[3]s, got %[1]q", k.Mode, kafka.ZooKeeper, kafka.KRaft)
	case known && !version.Runs(mode):
		other := map[kafka.Mode]kafka.Mode{kafka.ZooKeeper: kafka.KRaft, kafka.KRaft: kafka.ZooKeeper}[mode]
		c.Add("kafka.mode", "%s mode is not supported by Kafka %s; use %s", mode, k.Version, other)
	case mode == kafka.KRaft && c.Config.ZooKeeper != nil && known && !version.Runs(kafka.ZooKeeper):
		c.Add("zookeeper", "is not supported by Kafka %s; remove the section, or if the cluster still uses ZooKeeper, "+
			"stay on kafka.version %s until the migration to KRaft is complete (docs/upgrades.md)", k.Version, kafka.DefaultVersion)
	case mode == kafka.ZooKeeper && c.Config.ZooKeeper == nil:
		c.Add("zookeeper", "is required in ZooKeeper mode; add zookeeper: {}, or set kafka.mode: kraft to run without ZooKeeper")
	}
}

func checkBalance(c *validate.Checker, k *config.Kafka) {
	if k.Balance != "" && !slices.Contains([]string{config.AskToBalance, config.AlwaysBalance, config.NeverBalance}, k.Balance) {
		c.Add("kafka.balance", "must be %[2]s, %[3]s or %[4]s, got %[1]q", k.Balance, config.AskToBalance, config.AlwaysBalance, config.NeverBalance)
	}
}

func checkVersion(c *validate.Checker, k *config.Kafka) {
	if k.Version == "" {
		k.Version = kafka.DefaultVersion
	}
	if _, ok := kafka.LookUp(k.Version); !ok {
		c.Add("kafka.version", "unsupported Kafka version %q; use %s", k.Version, knownVersions(k.Version))
	}
	if k.Release == nil {
		return
	}
	switch r := k.Release; {
	case r.Archive == "":
		c.Add("kafka.release.archive", "is required; specify the HTTPS URL or local path of an Apache Kafka .tgz archive")
	case strings.HasPrefix(r.Archive, "http://"):
		c.Add("kafka.release.archive", "URL must use HTTPS, got %s", r.Archive)
	case !strings.HasPrefix(r.Archive, "https://"):
		c.LocalFile("kafka.release.archive", &r.Archive)
	}
	if !sha256Hex.MatchString(k.Release.SHA256) {
		c.Add("kafka.release.sha256", "must be the archive's SHA-256 checksum (64 hexadecimal digits), got %q", k.Release.SHA256)
	}
	k.Release.SHA256 = strings.ToLower(k.Release.SHA256)
}

// knownVersions lists the supported versions, starting with the most likely match: the newest version that
// shares the most leading components with written.
func knownVersions(written string) string {
	for begins := written; begins != ""; begins = begins[:max(0, strings.LastIndexByte(begins, '.'))] {
		if v := kafka.NewestOf(begins); v != "" {
			return v + " or another supported version: " + kafka.SupportedText()
		}
	}
	return "one of " + kafka.SupportedText()
}
