package simulator

import (
	"strings"
	"testing"
)

// Each script and each request costs a distant workstation a round trip, unless it overlaps another. The model responds
// in no time, so it cannot tell which ones overlap, and the budgets count all of them. Their margin allows for
// concurrent calls that share a request in one run and not in another.
func TestBudget_ScriptsAndRequests(t *testing.T) {
	for name, c := range map[string]struct {
		before, action    string
		scripts, requests int64
	}{
		"a rolling restart":               {"zookeeper:1", "roll", 135, 425},
		"a change of three brokers":       {"zookeeper:1 heap", "up", 160, 445},
		"a secured rolling restart":       {"secured:1", "roll", 177, 590},
		"a secured update without change": {"secured:1", "up", 24, 75},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := play(t, strings.Fields(c.before))
			if err != nil {
				t.Fatal(err)
			}
			s = s.fork()
			s.execute(t, commands[c.action], interruption{}, nil)
			scripts, requests := s.world.Scripts.Load(), s.world.Requests.Load()
			if s.last.message != "" || scripts > c.scripts || requests > c.requests {
				t.Errorf("got %d scripts, %d requests and the error %q, want at most %d and %d",
					scripts, requests, s.last.message, c.scripts, c.requests)
			}
		})
	}
}
