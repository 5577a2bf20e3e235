// Package inventory says what a cluster consists of and how to reach it: the
// one description that the operator's tool works from, whether it comes from a
// Pulumi stack's outputs or from a file.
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

// Cluster is everything an operator's tool must know of a cluster.
type Cluster struct {
	Name      string     `json:"name"`
	Machines  []Machine  `json:"machines"`
	ZooKeeper *ZooKeeper `json:"zookeeper,omitempty"`
	Kafka     *Kafka     `json:"kafka,omitempty"`
	HDFS      *HDFS      `json:"hdfs,omitempty"`
	Spark     *Spark     `json:"spark,omitempty"`
	// Monitoring is the cluster's Prometheus; nil where it has none of its own.
	Monitoring *Monitoring `json:"monitoring,omitempty"`
	// Watchers are the other services of monitoring, on all machines.
	Watchers []Server `json:"watchers,omitempty"`
	Topics   []Topic  `json:"topics,omitempty"`
	Jobs     []Job    `json:"jobs,omitempty"`
	// Users lists the users of a closed cluster, those of jobs too.
	Users []User `json:"users,omitempty"`
}

// User is a declared user.
type User struct {
	Name string `json:"name"`
	// Password says that the user logs in with one; else by certificate.
	Password bool         `json:"password,omitempty"`
	ACLs     []access.ACL `json:"acls,omitempty"`
}

// Machine is a machine and how to reach it.
type Machine struct {
	Name string      `json:"name"`
	Host remote.Host `json:"host"`
	// Address is the one at which the cluster's other machines reach it; SSH may use
	// another.
	Address string `json:"address"`
}

// ZooKeeper is the ensemble.
type ZooKeeper struct {
	// Members maps machine names to their myid, 1 to 255.
	Members    map[string]int `json:"members"`
	ClientPort int            `json:"clientPort"`
	Unit       string         `json:"unit"`
	DataDir    string         `json:"dataDir"`
	ConfigFile string         `json:"configFile"`
}

// Kafka is the brokers.
type Kafka struct {
	Version string `json:"version"`
	// Mode is kraft where the brokers keep the cluster's metadata; else the ensemble does.
	Mode string `json:"mode,omitempty"`
	// ClusterID is Kafka's own, where it is known: brokers that have another one
	// are another cluster's.
	ClusterID string `json:"clusterId,omitempty"`
	// Brokers maps machine names to broker ids.
	Brokers map[string]int32 `json:"brokers"`
	// Controllers are the dedicated controllers; nil where brokers keep the metadata, or
	// the ensemble.
	Controllers *Controllers `json:"controllers,omitempty"`
	// Port is the client listener's. In a closed cluster it is the brokers' own: ops and Kafka's
	// tools log in there.
	Port int `json:"port"`
	// TLS are the listeners with encryption; nil where there are none.
	TLS *TLS `json:"tls,omitempty"`
	// Listeners lists the listeners of kafka.listeners, the brokers' own first. Login names the properties file on a broker's
	// machine with which ops and Kafka's tools log in; it is empty where brokers ask for no login.
	Listeners []Listener `json:"listeners,omitempty"`
	Login     string     `json:"login,omitempty"`
	Unit      string     `json:"unit"`
	// Home is the current release's directory: its bin holds the kafka-*.sh.
	Home       string `json:"home"`
	ConfigFile string `json:"configFile"`
	DataDir    string `json:"dataDir"`
	// MoreDataDirs are further ones, as on other disks.
	MoreDataDirs []string `json:"moreDataDirs,omitempty"`
	// Chroot is the path in ZooKeeper below which the cluster keeps everything.
	Chroot string `json:"chroot,omitempty"`
	// MinInsyncReplicas is the broker default.
	MinInsyncReplicas int `json:"minInsyncReplicas"`
	// NoReceipt has changes write no records of their own to the cluster.
	NoReceipt bool `json:"noReceipt,omitempty"`
}

// Listener is one way into every broker.
type Listener struct {
	Name     string `json:"name"`
	Protocol string `json:"protocol"`
	Port     int    `json:"port"`
}

// HDFS is the file system.
type HDFS struct {
	// URI is its address for clients.
	URI string `json:"uri"`
	// User runs the servers, and may do everything in the file system.
	User string `json:"user"`
	// Servers lists the servers of all machines, the NameNode first.
	Servers []Server `json:"servers"`
	// DataDirs hold the data on each machine.
	DataDirs []string `json:"dataDirs"`
	// Home is the current release's directory: its bin holds hdfs.
	Home string `json:"home"`
}

