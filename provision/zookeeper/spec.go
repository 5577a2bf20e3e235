// Package zookeeper turns the description of a ZooKeeper ensemble into machine
// states, and tells whether a running ensemble is sound.
//
// [States] is pure: the same spec gives the same states. [Ensemble] asks the
// members with four-letter words, which need no session and no library.
//
// Limits: static membership (no dynamic reconfiguration), no authentication.
package zookeeper

import (
	"fmt"
	"strconv"

	"weir/provision/address"
	"weir/provision/jvm"
	"weir/provision/layout"
	"weir/provision/machine"
	"weir/provision/properties"
)

// Unit is the name of the service on every member's machine.
const Unit = "weir-zookeeper.service"

// Main is the main class of a member.
const Main = "org.apache.zookeeper.server.quorum.QuorumPeerMain"

// Component is the name of the ensemble's part in the machine's manifest.
const Component = "zookeeper"

// Spec describes an ensemble. Fields that are zero take the defaults named.
type Spec struct {
	// Cluster owns the machines.
	Cluster string
	// Members are the ensemble's servers, one a machine.
	Members []Member

	// ClientPort serves clients (2181); PeerPort followers (2888); ElectionPort
	// elections (3888).
	ClientPort, PeerPort, ElectionPort int
	// TickTime is the basic time unit in milliseconds (2000).
	TickTime int
	// InitLimit is the number of ticks that a follower may take to connect and sync (5),
	// SyncLimit the number that it may lag (2).
	InitLimit, SyncLimit int

	// Service says how each member runs; its Config is merged into zookeeper.properties.
	jvm.Service
}

// Member is one server of the ensemble.
type Member struct {
	Machine string
	// ID is its myid, 1 to 255, unique for the ensemble's lifetime.
	ID int
	// Address is the one at which the other members and the clients reach it, without a
	// port.
	Address string
}

// WithDefaults returns the spec with every field set that has a default.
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

// Connect returns the members' client addresses, host:port, in their order:
// what Kafka's zookeeper.connect is made of.
func (s Spec) Connect() []string {
	s = s.WithDefaults()
	addrs := make([]string, len(s.Members))
	for i, m := range s.Members {
		addrs[i] = address.WithPort(m.Address, s.ClientPort)
	}
	return addrs
}

// ConfigFile is the path of zookeeper.properties on every machine.
func (s Spec) ConfigFile() string {
	return s.WithDefaults().Layout.ConfigDir + "/zookeeper.properties"
}

// fourLetterWords are the commands that the health checks and an operator send: ZooKeeper
// answers only srvr unless configured otherwise (since 3.5.3).
const fourLetterWords = "conf,mntr,ruok,srvr"

// properties is zookeeper.properties: the article's settings in the article's
// order, then what keeps an ensemble sound for years.
func (s Spec) properties() properties.File {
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
		article.Settings[1].Value += "/" // as the article writes it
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
	return properties.File{article, today}.Override(s.Config)
}

// log4j sends everything to the journal, which rotates; the shipped
// configuration also writes files that nobody removes.
const log4j = `# Written by weir; changes by hand are undone.
log4j.rootLogger=INFO, stdout
log4j.appender.stdout=org.apache.log4j.ConsoleAppender
log4j.appender.stdout.layout=org.apache.log4j.PatternLayout
log4j.appender.stdout.layout.ConversionPattern=[%d] %p %m (%c)%n
`

const (
	hintStartTogether = "stop the brokers and then the ensemble on all machines " +
		"(systemctl stop weir-kafka.service, then systemctl stop " + Unit + "), and run this again: they start together, as declared"
	hintStopAll     = "set it back; or " + hintStartTogether
	hintStartAll    = "set it back; or start the ensemble first, and run this again: members copy from each other, one at a time"
	hintKeepDataDir = "set it back, and mount the other disk there: a member has its data from others, and there are too few"
)

// fixed are the settings that members are not given one by one: those by which
// they, and the brokers, find each other. What a member keeps is copied from the
// others where it is restarted with another directory; that takes a quorum that has it.
func (s Spec) fixed() []machine.Fixed {
	all := []machine.Fixed{{Key: "zookeeper.clientPort", Setting: "clientPort", Running: true, Next: hintStopAll}}
	if len(s.Members) > 1 {
		all = append(all,
			machine.Fixed{Key: "zookeeper.peerPort", Setting: "server.", Part: `:(\d+):\d+(?:[:;]|$)`, Running: true, Next: hintStopAll},
			machine.Fixed{Key: "zookeeper.electionPort", Setting: "server.", Part: `:\d+:(\d+)(?:[:;]|$)`, Running: true, Next: hintStopAll})
	}
	for _, data := range []machine.Fixed{
		{Key: "zookeeper.dataDir", Setting: "dataDir", Part: "^(.+?)/*$"}, // the article ends it with a slash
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
