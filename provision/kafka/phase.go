package kafka

import (
	"maps"
	"math"
	"strconv"
	"strings"

	"weir/provision/address"
	"weir/provision/machine"
)

// Phase is a step in the migration from ZooKeeper to KRaft. The configuration of the brokers and their
// co-located controllers differs in each phase. A migration passes through the phases in order, and can be
// rolled back up to and including Migrated.
type Phase int

// The migration phases, in order.
const (
	// InZooKeeper means that ZooKeeper stores the metadata.
	InZooKeeper Phase = iota
	// Awaiting means that the brokers are configured with the controllers' addresses, but no controller is
	// running yet.
	Awaiting
	// Copying means that a controller runs on each voter's machine. The KRaft controllers take over, copy the
	// metadata and write every change back to ZooKeeper.
	//
	// Contrary to the Apache documentation, the controllers start after the brokers have restarted, while
	// nothing else is in progress. A broker drops its pending controller requests when the controller changes
	// (NodeToControllerRequestThread.maybeResetNetworkClient in 3.9). If a dropped request was an ISR change,
	// the broker sends no further one until it restarts.
	Copying
	// Migrated means that the brokers get their metadata from the controllers, which still write to ZooKeeper
	// (dual-write mode). A cluster can stay in this phase, which is the last that can be rolled back.
	Migrated
	// Severed means that the controllers no longer write to ZooKeeper. Earlier versions of weir ran this as a
	// separate step and may have been interrupted in it.
	Severed
	// Doubled means that the brokers run in combined mode alongside the temporary controllers, which stay
	// unchanged until they are removed. The first broker to become the active controller finalizes the
	// migration (ActivationRecordsGenerator in 3.9).
	Doubled
	// InKRaft means that the brokers in combined mode are the only controllers. Broker-only nodes skip Doubled.
	InKRaft
)

func (p Phase) String() string {
	return [...]string{
		"ZooKeeper", "ZooKeeper, waiting for the KRaft controllers", "ZooKeeper, being copied to KRaft",
		"KRaft, dual-write mode (rollback possible)", "KRaft, no longer writing to ZooKeeper", "KRaft, finalizing (switching to combined mode)", "KRaft",
	}[p]
}

// dedicated reports whether the controllers run as separate processes in this phase.
func (p Phase) dedicated() bool { return p > Awaiting && p < InKRaft }

// Phase returns the migration phase that the spec declares.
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

// At returns a copy of the spec for migration phase p.
func (s Spec) At(p Phase) Spec {
	s.transitional, s.Mode = p, ZooKeeper
	if p >= Migrated {
		s.Mode = KRaft
	}
	return s.WithDefaults()
}

// rolesNote returns the comment that is written next to a broker's process.roles.
func (s Spec) rolesNote(n Node) string {
	switch {
	case n.IsController():
		return "the brokers keep the cluster's metadata themselves, instead of ZooKeeper"
	case s.HasDedicated():
		return "controllers of their own keep the cluster's metadata"
	case s.Phase() < Doubled:
		return "the controllers beside the brokers keep the cluster's metadata"
	}
	return "other brokers are the controllers"
}

// ControllerAddresses returns the host:port addresses of the controllers.
func (s Spec) ControllerAddresses() []string {
	var addrs []string
	for _, port := range s.controllerPorts() {
		for _, c := range s.ExpectedVoters() {
			addrs = append(addrs, address.WithPort(c.Address, port))
		}
	}
	return addrs
}

func (s Spec) controllerPorts() []int {
	switch p := s.Phase(); {
	case s.HasDedicated() || p > Doubled:
		return []int{s.ControllerPort}
	case p == Doubled:
		return []int{s.ControllerPort, MigrationPort}
	}
	return []int{MigrationPort}
}

// migrationSettings returns the settings that point ZooKeeper-mode brokers at the KRaft controllers.
func (s Spec) migrationSettings(n Node) []setting {
	return []setting{
		{key: protocolVersionKey, value: migrationProtocolVersion},
		{key: "zookeeper.metadata.migration.enable", value: "true", note: "the controllers copy the metadata, and take over"},
		{key: BootstrapControllersKey, value: strings.Join(s.BootstrapControllers(n), ",")},
		{key: "controller.listener.names", value: ControllerListener},
		{key: "initial.broker.registration.timeout.ms", value: strconv.Itoa(math.MaxInt32),
			note: "how long it runs without controllers"},
		// The default is 1000. Once this timeout expires, an observer polls for controllers in a busy loop and
		// uses a whole CPU (KafkaRaftClient.pollUnattachedAsObserver in 3.9).
		{key: "controller.quorum.election.timeout.ms", value: "86400000", note: "it takes no part in elections"},
	}
}

