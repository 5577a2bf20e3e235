// Package inventory describes the components of a cluster and how to reach them. It is the only description
// that the ops CLI works from, and is read either from a Pulumi stack's outputs or from a file.
//
// This package is not part of weir's public API.
package inventory

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka/access"
	"weir/provision/remote"
)

// Cluster holds everything that the ops CLI needs to know about a cluster.
type Cluster struct {
	Name      string     `json:"name"`
	Machines  []Machine  `json:"machines"`
	ZooKeeper *ZooKeeper `json:"zookeeper,omitempty"`
	Kafka     *Kafka     `json:"kafka,omitempty"`
	HDFS      *HDFS      `json:"hdfs,omitempty"`
	Spark     *Spark     `json:"spark,omitempty"`
	// Connect describes the Kafka Connect workers. It is omitted if the cluster has no workers.
	Connect *Connect `json:"connect,omitempty"`
	Backups []Backup `json:"backups,omitempty"`
	// Monitoring is the cluster's first Prometheus server. It is omitted if the cluster does not run one.
	Monitoring *Monitoring `json:"monitoring,omitempty"`
	// Watchers are the remaining monitoring services on all machines, including a second Prometheus server and exporter.
	Watchers []Server `json:"watchers,omitempty"`
	Topics   []Topic  `json:"topics,omitempty"`
	Jobs     []Job    `json:"jobs,omitempty"`
	// Users lists the Kafka users of a secured cluster, including the users of jobs.
	Users []User `json:"users,omitempty"`
	// ExternalUsers lists the users that other stacks manage. A trailing * matches by prefix.
	ExternalUsers []string `json:"externalUsers,omitempty"`
	// RequireConfirmation is false if an edit may expire records without --yes-delete-data. It defaults to true.
	RequireConfirmation *bool `json:"requireConfirmation,omitempty"`
}

// RequiresConfirmation returns the effective value of RequireConfirmation.
func (c Cluster) RequiresConfirmation() bool {
	return c.RequireConfirmation == nil || *c.RequireConfirmation
}

// Backup is a declared backup.
type Backup struct {
	Name    string `json:"name"`
	Machine string `json:"machine"`
	// Topics and Exclude hold regular expressions.
	Topics  []string `json:"topics"`
	Exclude []string `json:"exclude,omitempty"`
	// EncryptionKeys holds the ids of the keys, newest first.
	EncryptionKeys []string `json:"encryptionKeys,omitempty"`
	// To is an s3:// URL, or a directory on the machine.
	To              string  `json:"to"`
	AccessKeyID     string  `json:"accessKeyId,omitempty"`
	InstanceRole    bool    `json:"instanceRole,omitempty"`
	IntervalSeconds float64 `json:"intervalSeconds"`
	// MetricsAddress is the host:port of the service, as seen from its machine.
	MetricsAddress string `json:"metricsAddress"`
}

// User is a declared Kafka user.
type User struct {
	Name string `json:"name"`
	// Password is true if the user authenticates with a password that weir manages.
	Password bool         `json:"password,omitempty"`
	ACLs     []access.ACL `json:"acls,omitempty"`
	// Authentication is "mtls" or "oauth" if the stack file declares that method for the user.
	Authentication string `json:"authentication,omitempty"`
	// Subject is the value of the principal claim in the tokens of an OAuth user.
	Subject string `json:"subject,omitempty"`
}

// Method returns the user's authentication method. It is empty for the user of a job, and if weir does not manage the
// cluster's credentials.
func (u User) Method() string {
	if u.Password {
		return access.SCRAM
	}
	return u.Authentication
}

// KafkaName returns the name under which Kafka's ACLs and quotas know the user.
func (u User) KafkaName() string {
	if u.Authentication == access.OAuth {
		return access.OAuthName(u.Subject)
	}
	return u.Name
}

