package stack

import (
	"cmp"
	"fmt"
	"net"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/infra/internal/carry"
	"weir/provision/hdfs"
	"weir/provision/host"
	"weir/provision/inventory"
	"weir/provision/job"
	"weir/provision/kafka"
	"weir/provision/kafka/storage"
	"weir/provision/machine"
	"weir/provision/monitoring"
	"weir/provision/preflight"
	"weir/provision/problem"
	"weir/provision/remote"
	"weir/provision/spark"
	"weir/provision/zookeeper"
)

// Locations of the container machines' SSH files, which are stored in .weir/<cluster> in the project.
const (
	workDir        = ".weir"
	clientKeyFile  = "id_ed25519"
	knownHostsFile = "known_hosts"
)

// KeysDir returns the directory that holds the containers' SSH keys and known_hosts file.
func (c Config) KeysDir(root string) string { return filepath.Join(root, workDir, c.Name) }

// Inventory returns the description of the cluster that operational tools use. It contains plaintext secrets
// and must not be logged. root is the project directory.
func (c Config) Inventory(root string) inventory.Cluster {
	inv := inventory.Cluster{Name: c.Name}
	for _, m := range c.Machines {
		inv.Machines = append(inv.Machines, inventory.Machine{Name: m.Name, Address: m.Address, Host: c.Host(root, m)})
	}
	inv.ZooKeeper, inv.Kafka, inv.Spark = c.ensemble(), c.brokers(), c.workers()
	if c.HDFS != nil {
		inv.HDFS = c.HDFSSpec().Inventory()
	}
	inv.Monitoring, inv.Watchers = c.prometheus(), c.watchers()
	for _, t := range c.Topics {
		var topic inventory.Topic
		carry.Over(&topic, t)
		inv.Topics = append(inv.Topics, topic)
	}
	inv.Users = c.grants()
	for i, j := range c.Jobs {
		one := inventory.Job{Unit: job.Spec{Name: j.Name}.Unit(), IntervalSeconds: time.Duration(j.Interval).Seconds()}
		carry.Over(&one, j)
		if j.Kind == OnSpark {
			one.Console = c.SparkJob(i, nil).Console()
		} else {
			one.MetricsAddress, one.Page = c.metricsAddress(i), c.page(j)
		}
		inv.Jobs = append(inv.Jobs, one)
	}
	return inv
}

// page returns the external address of a job's web page, or nil if the page is not exposed.
func (c Config) page(j Job) *inventory.Page {
	if j.HTTP == nil {
		return nil
	}
	for _, m := range c.Machines {
		if m.Name == j.Machine {
			return &inventory.Page{Address: net.JoinHostPort(m.Address, strconv.Itoa(j.HTTP.Port)), Access: j.HTTP.Access}
		}
	}
	return nil // validation has already reported the unknown machine
}

// Host returns the SSH connection settings for a machine.
func (c Config) Host(root string, m Machine) remote.Host {
	if m.Container {
		return remote.Host{
			Name: m.Name, Address: m.Address, User: defaultSSHUser, Port: defaultSSHPort, Container: true,
			PrivateKeyFile: filepath.Join(c.KeysDir(root), clientKeyFile),
			KnownHosts:     filepath.Join(c.KeysDir(root), knownHostsFile),
		}
	}
	declared := c.declared(m)
	if completed, _, err := c.completed(declared); err == nil {
		return completed
	}
	return declared // validation has already reported the error
}

// declared returns a machine's connection settings from the stack file, without applying ssh.config.
func (c Config) declared(m Machine) remote.Host {
	h := c.login(m.Name, cmp.Or(m.SSHAddress, m.Address), m.HostKey)
	h.Port, h.User = cmp.Or(m.Port, c.SSH.Port), cmp.Or(m.User, c.SSH.User)
	h.SudoPassword = c.Secrets.SudoPassword.Reveal()
	h.Jump = c.jump(c.SSH.Jump)
	return h
}

// completed fills in missing settings, first from the OpenSSH configuration if there is one, and then from the
// defaults.
func (c Config) completed(h remote.Host) (_ remote.Host, notes []string, err error) {
	if c.SSH.file != nil {
		if h, notes, err = c.SSH.file.Complete(h, h.Address); err != nil {
			return h, notes, err
		}
	}
	for at := &h; at != nil; at = at.Jump {
		at.Port, at.User = cmp.Or(at.Port, defaultSSHPort), cmp.Or(at.User, defaultSSHUser)
	}
	return h, notes, nil
}

