package procedure

import (
	"fmt"
	"maps"
	"slices"

	"weir/provision/message/phrase"
)

// demoting returns the brokers in maintenance that may lead although other replicas could. The cause is a new topic, or an
// interrupted command in either direction.
func (f Facts) demoting() (all []Unfinished) {
	if f.Applied.Kafka == nil {
		return nil
	}
	for _, broker := range slices.Sorted(maps.Keys(f.Demoting)) {
		for machine, id := range f.Applied.Kafka.Brokers {
			if id == broker && len(f.Demoting[id]) > 0 {
				all = append(all, Demoting(id, machine, f.Demoting[id]))
			}
		}
	}
	return all
}

// Demoting describes the pending partitions of a broker in maintenance.
func Demoting(id int32, machine string, pending []string) Unfinished {
	return Unfinished{Maintenance, fmt.Sprint("demotion of broker ", id),
		[]string{"move the broker last in the replicas of " + phrase.JoinTruncated(pending, maxNamed)},
		fmt.Sprintf("to keep the broker in maintenance, run `ops maintenance enable %s`; to end the maintenance, run `ops maintenance disable %[1]s`", machine)}
}