// UsesTLS reports whether any listener of the cluster is encrypted.
func (k Kafka) UsesTLS() bool {
	return k.TLS != nil || slices.ContainsFunc(k.Listeners, func(l Listener) bool { return strings.HasSuffix(l.Protocol, "SSL") })
}

// ForClients is the address, host:port, that clients without TLS have for a broker: of one that
// was asked by the brokers' own listener, and advertises that.
func (k Kafka) ForClients(address string) string {
	if k.TLS == nil {
		return address
	}
	return replacePort(address, k.TLS.BrokersPort, k.Port)
}

// AmongBrokers is the address that the other brokers have for one, of that for clients without
// TLS.
func (k Kafka) AmongBrokers(address string) string {
	if k.TLS == nil {
		return address
	}
	return replacePort(address, k.Port, k.TLS.BrokersPort)
}

// WithTLS is the address of the same broker for clients with TLS.
func (k Kafka) WithTLS(address string) string { return replacePort(address, k.Port, k.TLS.Port) }

// Closed reports whether brokers refuse who has no certificate or password.
func (k Kafka) Closed() bool { return k.TLS != nil && k.TLS.PasswordsPort != 0 }

// LoginFrom returns the file on a broker's machine that names the certificate or the password by which weir logs
// in; "" where nobody has to.
func (k Kafka) LoginFrom() string {
	if !k.Closed() {
		return k.Login
	}
	return k.ConfigFile
}

// moved has another port in place of a certain one.
func replacePort(address string, from, to int) string {
	host, port, err := net.SplitHostPort(address)
	if err != nil || port != strconv.Itoa(from) {
		return address
	}
	return net.JoinHostPort(host, strconv.Itoa(to))
}

// TLS are the listeners of brokers that have encryption.
type TLS struct {
	// Port is the clients', BrokersPort that of the brokers themselves, and of ops.
	Port        int `json:"port"`
	BrokersPort int `json:"brokersPort"`
	// PasswordsPort is the port of clients with a password; 0 where the cluster is open.
	PasswordsPort int `json:"passwordsPort,omitempty"`
	// Open says that a cluster which is to be closed still serves everybody.
	Open bool `json:"open,omitempty"`
	// Authority is the certificate by which the brokers are known, in PEM.
	Authority string `json:"authority,omitempty"`
}

// Controllers keep a cluster's metadata as processes of their own.
type Controllers struct {
	// Members maps machine names to node ids.
	Members map[string]int32 `json:"members"`
	// Port is the port at which they and the brokers reach each other.
	Port       int    `json:"port"`
	Unit       string `json:"unit"`
	DataDir    string `json:"dataDir"`
	ConfigFile string `json:"configFile"`
}

// Has says that a machine has one of the controllers; there may be none.
func (c *Controllers) Has(machine string) bool {
	if c == nil {
		return false
	}
	_, has := c.Members[machine]
	return has
}

// Spark is a master and its workers.
type Spark struct {
	// Master and Workers are names of machines.
	Master  string   `json:"master"`
	Workers []string `json:"workers"`
	// Port is the master's for its workers and jobs, WorkerPort that of each worker.
	Port       int    `json:"port"`
	WorkerPort int    `json:"workerPort"`
	MasterUnit string `json:"masterUnit"`
	WorkerUnit string `json:"workerUnit"`
	// Console is host:port of the master's page, as seen on its machine.
	Console string `json:"console"`
}

// Monitoring is a Prometheus that watches the cluster.
type Monitoring struct {
	Machine string `json:"machine"` // its machine
	// Address is host:port, as the cluster's other machines reach it.
	Address string `json:"address"`
	Unit    string `json:"unit"` // its service
	// Exporter is the service on that machine that asks brokers about groups, partitions and disks.
	Exporter string `json:"exporter,omitempty"`
}

// Topic is a declared topic.
type Topic struct {
	Name              string            `json:"name"`
	Partitions        int32             `json:"partitions"`
	ReplicationFactor int16             `json:"replicationFactor"`
	Config            map[string]string `json:"config,omitempty"`
	// NeedsAllReplicas says that it is meant to refuse writes while one of its brokers is away.
	NeedsAllReplicas bool `json:"needsAllReplicas,omitempty"`
}

