// Package stack turns a Pulumi stack's config into the cluster that it declares.
//
// [Config] holds the settings under weir:cluster in Pulumi.<stack>.yaml; docs/reference/config.md describes every
// key. Parsing is strict: unknown keys, wrong types, missing values and contradictions are all reported before
// anything is modified, each with its path and a suggested fix. The Config that [Parse] returns is complete:
// defaults are filled in, paths are absolute, and all names resolve.
//
// [Program] declares the cluster's resources, and [Recover] reconstructs a lost stack file. The package only
// forwards to the packages under infra/internal.
//
// The sections of Config are aliases, but Config itself is a separate type with the same fields. An alias would require all
// of its methods, and therefore all components, to be in the package that defines the sections.
package stack

import (
	"weir/infra/internal/catalog"
	hdfscomponent "weir/infra/internal/component/hdfs"
	sparkcomponent "weir/infra/internal/component/spark"
	"weir/infra/internal/config"
	"weir/provision/hdfs"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/monitoring"
	"weir/provision/preflight"
	"weir/provision/problem"
	"weir/provision/release"
	"weir/provision/remote"
	"weir/provision/spark"
	"weir/provision/zookeeper"
)

// Config declares one cluster. Its fields are the keys under weir:cluster, followed by the stack's secrets.
type Config config.Config

// The sections of a [Config]. Their fields are the keys in docs/reference/config.md.
type (
	// Machine is either an existing host or a container that weir creates.
	Machine = config.Machine
	// SSH configures how weir connects to machines other than containers.
	SSH = config.SSH
	// Jump is a jump host, which only forwards connections. It shares the credentials and host key options of the
	// `ssh` section.
	Jump = config.Jump
	// Containers configures the container machines that weir creates.
	Containers = config.Containers
	// Java controls the installation of a Java runtime on machines that do not have one.
	Java = config.Java
	// OS holds the operating system settings of every machine. The value `keep` leaves a setting unchanged. Kernel
	// settings are not applied in containers, which share the host's kernel.
	OS = config.OS
	// ZooKeeper configures the ZooKeeper ensemble.
	ZooKeeper = config.ZooKeeper
	// Kafka configures the brokers and controllers.
	Kafka = config.Kafka
	// Override replaces some of the keys under `kafka` for the brokers on the listed machines.
	Override = config.Override
	// Listener is a custom listener that is configured on every broker.
	Listener = config.Listener
	// ExternalListener is a listener for clients that reach the brokers through NAT, a load balancer or other DNS names.
	ExternalListener = config.ExternalListener
	// OAuth describes the OAuth 2.0 or OpenID Connect provider whose tokens the brokers accept.
	OAuth = config.OAuth
	// TLS configures the encrypted listeners and the CA that signs their certificates.
	TLS = config.TLS
	// Security configures authentication and authorization.
	Security = config.Security
	// Release identifies a Kafka distribution by its location and checksum.
	Release = config.Release
	// Plugin is a set of third-party JARs.
	Plugin = config.Plugin
	// HDFS configures a Hadoop file system.
	HDFS = config.HDFS
	// Spark configures a Spark master and the workers that run the jobs' executors.
	Spark = config.Spark
	// Connect configures Kafka Connect workers and what runs on them.
	Connect = config.Connect
	// Connector declares a Kafka Connect connector.
	Connector = config.Connector
	// Mirror copies topics and consumer group offsets from another cluster with MirrorMaker 2.
	Mirror = config.Mirror
	// MirrorSource describes how the workers reach the source of a mirror.
	MirrorSource = config.MirrorSource
	// Backup continuously copies topics to S3 or to a directory.
	Backup = config.Backup
	// Monitoring configures metrics, the Prometheus server that collects them, and alerts.
	Monitoring = config.Monitoring
	// Topic declares a Kafka topic.
	Topic = config.Topic
	// TopicRules restricts the declared topics.
	TopicRules = config.TopicRules
	// User holds the permissions of a user of a secured cluster. In its lists, a trailing * matches any suffix, as
	// in "prices.*".
	User = config.User
	// ACL allows or denies operations on a set of resources.
	ACL = config.ACL
	// Job is a program that runs on one of the cluster's machines.
	Job = config.Job
	// HTTP exposes a calculator's web page to other machines.
	HTTP = config.HTTP
)

