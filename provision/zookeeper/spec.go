// Package zookeeper derives machine states from the description of a ZooKeeper ensemble, and checks whether a
// running ensemble is healthy.
//
// [States] is a pure function: the same spec always yields the same states. [Ensemble] probes the members with
// four-letter commands, and [Ensemble.Inspect] checks their znodes and files.
//
// ZooKeeper's files are parsed on the workstation, because their names and sizes do not show a missing transaction, and
// ZooKeeper's own tools need a JVM for each file. The members' znodes are compared by their zxids. ZooKeeper's digest would
// need another four-letter command, and therefore a restart.
//
// Dynamic reconfiguration and authentication are not supported.
//
// This package is not part of weir's public API.
package zookeeper

import (
	"fmt"
	"strconv"
	"strings"

	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/machine/layout"
	"weir/provision/machine/properties"
	"weir/provision/remote/address"
)

// Unit is the name of a member's systemd unit.
const Unit = "weir-zookeeper.service"

// Main is a member's Java main class.
const Main = "org.apache.zookeeper.server.quorum.QuorumPeerMain"

// Component is the name under which the ensemble appears in a machine's manifest.
const Component = "zookeeper"

// Spec describes an ensemble. Zero fields take their documented defaults.
type Spec struct {
	// Cluster is the name of the cluster that owns the machines.
	Cluster string
	// Members lists the ensemble's servers, one per machine.
	Members []Member

	// ClientPort is the port for clients, PeerPort is the port that followers use to reach the leader, and
	// ElectionPort is the port for leader election. The defaults are 2181, 2888 and 3888.
	ClientPort, PeerPort, ElectionPort int
	// TickTime is the basic time unit in milliseconds. The default is 2000.
	TickTime int
	// InitLimit is the number of ticks that a follower may take to connect and sync, and SyncLimit is the
	// number that it may lag. The defaults are 5 and 2.
	InitLimit, SyncLimit int

	// Service configures each member's process. Its Config is merged into zookeeper.properties.
	jvm.Service
}

// Member is one server of the ensemble.
type Member struct {
	Machine string
	// ID is the member's myid, from 1 to 255. It must be unique for the lifetime of the ensemble.
	ID int
	// Address is the host that other members and clients connect to, without a port.
	Address string
}

// WithDefaults returns a copy of the spec with defaults applied to its unset fields.
func (s Spec) WithDefaults() Spec {
	for _, f := range []struct {
		field *int
		value int
	}{
		{&s.ClientPort, 2181}, {&s.PeerPort, 2888}, {&s.ElectionPort, 3888},
		{&s.TickTime, 2000}, {&s.InitLimit, 5}, {&s.SyncLimit, 2},
	} {
		if *f.field == 0 {
			*f.field = f.value
		}
	}
	s.Layout = s.Layout.Or(layout.Default(Component))
	return s
}

// Connect returns the members' host:port client addresses, in order, for use in Kafka's zookeeper.connect.
func (s Spec) Connect() []string {
	s = s.WithDefaults()
	addrs := make([]string, len(s.Members))
	for i, m := range s.Members {
		addrs[i] = address.WithPort(m.Address, s.ClientPort)
	}
	return addrs
}

// ConfigFile returns the path of zookeeper.properties, which is the same on every machine.
func (s Spec) ConfigFile() string {
	return s.WithDefaults().Layout.ConfigDir + "/zookeeper.properties"
}

// fourLetterWords lists the commands that the health checks and operators use. Since 3.5.3, ZooKeeper allows
// only srvr by default.
const fourLetterWords = "conf,mntr,ruok,srvr"

// AddressSetting is the setting that limits the client port to one address. The peer and election ports use the
// address in the member's server.N line.
const AddressSetting = "clientPortAddress"

// BindsAddress reports whether weir limits each member's client port to the member's address. It does so even if the
// brokers listen on all interfaces, because they connect only to that address, and ZooKeeper has no authentication.
//
// An adopted ensemble may have other clients. quorumListenOnAllIPs indicates that the members cannot bind to their
// addresses, such as names that resolve to a loopback address.
func (s Spec) BindsAddress() bool {
	return !s.Plain && !s.Adopt && !strings.EqualFold(s.Config["quorumListenOnAllIPs"], "true")
}

