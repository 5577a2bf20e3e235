package zookeeper

import (
	"context"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"weir/provision/fleet/rollout"
)

var errDown error = syscall.ECONNREFUSED

func sortedCopy(list []string) []string {
	list = slices.Clone(list)
	slices.Sort(list)
	return list
}

// resultsOf returns one probe result per mode, for members 1, 2, … on machines m1, m2, …. An empty mode means
// that the member is down.
func resultsOf(modes ...string) []ProbeResult {
	list := make([]ProbeResult, len(modes))
	for i, mode := range modes {
		list[i] = ProbeResult{Member: Member{Machine: "m" + string(rune('1'+i)), ID: i + 1}}
		if mode == "" {
			list[i].Err = errDown
		} else {
			list[i].Status = Status{Mode: mode, ID: i + 1, Membership: []string{"server.1=a", "server.2=b"}}
		}
	}
	return list
}

// timedOut makes the result at index i a timeout.
func timedOut(list []ProbeResult, i int) []ProbeResult {
	list[i].Err = context.DeadlineExceeded
	return list
}

func TestCanStop(t *testing.T) {
	leads, follows := fakeMember{mode: Leader}, fakeMember{mode: Follower}
	for _, c := range []struct {
		name string
		is   map[int]fakeMember
		open bool
	}{
		{"all serve", map[int]fakeMember{1: follows, 2: follows, 3: leads}, true},
		{"another one is down", map[int]fakeMember{1: follows, 2: {}, 3: leads}, false},
		{"it is down itself", map[int]fakeMember{1: {}, 2: {}, 3: leads}, true},
		{"it has no quorum", map[int]fakeMember{1: {mode: "waits"}, 2: {}, 3: {}}, true},
		{"unresponsive, and may be serving while another is down", map[int]fakeMember{1: {mode: "silent"}, 2: {}, 3: leads}, false},
		{"rejects the probe, and may be serving", map[int]fakeMember{1: {mode: "refuses"}, 2: {}, 3: leads}, false},
		{"unresponsive, and the others have a quorum", map[int]fakeMember{1: {mode: "silent"}, 2: follows, 3: leads}, true},
		{"unresponsive, and cannot be part of a quorum", map[int]fakeMember{1: {mode: "silent"}, 2: {mode: "waits"}, 3: {}}, true},
		{"unresponsive, and may be the leader", map[int]fakeMember{1: {mode: "silent"}, 2: follows, 3: follows}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				if err := ensembleOf([]int{1, 2, 3}, c.is).CanStop(t.Context(), "m1"); (err == nil) != c.open {
					t.Errorf("got %v, want an open gate: %t", err, c.open)
				}
			})
		})
	}
}

func TestCanStop_DepartingMemberWaitsForNewServerLists(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stay, old := []int{1, 2, 3}, []int{1, 2, 3, 4}
		for _, list := range [][]int{old, stay} {
			e := ensembleOf(stay, map[int]fakeMember{1: {mode: Follower, list: stay}, 2: {mode: Follower, list: list}, 3: {mode: Leader, list: old}, 4: {mode: Follower, list: old}})
			err := e.CanStop(t.Context(), "m4")
			if waits := err != nil && strings.Contains(err.Error(), "before m4 is removed"); waits != (len(list) == len(old)) || !waits && err != nil {
				t.Errorf("a follower has the server list %v: got %v", list, err)
			}
		}
	})
}

func TestCanStop_SuggestsStoppingOnlyHungMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := ensembleOf([]int{1, 2, 3}, map[int]fakeMember{1: {mode: "silent"}, 2: {}, 3: {mode: Leader}})
		for machine, hung := range map[string]bool{"m1": true, "m3": false} {
			if err := e.CanStop(t.Context(), machine); err == nil || strings.Contains(err.Error(), "systemctl stop "+Unit) != hung {
				t.Errorf("%s: got %v, want an error that suggests stopping it: %t", machine, err, hung)
			}
		}
	})
}

