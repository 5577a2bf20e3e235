// Package config defines the types of the stack file, and derives the values that all components need from them:
// connection settings, and the specs of Kafka and ZooKeeper.
//
// The comments on Config and its sections are the source of docs/reference/config.md. A field comment starts with
// the field's name, refers to other keys by their YAML names, and ends with "Defaults to X.", "Required." or
// "Optional.". Booleans that default to false, and lists, maps and sections that have no default, omit that
// sentence. A default that consists of one code span is a literal value, which a test checks.
//
// # Adding a key
//
// These steps add a setting of the brokers. The other sections have the same layers, but no shared struct.
//
//  1. Add a field to Options in provision/kafka/options.go, which the stack file, the resource and the spec embed.
//     A key whose type differs between them needs a field of the same name in Kafka in this file, in KafkaArgs in
//     infra/provider/kafka.go, and in kafka.Spec. Package carry copies it, which TestKeys_ReachTheProvider checks.
//  2. In provision/kafka, use the field, check it in validate.go, and parse it back in read.go, which recovery uses.
//  3. Add its row to infra/stack/component/kafka/keys.go, with the effect of a change, its risks and whether it
//     can be recovered. The reference, the review of a change and the message of ops stack recover are derived from
//     that row. A key without a risk always needs review.
//  4. Add a valid value other than the default to infra/stack/stacktest/change.go. Tests apply it, and compare the
//     restarts and the recovery with the row.
//  5. Run `make generate`, and regenerate docs/reference. Do that after any change to a key's comment too. The provider
//     imports infra/weir, so generate a new input before you use it.
//
// Add the key to inventory.Kafka only if a command of ops needs it. If adoption reads it from an existing cluster, set
// it in kafkaSection in ops/internal/draft/adopted.go. Package stackfile writes it without further changes.
package config

import (
	"time"

	"weir/provision/kafka"
	"weir/provision/remote"
)

// Config declares one cluster.
type Config struct {
	// Name identifies the cluster that owns the machines. A machine that belongs to another cluster is
	// rejected. Defaults to the name of the stack.
	Name string `yaml:"name"`
	// Machines lists the machines that the cluster may run on. It must have at least one entry. Required.
	Machines []Machine `yaml:"machines"`
	// SSH configures how weir connects to machines other than containers.
	SSH SSH `yaml:"ssh"`
	// Containers configures the container machines that weir creates.
	Containers Containers `yaml:"containers"`
	// Java controls the installation of a Java runtime.
	Java Java `yaml:"java"`
	// OS holds the operating system settings of every machine.
	OS OS `yaml:"os"`
	// ZooKeeper configures the ZooKeeper ensemble. If omitted, the cluster has no ensemble.
	ZooKeeper *ZooKeeper `yaml:"zookeeper"`
	// Kafka configures the brokers and controllers. It requires either a `zookeeper` section or `mode: kraft`.
	Kafka *Kafka `yaml:"kafka"`
	// HDFS installs a Hadoop file system on the same machines. Use `{}` for a NameNode on the first machine and
	// a DataNode on every machine.
	HDFS *HDFS `yaml:"hdfs"`
	// Spark installs the Spark cluster that runs jobs of kind `spark`. If omitted, Spark is not installed.
	Spark *Spark `yaml:"spark"`
	// Connect runs Kafka Connect workers, with their connectors and mirrors. See [Kafka Connect](../connect.md).
	// If omitted, no workers are installed.
	Connect *Connect `yaml:"connect"`
	// Backups lists continuous backups of topics and their consumer group offsets. See [Backups](../backups.md).
	Backups []Backup `yaml:"backups"`
	// Monitoring enables metrics and alerts. Use `{}` to collect metrics from all machines and run Prometheus
	// on the first one. If omitted, monitoring is disabled.
	Monitoring *Monitoring `yaml:"monitoring"`
	// Topics lists the cluster's topics. The topics that jobs need are appended automatically.
	Topics []Topic `yaml:"topics"`
	// Users maps each username to its permissions in a secured cluster. weir generates a password for each user
	// unless the secret `password.NAME` is set.
	Users map[string]User `yaml:"users"`
	// DefaultQuotas sets the per-broker quotas of every declared user, with the same names as a user's `quotas`, which
	// override them. They do not apply to weir's own clients. It requires `kafka.security`.
	DefaultQuotas map[string]float64 `yaml:"defaultQuotas"`
	// ExternalUsers lists the users that applications manage in their own stacks. A trailing `*` matches by prefix.
	// `ops drift` and `ops verify` do not report them as undeclared. It does not limit what an application can grant.
	ExternalUsers []string `yaml:"externalUsers"`
	// Jobs lists the programs that run on the machines.
	Jobs []Job `yaml:"jobs"`
	// Include lists files that declare more topics, users and connectors, by their paths in the project directory.
	// In a stack file, an entry of the form `{file: PATH, prefixes: [PREFIX]}` confines the file to names with those
	// prefixes. The limits are 200 files and 4 MiB in total. See [Team files](../team-files.md).
	Include []string `yaml:"include"`
	// TopicRules restricts the topics that the stack file and its included files may declare.
	TopicRules TopicRules `yaml:"topicRules"`
	// RequireConfirmation makes every change that [expires records](../data.md#changes-that-expire-records) require
	// `--yes-delete-data`. Without a terminal, `ops up` then also requires `--yes`, unless all machines are containers.
	// Defaults to `true`.
	RequireConfirmation *bool `yaml:"requireConfirmation"`
	// Verify makes `pulumi up` end every change with the checks of `ops verify`. It then fails if they fail or a change
	// was deferred. See [Verify an update](../pulumi.md#verify-an-update). Defaults to `true`.
	Verify *bool `yaml:"verify"`
	// HideInventory renames the stack output `cluster` to `__cluster`, so that `pulumi up` does not print its hundreds
	// of lines. `ops` reads either name. `ops init` and `ops adopt` set it.
	HideInventory bool `yaml:"hideInventory"`

	// Included holds the files that Include lists. Topics, Users and Connect already contain their entries.
	Included []IncludedFile `yaml:"-" json:"-"`
	// Secrets holds the stack's secret config values, which are never part of weir:cluster.
	Secrets Secrets `yaml:"-"`
	// Passwords holds the password.NAME secrets, keyed by username.
	Passwords map[string]Secret `yaml:"-" json:"-"`
	// KafkaSecrets holds the kafka.SETTING secrets, keyed by setting name.
	KafkaSecrets map[string]Secret `yaml:"-" json:"-"`
	// ConnectSecrets holds the connect.NAME secrets, keyed by name. Only the Pulumi program loads them.
	ConnectSecrets map[string]Secret `yaml:"-" json:"-"`
	// JobSecrets holds the job.NAME secrets, keyed by name. Only the Pulumi program loads them.
	JobSecrets map[string]Secret `yaml:"-" json:"-"`
	// BackupSecrets holds the backup.NAME secrets, keyed by name. Only the Pulumi program loads them.
	BackupSecrets map[string]Secret `yaml:"-" json:"-"`
	// Root is the project directory, which holds the lock files of releases that are not built into weir.
	Root string `yaml:"-" json:"-"`
	// Offline is true if the config was parsed with [Source.Offline].
	Offline bool `yaml:"-" json:"-"`
}

