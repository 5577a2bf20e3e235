package up

import (
	"fmt"
	"strings"
	"testing"

	"weir/infra/stack"
	"weir/ops/internal/app"
	"weir/ops/internal/drive"
)

func TestInternalReplicas(t *testing.T) {
	for _, c := range []struct {
		before, joined int
		balance        string
		want           int
	}{{1, 1, "ask", 2}, {1, 3, "always", 3}, {2, 1, "ask", 3}, {3, 1, "ask", 0}, {2, 0, "ask", 0}, {1, 2, "never", 0}} {
		var machines []string
		for i := range c.before + c.joined {
			machines = append(machines, fmt.Sprintf(`{"name": "m%d", "address": "10.0.0.%[1]d"}`, i+1))
		}
		text := fmt.Sprintf(`{"machines": [%s], "ssh": {"agent": true, "insecureIgnoreHostKey": true}, "kafka": {"mode": "kraft", "balance": %q}}`, strings.Join(machines, ","), c.balance)
		config, err := stack.Parse(stack.Source{Stack: "prod", Root: t.TempDir(), Cluster: []byte(text)})
		if err != nil {
			t.Fatal(err)
		}
		if got := internalReplicas(&app.OpenedStack{Stack: &drive.Stack{}, Config: config}, make([]int32, c.joined)); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}