// MeantToNeedAll says that a topic is declared to refuse writes while one of its brokers is away.
func (c Cluster) MeantToNeedAll(topic string) bool {
	return slices.ContainsFunc(c.Topics, func(t Topic) bool { return t.Name == topic && t.NeedsAllReplicas })
}

// Job is a program deployed on a machine.
type Job struct {
	Name    string `json:"name"`
	Kind    string `json:"kind"` // "producer", "popularity", "spark"
	Machine string `json:"machine"`
	Unit    string `json:"unit"`
	// Topic is the input of a calculator, the output of a producer.
	Topic           string `json:"topic"`
	SnapshotTopic   string `json:"snapshotTopic,omitempty"`
	DeadLetterTopic string `json:"deadLetterTopic,omitempty"`
	// MetricsAddress is host:port of the Prometheus page, as seen on its machine.
	MetricsAddress string `json:"metricsAddress,omitempty"`
	// IntervalSeconds is the interval at which a calculator publishes.
	IntervalSeconds float64 `json:"intervalSeconds,omitempty"`
	// Console is host:port of the page of a job on Spark, as seen on its machine.
	Console string `json:"console,omitempty"`
	// Page is a calculator's page for other machines; nil where there is none.
	Page *Page `json:"page,omitempty"`
}

// Page is a page that a job shows.
type Page struct {
	// Address is host:port, as the cluster's other machines reach it.
	Address string `json:"address"`
	// Access says who may look: "public" or "token".
	Access string `json:"access"`
}

// Machine returns the machine of that name.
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
	return Machine{}, fmt.Errorf("cluster %s has no machine %q; its machines are %s", c.Name, name, strings.Join(names, ", "))
}

// Job returns the job of that name.
func (c Cluster) Job(name string) (Job, error) {
	var names []string
	for _, j := range c.Jobs {
		if j.Name == name {
			return j, nil
		}
		names = append(names, j.Name)
	}
	slices.Sort(names)
	return Job{}, fmt.Errorf("there is no job %q; the jobs are: %s", name, strings.Join(names, ", "))
}

// ZooKeeperConnect returns the members' client addresses, host:port, in the order
// of Machines.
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

// Bootstrap returns the brokers' client addresses, host:port, in the order of Machines.
func (c Cluster) Bootstrap() []string {
	if c.Kafka == nil {
		return nil
	}
	return c.BootstrapAt(c.Kafka.Port)
}

// BootstrapTLS returns those with TLS; none where there are none.
func (c Cluster) BootstrapTLS() []string {
	if c.Kafka == nil || c.Kafka.TLS == nil {
		return nil
	}
	return c.BootstrapAt(c.Kafka.TLS.Port)
}

// BootstrapJobs returns the brokers' addresses for the cluster's own jobs, which have certificates in
// a closed cluster.
func (c Cluster) BootstrapJobs() []string {
	if c.Kafka != nil && c.Kafka.Closed() {
		return c.BootstrapTLS()
	}
	return c.Bootstrap()
}

// BootstrapPasswords returns those for clients with a password; none where the cluster is open.
func (c Cluster) BootstrapPasswords() []string {
	if c.Kafka == nil || !c.Kafka.Closed() {
		return nil
	}
	return c.BootstrapAt(c.Kafka.TLS.PasswordsPort)
}

// BootstrapAt returns the brokers' addresses at a port.
func (c Cluster) BootstrapAt(port int) []string {
	var addrs []string
	for _, m := range c.Machines {
		if _, ok := c.Kafka.Brokers[m.Name]; ok {
			addrs = append(addrs, net.JoinHostPort(m.Address, strconv.Itoa(port)))
		}
	}
	return addrs
}

// Rebase makes the relative paths of the way to each machine relative to dir.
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

// Secrets returns all secrets in the inventory, sorted, each once.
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

// WithoutSecrets is the inventory without what must not be passed on, and the
// names of the machines, sorted, that cannot be reached without it.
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

// Says compares two descriptions of a cluster, without their secrets, the files of whoever logs in, and the values
// that are not declared.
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
	})
	if c.Kafka != nil && c.Kafka.TLS != nil {
		k, t := *c.Kafka, *c.Kafka.TLS
		t.Authority, t.Open, k.TLS, c.Kafka = "", false, &t, &k
	}
	return json.Marshal(c)
}

// secrets are the fields of a Host that hold some.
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