// Machine is either an existing host or a container that weir creates.
type Machine struct {
	// Name identifies the machine in all messages. It must be a DNS label. Required.
	Name string `yaml:"name"`
	// Address is the IP address or DNS name that the other machines use to reach this one. Required.
	Address string `yaml:"address"`
	// Container makes weir create the machine as a local container with the given address. A container cannot
	// set `sshAddress`, `port`, `user`, `hostKey` or `architecture`.
	Container bool `yaml:"container"`
	// Replaces names a machine that has been removed from the list. This machine takes over its ZooKeeper and
	// broker IDs, and its replicas are rebuilt here. The key can remain after the replacement is complete.
	// Optional.
	Replaces string `yaml:"replaces"`
	// SSHAddress is the address for SSH connections. It can be a loopback address, if `port` is forwarded to the
	// machine. Defaults to the value of `address`.
	SSHAddress string `yaml:"sshAddress"`
	// Port is the SSH port of this machine. Defaults to the value of `ssh.port`.
	Port int `yaml:"port"`
	// User is the SSH user on this machine. Defaults to the value of `ssh.user`.
	User string `yaml:"user"`
	// HostKey pins the machine's public host keys, in authorized_keys format with one key per line. Unless the
	// machine is a container, it needs either this key or one of `ssh.knownHosts`, `ssh.config` and
	// `ssh.insecureIgnoreHostKey`. Optional.
	HostKey string `yaml:"hostKey"`
	// Architecture is the CPU architecture, `amd64` or `arm64`. A machine with a different architecture is
	// rejected. Defaults to your workstation's architecture.
	Architecture string `yaml:"architecture"`
	// Rack is the machine's failure domain, such as a rack, a room or an availability zone. The replicas of
	// each partition are spread across racks. If one broker has a rack, all brokers must have one. Optional.
	Rack string `yaml:"rack"`
}

// SSH configures how weir connects to machines other than containers.
type SSH struct {
	// User is the SSH user. Any user other than root needs sudo. If omitted, a user set in the `config` file
	// takes precedence over the default. Defaults to `root`.
	User string `yaml:"user"`
	// Port is the SSH port. If omitted, a port set in the `config` file takes precedence over the default.
	// Defaults to `22`.
	Port int `yaml:"port"`
	// PrivateKeyFile is the path of a private key; alternatively, store the key in the secret `sshPrivateKey`.
	// If it names one of the default OpenSSH keys in ~/.ssh, the other default keys are accepted too. If it
	// names a public key, the matching key in the SSH agent is used. Any other agent keys are tried last.
	// Optional.
	PrivateKeyFile string `yaml:"privateKeyFile"`
	// PassphraseFile is the path of a file whose first line is the passphrase of an encrypted key;
	// alternatively, store it in the secret `sshPassphrase`. If neither is set, ops prompts for it when run in
	// a terminal. Optional.
	PassphraseFile string `yaml:"passphraseFile"`
	// Agent offers the keys of the SSH agent at `$SSH_AUTH_SOCK`, starting with the one that matches
	// `privateKeyFile`.
	Agent bool `yaml:"agent"`
	// Config is the path of an OpenSSH client configuration, usually ~/.ssh/config, which supplies any settings
	// not given here. Each machine is looked up by its `sshAddress` or `address`, as with `ssh ADDRESS`.
	// It requires the OpenSSH client.
	// A `ProxyCommand` cannot expand a host or user with shell metacharacters, use `ProxyUseFdpass`, or prompt under
	// the Pulumi CLI. Optional.
	Config string `yaml:"config"`
	// KnownHosts is the path of an OpenSSH known_hosts file, which is used to verify the machines that have no
	// `hostKey`. Optional.
	KnownHosts string `yaml:"knownHosts"`
	// InsecureIgnoreHostKey disables host key verification, so any host at a machine's address is trusted.
	// Every run prints a warning.
	InsecureIgnoreHostKey bool `yaml:"insecureIgnoreHostKey"`
	// Jump is the jump host (bastion) used to reach the machines. If omitted, weir connects directly.
	Jump *Jump `yaml:"jump"`

	// file is the parsed OpenSSH configuration named by Config.
	file *remote.SSHConfig `yaml:"-"`
}

// Jump is a jump host, which only forwards connections. It shares the credentials and host key options of the
// `ssh` section.
type Jump struct {
	// Address is the IP address or DNS name of the jump host. A loopback address is allowed, for example for a
	// local tunnel. Required.
	Address string `yaml:"address"`
	// Port is the SSH port of the jump host. It is not inherited from `ssh.port`. Defaults to `22`.
	Port int `yaml:"port"`
	// User is the SSH user on the jump host. Defaults to the value of `ssh.user`.
	User string `yaml:"user"`
	// PrivateKeyFile is the path of the private key for the jump host. Defaults to the key that is used for the
	// machines.
	PrivateKeyFile string `yaml:"privateKeyFile"`
	// HostKey pins the jump host's public host keys, in authorized_keys format with one key per line. A jump
	// host needs either this key or one of `ssh.knownHosts`, `ssh.config` and `ssh.insecureIgnoreHostKey`.
	// Optional.
	HostKey string `yaml:"hostKey"`
	// Jump is the jump host used to reach this one. If omitted, weir connects directly.
	Jump *Jump `yaml:"jump"`
}