// Machine is a machine of the cluster with its SSH settings.
type Machine struct {
	Name string      `json:"name"`
	Host remote.Host `json:"host"`
	// Address is the address at which the other machines of the cluster reach this machine. It can differ from
	// the SSH address.
	Address string `json:"address"`
}

// ZooKeeper describes the ZooKeeper ensemble.
type ZooKeeper struct {
	// Members maps machine names to their myid, from 1 to 255.
	Members    map[string]int `json:"members"`
	ClientPort int            `json:"clientPort"`
	Unit       string         `json:"unit"`
	DataDir    string         `json:"dataDir"`
	ConfigFile string         `json:"configFile"`
}

// Kafka describes the Kafka brokers.
type Kafka struct {
	Version string `json:"version"`
	// Mode is kraft if the cluster's metadata is managed by KRaft. Otherwise it is stored in ZooKeeper.
	Mode string `json:"mode,omitempty"`
	// ClusterID is the Kafka cluster ID, if known. A broker that reports a different ID belongs to another
	// cluster.
	ClusterID string `json:"clusterId,omitempty"`
	// Brokers maps machine names to broker IDs.
	Brokers map[string]int32 `json:"brokers"`
	// Controllers describes the dedicated KRaft controllers. It is omitted in combined mode and with ZooKeeper.
	Controllers *Controllers `json:"controllers,omitempty"`
	// BrokerOnly lists the machines whose brokers are not controllers, although other brokers are. It is omitted if
	// it is empty.
	BrokerOnly []string `json:"brokerOnly,omitempty"`
	// Port is the port of the client listener. In a secured cluster it is the inter-broker listener, which ops
	// and the Kafka command-line tools also use.
	Port int `json:"port"`
	// TLS describes the TLS listeners. It is omitted if there are none.
	TLS *TLS `json:"tls,omitempty"`
	// Listeners lists the listeners from kafka.listeners, starting with the inter-broker listener. Login is the
	// path of the client properties file on a broker's machine that ops and the Kafka tools use to
	// authenticate. It is empty if the brokers do not require authentication.
	Listeners []Listener `json:"listeners,omitempty"`
	Login     string     `json:"login,omitempty"`
	// ExternalListeners lists the listeners from kafka.externalListeners.
	ExternalListeners []ExternalListener `json:"externalListeners,omitempty"`
	// OwnKeyStores names the listeners of a cluster with TLS for which kafka.config sets a separate key store.
	OwnKeyStores []string `json:"ownKeyStores,omitempty"`
	// OAuth describes the identity provider. It is omitted if the brokers accept no tokens.
	OAuth *OAuth `json:"oauth,omitempty"`
	Unit  string `json:"unit"`
	// Home is the directory of the current release. Its bin directory contains the kafka-*.sh scripts.
	Home       string `json:"home"`
	ConfigFile string `json:"configFile"`
	DataDir    string `json:"dataDir"`
	// MoreDataDirs lists additional log directories, typically on other disks.
	MoreDataDirs []string `json:"moreDataDirs,omitempty"`
	// DataDirsByMachine holds the log directories of the brokers that do not use DataDir and MoreDataDirs.
	DataDirsByMachine map[string][]string `json:"dataDirsByMachine,omitempty"`
	// DiskReserveBytes is the size of the reserve on each data disk of the brokers and controllers. It is omitted unless it is declared.
	DiskReserveBytes int64 `json:"diskReserveBytes,omitempty"`
	// OpenFiles is the open file limit of the brokers. It is omitted unless it is above the default.
	OpenFiles int `json:"openFiles,omitempty"`
	// LogLevels holds the declared log levels, by logger.
	LogLevels map[string]string `json:"logLevels,omitempty"`
	// Chroot is the ZooKeeper path under which the cluster stores its metadata.
	Chroot string `json:"chroot,omitempty"`
	// MinInsyncReplicas is the brokers' default for min.insync.replicas.
	MinInsyncReplicas int `json:"minInsyncReplicas"`
	// NoReceipt disables the canary records that weir writes to the cluster during a change.
	NoReceipt bool `json:"noReceipt,omitempty"`
	// MaxConcurrentRestarts is how many brokers may restart together. It is omitted if they restart one at a time.
	MaxConcurrentRestarts int `json:"maxConcurrentRestarts,omitempty"`
	// RebuildThrottle is the limit on copying a broker's lost replicas: "auto", or a rate such as "80MiB/s". It is omitted unless it is declared.
	RebuildThrottle string `json:"rebuildThrottle,omitempty"`
	// Throttles holds the cluster-wide replication rates that kafka.config declares, by setting name.
	Throttles map[string]string `json:"throttles,omitempty"`
	// MinHealthySeconds is how long the cluster must stay healthy before each broker restarts.
	MinHealthySeconds int `json:"minHealthySeconds,omitempty"`
	// BeforeRestart is the shell command that runs before each broker restarts.
	BeforeRestart string `json:"beforeRestart,omitempty"`
	// AfterRestart is the shell command that runs after each broker has restarted.
	AfterRestart string `json:"afterRestart,omitempty"`
	// HookTimeoutSeconds limits each of those commands. It is omitted without them, or if it is not declared.
	HookTimeoutSeconds int `json:"hookTimeoutSeconds,omitempty"`
}

