package declare

import (
	"strconv"
	"strings"
	"testing"

	"weir/infra/stack/config"
)

func TestBootstrapMachines(t *testing.T) {
	for _, c := range []struct {
		name string
		// machines has the rack of each machine, followed by * for a container. want has the indexes of the result.
		machines, want string
	}{
		{"small cluster keeps its order", "b* a a", "0 1 2"},
		{"one rack", "a a a a a a a", "0 1 2 3 4"},
		{"spread over racks", "a a a a b b b c c", "0 1 4 5 7"},
		{"includes a machine that is not a container", "a* b* c* d* e* f* f", "0 1 2 3 6"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var all []config.Machine
			for i, word := range strings.Fields(c.machines) {
				rack, container := strings.CutSuffix(word, "*")
				all = append(all, config.Machine{Name: strconv.Itoa(i), Rack: rack, Container: container})
			}
			var names []string
			for _, m := range bootstrapMachines(all, topicBootstrapBrokers) {
				names = append(names, m.Name)
			}
			if got := strings.Join(names, " "); got != c.want {
				t.Errorf("%s: got %s, want %s", c.machines, got, c.want)
			}
		})
	}
}