// Containers configures the container machines that weir creates.
type Containers struct {
	// Subnet is the containers' dedicated network. Its first address is the gateway.
	// Defaults to `172.30.77.0/24`.
	Subnet string `yaml:"subnet"`
	// Memory is the memory limit of each container. 0 means no limit. Defaults to `0`.
	Memory Bytes `yaml:"memory"`
	// BasePort publishes ports on 127.0.0.1, for [engines without a route](../testing.md#docker-engines) to the containers. The
	// container with the Nth address of the subnet gets `basePort` + 2N for SSH, and the next port for an external listener on port 9192,
	// which needs no `advertised`. Optional.
	BasePort int `yaml:"basePort"`
}

// Java controls the installation of a Java runtime on machines that do not have one.
type Java struct {
	// Install controls whether a missing Java runtime is installed. Defaults to `true`.
	Install *bool `yaml:"install"`
}

// Wanted reports whether a missing Java runtime should be installed.
func (j Java) Wanted() bool { return j.Install == nil || *j.Install }

// OS holds the operating system settings of every machine. The value `keep` leaves a setting unchanged. Kernel
// settings are not applied in containers, which share the host's kernel.
type OS struct {
	// OpenFiles is the open file limit for login sessions of a service user, for example to run Kafka's tools.
	// It does not apply to services; for the brokers, set `kafka.openFiles`. Defaults to `100000`.
	OpenFiles Tunable `yaml:"openFiles"`
	// MaxMapCount is the value of `vm.max_map_count`. A broker needs two memory maps per log segment.
	// The default is a minimum, which leaves a higher value unchanged; weir sets any other value exactly.
	// Defaults to `262144`.
	MaxMapCount Tunable `yaml:"maxMapCount"`
	// Swappiness is the value of `vm.swappiness`, from 0 to 100. Swapping can make a broker's session time out.
	// Defaults to `1`.
	Swappiness Tunable `yaml:"swappiness"`
	// TransparentHugePages is the transparent huge pages mode: `always`, `madvise` or `never`. A process that
	// gets huge pages may stall during memory compaction. Defaults to `madvise`.
	TransparentHugePages Tunable `yaml:"transparentHugePages"`
	// SkipChecks lists the `ops preflight` checks to skip because the machines are configured that way on
	// purpose: `storage`, `memory`, `kernel`, `limits`, `clock` or `names`.
	SkipChecks []string `yaml:"skipChecks"`
}

// ZooKeeper configures the ZooKeeper ensemble.
type ZooKeeper struct {
	// Members maps machine names to their myid, from 1 to 255. Defaults to all machines, numbered in order from
	// 1.
	Members map[string]int `yaml:"members"`
	// ClientPort is the port that clients connect to. Defaults to `2181`.
	ClientPort int `yaml:"clientPort"`
	// PeerPort is the port on which followers connect to the leader. Defaults to `2888`.
	PeerPort int `yaml:"peerPort"`
	// ElectionPort is the port for leader election. Defaults to `3888`.
	ElectionPort int `yaml:"electionPort"`
	// TickTime is the length of a tick in milliseconds, the unit of `initLimit` and `syncLimit`.
	// Defaults to `2000`.
	TickTime int `yaml:"tickTime"`
	// InitLimit is the number of ticks that a follower may take to connect and sync with the leader.
	// Defaults to `5`.
	InitLimit int `yaml:"initLimit"`
	// SyncLimit is the number of ticks that a follower may lag. Defaults to `2`.
	SyncLimit int `yaml:"syncLimit"`
	// Heap is the JVM heap size (-Xmx), such as `256m`. Defaults to an eighth of the machine's memory, at most
	// 1 GB.
	Heap string `yaml:"heap" number:"text"`
	// JVMOptions replaces the start script's garbage collector and compiler settings. For example,
	// `-XX:+UseSerialGC -XX:TieredStopAtLevel=1` shortens the startup at the cost of peak performance. It
	// can also contain system properties (`-Dname=value`). Optional.
	JVMOptions string `yaml:"jvmOptions"`
	// User is the system user that runs the ZooKeeper servers. A user that you name here is created if it does
	// not exist, with the home directory /home/USER. Defaults to a dedicated user named `weir-zookeeper`.
	User string `yaml:"user"`
	// ConfigDir is the directory for configuration files. Defaults to `/etc/weir/zookeeper`.
	ConfigDir string `yaml:"configDir"`
	// DataDir is the data directory. Defaults to `/var/lib/weir/zookeeper`.
	DataDir string `yaml:"dataDir"`
	// Plain omits weir's additional defaults, so that zookeeper.properties contains only the settings from the
	// original article and from `config`.
	Plain bool `yaml:"plain"`
	// Config holds additional settings for zookeeper.properties. Settings that have a dedicated key in the
	// stack file are rejected.
	Config Settings `yaml:"config"`
	// Adopt lets each member take over from a manually started server that uses the same `dataDir`. The
	// existing server is stopped and its data is reused. With this key or `plain`, the client port is open on all
	// interfaces, and otherwise only on the machine's address.
	Adopt bool `yaml:"adopt"`
}

