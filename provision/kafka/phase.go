package kafka

import (
	"maps"
	"math"
	"strconv"
	"strings"

	"weir/provision/address"
	"weir/provision/machine"
)

// Phase is a step of the migration from ZooKeeper to KRaft. Brokers, and the controllers beside
// them, have other files in each. A migration goes through all of them, and can be rolled back up
// to Migrated.
type Phase int

// The phases, in their order.
const (
	// InZooKeeper: the ensemble keeps the metadata.
	InZooKeeper Phase = iota
	// Awaiting: the brokers know where controllers are to be; none runs yet.
	Awaiting
	// Copying: controllers run beside the brokers. They take over, and copy the metadata;
	// they write to ZooKeeper whatever changes.
	//
	// They start after the brokers, while nothing else is under way, and not before, as
	// Apache's documentation has it: what a broker has asked the controller for when that
	// becomes another one is forgotten (NodeToControllerRequestThread.maybeResetNetworkClient
	// of 3.9). If that was a change of in-sync replicas, it asks for no other until it restarts.
	Copying
	// Migrated: the brokers have their metadata from the controllers, which still write
	// to ZooKeeper. A cluster may stay so; it is the last phase that can be rolled back.
	Migrated
	// Severed: the controllers no longer write to ZooKeeper. Earlier versions of weir took
	// this as a step of its own, and may have been cut off there.
	Severed
	// Doubled: the brokers are controllers, too, beside those, which stay as they are until
	// they go: the first broker that leads them ends the migration (ActivationRecordsGenerator
	// of 3.9).
	Doubled
	// InKRaft: the brokers are the controllers.
	InKRaft
)

func (p Phase) String() string {
	return [...]string{
		"in ZooKeeper", "in ZooKeeper, before controllers copy it", "in ZooKeeper, with controllers that copy it",
		"in KRaft, with a way back to ZooKeeper", "in KRaft, without ZooKeeper", "in KRaft, between controllers", "in KRaft",
	}[p]
}

// dedicated says that controllers are processes of their own in the phase.
func (p Phase) dedicated() bool { return p > Awaiting && p < InKRaft }

// Phase is the one that the spec declares.
func (s Spec) Phase() Phase {
	switch {
	case s.transitional != InZooKeeper:
		return s.transitional
	case s.Mode != KRaft:
		return InZooKeeper
	case len(s.ZooKeeper) > 0:
		return Migrated
	case s.HasDedicated():
		return Severed
	}
	return InKRaft
}

// At is the spec of another phase.
func (s Spec) At(p Phase) Spec {
	s.transitional, s.Mode = p, ZooKeeper
	if p >= Migrated {
		s.Mode = KRaft
	}
	return s.WithDefaults()
}

// roles are process.roles of a broker.
func (s Spec) roles() (value, note string) {
	if s.HasDedicated() {
		return "broker", "controllers of their own keep the cluster's metadata"
	}
	if s.Phase() < Doubled {
		return "broker", "the controllers beside the brokers keep the cluster's metadata"
	}
	return "broker,controller", "the brokers keep the cluster's metadata themselves, instead of ZooKeeper"
}

// ControllerAddresses are the addresses at which the controllers are found, host:port.
func (s Spec) ControllerAddresses() []string {
	var addrs []string
	for _, c := range s.Controllers {
		addrs = append(addrs, address.WithPort(c.Address, s.ControllerPort))
	}
	if s.HasDedicated() {
		return addrs
	}
	for _, port := range s.controllerPorts() {
		for _, b := range s.Brokers {
			addrs = append(addrs, address.WithPort(b.Address, port))
		}
	}
	return addrs
}

func (s Spec) controllerPorts() []int {
	switch p := s.Phase(); {
	case p < Doubled:
		return []int{MigrationPort}
	case p == Doubled:
		return []int{s.ControllerPort, MigrationPort}
	}
	return []int{s.ControllerPort}
}

// copied returns the settings by which brokers in ZooKeeper mode know the controllers.
func (s Spec) migrationSettings() []setting {
	return []setting{
		{key: protocolVersionKey, value: migrationProtocolVersion},
		{key: "zookeeper.metadata.migration.enable", value: "true", note: "the controllers copy the metadata, and take over"},
		{key: BootstrapControllersKey, value: strings.Join(s.ControllerAddresses(), ",")},
		{key: "controller.listener.names", value: ControllerListener},
		{key: "initial.broker.registration.timeout.ms", value: strconv.Itoa(math.MaxInt32),
			note: "how long it runs without controllers"},
		// By default 1000. An observer looks for controllers without a pause once it is over
		// (KafkaRaftClient.pollUnattachedAsObserver of 3.9), and takes a processor for itself.
		{key: "controller.quorum.election.timeout.ms", value: "86400000", note: "it takes no part in elections"},
	}
}

// sessions have controllers soon miss a broker that restarts, on the way from ZooKeeper. They
// take it back only when its session before has ended (DuplicateBrokerRegistrationException),
// and let the next one stop once they have heard from all others. Brokers that are controllers
// begin without them: else each would restart once more to lose them.
func (s Spec) sessionSettings() []setting {
	if p := s.Phase(); p == InZooKeeper || p >= Doubled || s.HasDedicated() && p == Severed {
		return nil
	}
	all := []setting{{key: heartbeatKey, value: "200", note: "by default 2000; a broker stops and comes back sooner"}}
	_, heartbeat := s.Config[heartbeatKey]
	if _, session := s.Config[sessionKey]; heartbeat || session { // they must fit together
		return all
	}
	return append(all, setting{key: sessionKey, value: "5000", note: "by default 9000; a restarted broker is taken back when its old session ends"})
}

