package policy

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet"
	"weir/provision/fleet/departure"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
)

// A replacement in place gets the refusal that one under a new name gets, before the old broker is stopped.
func TestGuard_RefusesReplacementInPlace(t *testing.T) {
	for name, want := range map[string]string{
		"rolling-restart":       "",
		"enable-authentication": "cannot add or remove machines while kafka.security is changing",
		"to-dedicated":          "cannot change the controllers and replace a machine in the same run",
		"migration-begin":       "cannot remove machines while migrating between ZooKeeper and KRaft",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			all := scenarios(t)
			s := all[slices.IndexFunc(all, func(s scenario) bool { return s.name == name })]
			roll := s.roll(t)
			c := Change{Declaration: kafka.Declaration{Spec: s.want.WithDefaults()}, Previous: []kafka.Declaration{{Spec: s.cluster.Running}}}
			for _, confirmed := range []bool{false, true} {
				c.Departures = departure.List{{Machine: "m3", DepartingMachine: fleet.DepartingMachine{Replaced: true}, InPlace: true, Confirmed: confirmed}}
				_, err := c.guard(t.Context(), roll, nil)
				if refused := want != "" && !confirmed; (err != nil) != refused || refused && !strings.Contains(err.Error(), want) {
					t.Errorf("confirmed %t: got %v, want %q unless confirmed", confirmed, err, want)
				}
			}
		})
	}
}

func TestCanLoseData(t *testing.T) {
	on := func(replicas, isr []int32) cluster.View {
		return cluster.View{Partitions: []cluster.Partition{{Topic: "t", Leader: isr[0], Replicas: replicas, ISR: isr}}}
	}
	for name, c := range map[string]struct {
		view            cluster.View
		blocks, forever bool
	}{
		"another replica is in sync": {on([]int32{1, 2}, []int32{1, 2}), false, false},
		"another replica is lagging": {on([]int32{1, 2}, []int32{1}), true, false},
		"only replica":               {on([]int32{1}, []int32{1}), true, true},
		"one of two voters":          {cluster.View{Quorum: &adminapi.Quorum{Voters: []adminapi.QuorumReplica{{ID: 1}, {ID: 2}}}}, true, true},
	} {
		err := canLoseData(c.view, 1)
		if _, permanent := errors.AsType[*backoff.PermanentError](err); (err != nil) != c.blocks || permanent != c.forever {
			t.Errorf("%s: got %v, permanent %t; want an error %t, permanent %t", name, err, permanent, c.blocks, c.forever)
		}
	}
}