// Kafka configures the brokers and controllers.
type Kafka struct {
	// Version is the Kafka version: any patch release of a series that `ops version --kafka` lists, or 0.8.2.1,
	// which the original article uses. Defaults to `3.9.2`.
	Version string `yaml:"version" number:"text"`
	// Mode is the metadata mode, `zookeeper` or `kraft`. Kafka 4 supports only `kraft`.
	// Defaults to `zookeeper`.
	Mode string `yaml:"mode"`
	// Brokers maps machine names to broker IDs. Defaults to all machines, numbered in order from 0.
	Brokers map[string]int32 `yaml:"brokers"`
	// Controllers maps machine names to the node IDs of dedicated controllers, such as 3001. The IDs must
	// differ from all broker IDs. A controller can share its machine with a broker. If omitted in KRaft mode,
	// the brokers in `voters` are also the controllers (combined mode).
	Controllers map[string]int32 `yaml:"controllers"`
	// Port is the port of the plaintext listener. Defaults to `9092`.
	Port int `yaml:"port"`
	// Listeners defines custom listeners, which replace `port`, `tls` and `security`. They require a cluster
	// without ZooKeeper. The first one is the inter-broker listener. Configure their authentication and
	// encryption under `config`, using Kafka's own settings.
	Listeners []Listener `yaml:"listeners"`
	// ExternalListeners adds listeners that have their own advertised addresses, for clients outside the
	// cluster's network. They work with `tls` and `security`, and with custom `listeners`.
	ExternalListeners []ExternalListener `yaml:"externalListeners"`
	// Secrets lists the server settings whose values are stored as stack secrets. For example, set
	// `ssl.keystore.password` with `ops secret set kafka.ssl.keystore.password`.
	Secrets []string `yaml:"secrets"`
	// TLS adds encrypted listeners for clients and for inter-broker traffic. Use `{}` for the default ports. If
	// omitted, nothing is encrypted.
	TLS *TLS `yaml:"tls"`
	// Security enables authentication, by client certificate (mTLS) or password (SASL/SCRAM), and enforces
	// ACLs. It requires `tls` and a cluster without ZooKeeper. Use `{}` for the default port. If omitted,
	// anyone who can reach a broker can read and write.
	Security *Security `yaml:"security"`
	// AllowAnonymous confirms that clients may connect without credentials. Such a cluster needs this key or `plain`,
	// unless all of its machines are containers. See [Security](../security.md#anonymous-access).
	AllowAnonymous bool `yaml:"allowAnonymous"`
	// Bind makes the brokers listen on all interfaces. It must be `0.0.0.0` or `::`. It also applies to monitoring,
	// unless `monitoring.bind` is set. Defaults to each machine's
	// address.
	Bind string `yaml:"bind"`
	// Heap is the JVM heap size (-Xmx), such as `512m`. Defaults to a quarter of the machine's memory, at most
	// 6 GB.
	Heap string `yaml:"heap" number:"text"`
	// JVMOptions replaces the start script's garbage collector and compiler settings. For example,
	// `-XX:+UseSerialGC -XX:TieredStopAtLevel=1` shortens the startup at the cost of peak performance. It
	// can also contain system properties (`-Dname=value`). `-XX:SharedArchiveFile=PATH` replaces the path of the
	// [class archive](../changes.md#rolling-restart). Optional.
	JVMOptions string `yaml:"jvmOptions"`
	// User is the system user that runs the brokers. A user that you name here is created if it does not exist,
	// with the home directory /home/USER. Defaults to a dedicated user named `weir-kafka`.
	User string `yaml:"user"`
	// ConfigDir is the directory for configuration files. Defaults to `/etc/weir/kafka`.
	ConfigDir string `yaml:"configDir"`
	// DataDir is the log directory. Defaults to `/var/lib/weir/kafka`.
	DataDir string `yaml:"dataDir"`
	// DataDirs lists one log directory per disk for brokers with several disks (JBOD). Use it instead of
	// `dataDir`.
	DataDirs []string `yaml:"dataDirs"`
	// Plain omits weir's additional defaults, so that the properties files contain only the settings from the
	// original article and from `config`. All other settings keep Kafka's defaults.
	Plain bool `yaml:"plain"`
	// Config holds additional settings for server.properties. Settings that have a dedicated key in the stack
	// file are rejected.
	Config Settings `yaml:"config"`
	// Overrides gives the brokers on some machines their own heap size, JVM options, log directories or
	// settings. If several entries list a machine, the later ones take precedence. See
	// [Settings per machine](../stack-file.md#settings-per-machine).
	Overrides     []Override `yaml:"overrides"`
	kafka.Options `yaml:",inline"`
	// Adopt lets each broker take over from a manually started broker that uses the same `dataDir`. The
	// existing broker is stopped and its data is reused. It has no effect if there is no such broker.
	Adopt bool `yaml:"adopt"`
	// DeleteData allows the data to be deleted when the cluster is removed. It also applies to the data of
	// ZooKeeper and Prometheus.
	DeleteData bool `yaml:"deleteData"`
	// Receipt makes every change that restarts brokers produce numbered canary records to a dedicated topic and
	// count them at the end. See [Receipts](../changes.md#receipts). Defaults to `true`.
	Receipt *bool `yaml:"receipt"`
	// Balance controls whether an update reassigns partitions onto new brokers and away from brokers that are
	// being removed: `ask`, which requires a confirmation, `always` or `never`. Defaults to `ask`.
	Balance string `yaml:"balance"`
	// BalanceTraffic makes the reassignments of an update even out traffic too, as `ops balance` does. Otherwise, they
	// spread the leaders by count. See [Rebalance the cluster](../topics.md#rebalance-the-cluster).
	BalanceTraffic bool `yaml:"balanceTraffic"`
	// Release selects an Apache Kafka distribution archive to install. Defaults to weir's pinned release of
	// `version`.
	Release *Release `yaml:"release"`
	// Plugins lists third-party JARs for the brokers and controllers, such as a quota callback or a remote
	// storage manager. See [Plugins](../plugins.md). Optional.
	Plugins []Plugin `yaml:"plugins"`
}

// Override replaces some of the keys under `kafka` for the brokers on the listed machines. It does not apply to
// dedicated controllers.
type Override struct {
	// Machines lists machines that run a broker. Required.
	Machines []string `yaml:"machines"`
	// Heap is the JVM heap size (-Xmx) of these brokers. Defaults to the value of `kafka.heap`.
	Heap string `yaml:"heap" number:"text"`
	// JVMOptions replaces all of `kafka.jvmOptions` for these brokers. Optional.
	JVMOptions string `yaml:"jvmOptions"`
	// DataDirs lists the log directories of these brokers, and replaces `kafka.dataDir` or `kafka.dataDirs`.
	DataDirs []string `yaml:"dataDirs"`
	// Config holds settings that are merged into `kafka.config` for these brokers. Settings that must be the
	// same on all nodes, such as `min.insync.replicas`, are rejected.
	Config Settings `yaml:"config"`
}

// Spark configures a Spark master and the workers that run the jobs' executors.
type Spark struct {
	// Master is the machine that runs the Spark master, which assigns executors to workers. Defaults to the
	// first machine.
	Master string `yaml:"master"`
	// Workers lists the machines that run executors. Defaults to all machines.
	Workers []string `yaml:"workers"`
	// Cores is the number of cores that each worker offers to executors. Defaults to all of the machine's
	// cores.
	Cores int `yaml:"cores"`
	// Memory is the total memory that each worker offers to executors, such as `2g`. Defaults to half of the
	// machine's memory.
	Memory string `yaml:"memory" number:"text"`
	// CheckpointDir is the location of the jobs' checkpoints: a URL such as `s3a://bucket/spark`, or a
	// directory that all machines share. The built-in application needs either this key or an `hdfs` section.
	// Defaults to a directory in HDFS.
	CheckpointDir string `yaml:"checkpointDir"`
	// Config holds additional settings for spark-defaults.conf, which the master, workers and jobs read.
	Config Settings `yaml:"config"`
}

