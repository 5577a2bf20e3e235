package reassign

import (
	"fmt"
	"regexp"
	"slices"

	"weir/provision/kafka/client/adminapi"
)

// Record lists a run's moves and throttles. It is stored before they are applied to the cluster, so
// that the next run can clean up after a killed one.
type Record struct {
	Moves     []Move     `json:"moves"`
	Throttles []Throttle `json:"throttles"`
	// Stalled is true if the run gave up on the moves, so that the next run applies its own throttle to them.
	Stalled bool `json:"stalled,omitempty"`
	// Joining lists the new brokers of an unfinished rebalance. It stays on record through other reassignments.
	Joining []int32 `json:"joining,omitempty"`
}

// Empty reports whether the record has no moves or throttles.
func (r Record) Empty() bool { return len(r.Moves)+len(r.Throttles) == 0 }

// Drained returns the brokers that the run has cordoned for a drain.
func (r Record) Drained() (ids []int32) {
	for _, t := range r.Throttles {
		if t.Name == adminapi.Cordoned {
			ids = append(ids, t.Broker)
		}
	}
	return ids
}

// Leftovers describes the throttles and cordons of an earlier run. Once a cordon is removed, nothing else shows that its drain is unfinished.
func (r Record) Leftovers() string {
	if len(r.Drained()) == 0 {
		return "the throttles that an earlier reassignment left behind"
	}
	command := "ops drain"
	for _, id := range r.Drained() {
		command += fmt.Sprint(" ", id)
	}
	return "the cordons and throttles that an unfinished drain left behind; to resume the drain, run `" + command + "`"
}

// valid keeps a machine's copy from making weir remove any other config, or print arbitrary text.
func (r Record) valid() bool {
	names := slices.Concat(adminapi.BrokerThrottles, adminapi.TopicThrottles, []string{adminapi.Cordoned})
	return !slices.ContainsFunc(r.Throttles, func(t Throttle) bool { return !slices.Contains(names, t.Name) || !topicName.MatchString(t.Topic) }) &&
		!slices.ContainsFunc(r.Moves, func(m Move) bool { return len(m.From) == 0 || len(m.To) == 0 || !topicName.MatchString(m.Topic) })
}

var topicName = regexp.MustCompile(`^[\w.-]{0,249}$`)
