package zookeeper

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"weir/provision/remote"
)

// members returns members 1 to n on machines m1 to mn.
func members(n int) []Member {
	var all []Member
	for _, a := range resultsOf(slices.Repeat([]string{Follower}, n)...) {
		all = append(all, a.Member)
	}
	return all
}

func leavers(list []Member) []DepartingMember {
	var all []DepartingMember
	for _, m := range list {
		all = append(all, DepartingMember{Member: m})
	}
	return all
}

func TestMayLeave_RejectsShrinkingBelowQuorum(t *testing.T) {
	for _, c := range []struct {
		name      string
		was, stay int
		wantErr   string
	}{
		{"three become two", 3, 2, "cannot shrink a running ZooKeeper ensemble from 3 members to 2"},
		{"three become one", 3, 1, "cannot shrink a running ZooKeeper ensemble from 3 members to 1"},
		{"two become one", 2, 1, "cannot shrink a running ZooKeeper ensemble from 2 members to 1"},
		{"seven become three at once", 7, 3, "remove at most 3 at a time"},
	} {
		t.Run(c.name, func(t *testing.T) {
			all := members(c.was)
			e := Ensemble{Members: all[:c.stay], Leaving: leavers(all[c.stay:])}
			err := e.MayLeave(t.Context(), nil, nil)
			if err == nil || !strings.Contains(err.Error(), c.wantErr) {
				t.Errorf("%d of %d stay: got %v, want %q", c.stay, c.was, err, c.wantErr)
			}
		})
	}
}

func TestMayLeave_LimitsSimultaneousReplacements(t *testing.T) {
	for _, c := range []struct{ members, replaced, most int }{{3, 1, 1}, {3, 2, 1}, {5, 2, 2}, {5, 3, 2}, {2, 1, 0}} {
		all := members(c.members)
		e := Ensemble{Members: all}
		for _, m := range all[:c.replaced] {
			e.Leaving = append(e.Leaving, DepartingMember{Member: m, Replaced: true})
		}
		err := e.MayLeave(t.Context(), nil, nil)
		refused := err != nil && strings.Contains(err.Error(), fmt.Sprintf("replace at most %d at a time", c.most))
		if refused != (c.replaced > c.most) || err != nil && !refused {
			t.Errorf("%d of %d replaced: got %v, want at most %d", c.replaced, c.members, err, c.most)
		}
	}
}

// A failed change may have assigned the ID to a machine that has since been lost too.
func TestMayLeave_AllowsReplacingLostReplacement(t *testing.T) {
	all := members(3)
	replacement := Member{Machine: "m4", ID: 3}
	e := Ensemble{Members: []Member{all[0], all[1], {Machine: "m5", ID: 3}}, Leaving: []DepartingMember{{Member: all[2], Replaced: true}, {Member: replacement, Replaced: true}}}
	if err := e.MayLeave(t.Context(), nil, nil); err != nil {
		t.Error(err)
	}
}

func TestMayLeave_RejectsUnreachableRunningMember(t *testing.T) {
	for mode, runs := range map[string]bool{Follower: true, "waits": true, "silent": true, "": false} {
		synctest.Test(t, func(t *testing.T) {
			e := Ensemble{Members: members(3), Leaving: []DepartingMember{{Member: Member{Machine: "lost", ID: 3}, Replaced: true}},
				Dialer: func(string) remote.Dialer { return dialer{mode: mode} }}
			err := e.MayLeave(t.Context(), []string{"lost"}, nil)
			if (err != nil) != runs || runs && !strings.Contains(err.Error(), "stop that member first") {
				t.Errorf("mode %q: got %v, want it refused: %t", mode, err, runs)
			}
		})
	}
}

func TestMayLeave_ReplacesRunningMembersOneAtATime(t *testing.T) {
	serves := fakeMember{mode: Follower}
	e := ensembleOf([]int{1, 2, 3}, map[int]fakeMember{1: {mode: Leader}, 2: serves, 3: serves, 4: serves, 5: serves})
	for i := range e.Leaving {
		e.Leaving[i].Replaced = true
		e.Members = append(e.Members, Member{Machine: "heir", ID: e.Leaving[i].ID}) // the replacement is not running
	}
	if err := e.MayLeave(t.Context(), nil, []string{"m4", "m5"}); err == nil || !strings.Contains(err.Error(), "add m5 back to the stack file") {
		t.Errorf("both run: got %v, want one after the other", err)
	}
	if err := e.MayLeave(t.Context(), nil, nil); err != nil {
		t.Errorf("both are lost: got %v", err)
	}
}

func TestCheckRestartQuorum_MemberLeavesOnlyWithQuorum(t *testing.T) {
	parting := members(5)[3:] // m4 and m5
	for _, c := range []struct {
		name        string
		modes       []string
		interrupted []string
		wantErr     string // substring of the expected error; empty if the members may leave
	}{
		{"all serve", []string{Follower, Leader, Follower, Follower, Follower}, []string{"m1", "m2", "m3", "m4", "m5"}, ""},
		{"one removed member is down", []string{Follower, Leader, Follower, "", Follower}, []string{"m1", "m2", "m3", "m5"}, ""},
		{"both removed members are down", []string{Follower, Leader, Follower, "", ""}, []string{"m1", "m2", "m3"}, "only 3 of 5 ZooKeeper members are serving requests (not serving: m4, m5)"},
		{"both are removed, and only the leader is pending", []string{Follower, Leader, Follower, "", ""}, []string{"m2"}, ""},
		{"a removed member is the leader and resigns first", []string{Follower, Follower, Follower, Follower, Leader}, []string{"m1", "m5"}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			err := checkRestartQuorum(resultsOf(c.modes...), parting, c.interrupted)
			if c.wantErr == "" && err != nil || c.wantErr != "" && (err == nil || !strings.Contains(err.Error(), c.wantErr)) {
				t.Errorf("%q, restarting %q: got %v, want %q", c.modes, c.interrupted, err, c.wantErr)
			}
		})
	}
}

func TestWithLeavers_OrdersLeaversBeforeLeader(t *testing.T) {
	all := members(5)
	e := Ensemble{Members: all[:3], Leaving: leavers(all[3:])}
	for _, c := range []struct{ pending, want string }{
		{"m1 m2 m3 m4 m5", "m2 m3 m4 m5 m1"},
		{"m2 m4", "m2 m4"},
		{"m4 m5", "m4 m5"},
		{"m1 m5", "m5 m1"},
	} {
		turns, err := e.withLeavers(resultsOf(Leader, Follower, Follower), strings.Fields(c.pending))
		var got []string
		for _, turn := range turns {
			got = append(got, turn.Machine)
		}
		if err != nil || strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, %v; want %s", c.pending, got, err, c.want)
		}
	}
}