// Backup continuously copies topics to S3 or to a directory.
type Backup struct {
	// Name identifies the backup: up to 20 lowercase letters, digits and hyphens. Required.
	Name string `yaml:"name"`
	// Topics lists regular expressions for the topics to copy, such as `orders.*`. Each must match a whole name.
	// Required.
	Topics []string `yaml:"topics"`
	// Exclude lists regular expressions for topics that are not copied although they match `topics`, such as
	// `.*-repartition`. Optional.
	Exclude []string `yaml:"exclude"`
	// To is the destination: an absolute directory on `machine`, or `s3://BUCKET/PREFIX` with the optional parameters
	// `endpoint` and `region`. Required.
	To string `yaml:"to"`
	// AccessKeyID is the access key for an S3 destination. Its secret key is the secret `backup.NAME`. Optional.
	AccessKeyID string `yaml:"accessKeyId"`
	// InstanceRole takes the S3 credentials from the IAM role of the EC2 instance `machine`, instead of `accessKeyId`.
	InstanceRole bool `yaml:"instanceRole"`
	// EncryptionKeys lists ids from `ops backup keygen`, whose keys are the secrets `backup.ID`. The first key encrypts
	// new objects. During a rotation, the previous key follows it, or `none` if the backup was unencrypted. Optional.
	EncryptionKeys []string `yaml:"encryptionKeys"`
	// Keep is how far back a restore can go, such as `30d`. A record is removed that long after Kafka has deleted it.
	// Defaults to no limit.
	Keep Duration `yaml:"keep"`
	// Interval is the time between checkpoints, from 1s to 1h. Newer records are not stored yet. Defaults to `30s`.
	Interval Duration `yaml:"interval"`
	// Machine runs the service. Defaults to the first machine.
	Machine string `yaml:"machine"`
	// Port serves the metrics. Defaults to a port from 9500 to 9599 that depends on the name, plus 100 while another
	// backup uses it.
	Port int `yaml:"port"`
}

// Monitoring configures metrics, the Prometheus server that collects them, and alerts.
type Monitoring struct {
	// Machines lists one or two machines that each run Prometheus and weir's exporter. With two, alerts survive the
	// loss of any one machine. Defaults to the machine in `prometheus`.
	Machines []string `yaml:"machines"`
	// Prometheus is the machine that runs the only Prometheus server, if `machines` is omitted. Set it to `none` to
	// use an existing server; the configuration files for that server are then written to `machines`, or to the first
	// machine. Defaults to the first machine.
	Prometheus string `yaml:"prometheus"`
	// Bind selects the interfaces on which Prometheus and the metrics endpoints listen: `address` for each machine's
	// address, or `0.0.0.0` or `::` for all interfaces. They have no authentication. Defaults to the value of `kafka.bind`.
	Bind string `yaml:"bind"`
	// Allow lists the IP addresses and CIDR blocks that may connect to Prometheus and the exporters, in addition to
	// the machines. A secured cluster accepts no others, and requires this key with `prometheus: none`. Without it,
	// an unauthenticated cluster accepts all.
	Allow []string `yaml:"allow"`
	// Retention is the time for which metrics are kept, in hours, days or weeks. Defaults to `15d`.
	Retention string `yaml:"retention" number:"text"`
	// Interval is the scrape interval. Defaults to `30s`.
	Interval Duration `yaml:"interval"`
	// Alertmanager is the host:port address that alerts are sent to. For an Alertmanager cluster, list all members,
	// separated by commas. Optional.
	Alertmanager string `yaml:"alertmanager"`
	// Watchdog adds an alert that always fires, for a dead man's switch.
	Watchdog bool `yaml:"watchdog"`
	// Alerts overrides individual alerts by name. Each value is either how long the condition must hold before
	// the alert fires, such as `10m`, or `off`.
	Alerts Settings `yaml:"alerts"`
}

// Listener is a custom listener that is configured on every broker.
type Listener struct {
	// Name is the listener's name in Kafka's configuration, in uppercase. The controller listener must be named
	// `CONTROLLER`. Required.
	Name string `yaml:"name"`
	// Protocol is the security protocol: `PLAINTEXT`, `SSL`, `SASL_PLAINTEXT` or `SASL_SSL`. Required.
	Protocol string `yaml:"protocol"`
	// Port is the listener's port, which is the same on every machine. Required.
	Port int `yaml:"port"`
}

// ExternalListener is a listener for clients that reach the brokers through NAT, a load balancer or other DNS names.
type ExternalListener struct {
	// Name is the listener's name in Kafka's configuration, in uppercase. Required.
	Name string `yaml:"name"`
	// Port is the port that each broker binds to. Required.
	Port int `yaml:"port"`
	// Advertised is the address at which clients reach each broker, as HOST or HOST:PORT. The port defaults to
	// `port`. In it, `{machine}` is the machine's name, `{id}` is the broker ID, and `{19000+id}` is a
	// sum. Only a listener whose `machines` lists every broker can omit it. Required.
	Advertised string `yaml:"advertised"`
	// Machines maps machine names to addresses that replace `advertised` for their brokers.
	Machines map[string]string `yaml:"machines"`
	// Bootstrap is a HOST or HOST:PORT that leads to any broker, such as a load balancer's shared port. Its host
	// is added to every broker's certificate. Optional.
	Bootstrap string `yaml:"bootstrap"`
	// Authentication lists the methods that the listener accepts in a secured cluster: `scram`, `oauth` or both,
	// or only `mtls`. Defaults to `scram`, and also `oauth` if `security.oauth` is set.
	Authentication []string `yaml:"authentication"`
	// Protocol is the security protocol: `PLAINTEXT`, or `SSL` if `tls` is set. With custom `listeners`, it can
	// also be `SASL_PLAINTEXT` or `SASL_SSL`. Only a secured cluster can omit it, because it follows from
	// `authentication` there. Required.
	Protocol string `yaml:"protocol"`
	// Bind makes this listener accept connections on all interfaces: `0.0.0.0` or `::`. Defaults to the address
	// that the other listeners bind to.
	Bind string `yaml:"bind"`
}