// The types of values in a [Config].
type (
	// Settings is a map whose values are passed through as written. Numbers and booleans do not need quotes.
	Settings = config.Settings
	// Tunable is either a value or `keep`, which leaves the machine's current value unchanged.
	Tunable = config.Tunable
	// Duration is a length of time in Go syntax, such as "5s" or "250ms", or in days, such as "30d".
	Duration = config.Duration
	// Bytes is a size, given in bytes or with a unit, such as "512m" or "1.5 GiB".
	Bytes = config.Bytes
)

// Job kinds.
const (
	Producer   = config.Producer
	Popularity = config.Popularity
	// OnSpark is a Spark application: either a custom jar or the popularity calculator from the original
	// article.
	OnSpark = config.OnSpark
)

// Access modes for a calculator's web page.
const (
	Public = config.Public
	Token  = config.Token
)

// Values of kafka.balance.
const (
	AskToBalance  = config.AskToBalance
	AlwaysBalance = config.AlwaysBalance
	NeverBalance  = config.NeverBalance
)

// ZooKeeperSpec returns the ensemble's spec, from which the resource, the preflight checks and the inventory
// are all derived. c.ZooKeeper must not be nil.
func (c Config) ZooKeeperSpec() zookeeper.Spec { return config.Config(c).ZooKeeperSpec() }

// KafkaSpec returns the spec of the brokers and controllers. c.Kafka must not be nil.
func (c Config) KafkaSpec() kafka.Spec { return config.Config(c).KafkaSpec() }

// HDFSSpec returns the HDFS spec. c.HDFS must not be nil.
func (c Config) HDFSSpec() hdfs.Spec { return hdfscomponent.Spec(config.Config(c)) }

// SparkSpec returns the Spark spec. c.Spark must not be nil.
func (c Config) SparkSpec() spark.Spec { return sparkcomponent.Spec(config.Config(c)) }

// SparkJob returns the spec of a Spark job. flags is only used for the built-in application.
func (c Config) SparkJob(index int, flags []string) spark.Job {
	return sparkcomponent.Job(config.Config(c), index, flags)
}

// MonitoringSpec returns the monitoring spec. c.Monitoring must not be nil.
func (c Config) MonitoringSpec() monitoring.Spec { return catalog.Monitoring().Spec(config.Config(c)) }

// KafkaRelease returns the lock file of the release that the brokers and ZooKeeper run.
func (c Config) KafkaRelease() (release.Lock, error) { return config.Config(c).KafkaRelease() }

// Releases returns the lock files of all software installed on the machines, except the jobs' binaries.
func (c Config) Releases() ([]release.Lock, error) { return catalog.Releases(config.Config(c)) }

// Warnings returns the settings that are valid but probably a mistake. They do not block a run.
func (c Config) Warnings() problem.List { return catalog.Warnings(config.Config(c)) }

// Unsafe returns the problems that stop a user from applying the config.
func (c Config) Unsafe() problem.List { return catalog.Unsafe(config.Config(c)) }

// RequiresConfirmation returns the effective value of requireConfirmation.
func (c Config) RequiresConfirmation() bool { return config.Config(c).RequiresConfirmation() }

// Inventory returns the description of the cluster that operational tools use. It contains plaintext secrets
// and must not be logged. root is the project directory.
func (c Config) Inventory(root string) inventory.Cluster {
	return catalog.Inventory(config.Config(c), root)
}

// Subjects returns the machines, in order, with their desired states for a preflight check. Release digests are
// omitted, because they are only known after a download and no check needs them. root is the project directory.
func (c Config) Subjects(root string) ([]preflight.Subject, error) {
	return catalog.Subjects(config.Config(c), root)
}

// Host returns the SSH connection settings for a machine.
func (c Config) Host(root string, m Machine) remote.Host { return config.Config(c).Host(root, m) }

// KeysDir returns the directory that holds the containers' SSH keys and known_hosts file.
func (c Config) KeysDir(root string) string { return config.Config(c).KeysDir(root) }

// ContainerCount returns the number of container machines.
func (c Config) ContainerCount() int { return config.Config(c).ContainerCount() }

// Equal reports whether two configs declare the same cluster. The parsed OpenSSH configuration is ignored,
// because it is consulted only when a config is used.
func (c Config) Equal(other Config) bool { return config.Config(c).Equal(config.Config(other)) }

// ConnectSecretOf returns the name in a connect.NAME key, or "" for any other key.
func ConnectSecretOf(key string) string { return config.ConnectSecretOf(key) }