// Listener describes a listener that every broker exposes.
type Listener struct {
	Name     string `json:"name"`
	Protocol string `json:"protocol"`
	Port     int    `json:"port"`
}

// HDFS describes the HDFS file system.
type HDFS struct {
	// URI is the address that clients use for the file system.
	URI string `json:"uri"`
	// User is the system user that runs the servers. It is also the HDFS superuser.
	User string `json:"user"`
	// Servers lists the HDFS servers on all machines, starting with the NameNode.
	Servers []Server `json:"servers"`
	// DataDirs are the data directories on each machine.
	DataDirs []string `json:"dataDirs"`
	// Home is the directory of the current release. Its bin directory contains the hdfs command.
	Home string `json:"home"`
}

// LogDirs returns the log directories of the broker on a machine. There is at least one.
func (k Kafka) LogDirs(machine string) []string {
	if own := k.DataDirsByMachine[machine]; len(own) > 0 {
		return slices.Clone(own)
	}
	return append([]string{k.DataDir}, k.MoreDataDirs...)
}

// UsesTLS reports whether any listener of the cluster is encrypted.
func (k Kafka) UsesTLS() bool {
	return k.TLS != nil || slices.ContainsFunc(k.Listeners, func(l Listener) bool { return strings.HasSuffix(l.Protocol, "SSL") }) ||
		slices.ContainsFunc(k.ExternalListeners, func(l ExternalListener) bool { return strings.HasSuffix(l.Protocol, "SSL") })
}

// ForClients converts a broker's advertised address on the inter-broker listener to its address for clients
// without TLS.
func (k Kafka) ForClients(address string) string {
	if k.TLS == nil {
		return address
	}
	return replacePort(address, k.TLS.BrokersPort, k.Port)
}

// AmongBrokers converts a broker's address for clients without TLS to its inter-broker address.
func (k Kafka) AmongBrokers(address string) string {
	if k.TLS == nil {
		return address
	}
	return replacePort(address, k.Port, k.TLS.BrokersPort)
}

// WithTLS converts a broker's client address to its address for TLS clients.
func (k Kafka) WithTLS(address string) string { return replacePort(address, k.Port, k.TLS.Port) }

// Closed reports whether the cluster is secured, meaning that clients need a certificate or a password.
func (k Kafka) Closed() bool { return k.TLS != nil && k.TLS.PasswordsPort != 0 }

// LoginFrom returns the path of the file on a broker's machine that specifies weir's Kafka credentials. It
// returns "" if authentication is not required.
func (k Kafka) LoginFrom() string {
	if !k.Closed() {
		return k.Login
	}
	return k.ConfigFile
}