// following has replicas ask a new leader again soon that does not lead yet: writes wait for
// them. Brokers that are controllers keep that until their next restart: see [Spec.optional].
func (s Spec) fetchBackoffSettings() []setting {
	_, given := s.Config[fetchBackoffKey]
	if p := s.Phase(); given || p == InZooKeeper || p == InKRaft || s.HasDedicated() {
		return nil
	}
	return []setting{{key: fetchBackoffKey, value: fetchBackoff, note: "by default 1000; replicas follow a new leader sooner"}}
}

const (
	// BootstrapControllersKey names the controllers that a node asks when it starts. It learns of
	// others from these.
	BootstrapControllersKey = "controller.quorum.bootstrap.servers"
	fetchBackoffKey         = "replica.fetch.backoff.ms"
	fetchBackoff            = "150"
	heartbeatKey            = "broker.heartbeat.interval.ms"
	sessionKey              = "broker.session.timeout.ms"
	protocolVersionKey      = "inter.broker.protocol.version"
	// migratesWith is the protocol between brokers that a migration starts from: that of
	// the last versions that know both modes.
	migrationProtocolVersion = "3.9"
)

// Who checks what clients may do, in each mode.
const (
	authorizerKey      = "authorizer.class.name"
	aclAuthorizer      = "kafka.security.authorizer.AclAuthorizer"
	standardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
)

// config returns the settings that the user gave, adapted to the phase: each mode has an
// authorizer of its own, and the protocol version is only for ZooKeeper mode.
func (s Spec) config() map[string]string {
	all := maps.Clone(s.Config)
	if is := all[authorizerKey]; is == aclAuthorizer || is == standardAuthorizer {
		all[authorizerKey] = aclAuthorizer
		if s.Mode == KRaft {
			all[authorizerKey] = standardAuthorizer
		}
	}
	if s.Phase() >= Awaiting {
		delete(all, protocolVersionKey)
	}
	s.renameOAuthHandlers(all)
	return s.externalize(all)
}

// StatesWithPlainInterBroker are the states of machines whose brokers have these listeners with TLS, and do not
// use them among themselves.
func (s Spec) StatesWithPlainInterBroker(tls map[string]*TLS) map[string]machine.State {
	states := map[string]machine.State{}
	for name, t := range tls {
		if s.TLS = t; t != nil {
			now := *t
			now.PlainInterBroker = true
			s.TLS = &now
		}
		states[name] = s.WithDefaults().states()[name]
	}
	return states
}

// Login says how clients and other brokers are let in by a broker: with TLS or without, and who.
type Login struct {
	TLS      *TLS
	Security *Security
}

// StatesWith are the states of machines whose brokers and controllers let others in so.
func (s Spec) StatesWith(logins map[string]Login) map[string]machine.State {
	states := map[string]machine.State{}
	for name, l := range logins {
		s.TLS, s.Security, s.ControllerPort = l.TLS, l.Security, 0
		states[name] = s.WithDefaults().states()[name]
	}
	return states
}

// ReadLogin reads how a broker with these settings lets others in.
func ReadLogin(lines map[string]string) Login { return Login{ReadTLS(lines), readSecurity(lines)} }

// LoginKeys are the settings that [ReadLogin] needs.
func LoginKeys() []string {
	return []string{"listeners", InterBrokerListenerKey, TruststoreKey, controllerListenersKey}
}

// encrypting returns the machine states during the change to or from listeners with TLS.
func (s Spec) tlsTransitionStates() []map[string]machine.State {
	if s.TLS == nil {
		return nil
	}
	tls := map[string]*TLS{}
	for _, b := range s.Brokers {
		tls[b.Machine] = s.TLS
	}
	return []map[string]machine.State{s.StatesWithPlainInterBroker(tls)}
}

// Between returns the machine states, by name, that can be found during a migration to or from the
// declared phase, and during the change to or from listeners with TLS, or a closed cluster.
func IntermediateStates(s Spec) []map[string]machine.State {
	s = s.WithDefaults()
	all := s.tlsTransitionStates()
	if s.Security != nil {
		all = []map[string]machine.State{s.AtStage(Opened).states(), s.AtStage(Moved).states()}
	}
	if !s.CanMigrate() {
		return all
	}
	for p := Awaiting; p < InKRaft; p++ {
		states := map[string]machine.State{}
		for _, b := range s.Brokers {
			states[b.Machine] = s.StateIn(p, b)
		}
		all = append(all, states)
	}
	return all
}

// StateIn returns what the machine of a broker should be in a phase.
func (s Spec) StateIn(p Phase, b Broker) machine.State { return s.At(p).state(b) }

// CanMigrate reports whether the cluster's version knows both modes.
func (s Spec) CanMigrate() bool {
	v, known := LookUp(s.Version)
	return known && v.Runs(ZooKeeper) && v.Runs(KRaft)
}
