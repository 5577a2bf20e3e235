package procedure

import (
	"fmt"

	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/demotion"
	"weir/provision/message/phrase"
)

// demoting returns the brokers in maintenance that may lead although other replicas could. The cause is a new topic, or an
// interrupted command in either direction.
func (f Facts) demoting() (all []Unfinished) {
	if f.Applied.Kafka == nil {
		return nil
	}
	for _, s := range f.Demotions {
		for machine, id := range f.Applied.Kafka.Brokers {
			if id == s.Broker && s.Kind == cluster.Maintenance && len(s.Pending) > 0 {
				all = append(all, Demoting(s, machine))
			}
		}
	}
	return all
}

// Demoting describes the pending partitions of a broker in maintenance.
func Demoting(s demotion.State, machine string) Unfinished {
	return Unfinished{Maintenance, fmt.Sprint("demotion of broker ", s.Broker),
		[]string{"move the broker last in the replicas of " + phrase.JoinTruncated(s.Pending, maxNamed)},
		fmt.Sprintf("to keep the broker in maintenance, run `ops maintenance enable %s`; to end the maintenance, run `ops maintenance disable %[1]s`", machine)}
}
