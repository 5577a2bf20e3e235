package status

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"weir/provision/inventory"
	"weir/provision/machine/unit"
)

// unavailable lists unreachable machines, units that are not running, and ZooKeeper members, brokers, topics
// and jobs that are unresponsive or missing. It does not assess the health of the rest, which is verify's job.
// For example, out-of-sync replicas are not listed.
func (s Status) unavailable() []string {
	away := []string{}
	add := func(format string, args ...any) { away = append(away, fmt.Sprintf(format, args...)) }
	for _, m := range s.Machines {
		if !m.Reachable {
			add("machine %s", m.Name)
			continue // the state of its units is unknown
		}
		for _, v := range m.Services {
			switch {
			case v.Waiting():
				add("%s on %s (%s)", v.Unit, m.Name, v.Status)
			case v.Down():
				add("%s on %s", v.Unit, m.Name)
			case v.Restarting():
				add("%s on %s (%s)", v.Unit, m.Name, unit.DescribeRestarts(v.Restarts, v.Age))
			}
		}
	}
	if s.ZooKeeper != nil {
		for _, m := range s.ZooKeeper.Members {
			if m.Error != "" {
				add("ZooKeeper member %d on %s", m.ID, m.Machine)
			}
		}
	}
	if s.Kafka != nil {
		for _, b := range s.Kafka.Brokers {
			if !b.Answers || !b.Registered {
				add("broker %d on %s", b.ID, b.Machine)
			}
		}
		if s.Kafka.Leaderless {
			add("the active controller")
		}
		if s.Kafka.LeaderUnknown {
			add("the active controller (unknown)")
		}
		for _, c := range s.Kafka.Controllers {
			if !c.Works && !s.noBrokerResponded() && !slices.Contains(s.Kafka.quorum.NotLeading, c.Machine) {
				add("controller %d on %s", c.ID, c.Machine)
			}
		}
	}
	for _, c := range s.present() {
		away = append(away, c.Unavailable()...)
	}
	for _, t := range s.Topics {
		if t.Declared && !t.Exists && !s.noBrokerResponded() {
			add("topic %s", t.Name)
		}
	}
	for _, j := range s.Jobs {
		if j.Error != "" {
			add("job %s on %s", j.Name, j.Machine)
		}
	}
	return away
}

// brokerStopping reports whether a machine's broker is shutting down. It responds until its partitions have other leaders.
func (s Status) brokerStopping(machine string) bool {
	return slices.ContainsFunc(s.Machines, func(m Machine) bool {
		return m.Name == machine && slices.ContainsFunc(m.Services, func(v Service) bool {
			return v.Component == inventory.KafkaService && v.Active == "deactivating"
		})
	})
}

// UnavailableServices returns the entries of Away that are not topics.
func (s Status) UnavailableServices() []string {
	s.Topics = nil
	return s.unavailable()
}

// startLimit is how long a server may take to respond after it or its machine has started. A broker must
// recover its logs first after an unclean shutdown.
const startLimit = 2 * time.Minute

// Starting lists the servers and machines that started recently. It returns nil if a service is stopped or in a
// crash loop, because waiting would not help.
func (s Status) Starting() (starting []string) {
	add := func(who string, seconds float64) bool {
		recent := seconds > 0 && seconds < startLimit.Seconds()
		if recent {
			starting = append(starting, fmt.Sprintf("%s started %.0f s ago", who, seconds))
		}
		return recent
	}
	for _, m := range s.Machines {
		if add("machine "+m.Name, m.UptimeSeconds) {
			continue
		}
		for _, v := range m.Services {
			switch {
			case v.CrashLooping(), v.Waiting():
				return nil
			case v.Active == "activating":
				v.SinceSeconds = cmp.Or(v.SinceSeconds, 1)
			case m.Reachable && v.Down() && !v.Skipped():
				return nil
			}
			add(v.Unit+" on "+m.Name, v.SinceSeconds)
		}
	}
	return starting
}

// noBrokerResponded reports whether all brokers failed to respond, in which case the state of the topics is
// unknown.
func (s Status) noBrokerResponded() bool {
	return s.Kafka != nil && s.Kafka.Err() != nil
}