// properties returns a member's zookeeper.properties: the article's settings in their original order, followed by the
// settings needed for long-term operation.
func (s Spec) properties(own Member) properties.File {
	article := properties.Section{
		Title: "Written by weir; changes by hand are undone.\nThe article's settings.",
		Settings: []properties.Setting{
			{Key: "tickTime", Value: strconv.Itoa(s.TickTime)},
			{Key: "dataDir", Value: s.Layout.DataDir},
			{Key: "clientPort", Value: strconv.Itoa(s.ClientPort)},
			{Key: "initLimit", Value: strconv.Itoa(s.InitLimit)},
			{Key: "syncLimit", Value: strconv.Itoa(s.SyncLimit)},
		},
	}
	if s.Plain {
		article.Title = ""
		article.Settings[1].Value += "/" // the article has a trailing slash
	}
	for _, m := range s.Members {
		article.Settings = append(article.Settings, properties.Setting{
			Key:   fmt.Sprintf("server.%d", m.ID),
			Value: fmt.Sprintf("%s:%d", address.WithPort(m.Address, s.PeerPort), s.ElectionPort),
		})
	}
	if s.Plain {
		return properties.File{article}.Override(s.Config)
	}
	today := properties.Section{
		Title: "What an ensemble needs today.",
		Settings: []properties.Setting{
			{Key: "4lw.commands.whitelist", Value: fourLetterWords, Note: "the health checks ask with these"},
			{Key: "admin.enableServer", Value: "false", Note: "it would take port 8080"},
			{Key: "autopurge.snapRetainCount", Value: "3", Note: "old snapshots are kept for ever by default"},
			{Key: "autopurge.purgeInterval", Value: "24"},
			{Key: "maxClientCnxns", Value: "60", Note: "connections from one client address"},
		},
	}
	if s.BindsAddress() {
		today.Settings = append(today.Settings, properties.Setting{
			Key: AddressSetting, Value: own.Address, Note: "the default is all interfaces",
		})
	}
	return properties.File{article, today}.Override(s.Config)
}

// log4j sends all logs to the journal, which rotates them. The stock configuration also writes log files that
// are never cleaned up.
const log4j = `# Written by weir; changes by hand are undone.
log4j.rootLogger=INFO, stdout
log4j.appender.stdout=org.apache.log4j.ConsoleAppender
log4j.appender.stdout.layout=org.apache.log4j.PatternLayout
log4j.appender.stdout.layout.ConversionPattern=[%d] %p %m (%c)%n
`

const (
	hintStartTogether = "stop Kafka and then ZooKeeper on all machines (systemctl stop weir-kafka.service, then systemctl stop " + Unit + ") and retry, so that they all start with the new configuration"
	hintStopAll       = "revert the change, or " + hintStartTogether
	hintStartAll      = "revert the change, or start the ensemble first and retry, so that each member can resync from the others"
	hintKeepDataDir   = "revert the change and mount the new disk at the existing path, because the ensemble has too few members to resync the data"
)

// fixed returns the settings that cannot be changed in a rolling restart, such as the ports that members and
// brokers use to find each other. A data directory can change only while a running quorum has the data for the
// restarted member to copy.
func (s Spec) fixed() []machine.Fixed {
	all := []machine.Fixed{{Key: "zookeeper.clientPort", Setting: "clientPort", Running: true, Next: hintStopAll}}
	if len(s.Members) > 1 {
		all = append(all,
			machine.Fixed{Key: "zookeeper.peerPort", Setting: "server.", Part: `:(\d+):\d+(?:[:;]|$)`, Running: true, Next: hintStopAll},
			machine.Fixed{Key: "zookeeper.electionPort", Setting: "server.", Part: `:\d+:(\d+)(?:[:;]|$)`, Running: true, Next: hintStopAll})
	}
	for _, data := range []machine.Fixed{
		{Key: "zookeeper.dataDir", Setting: "dataDir", Part: "^(.+?)/*$"}, // the article's value has a trailing slash
		{Key: "zookeeper.config.dataLogDir", Setting: "dataLogDir"},
	} {
		data.Stopped, data.Next = true, hintStartAll
		if len(s.Members) < minMembers {
			data.Running, data.Next = true, hintKeepDataDir
		}
		all = append(all, data)
	}
	return all
}
