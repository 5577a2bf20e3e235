package quorum

import (
	"fmt"
	"strings"
	"testing"

	"weir/provision/kafka/procedure/remedy"
)

// damagedState is stateOf with the nodes whose IDs are in noLog and noIdentity marked as such.
func damagedState(voters, noLog, noIdentity string) State {
	s := stateOf(voters, "")
	for i, n := range s.Nodes {
		s.Nodes[i].NoLog, s.Nodes[i].NoIdentity = strings.Contains(noLog, fmt.Sprint(n.ID)), strings.Contains(noIdentity, fmt.Sprint(n.ID))
	}
	return s
}

func TestStop(t *testing.T) {
	for _, c := range []struct {
		name, voters, noLog, noIdentity string
		// want lists the nodes that may stop.
		want string
	}{
		{"healthy", "1 2 3", "", "", "123"},
		{"one lags", "1 2x 3", "", "", "2"},
		{"a declared controller is not a voter", "1 2", "", "", "3"},
		{"a follower has no log", "1 2 3", "2", "", "2"},
		{"a static voter has no log", "1s 2s 3s", "2", "", "2"},
		{"the leader has no log", "1 2 3", "1", "", "1"},
		{"the leader and a follower have no log", "1 2 3", "12", "", "2"},
		{"one has no log, and another lags", "1 2 3x", "2", "", ""},
		{"a follower could not start again", "1 2 3", "2", "2", ""},
		{"a new directory has no log yet", "1 2o 3 4 5", "2", "", "123"},
	} {
		got := ""
		for id := int32(1); id <= 3; id++ {
			if damagedState(c.voters, c.noLog, c.noIdentity).Stop(id).Kind == Done {
				got += fmt.Sprint(id)
			}
		}
		if got != c.want {
			t.Errorf("%s: got the nodes %q, want %q", c.name, got, c.want)
		}
	}
}

func TestDamage_RemedyKeepsMajority(t *testing.T) {
	for _, c := range []struct {
		name, voters, noLog, noIdentity string
		want                            remedy.Remedy
	}{
		{"a follower", "1 2 3", "2", "2", remedy.For(remedy.RebuildCombinedNode, "m2")},
		{"a follower goes before the leader", "1 2 3", "13", "", remedy.For(remedy.RebuildCombinedNode, "m3")},
		{"another voter is down", "1 2 3x", "2", "", remedy.For(remedy.KeepController, "m2")},
		{"one of two voters", "1 2", "2", "", remedy.For(remedy.KeepController, "m2")},
		{"the only voter", "1", "1", "1", remedy.For(remedy.KeepController, "m1")},
		{"only meta.properties", "1 2 3", "", "2", remedy.For(remedy.RestoreIdentity, "m2")},
		{"a voter that does not follow", "1 2x 3", "2", "2", remedy.Remedy{}},
	} {
		if got := damagedState(c.voters, c.noLog, c.noIdentity).Damage().Remedy; got.String() != c.want.String() {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestNext_NamesDamagedVoterOnceOthersHaveJoined(t *testing.T) {
	for voters, want := range map[string]Kind{"1 2x 3": Wait, "1 2 3": Refuse} {
		if got := damagedState(voters, "3", "3").Next(Goal{Admit: []int32{1, 2, 3}}); got.Kind != want {
			t.Errorf("voters %s: got %+v, want the kind %d", voters, got, want)
		}
	}
}

func TestStop_RefusesWhileAFileIsDamaged(t *testing.T) {
	s := stateOf("1 2 3", "")
	s.Nodes[1].BadLog = "quorum-state is empty"
	for id := int32(1); id <= 3; id++ {
		if got := s.Stop(id); got.Remedy.Action != remedy.RepairFiles || s.IntactWithout(id) != (id == 2) {
			t.Errorf("node %d: got %+v and an intact majority %t, want a refusal, and such a majority only without node 2", id, got, s.IntactWithout(id))
		}
	}
}
