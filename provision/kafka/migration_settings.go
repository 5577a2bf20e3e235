package kafka

import (
	"math"
	"strconv"
	"strings"
)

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
	if p := s.Phase(); given || s.tuning() != nil || p == InZooKeeper || p == InKRaft || s.HasDedicated() {
		return nil
	}
	return []setting{{key: fetchBackoffKey, value: fetchBackoff, note: "by default 1000; replicas follow a new leader sooner"}}
}