// replacePort returns address with its port changed from one value to another. An address with any other port
// is returned unchanged.
func replacePort(address string, from, to int) string {
	host, port, err := net.SplitHostPort(address)
	if err != nil || port != strconv.Itoa(from) {
		return address
	}
	return net.JoinHostPort(host, strconv.Itoa(to))
}

// TLS describes the brokers' TLS listeners.
type TLS struct {
	// Port is the port for TLS clients. BrokersPort is the port of the inter-broker listener, which ops also
	// uses.
	Port        int `json:"port"`
	BrokersPort int `json:"brokersPort"`
	// PasswordsPort is the port for clients that authenticate with a password. It is 0 if the cluster is
	// unauthenticated.
	PasswordsPort int `json:"passwordsPort,omitempty"`
	// Open is true if authentication is being enabled but the cluster still accepts anonymous clients.
	Open bool `json:"open,omitempty"`
	// Authority is the CA certificate that clients use to verify the brokers, in PEM format.
	Authority string `json:"authority,omitempty"`
}

// Controllers describes dedicated KRaft controllers, which run as separate processes from the brokers.
type Controllers struct {
	// Members maps machine names to node IDs.
	Members map[string]int32 `json:"members"`
	// Port is the port of the controller listener, which is used by the controllers and the brokers.
	Port       int    `json:"port"`
	Unit       string `json:"unit"`
	DataDir    string `json:"dataDir"`
	ConfigFile string `json:"configFile"`
}

// Combined reports whether the broker on a machine is also a controller, provided that the cluster uses KRaft.
func (k Kafka) Combined(machine string) bool {
	_, hasBroker := k.Brokers[machine]
	return hasBroker && k.Controllers == nil && !slices.Contains(k.BrokerOnly, machine)
}

// Voters returns the node IDs of a KRaft cluster's controllers by machine, whether dedicated or in combined mode.
func (k Kafka) Voters() map[string]int32 {
	if k.Controllers != nil {
		return k.Controllers.Members
	}
	all := map[string]int32{}
	for machine, id := range k.Brokers {
		if k.Combined(machine) {
			all[machine] = id
		}
	}
	return all
}

// Has reports whether a machine runs a dedicated controller. c may be nil.
func (c *Controllers) Has(machine string) bool {
	if c == nil {
		return false
	}
	_, has := c.Members[machine]
	return has
}

// Spark describes a Spark master and its workers.
type Spark struct {
	// Master and Workers are machine names.
	Master  string   `json:"master"`
	Workers []string `json:"workers"`
	// Port is the port on which the master accepts workers and jobs. WorkerPort is the port of each worker.
	Port       int    `json:"port"`
	WorkerPort int    `json:"workerPort"`
	MasterUnit string `json:"masterUnit"`
	WorkerUnit string `json:"workerUnit"`
	// Console is the host:port of the master's web UI, as seen from the master's machine.
	Console string `json:"console"`
}

// Connect describes the Kafka Connect workers.
type Connect struct {
	// Workers lists the machines that run a worker.
	Workers []string `json:"workers"`
	// Port is the port of each worker's REST API.
	Port int `json:"port"`
}

// Monitoring describes the Prometheus server that monitors the cluster.
type Monitoring struct {
	Machine string `json:"machine"` // Machine is the machine that runs Prometheus.
	// Address is the host:port at which the other machines of the cluster reach Prometheus.
	Address string `json:"address"`
	Unit    string `json:"unit"` // Unit is the systemd unit of Prometheus.
	// Exporter is the systemd unit on the same machine that exports metrics about consumer groups, partitions
	// and disks.
	Exporter string `json:"exporter,omitempty"`
}

// Topic is a declared topic.
type Topic struct {
	Name              string            `json:"name"`
	Partitions        int32             `json:"partitions"`
	ReplicationFactor int16             `json:"replicationFactor"`
	Config            map[string]string `json:"config,omitempty"`
	// NeedsAllReplicas is true if the topic is intended to reject writes while any of its replicas is
	// unavailable.
	NeedsAllReplicas bool `json:"needsAllReplicas,omitempty"`
}

