package restartgate

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/cluster"
)

// The remaining machines would look like a new cluster, for which the data loss check is skipped.
func TestMayStart_RejectsRemovingLastMachineWithMetadata(t *testing.T) {
	for _, c := range []struct {
		name, stays, leaves string
		refused             bool
	}{
		{"the only machine is replaced", holdsNothing, holdsMetadata, true},
		{"another one has the metadata", holdsMetadata, holdsMetadata, false},
		{"no machine has metadata yet", holdsNothing, holdsNothing, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, machines := newFakeRoll(t, c.leaves, holdsNothing, c.stays)
			r.Leaving = map[string]DepartingBroker{"m1": {ID: r.Brokers["m1"], Replaced: true}}
			delete(r.Brokers, "m1")
			_, err := r.MayStart(t.Context(), []rollout.Start{{Machine: "m2"}})
			if strings.Contains(fmt.Sprint(err), "cannot remove machine m1: none of the remaining machines has the cluster metadata") != c.refused {
				t.Errorf("got %v, want it refused: %t", err, c.refused)
			}
			if got := formats(machines); len(got) > 0 {
				t.Errorf("a question formatted %v", got)
			}
		})
	}
}

// A broker that is running without a controller quorum responds, but cannot report the cluster's state.
func TestPostponed_BrokersWithDataStartFirst(t *testing.T) {
	unreachable, leaderless := &cluster.UnreachableError{Err: errors.New("refused")}, errors.New("no controller answers as leader")
	starts := []rollout.Start{{Machine: "m2"}, {Machine: "m4", New: true}}
	for _, c := range []struct {
		name        string
		err         error
		starts      []rollout.Start
		unformatted []string
		runs        bool
		later       []string
		want        string
	}{
		{"one has its data and restores the majority", leaderless, starts, nil, true, []string{"m4"}, ""},
		{"none has data", leaderless, starts, []string{"m2"}, true, nil, "restore the disks of m2, m4"},
		{"none has data, and another broker is starting", unreachable, starts, []string{"m2"}, true, []string{"m2", "m4"}, ""},
		{"none has data, and no other broker is running", unreachable, starts, []string{"m2"}, false, nil, "refused"},
	} {
		later, err := postponed(c.err, c.starts, c.unformatted, func() bool { return c.runs })
		if !slices.Equal(later, c.later) || (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, %v; want %v, %q", c.name, later, err, c.later, c.want)
		}
	}
}