func TestCheck(t *testing.T) {
	change := func(list []ProbeResult, f func([]ProbeResult)) []ProbeResult { f(list); return list }
	for _, test := range []struct {
		name      string
		resultsOf []ProbeResult
		want      []string
	}{
		{"a leader and two followers are healthy", resultsOf(Follower, Leader, Follower), nil},
		{"five members are healthy", resultsOf(Follower, Follower, Follower, Leader, Follower), nil},
		{"a standalone member", resultsOf(Standalone), nil},
		{"one member is down", resultsOf(Follower, Leader, ""), []string{"zookeeper on m3: not listening"}},
		{"all members are starting", resultsOf("", ""), []string{"zookeeper on m1: not listening", "zookeeper on m2: not listening"}},
		{"no leader", resultsOf(Follower, Follower, Follower), []string{"zookeeper: 0 leaders (expected exactly one leader)"}},
		{"two leaders", resultsOf(Leader, Follower, Leader), []string{"zookeeper: 2 leaders (m1, m3) (expected exactly one leader)"}},
		{"one of three is standalone", resultsOf(Leader, Follower, Standalone), []string{"zookeeper on m3: standalone (expected leader or follower)"}},
		{"a single member that follows", resultsOf(Follower), []string{"zookeeper on m1: follower (expected standalone)"}},
		{
			"a machine with another's id",
			change(resultsOf(Leader, Follower), func(a []ProbeResult) { a[1].Status.ID = 7 }),
			[]string{"zookeeper on m2: id 7 (expected id 2)"},
		},
		{
			"a member of another ensemble",
			change(resultsOf(Leader, Follower), func(a []ProbeResult) { a[1].Status.Membership = []string{"server.1=a", "server.2=c"} }),
			[]string{"zookeeper on m2: server list server.1=a server.2=c (expected the same server list as m1: server.1=a server.2=b)"},
		},
		{
			"an old member reports neither id nor server list",
			change(resultsOf(Leader, Follower), func(a []ProbeResult) { a[1].Status.ID, a[1].Status.Membership = 0, nil }),
			nil,
		},
	} {
		var got []string
		for _, f := range Check(test.resultsOf) {
			got = append(got, f.String())
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s:\n got %s\nwant %s", test.name, strings.Join(got, "\n     "), strings.Join(test.want, "\n     "))
		}
	}
}

func TestOrder_DownMembersFirstAndLeaderLast(t *testing.T) {
	for _, test := range []struct {
		name      string
		resultsOf []ProbeResult
		pending   []string
		want      []rollout.Turn
	}{
		{"followers go before the leader", resultsOf(Leader, Follower, Follower), []string{"m1", "m2", "m3"}, []rollout.Turn{{Machine: "m2"}, {Machine: "m3"}, {Machine: "m1", Why: "ZooKeeper leader"}}},
		{"a member that is down goes first", resultsOf(Leader, Follower, ""), []string{"m2", "m3"}, []rollout.Turn{{Machine: "m3", Why: "ZooKeeper member is not serving requests", First: true}, {Machine: "m2"}}},
		{"a member that is down goes before one that timed out", timedOut(resultsOf(Leader, Follower, ""), 1), []string{"m2", "m3"},
			[]rollout.Turn{{Machine: "m3", Why: "ZooKeeper member is not serving requests", First: true}, {Machine: "m2", Why: "ZooKeeper member is not serving requests", First: true}}},
		{"only the leader is pending", resultsOf(Leader, Follower, Follower), []string{"m1"}, []rollout.Turn{{Machine: "m1", Why: "ZooKeeper leader"}}},
		{"members that are not pending are skipped", resultsOf("", Leader, Follower), []string{"m3", "z"}, []rollout.Turn{{Machine: "m3"}}},
	} {
		got, err := Order(test.resultsOf, test.pending)
		if err != nil || !slices.Equal(got, test.want) {
			t.Errorf("%s: got %v, %v; want %v", test.name, got, err, test.want)
		}
	}
	if _, err := Order(resultsOf(Leader), []string{"z"}); err == nil {
		t.Error("a machine that is no member was ordered")
	}
}