// TLS configures the encrypted listeners and the CA that signs their certificates.
type TLS struct {
	// Port is the port of the TLS listener for clients. Defaults to `9094`.
	Port int `yaml:"port"`
	// BrokersPort is the port of the inter-broker listener, which ops also connects to. Defaults to `9091`.
	BrokersPort int `yaml:"brokersPort"`
	// Authority is the path of a PEM file with your own CA: first the signing certificate and its private key,
	// then the rest of the chain. In a secured cluster, use a CA that signs only for this cluster.
	// Defaults to a CA that weir generates.
	Authority string `yaml:"authority"`
	// Sign is a command that signs certificates, so that the `authority` file does not need to contain the CA's
	// private key. It reads a certificate signing request and prints the certificate, both in PEM format.
	// Optional.
	Sign string `yaml:"sign"`
}

// Security configures authentication and authorization.
type Security struct {
	// Port is the port for clients that authenticate with a password. Defaults to `9096`.
	Port int `yaml:"port"`
	// OAuth lets clients authenticate with tokens from an identity provider (SASL/OAUTHBEARER), on `port` and on
	// external listeners. If omitted, tokens are not accepted.
	OAuth *OAuth `yaml:"oauth"`
}

// OAuth describes the OAuth 2.0 or OpenID Connect provider whose tokens the brokers accept.
type OAuth struct {
	// Issuer is the exact value of the `iss` claim of the provider's tokens. Required.
	Issuer string `yaml:"issuer"`
	// JWKSURL is the URL from which the brokers fetch the provider's signing keys. Required.
	JWKSURL string `yaml:"jwksUrl"`
	// Audience is a value that the `aud` claim of a token, or its `audienceClaim`, must contain. Required.
	Audience string `yaml:"audience" number:"text"`
	// PrincipalClaim is the claim whose value is the username. Defaults to `sub`.
	PrincipalClaim string `yaml:"principalClaim"`
	// CACertificate is the PEM text of the CA that signs the provider's HTTPS certificate. Defaults to the public
	// CAs that Java trusts.
	CACertificate string `yaml:"caCertificate"`
	// TokenURL is the provider's token endpoint, which `ops user credentials` writes into the client's settings.
	// Optional.
	TokenURL string `yaml:"tokenUrl"`
	// Scope is the scope that clients request, which `ops user credentials` also writes. Optional.
	Scope string `yaml:"scope"`
	// AudienceClaim is the claim that must contain `audience`, such as `scope` for Amazon Cognito, whose access tokens
	// have no `aud`. Defaults to `aud`.
	AudienceClaim string `yaml:"audienceClaim"`
	// RequestAudience makes the clients of `ops user credentials` send `audience` as a parameter of their token requests,
	// which Auth0 requires. Defaults to `false`.
	RequestAudience bool `yaml:"requestAudience"`
}

// Release identifies a Kafka distribution by its location and checksum.
type Release struct {
	// Archive is the HTTPS URL or local path of a .tgz file. Required.
	Archive string `yaml:"archive"`
	// SHA256 is the archive's checksum, as 64 hexadecimal digits. Required.
	SHA256 string `yaml:"sha256"`
}

// Plugin is a set of third-party JARs, which are installed in their own directory of the release.
type Plugin struct {
	// Name is the name of the plugin's directory: lowercase letters, digits, `_` and `-`. Required.
	Name string `yaml:"name"`
	// Maven lists artifacts as `group:artifact:version`. They are resolved once, with their runtime
	// dependencies, into a lock file in the project. Set either this key or `archive`. Optional.
	Maven []string `yaml:"maven"`
	// Archive is the HTTPS URL or local path of a JAR, or of a zip or tar file whose JARs are installed. Optional.
	Archive string `yaml:"archive"`
	// SHA256 is the checksum that `archive` must have, as 64 hexadecimal digits. Without `archive`, omit it.
	// Optional.
	SHA256 string `yaml:"sha256"`
	// Exclude lists dependencies to omit by artifact name, such as `jackson-core`. With `maven`, `*` omits all
	// dependencies. Optional.
	Exclude []string `yaml:"exclude"`
	// Isolated keeps the plugin off the servers' class path, so that it can have its own versions of Kafka's
	// libraries. Use it for tiered storage, which has a class path setting. Defaults to `false`.
	Isolated bool `yaml:"isolated"`
}

// HDFS configures a Hadoop file system.
type HDFS struct {
	// NameNode is the machine that holds the file system metadata. Defaults to the first machine.
	NameNode string `yaml:"nameNode"`
	// DataNodes lists the machines that store the blocks. Defaults to all machines.
	DataNodes []string `yaml:"dataNodes"`
	// Replication is the number of replicas of each block. Defaults to 3, or the number of DataNodes if there
	// are fewer.
	Replication int `yaml:"replication"`
	// NameNodeHeap is the heap size (-Xmx) of the NameNode. The default is enough for about 250,000 files.
	// Defaults to `256m`.
	NameNodeHeap string `yaml:"nameNodeHeap" number:"text"`
	// DataNodeHeap is the heap size (-Xmx) of each DataNode. Defaults to `128m`.
	DataNodeHeap string `yaml:"dataNodeHeap" number:"text"`
	// DataDirs lists the data directories, one per disk. Defaults to `[/var/lib/weir/hdfs]`.
	DataDirs []string `yaml:"dataDirs"`
	// DeleteData allows the data to be deleted when the file system is removed.
	DeleteData bool `yaml:"deleteData"`
}

// Connect configures Kafka Connect workers and what runs on them.
type Connect struct {
	// Machines lists the machines that run a worker. Defaults to all machines.
	Machines []string `yaml:"machines"`
	// Port is the port of the REST API, which accepts only the other workers and ops. Defaults to `8083`.
	Port int `yaml:"port"`
	// Heap is the maximum heap size (-Xmx) of each worker. Defaults to `512m`.
	Heap string `yaml:"heap" number:"text"`
	// JVMOptions replaces the workers' garbage collector settings. It can also contain system properties
	// (`-Dname=value`). Optional.
	JVMOptions string `yaml:"jvmOptions"`
	// Config holds additional settings for worker.properties, such as `value.converter`.
	Config Settings `yaml:"config"`
	// Plugins lists the connectors, converters and transformations to install. Each has its own class loader,
	// regardless of `isolated`. MirrorMaker 2 is always installed.
	Plugins []Plugin `yaml:"plugins"`
	// Connectors lists the connectors. Undeclared connectors are not changed.
	Connectors []Connector `yaml:"connectors"`
	// Mirrors lists the clusters whose topics are copied into this one. See [Mirrors](../mirrors.md).
	Mirrors []Mirror `yaml:"mirrors"`
}