// MeantToNeedAll reports whether a topic is declared with NeedsAllReplicas.
func (c Cluster) MeantToNeedAll(topic string) bool {
	return slices.ContainsFunc(c.Topics, func(t Topic) bool { return t.Name == topic && t.NeedsAllReplicas })
}

// Job is a program deployed on a machine.
type Job struct {
	Name    string `json:"name"`
	Kind    string `json:"kind"` // Kind is "producer", "popularity" or "spark".
	Machine string `json:"machine"`
	Unit    string `json:"unit"`
	// Topic is the input topic of a calculator or the output topic of a producer.
	Topic           string `json:"topic"`
	SnapshotTopic   string `json:"snapshotTopic,omitempty"`
	DeadLetterTopic string `json:"deadLetterTopic,omitempty"`
	// MetricsAddress is the host:port of the job's Prometheus endpoint, as seen from the job's machine.
	MetricsAddress string `json:"metricsAddress,omitempty"`
	// IntervalSeconds is the interval at which a calculator publishes its results.
	IntervalSeconds float64 `json:"intervalSeconds,omitempty"`
	// Console is the host:port of a Spark job's web UI, as seen from the job's machine.
	Console string `json:"console,omitempty"`
	// Page is the web page that a calculator serves to other machines. It is omitted if there is none.
	Page *Page `json:"page,omitempty"`
}

// Page describes a web page served by a job.
type Page struct {
	// Address is the host:port at which the other machines of the cluster reach the page.
	Address string `json:"address"`
	// Access controls who can view the page. It is "public" or "token".
	Access string `json:"access"`
}

// Machine returns the machine with the given name.
func (c Cluster) Machine(name string) (Machine, error) {
	for _, m := range c.Machines {
		if m.Name == name {
			return m, nil
		}
	}
	var names []string
	for _, m := range c.Machines {
		names = append(names, m.Name)
	}
	return Machine{}, fmt.Errorf("cluster %s has no machine %q; available machines: %s", c.Name, name, strings.Join(names, ", "))
}

// Job returns the job with the given name.
func (c Cluster) Job(name string) (Job, error) {
	var names []string
	for _, j := range c.Jobs {
		if j.Name == name {
			return j, nil
		}
		names = append(names, j.Name)
	}
	slices.Sort(names)
	return Job{}, fmt.Errorf("job %q does not exist; available jobs: %s", name, strings.Join(names, ", "))
}

// ZooKeeperConnect returns the client addresses (host:port) of the ZooKeeper servers, in the order of Machines.
func (c Cluster) ZooKeeperConnect() []string {
	if c.ZooKeeper == nil {
		return nil
	}
	var addrs []string
	for _, m := range c.Machines {
		if _, ok := c.ZooKeeper.Members[m.Name]; ok {
			addrs = append(addrs, net.JoinHostPort(m.Address, strconv.Itoa(c.ZooKeeper.ClientPort)))
		}
	}
	return addrs
}

// Bootstrap returns the client addresses (host:port) of the brokers, in the order of Machines.
func (c Cluster) Bootstrap() []string {
	if c.Kafka == nil {
		return nil
	}
	return c.BootstrapAt(c.Kafka.Port)
}

// BootstrapTLS returns the bootstrap addresses for TLS clients, or nil if TLS is not enabled.
func (c Cluster) BootstrapTLS() []string {
	if c.Kafka == nil || c.Kafka.TLS == nil {
		return nil
	}
	return c.BootstrapAt(c.Kafka.TLS.Port)
}

// BootstrapJobs returns the bootstrap addresses for the cluster's jobs, which use mTLS in a secured cluster.
func (c Cluster) BootstrapJobs() []string {
	if c.Kafka != nil && c.Kafka.Closed() {
		return c.BootstrapTLS()
	}
	return c.Bootstrap()
}

