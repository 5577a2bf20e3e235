package restartgate

import (
	"slices"
	"testing"

	"weir/provision/fleet"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/procedure"
)

// A lost controller cannot leave the quorum by itself, and the others must be able to restart without it.
func TestGuard_LostControllerThatLeavesDoesNotBlockRestart(t *testing.T) {
	for name, gate := range map[string]func(Roll) error{
		"brokers":               func(r Roll) error { return fleet.MayStop(t.Context(), r, "m1") },
		"dedicated controllers": func(r Roll) error { return fleet.MayStop(t.Context(), NewControllers(r), "m1") },
	} {
		t.Run(name, func(t *testing.T) {
			a, removed := kafkatest.Quorum(t, 3, 1, 2, 3)
			r := Roll{Admin: a, Brokers: map[string]int32{"m1": 1, "m2": 2}}
			if err := gate(r); err == nil || len(*removed) > 0 {
				t.Errorf("nobody leaves: got %v, and that %v lost their votes; want a closed gate, and none", err, *removed)
			}
			r.Leaving = map[string]DepartingBroker{"m3": {ID: 3}}
			r.Brokers["m4"] = 4
			if err := gate(r); err == nil || len(*removed) > 0 {
				t.Errorf("a new one has no vote yet: got %v, and that %v lost their votes; want a closed gate, and none", err, *removed)
			}
			delete(r.Brokers, "m4")
			if err := gate(r); err != nil || !slices.Equal(*removed, []int32{3}) {
				t.Errorf("got %v, and that %v lost their votes; want an open gate, and 3", err, *removed)
			}
		})
	}
}

// Otherwise the remaining voter would have no majority, and the replacement could never be added.
func TestGuard_RemovesOneOfTwoVotersBeforeReplacement(t *testing.T) {
	const none = -1
	for _, c := range []struct{ voters, removed []int32 }{{[]int32{1, 2}, []int32{1}}, {[]int32{1, 2, 3}, nil}} {
		a, removed := kafkatest.Quorum(t, none, c.voters...)
		r := Roll{Admin: a, Brokers: map[string]int32{"m2": 2, "m4": 1}, Leaving: map[string]DepartingBroker{"m1": {ID: 1, Replaced: true}}}
		if err := fleet.MayStop(t.Context(), r, "m1"); err != nil || !slices.Equal(*removed, c.removed) {
			t.Errorf("of %v: got %v, and that %v lost their votes; want %v", c.voters, err, *removed, c.removed)
		}
	}
}

// A controller with a replaced disk is removed from the quorum before it is added back. In between, a majority
// requires both remaining voters.
func TestCanStop_BlockedWhileDeclaredControllerIsNotVoter(t *testing.T) {
	const none = -1
	for name, c := range map[string]struct {
		brokers map[string]int32
		open    bool
	}{
		"two of three are voters": {map[string]int32{"m1": 1, "m2": 2, "m3": 3}, false},
		"only two are declared":   {map[string]int32{"m1": 1, "m2": 2}, true},
	} {
		a, _ := kafkatest.Quorum(t, none, 1, 2)
		if err := (Roll{Admin: a, Brokers: c.brokers}).CanStop(t.Context(), "m1"); (err == nil) != c.open {
			t.Errorf("%s: got %v, want that broker 1 may stop: %t", name, err, c.open)
		}
	}
}

func TestCheckDepartures_DuringAMigration(t *testing.T) {
	for _, c := range []struct {
		name    string
		leaving DepartingBroker
		refused bool
	}{
		{"a lost broker is removed", DepartingBroker{Down: true}, true},
		{"a running broker is replaced", DepartingBroker{Replaced: true}, true},
		{"a lost broker is replaced", DepartingBroker{Replaced: true, Down: true}, false},
		{"a machine was never created", DepartingBroker{NeverCreated: true}, false},
	} {
		err := Roll{Leaving: map[string]DepartingBroker{"m3": c.leaving}}.CheckDepartures(procedure.Migration)
		if (err != nil) != c.refused {
			t.Errorf("%s: got %v, want it refused: %t", c.name, err, c.refused)
		}
	}
}