// Connector declares a Kafka Connect connector.
type Connector struct {
	// Name is the connector's name, under which its offsets are stored: up to 100 letters, digits, periods,
	// underscores and hyphens. Required.
	Name string `yaml:"name"`
	// Class is the connector's Java class, which one of the plugins must provide. Required.
	Class string `yaml:"class"`
	// Tasks is the maximum number of tasks. Defaults to 1 task.
	Tasks int `yaml:"tasks"`
	// Config holds the connector's settings, apart from secrets.
	Config Settings `yaml:"config"`
	// Secrets maps settings to the names of the secrets that hold their values. For example, set the secret
	// `ordersDb` with `ops secret set connect.ordersDb`.
	Secrets map[string]string `yaml:"secrets"`
	// Read lists topics that the connector reads and that its settings do not reveal. The workers of a secured
	// cluster get ACLs for them. A trailing * matches any suffix.
	Read []string `yaml:"read"`
	// Write lists topics that the connector creates or writes and that its settings do not reveal. A trailing *
	// matches any suffix.
	Write []string `yaml:"write"`
}

// Mirror copies topics and consumer group offsets from another cluster with MirrorMaker 2.
type Mirror struct {
	// Name is the mirror's name, under which its offsets are stored: up to 40 lowercase letters, digits and
	// hyphens. Required.
	Name string `yaml:"name"`
	// From is the source cluster, which is only read. Required.
	From MirrorSource `yaml:"from"`
	// Topics lists regular expressions for the topics to copy, such as `orders.*`. Each must match a whole name.
	// Required.
	Topics []string `yaml:"topics"`
	// Groups lists regular expressions for the consumer groups whose offsets are translated.
	Groups []string `yaml:"groups"`
	// Tasks is the maximum number of tasks that copy records. Defaults to 4 tasks.
	Tasks int `yaml:"tasks"`
	// Merge allows the mirror to append to topics that already have records in this cluster.
	Merge bool `yaml:"merge"`
	// Config overrides settings of MirrorMaker's connectors, such as `topics.exclude`.
	Config Settings `yaml:"config"`
}

// MirrorSource describes how the workers reach the source of a mirror.
type MirrorSource struct {
	// Bootstrap lists brokers of the source as host:port, separated by commas. Required.
	Bootstrap string `yaml:"bootstrap"`
	// TLS encrypts the connections. `caCertificate` and `certificate` imply it. Otherwise, `user` requires this
	// key, and `false` accepts an unencrypted login. Optional.
	TLS *bool `yaml:"tls"`
	// CACertificate is the PEM text of the CA that signs the source's certificates. Defaults to the public CAs.
	CACertificate string `yaml:"caCertificate"`
	// User is the SASL username. Optional.
	User string `yaml:"user"`
	// Password is the name of the secret that holds the password of `user`. Optional.
	Password string `yaml:"password"`
	// Mechanism is the SASL mechanism: `SCRAM-SHA-512`, `SCRAM-SHA-256` or `PLAIN`. Defaults to the first of
	// these.
	Mechanism string `yaml:"mechanism"`
	// Certificate is the name of the secret that holds a client certificate and its unencrypted PKCS #8 key, in
	// PEM format. Optional.
	Certificate string `yaml:"certificate"`
}

// Topic declares a Kafka topic.
type Topic struct {
	// Name is the topic name: up to 249 letters, digits, periods, underscores and hyphens. Two names that
	// differ only in periods and underscores are rejected. Required.
	Name string `yaml:"name"`
	// Partitions is the number of partitions. Defaults to `1`.
	Partitions int32 `yaml:"partitions"`
	// ReplicationFactor is the number of replicas of each partition. Defaults to 3, or the number of brokers if
	// there are fewer.
	ReplicationFactor int16 `yaml:"replicationFactor"`
	// Config holds topic-level settings, such as `retention.ms`. A setting that is not listed is reset to the
	// brokers' default.
	Config Settings `yaml:"config"`
	// DeleteData allows the topic and its records to be deleted when the topic is removed from the stack file.
	// Apply it with `ops up` before you remove the topic.
	DeleteData bool `yaml:"deleteData"`
	// NeedsAllReplicas suppresses the warning that the topic rejects writes whenever one of its brokers is
	// down, for example because `min.insync.replicas` equals its replication factor. Set it if that is
	// intended.
	NeedsAllReplicas bool `yaml:"needsAllReplicas"`
	// ImpliedBy is the name of the job that needs the topic, if the topic was not declared explicitly.
	ImpliedBy string `yaml:"-"`
}

// TopicRules restricts the declared topics. The rules do not apply to topics that jobs imply or that clients create.
type TopicRules struct {
	// NamePattern is a regular expression in RE2 syntax that the whole name of each topic must match. Optional.
	NamePattern string `yaml:"namePattern"`
	// MinReplicationFactor is the lowest allowed replication factor. Optional.
	MinReplicationFactor int16 `yaml:"minReplicationFactor"`
	// MaxPartitions is the highest allowed number of partitions of a topic. Optional.
	MaxPartitions int32 `yaml:"maxPartitions"`
	// MaxRetention is the longest allowed retention in hours, days or weeks, such as `30d`. It applies to
	// `retention.ms`, or to the brokers' default if a topic omits that. It also requires a `cleanup.policy` that
	// contains `delete`. Optional.
	MaxRetention string `yaml:"maxRetention" number:"text"`
	// Exempt lists the topics to which no rule applies. A trailing * matches any suffix.
	Exempt []string `yaml:"exempt"`
}

