package fleet

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"weir/provision/machine"
)

// A broker needs the controller quorum to shut down. In combined mode, the last nodes to stop would wait for a
// quorum that no longer exists.
func TestRemove_StopsServersInQuorumOrder(t *testing.T) {
	both := machine.Service{Unit: "weir-kafka.service", NeedsVoters: true, Votes: true}
	broker, controller := machine.Service{Unit: "weir-kafka.service", NeedsVoters: true}, machine.Service{Unit: "weir-kafka-controller.service", Votes: true}
	for _, test := range []struct {
		name     string
		services []machine.Service
		stopped  int // number of machines whose service is already down
		want     string
	}{
		{"combined mode", []machine.Service{both, both, both}, 0, "stop m0, stop m1, kill m2"},
		{"single combined node", []machine.Service{both}, 0, "stop m0"},
		{"some nodes are down", []machine.Service{both, both, both}, 1, "stop m1, kill m2"},
		{"last running node", []machine.Service{both, both, both}, 2, "kill m2"},
		{"dedicated controllers stop unaided", []machine.Service{controller, broker, broker}, 0, "stop m1, stop m2"},
		{"servers without controllers", []machine.Service{{Unit: "weir-kafka.service", NeedsVoters: true}}, 0, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			var mu sync.Mutex
			var did []string
			var machines []*fakeMachine
			for i, v := range test.services {
				name := fmt.Sprintf("m%d", i)
				m := startFake(t, name)
				if i >= test.stopped {
					m.up = v.Unit
				}
				m.log = func(what string) {
					mu.Lock()
					defer mu.Unlock()
					if what == "stop" || what == "kill" {
						did = append(did, what+" "+name)
					}
				}
				machines = append(machines, m)
			}
			f, targets := fleetOf(t, machines...)
			for i, v := range test.services {
				target := targets[fmt.Sprintf("m%d", i)]
				target.State.Services = []machine.Service{v}
				targets[fmt.Sprintf("m%d", i)] = target
			}
			if err := f.Remove(t.Context(), targets, false, nil, nil); err != nil {
				t.Fatal(err)
			}
			kills := slices.IndexFunc(did, func(what string) bool { return strings.HasPrefix(what, "kill") })
			if kills < 0 {
				kills = len(did)
			}
			slices.Sort(did[:kills]) // the stops run concurrently, in no particular order
			if got := strings.Join(did, ", "); got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}
