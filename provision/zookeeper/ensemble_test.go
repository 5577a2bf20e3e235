package zookeeper

import (
	"context"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"weir/provision/rollout"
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
		{"it is silent, and may serve while another one is down", map[int]fakeMember{1: {mode: "silent"}, 2: {}, 3: leads}, false},
		{"it refuses the question, and may serve, too", map[int]fakeMember{1: {mode: "refuses"}, 2: {}, 3: leads}, false},
		{"it is silent, and the others serve without it", map[int]fakeMember{1: {mode: "silent"}, 2: follows, 3: leads}, true},
		{"it is silent, and no other one can serve with it", map[int]fakeMember{1: {mode: "silent"}, 2: {mode: "waits"}, 3: {}}, true},
		{"it is silent, and may be the leader", map[int]fakeMember{1: {mode: "silent"}, 2: follows, 3: follows}, false},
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

func TestCheck(t *testing.T) {
	change := func(list []ProbeResult, f func([]ProbeResult)) []ProbeResult { f(list); return list }
	for _, test := range []struct {
		name      string
		resultsOf []ProbeResult
		want      []string
	}{
		{"a leader and two followers are sound", resultsOf(Follower, Leader, Follower), nil},
		{"five members are sound", resultsOf(Follower, Follower, Follower, Leader, Follower), nil},
		{"one member stands alone", resultsOf(Standalone), nil},
		{"one member is down", resultsOf(Follower, Leader, ""), []string{"zookeeper on m3: connection refused (expected a member that serves)"}},
		{"nobody leads", resultsOf(Follower, Follower, Follower), []string{"zookeeper: 0 leaders (expected exactly one leader)"}},
		{"two lead", resultsOf(Leader, Follower, Leader), []string{"zookeeper: 2 leaders (m1, m3) (expected exactly one leader)"}},
		{"one stands alone among three", resultsOf(Leader, Follower, Standalone), []string{"zookeeper on m3: standalone (expected leader or follower)"}},
		{"a single member that follows", resultsOf(Follower), []string{"zookeeper on m1: follower (expected standalone)"}},
		{
			"a machine with another's id",
			change(resultsOf(Leader, Follower), func(a []ProbeResult) { a[1].Status.ID = 7 }),
			[]string{"zookeeper on m2: id 7 (expected id 2)"},
		},
		{
			"a member of another ensemble",
			change(resultsOf(Leader, Follower), func(a []ProbeResult) { a[1].Status.Membership = []string{"server.1=a", "server.2=c"} }),
			[]string{"zookeeper on m2: membership server.1=a server.2=c (expected the membership of m1: server.1=a server.2=b)"},
		},
		{
			"an old member tells neither id nor membership",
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
		{"followers go before the leader", resultsOf(Leader, Follower, Follower), []string{"m1", "m2", "m3"}, []rollout.Turn{{Machine: "m2"}, {Machine: "m3"}, {Machine: "m1", Why: "its member leads"}}},
		{"a member that is down goes first", resultsOf(Leader, Follower, ""), []string{"m2", "m3"}, []rollout.Turn{{Machine: "m3", Why: "its member does not serve", First: true}, {Machine: "m2"}}},
		{"before one that has only not answered", timedOut(resultsOf(Leader, Follower, ""), 1), []string{"m2", "m3"},
			[]rollout.Turn{{Machine: "m3", Why: "its member does not serve", First: true}, {Machine: "m2", Why: "its member does not serve", First: true}}},
		{"the leader goes when it alone is left", resultsOf(Leader, Follower, Follower), []string{"m1"}, []rollout.Turn{{Machine: "m1", Why: "its member leads"}}},
		{"what is not pending stays", resultsOf("", Leader, Follower), []string{"m3", "z"}, []rollout.Turn{{Machine: "m3"}}},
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
