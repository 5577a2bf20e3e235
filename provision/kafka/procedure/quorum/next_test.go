package quorum

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka/procedure/remedy"
)

// stateOf returns a state with the declared controllers 1 to 3, whose directories are current, and the leader 1. A replica is
// its ID, followed by x if it lags, ~ if it has only fetched before a restart, o for an old directory, or s for none.
func stateOf(voters, observers string) State {
	parse := func(list string) (all []Replica) {
		for word := range strings.FieldsSeq(list) {
			r := Replica{ID: int32(word[0] - '0'), Directory: currentDirectory, CaughtUp: !strings.Contains(word, "x")}
			switch {
			case strings.Contains(word, "~"):
				r.Behind = time.Second
			case strings.Contains(word, "o"):
				r.Directory = oldDirectory
			case strings.Contains(word, "s"):
				r.Directory = ""
			}
			all = append(all, r)
		}
		return all
	}
	s := State{Leader: 1, Voters: parse(voters), Observers: parse(observers)}
	for id := range int32(3) {
		s.Nodes = append(s.Nodes, Node{ID: id + 1, Machine: fmt.Sprint("m", id+1), Broker: true, Controller: true, Directory: currentDirectory})
	}
	return s
}

func TestNext(t *testing.T) {
	ids := func(all ...int32) []int32 { return all }
	admit, done, waits := Goal{Admit: ids(3)}, Step{}, Step{Kind: Wait}
	add := func(id int32) Step { return Step{Kind: AddVoter, ID: id} }
	remove := func(id int32) Step { return Step{Kind: RemoveVoter, ID: id} }
	departs := func(d Departure) func(*State) { return func(s *State) { s.History.Departures = []Departure{d} } }
	demoted := func(s *State) { s.Nodes[2].Controller = false }
	voted := func(s *State) { s.Nodes[2].OwnVote = true }
	for _, c := range []struct {
		name, voters, observers string
		goal                    Goal
		edit                    func(*State)
		want                    Step
	}{
		{"voter", "1 2 3", "4", admit, nil, done},
		{"voter of a static quorum", "1s 2s 3s", "", admit, nil, done},
		{"lagging voter", "1 2 3x", "", admit, nil, waits},
		{"voter that has not fetched since its restart", "1 2 3~", "", admit, nil, waits},
		{"voter that could not be observed", "1 2 3", "", admit, func(s *State) { s.Nodes[2].Failed = true }, waits},
		{"new disk, and the old directory fetched recently", "1 2 3o", "3", admit, nil, remove(3)},
		{"new disk that is catching up", "1 2 3ox", "3x", admit, nil, waits},
		{"new node", "1 2", "3", admit, nil, add(3)},
		{"observer with an old directory", "1 2", "3o", admit, nil, waits},
		{"node that is unknown to the quorum", "1 2", "4", admit, nil, waits},
		{"optional node that is unknown to the quorum", "1 2", "", Goal{Admit: ids(3), Optional: true}, nil, done},
		{"a missing node does not block another", "1", "3", Goal{Admit: ids(2, 3)}, nil, add(3)},
		{"fixed voters", "1 2", "3", Goal{Admit: ids(3), Fixed: true}, voted, Step{Kind: Refuse}},
		{"vote of a former voter", "1 2", "", Goal{}, voted, Step{Kind: ClearVote, ID: 3}},
		{"vote of a voter", "1 2 3", "", Goal{}, voted, done},
		{"removal that the others cannot commit", "1 2 3x", "", Goal{Release: ids(1)}, nil, waits},
		{"removal of the only voter", "1", "", Goal{Release: ids(1)}, nil, waits},
		{"replaced voter", "1 2 3", "", Goal{Depart: ids(3)}, departs(Departure{ID: 3, Replaced: true}), done},
		{"replaced voter of two", "1 2", "", Goal{Depart: ids(2)}, departs(Departure{ID: 2, Replaced: true}), remove(2)},
		{"replaced voter of two in a static quorum", "1s 2s", "", Goal{Depart: ids(2)}, departs(Departure{ID: 2, Replaced: true}), done},
		{"lagging departure", "1 2 3 4x", "", Goal{Remove: LaggingDepartures}, departs(Departure{ID: 4}), remove(4)},
		{"lagging departure before a new voter", "1 2 4x", "", Goal{Remove: LaggingDepartures}, departs(Departure{ID: 4}), done},
		{"lagging voter that does not depart", "1 2 3 4x", "", Goal{Remove: LaggingDepartures}, nil, done},
		{"lagging former controller", "1 2 4x", "", Goal{Remove: LaggingFormer}, nil, remove(4)},
		{"lagging former voter that is a broker", "1 2 3x", "", Goal{Remove: LaggingFormer}, demoted, done},
		{"old directory of a former voter", "1 2 3ox", "3", Goal{Remove: LaggingFormer}, demoted, remove(3)},
		{"node without the controller role", "1 2", "3", admit, func(s *State) { s.Nodes[2].Mismatched = true }, waits},
		{"former voter while a declared one lags", "1 2 3x 4", "", Goal{Remove: AllFormer}, nil, waits},
		{"former voter while a declared one has a new disk", "1 2 3o 4", "", Goal{Admit: ids(3), Remove: AllFormer}, nil, waits},
		{"former leader", "1 2 3 4 5", "", Goal{Remove: AllFormer}, func(s *State) { s.Leader = 4 }, remove(5)},
		{"departing voter that still runs", "1 2 3 4", "", Goal{Remove: AllFormer}, departs(Departure{ID: 4}), done},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := stateOf(c.voters, c.observers)
			if c.edit != nil {
				c.edit(&s)
			}
			got := s.Next(c.goal)
			if got.Kind != c.want.Kind || got.ID != c.want.ID || (got.Reason != "") != (got.Kind == Wait || got.Kind == Refuse) {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
			if (got.Kind == Refuse) != (got.Remedy.Action == remedy.Repair) {
				t.Errorf("got the remedy %q for %+v", got.Remedy, got)
			}
		})
	}
}
