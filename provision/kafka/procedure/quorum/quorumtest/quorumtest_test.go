package quorumtest

import "testing"

func TestQuorum(t *testing.T) {
	a, b, c, observer, starting := Replica{1, "a"}, Replica{2, "b"}, Replica{3, "c"}, Replica{4, "d"}, Replica{5, "e"}
	reformatted := Replica{3, "new"}
	q := Quorum{Voters: []Replica{a, b, c}, Following: []Replica{a, b, reformatted, observer}}
	q.Running = append([]Replica{starting}, q.Following...)
	two := Quorum{Voters: []Replica{a, b}, Running: []Replica{a, b}}
	for name, c := range map[string]struct {
		err   error
		legal bool
	}{
		"add an observer":                  {q.AddVoter(observer), true},
		"add a node that does not follow":  {q.AddVoter(starting), false},
		"add a second directory of a node": {q.AddVoter(reformatted), false},
		"remove an old directory":          {q.RemoveVoter(c), true},
		"remove a needed voter":            {q.RemoveVoter(a), false},
		"remove an observer":               {q.RemoveVoter(observer), false},
		"clear an observer's vote":         {q.ClearVote(reformatted), true},
		"clear a voter's vote":             {q.ClearVote(a), false},
		"stop an observer":                 {q.Stop(reformatted), true},
		"stop a needed voter":              {q.Stop(a), false},
		"stop one of two voters":           {two.Stop(a), true},
	} {
		if (c.err == nil) != c.legal {
			t.Errorf("%s: got %v", name, c.err)
		}
	}
}