// User holds the permissions of a user of a secured cluster. In its lists, a trailing * matches any suffix, as
// in "prices.*".
type User struct {
	// Authentication is how the user authenticates: `scram` with a password, `mtls` with a client certificate from
	// `ops user credentials`, or `oauth` with a token, which requires `kafka.security.oauth`. Defaults to `scram`.
	Authentication string `yaml:"authentication"`
	// Subject is the value of the principal claim in the tokens of a user with `authentication: oauth`. Defaults to the
	// user's name.
	Subject string `yaml:"subject"`
	// Unmonitored excludes the client certificates of a user with `authentication: mtls` from the expiry metrics and alerts.
	// `ops stack export` sets it, because monitoring covers only the certificates from `ops user credentials`.
	Unmonitored bool `yaml:"unmonitored"`
	// Write lists the topics that the user may produce to.
	Write []string `yaml:"write"`
	// Read lists the topics that the user may consume from.
	Read []string `yaml:"read"`
	// Groups lists the consumer groups that the user may join.
	Groups []string `yaml:"groups"`
	// Streams lists the `application.id` of each Kafka Streams application that the user runs. The user may join that group,
	// and use the topics and transactional IDs that start with the ID and a hyphen. See [Kafka Streams](../next-to-kafka.md#kafka-streams).
	Streams []string `yaml:"streams"`
	// ACLs holds additional rules for permissions that the lists above do not cover.
	ACLs []ACL `yaml:"acls"`
	// Quotas sets per-broker quotas by their Kafka names: `producer_byte_rate`, `consumer_byte_rate`,
	// `request_percentage` and `controller_mutation_rate`.
	Quotas map[string]float64 `yaml:"quotas"`
}

// ACL allows or denies operations on a set of resources.
type ACL struct {
	// Allow lists the Kafka operations to allow, such as `Read`, `Write`, `Create` or `Describe`. A rule needs
	// `allow` or `deny`.
	Allow []string `yaml:"allow"`
	// Deny lists the operations to deny. It overrides any rule that allows them.
	Deny []string `yaml:"deny"`
	// Topics lists the topics that the rule applies to. A rule needs at least one of `topics`, `groups`,
	// `transactionalIds` and `cluster`.
	Topics []string `yaml:"topics"`
	// Groups lists the consumer groups that the rule applies to.
	Groups []string `yaml:"groups"`
	// TransactionalIDs lists the transactional IDs that the rule applies to.
	TransactionalIDs []string `yaml:"transactionalIds"`
	// Cluster applies the rule to the cluster resource.
	Cluster bool `yaml:"cluster"`
	// Hosts lists the client IP addresses that the rule applies to. Kafka 4.4 also accepts subnets, such as
	// `10.0.0.0/24`. Defaults to all hosts.
	Hosts []string `yaml:"hosts"`
}

// Job kinds.
const (
	Producer   = "producer"
	Popularity = "popularity"
	// OnSpark is a Spark application: either a custom jar or the popularity calculator from the original
	// article.
	OnSpark = "spark"
)

// Job is a program that runs on one of the cluster's machines.
type Job struct {
	// Name is the job's name: up to 28 lowercase letters, digits and hyphens, starting with a letter. Required.
	Name string `yaml:"name"`
	// Kind is the program to run: `producer`, `popularity` or `spark`. Required.
	Kind string `yaml:"kind"`
	// Machine is the name of the machine that runs the job. Required.
	Machine string `yaml:"machine"`
	// Topic is the topic that a producer writes to or that a calculator reads from. It must be listed under
	// `topics`. Only a job that sets `jar` can omit it. Required.
	Topic string `yaml:"topic"`
	// Interval is the pause between a producer's writes, or how often a calculator publishes its results. It
	// must be between 100ms and 1h. Defaults to `5s` for a producer, otherwise `2s`.
	Interval Duration `yaml:"interval"`
	// Args holds additional flags for the program, without the leading dashes. The program's help lists them,
	// for example `bin/jobs/linux-amd64/weir-producer --help`. For `producer` and `popularity` jobs, `ops up`
	// rejects invalid flags before it changes any machine.
	Args Settings `yaml:"args"`
	// HTTP exposes a calculator's web page to other machines. If omitted, the page is only reachable from the
	// job's machine.
	HTTP *HTTP `yaml:"http"`
	// Jar is the local path of the application for a job of kind `spark`. Defaults to weir's built-in
	// application, which counts popular pages.
	Jar string `yaml:"jar"`
	// Class is the main class of `jar`. Defaults to the main class in the jar's manifest.
	Class string `yaml:"class"`
	// Arguments lists the command-line arguments for `jar`.
	Arguments []string `yaml:"arguments" number:"text"`
	// Packages is the path of a lock file that lists the jars that `jar` needs in addition to Spark's.
	// Optional.
	Packages string `yaml:"packages"`
	// Cores is the total number of cores across all executors of a job of kind `spark`. Defaults to `2`.
	Cores int `yaml:"cores"`
	// Memory is the heap size of each executor of a job of kind `spark`. Defaults to `512m`.
	Memory string `yaml:"memory" number:"text"`
	// DriverMemory is the heap size of the Spark driver, which runs on `machine`. Defaults to `512m`.
	DriverMemory string `yaml:"driverMemory" number:"text"`
	// Config holds Spark settings for a job of kind `spark`.
	Config Settings `yaml:"config"`
	// SnapshotTopic and DeadLetterTopic are a calculator's output topics. Their names are derived from Topic.
	SnapshotTopic   string `yaml:"-"`
	DeadLetterTopic string `yaml:"-"`

	// metricsPort is the loopback port on which the job serves its metrics.
	metricsPort int `yaml:"-"`
}

// Access modes for a calculator's web page.
const (
	Public = "public"
	Token  = "token"
)

// HTTP exposes a calculator's web page to other machines.
type HTTP struct {
	// Port is the port that the page is served on, on all of the machine's interfaces. Defaults to `9480`.
	Port int `yaml:"port"`
	// Access controls who can open the page: `public` allows anyone, and `token` requires an access link or a
	// token. Only a job on a container can omit it, and the page is then public. Required.
	Access string `yaml:"access"`
}

// Settings is a map whose values are passed through as written. Numbers and booleans do not need quotes.
type Settings = kafka.Settings

// Tunable is either a value or `keep`, which leaves the machine's current value unchanged.
type Tunable string

// Duration is a length of time in Go syntax, such as "5s" or "250ms", or in days, such as "30d".
type Duration time.Duration

// Bytes is a size such as `512m` or `1.5 GiB`. `KiB` to `EiB`, and `k` to `e`, are powers of 1024, and `kB` to `EB` are powers of
// 1000. Heap sizes, `diskReserve`, `rebuildThrottle` and the flags of `ops` take the same units, with `/s` for a rate. Those keys
// require a unit, and are rounded down to whole MiB. Kafka's own settings and quotas take plain numbers.
type Bytes int64

// Values of kafka.balance.
const (
	AskToBalance  = "ask"
	AlwaysBalance = "always"
	NeverBalance  = "never"
)