// BootstrapPasswords returns the bootstrap addresses for clients that authenticate with a password, or nil if
// the cluster is unauthenticated.
func (c Cluster) BootstrapPasswords() []string {
	if c.Kafka == nil || !c.Kafka.Closed() {
		return nil
	}
	return c.BootstrapAt(c.Kafka.TLS.PasswordsPort)
}

// BootstrapAt returns the brokers' addresses with the given port.
func (c Cluster) BootstrapAt(port int) []string {
	var addrs []string
	for _, m := range c.Machines {
		if _, ok := c.Kafka.Brokers[m.Name]; ok {
			addrs = append(addrs, net.JoinHostPort(m.Address, strconv.Itoa(port)))
		}
	}
	return addrs
}

// Rebase resolves the relative file paths in each machine's SSH settings against dir.
func (c *Cluster) Rebase(dir string) {
	c.eachHost(func(h *remote.Host) {
		for _, path := range []*string{&h.PrivateKeyFile, &h.PassphraseFile, &h.KnownHosts, &h.RevokedHostKeys} {
			*path = remote.EachPath(*path, func(p string) string {
				if filepath.IsAbs(p) {
					return p
				}
				return filepath.Join(dir, p)
			})
		}
	})
}

// Secrets returns all secrets in the inventory, sorted and deduplicated.
func (c *Cluster) Secrets() []string {
	var all []string
	c.eachHost(func(h *remote.Host) {
		for _, secret := range secrets(h) {
			if *secret != "" {
				all = append(all, *secret)
			}
		}
	})
	slices.Sort(all)
	return slices.Compact(all)
}

// WithoutSecrets returns a copy of the inventory that is safe to share. It also returns the sorted names of the
// machines whose SSH settings needed a secret.
func (c Cluster) WithoutSecrets() (public Cluster, redacted []string) {
	public = c
	public.Machines = slices.Clone(c.Machines)
	for i := range public.Machines {
		m := &public.Machines[i]
		for h := &m.Host; h != nil; h = h.Jump {
			if h.Jump != nil {
				jump := *h.Jump
				h.Jump = &jump
			}
			for _, secret := range secrets(h) {
				if *secret != "" && !slices.Contains(redacted, m.Name) {
					redacted = append(redacted, m.Name)
				}
				*secret = ""
			}
		}
	}
	slices.Sort(redacted)
	return public, redacted
}

// Says reports whether c and other describe the same cluster. It ignores secrets, per-operator SSH settings and
// values that are not declared in the stack file.
func (c Cluster) Says(other Cluster) bool {
	a, err1 := c.declared()
	b, err2 := other.declared()
	return err1 == nil && err2 == nil && bytes.Equal(a, b)
}

func (c Cluster) declared() ([]byte, error) {
	c, _ = c.WithoutSecrets()
	c.eachHost(func(h *remote.Host) {
		h.User, h.PrivateKeyFile, h.PassphraseFile, h.Agent, h.AgentSocket, h.IdentitiesOnly = "", "", "", false, "", false
		h.KnownHosts, h.HostKeyAlias, h.RevokedHostKeys = "", "", ""
		h.ProxyAlias = ""
	})
	if c.Kafka != nil && c.Kafka.TLS != nil {
		k, t := *c.Kafka, *c.Kafka.TLS
		t.Authority, t.Open, k.TLS, c.Kafka = "", false, &t, &k
	}
	return json.Marshal(c)
}

// secrets returns pointers to the secret fields of h.
func secrets(h *remote.Host) []*string {
	return []*string{&h.PrivateKey, &h.Passphrase, &h.Password, &h.SudoPassword}
}

func (c *Cluster) eachHost(do func(*remote.Host)) {
	for i := range c.Machines {
		for h := &c.Machines[i].Host; h != nil; h = h.Jump {
			do(h)
		}
	}
}
