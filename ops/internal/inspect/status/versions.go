package status

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// versions returns the Kafka version of the brokers and controllers. During an upgrade, it lists each version
// with its machines.
func (s Status) versions() string {
	on := map[string][]string{}
	for _, m := range s.Machines {
		if m.KafkaVersion != "" {
			on[m.KafkaVersion] = append(on[m.KafkaVersion], m.Name)
		}
	}
	if len(on) == 0 || len(on) == 1 && on[s.Kafka.Version] != nil {
		return s.Kafka.Version
	}
	var all []string
	for _, version := range slices.Backward(slices.Sorted(maps.Keys(on))) {
		all = append(all, version+" on "+strings.Join(on[version], ", "))
	}
	return strings.Join(all, "; ")
}

// wrongVersions describes each running broker or controller whose version is not the declared one.
func (s Status) wrongVersions() (all []string) {
	for _, m := range s.Machines {
		for _, v := range m.Services {
			if s.Kafka != nil && v.KafkaVersion != "" && v.KafkaVersion != s.Kafka.Version {
				all = append(all, fmt.Sprintf("%s on %s runs Kafka %s", v.Unit, m.Name, v.KafkaVersion))
			}
		}
	}
	return all
}

// WrongVersionHint is the next step if a node runs another Kafka version than the declared one. Either an upgrade is
// unfinished, or the release archive contains that version.
const WrongVersionHint = "run `ops preview`; if it shows no pending upgrade, correct kafka.version or the release archive so that they match"