// sessionSettings shortens broker heartbeats and sessions during a ZooKeeper migration, so that restarts are
// faster. The controller rejects a restarted broker until its previous session has expired
// (DuplicateBrokerRegistrationException), and lets the next broker shut down only after heartbeats from all the
// others. Combined-mode brokers start without these settings, because removing them later would cost another
// restart.
func (s Spec) sessionSettings() []setting {
	if p := s.Phase(); p == InZooKeeper || p >= Doubled || s.HasDedicated() && p == Severed {
		return nil
	}
	all := []setting{{key: heartbeatKey, value: "200", note: "by default 2000; a broker stops and comes back sooner"}}
	_, heartbeat := s.Config[heartbeatKey]
	if _, session := s.Config[sessionKey]; heartbeat || session { // the two values must be consistent
		return all
	}
	return append(all, setting{key: sessionKey, value: "5000", note: "by default 9000; a restarted broker is taken back when its old session ends"})
}

// fetchBackoffSettings makes followers retry sooner when the new leader has not taken over yet, because writes
// wait for the followers. Combined-mode brokers keep the setting until their next restart; see [Spec.optional].
func (s Spec) fetchBackoffSettings() []setting {
	_, given := s.Config[fetchBackoffKey]
	if p := s.Phase(); given || p == InZooKeeper || p == InKRaft || s.HasDedicated() {
		return nil
	}
	return []setting{{key: fetchBackoffKey, value: fetchBackoff, note: "by default 1000; replicas follow a new leader sooner"}}
}

const (
	// BootstrapControllersKey is the setting that lists the controllers a node contacts at startup to discover
	// the rest of the quorum.
	BootstrapControllersKey = "controller.quorum.bootstrap.servers"
	fetchBackoffKey         = "replica.fetch.backoff.ms"
	fetchBackoff            = "150"
	heartbeatKey            = "broker.heartbeat.interval.ms"
	sessionKey              = "broker.session.timeout.ms"
	protocolVersionKey      = "inter.broker.protocol.version"
	// migrationProtocolVersion is the inter-broker protocol version required for a migration. It is the last
	// Kafka version that supports both modes.
	migrationProtocolVersion = "3.9"
)

// The authorizer setting and its value in each mode.
const (
	authorizerKey      = "authorizer.class.name"
	aclAuthorizer      = "kafka.security.authorizer.AclAuthorizer"
	standardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
)

// config returns the user's settings adapted to the migration phase: each mode has its own authorizer class,
// and the inter-broker protocol version applies only to ZooKeeper mode.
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

// StatesWithPlainInterBroker returns the machine states in which each broker has the given TLS listeners but
// still uses plaintext for inter-broker traffic.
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

// Login holds a broker's encryption and authentication configuration.
type Login struct {
	TLS      *TLS
	Security *Security
	// Ports lists the ports that a running broker listens on.
	Ports []int
}

// StatesWith returns the machine states in which each machine's broker and controller use the given encryption
// and authentication configuration.
func (s Spec) StatesWith(logins map[string]Login) map[string]machine.State {
	states := map[string]machine.State{}
	for name, l := range logins {
		s.TLS, s.Security, s.ControllerPort = l.TLS, l.Security, 0
		states[name] = s.WithDefaults().states()[name]
	}
	return states
}

// ReadLogin parses the encryption and authentication configuration from a broker's settings.
func ReadLogin(lines map[string]string) Login {
	login := Login{TLS: ReadTLS(lines), Security: readSecurity(lines)}
	for _, l := range ReadListeners(lines) {
		login.Ports = append(login.Ports, l.Port)
	}
	return login
}

// LoginKeys returns the settings that [ReadLogin] needs.
func LoginKeys() []string {
	return []string{"listeners", InterBrokerListenerKey, TruststoreKey, controllerListenersKey}
}

// tlsTransitionStates returns the intermediate machine states that occur while TLS is being enabled or
// disabled.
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

// IntermediateStates returns every set of machine states, keyed by machine name, that can occur partway through
// a migration or its rollback, or while TLS or authentication is being enabled or disabled.
func IntermediateStates(s Spec) []map[string]machine.State {
	s = s.WithDefaults()
	all := s.tlsTransitionStates()
	if s.Security != nil {
		all = []map[string]machine.State{s.AtStage(Opened).states(), s.AtStage(Moved).states()}
	}
	if !s.CanMigrate() || s.HasDedicated() {
		return all
	}
	for p := Awaiting; p < InKRaft; p++ {
		all = append(all, s.statesIn(p))
	}
	return all
}

// StateIn returns the desired state of a broker's machine in phase p.
func (s Spec) StateIn(p Phase, b Broker) machine.State { return s.statesIn(p)[b.Machine] }

func (s Spec) statesIn(p Phase) map[string]machine.State {
	s = s.At(p)
	states := s.nodeStates()
	s.addPlugins(states)
	return states
}

// CanMigrate reports whether the cluster's version supports both ZooKeeper and KRaft.
func (s Spec) CanMigrate() bool {
	v, known := LookUp(s.Version)
	return known && v.Runs(ZooKeeper) && v.Runs(KRaft)
}