// ignoredSSHOptions returns a deduplicated note for each OpenSSH setting that weir ignores.
func (c Config) ignoredSSHOptions() []string {
	var all []string
	for _, m := range c.Machines {
		if m.Container {
			continue
		}
		_, notes, _ := c.completed(c.declared(m))
		all = append(all, notes...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// jump returns the chain of jump hosts. The last hop connects to the machine.
func (c Config) jump(j *Jump) *remote.Host {
	if j == nil {
		return nil
	}
	h := c.login("jump host "+j.Address, j.Address, j.HostKey)
	h.Port, h.User = j.Port, j.User
	if j.PrivateKeyFile != "" {
		h.PrivateKey, h.PrivateKeyFile = "", j.PrivateKeyFile
	}
	h.Jump = c.jump(j.Jump)
	return &h
}

// login returns the connection settings shared by all machines except containers.
func (c Config) login(name, address, hostKey string) remote.Host {
	h := remote.Host{
		Name: name, Address: address, HostKey: hostKey,
		PrivateKeyFile: c.SSH.PrivateKeyFile,
		Passphrase:     c.Secrets.SSHPassphrase.Reveal(), PassphraseFile: c.SSH.PassphraseFile,
		Password: c.Secrets.SSHPassword.Reveal(),
		Agent:    c.SSH.Agent, InsecureIgnoreHostKey: c.SSH.InsecureIgnoreHostKey,
	}
	if h.PrivateKeyFile == "" { // the file takes precedence; the secret is a fallback, for example in CI
		h.PrivateKey = c.Secrets.SSHPrivateKey.Reveal()
	}
	if hostKey == "" {
		h.KnownHosts = c.SSH.KnownHosts
	}
	return h
}

func (c Config) ensemble() *inventory.ZooKeeper {
	if c.ZooKeeper == nil {
		return nil
	}
	spec := c.ZooKeeperSpec().WithDefaults()
	return &inventory.ZooKeeper{
		Members: c.ZooKeeper.Members, ClientPort: spec.ClientPort,
		Unit: zookeeper.Unit, DataDir: spec.Layout.DataDir, ConfigFile: spec.ConfigFile(),
	}
}

func (c Config) brokers() *inventory.Kafka {
	if c.Kafka == nil {
		return nil
	}
	spec := c.KafkaSpec().WithDefaults()
	inv := &inventory.Kafka{
		Version: spec.Version, Chroot: spec.Chroot, Brokers: c.Kafka.Brokers, Port: spec.Listeners[0].Port, Unit: kafka.Unit,
		Home: spec.Release.Link(), ConfigFile: spec.ConfigFile(), DataDir: spec.Layout.DataDir, MoreDataDirs: spec.Layout.MoreDataDirs, MinInsyncReplicas: spec.MinInsyncReplicas(),
	}
	if c.Kafka.Receipt != nil && !*c.Kafka.Receipt {
		inv.NoReceipt = true
	}
	if controllers, port := spec.RunningControllers(); len(controllers) > 0 {
		disk, members := storage.ControllerDisk(spec, nil), map[string]int32{}
		for _, c := range controllers {
			members[c.Machine] = c.ID
		}
		inv.Controllers = &inventory.Controllers{Members: members, Port: port, Unit: kafka.ControllerUnit, DataDir: disk.Dir, ConfigFile: disk.Config}
	}
	for _, l := range spec.Listened() {
		inv.Listeners, inv.Login = append(inv.Listeners, inventory.Listener(l)), spec.LoginFrom()
	}
	if spec.TLS != nil {
		inv.TLS = &inventory.TLS{Port: spec.TLS.Port, BrokersPort: spec.TLS.BrokersPort}
	}
	if spec.Security != nil && spec.TLS != nil {
		inv.Port, inv.TLS.PasswordsPort = spec.TLS.BrokersPort, spec.Security.Port
	}
	if spec.Mode != kafka.ZooKeeper {
		inv.Mode = string(spec.Mode)
	}
	if n, err := strconv.Atoi(spec.Config["min.insync.replicas"]); err == nil && n > 0 {
		inv.MinInsyncReplicas = n
	}
	return inv
}

// ContainerCount returns the number of container machines.
func (c Config) ContainerCount() int {
	n := 0
	for _, m := range c.Machines {
		if m.Container {
			n++
		}
	}
	return n
}

// Equal reports whether two configs declare the same cluster. The parsed OpenSSH configuration is ignored,
// because it is consulted only when a config is used.
func (c Config) Equal(other Config) bool {
	c.SSH.file, other.SSH.file = nil, nil
	return reflect.DeepEqual(c, other)
}

// specs runs each component's validation if there are no other problems. This keeps component-specific rules in
// one place, while still reporting them before anything is modified.
func (c *checker) specs() {
	if len(c.problems) > 0 {
		return
	}
	if c.config.ZooKeeper != nil {
		spec := c.config.ZooKeeperSpec()
		c.addSpecProblems("zookeeper", zookeeper.Validate(spec), func(_ string, i int) string { return spec.Members[i].Machine })
	}
	if c.config.Kafka != nil {
		spec := c.config.KafkaSpec()
		c.addSpecProblems("kafka", kafka.Validate(spec), func(list string, i int) string {
			if list == "controllers" {
				return spec.Controllers[i].Machine
			}
			return spec.Brokers[i].Machine
		})
	}
	if c.config.HDFS != nil {
		c.fileSystem()
	}
	if c.config.Spark != nil {
		c.addSpecProblems("spark", spark.Validate(c.config.SparkSpec()), nil)
	}
}

// serverPath matches the path of a field of one server in a spec.
var serverPath = regexp.MustCompile(`^(members|brokers|controllers|dataNodes)\[(\d+)\](.+)$`)

// moreDirs matches the path of an additional data directory.
var moreDirs = regexp.MustCompile(`^moreDataDirs\[(\d+)\]$`)

// layoutKey maps a path in a component's layout to its stack file key, allowing for data directories that were
// written as a list.
func (c *checker) layoutKey(section, path string) string {
	if parts := moreDirs.FindStringSubmatch(path); parts != nil {
		i, _ := strconv.Atoi(parts[1])
		return fmt.Sprintf("dataDirs[%d]", i+1)
	}
	if k := c.config.Kafka; path == "dataDir" && (section == "hdfs" || section == "kafka" && len(k.DataDirs) > 0) {
		return "dataDirs[0]"
	}
	return path
}

// addSpecProblems adds a component's problems, translating spec paths to stack file keys. A problem with a
// server's ID is reported on its entry in the ID map, and any other server problem on the machine.
func (c *checker) addSpecProblems(section string, problems problem.List, machine func(list string, index int) string) {
	for _, p := range problems {
		path := section + "." + c.layoutKey(section, strings.TrimPrefix(p.Path, "layout."))
		if parts := serverPath.FindStringSubmatch(p.Path); parts != nil {
			i, _ := strconv.Atoi(parts[2])
			name := machine(parts[1], i)
			at := slices.IndexFunc(c.config.Machines, func(m Machine) bool { return m.Name == name })
			path = fmt.Sprintf("machines[%d]%s", at, parts[3])
			if parts[3] == ".id" {
				path = join(section+"."+parts[1], name)
			}
		}
		c.problems.Add(path, "%s", p.Message)
	}
}

// Subjects returns the machines, in order, with their desired states for a preflight check. Release digests are
// omitted, because they are only known after a download and no check needs them. root is the project directory.
func (c Config) Subjects(root string) ([]preflight.Subject, error) {
	var components []map[string]machine.State
	for _, one := range []struct {
		declared bool
		states   func() (map[string]machine.State, error)
	}{
		{c.ZooKeeper != nil, func() (map[string]machine.State, error) { return zookeeper.States(c.ZooKeeperSpec()) }},
		{c.Kafka != nil, func() (map[string]machine.State, error) { return kafka.States(c.KafkaSpec()) }},
		{c.HDFS != nil, func() (map[string]machine.State, error) { return hdfs.States(c.HDFSSpec()) }},
		{c.Spark != nil, func() (map[string]machine.State, error) { return spark.States(c.SparkSpec()) }},
		{c.exportsKafkaMetrics(), func() (map[string]machine.State, error) { return c.agents().States(), nil }},
		{c.Monitoring != nil, func() (map[string]machine.State, error) { return c.MonitoringSpec().States(), nil }},
	} {
		if !one.declared {
			continue
		}
		states, err := one.states()
		if err != nil {
			return nil, err
		}
		components = append(components, states)
	}
	subjects := make([]preflight.Subject, len(c.Machines))
	for i, m := range c.Machines {
		s := preflight.Subject{Host: c.Host(root, m), Address: m.Address, Made: m.Container, States: []machine.State{c.hostState(m)}}
		for _, states := range components {
			if state, ok := states[m.Name]; ok {
				s.States = append(s.States, state)
			}
		}
		for j, declared := range c.Jobs {
			if declared.Machine != m.Name {
				continue
			}
			state, err := c.jobState(j)
			if err != nil {
				return nil, fmt.Errorf("job %s: %w", declared.Name, err)
			}
			s.States = append(s.States, state)
		}
		if c.exportsKafkaMetrics() && m.Name == c.monitoringHome() {
			state, err := job.State(c.jobSpec(c.exporter(), []int{monitoring.ExporterPort}))
			if err != nil {
				return nil, err
			}
			s.States = append(s.States, state)
		}
		subjects[i] = s
	}
	return subjects, nil
}

func (c Config) hostState(m Machine) machine.State {
	return host.State(host.Spec{Cluster: c.Name, Machine: m.Name, Architecture: m.architecture(), Java: c.Java.Wanted(), OS: c.OS.host()})
}
