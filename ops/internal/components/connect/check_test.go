package connect

import (
	"errors"
	"strings"
	"testing"

	"weir/provision/connect/rest"
	"weir/provision/connect/rest/resttest"
	"weir/provision/inventory"
)

// Connect reports a dead worker's tasks as RUNNING.
func TestEvaluate_TaskOfDeadWorker(t *testing.T) {
	cluster := inventory.Cluster{Machines: []inventory.Machine{{Name: "a"}, {Name: "b"}}, Connect: &inventory.Connect{Workers: []string{"a", "b"}}}
	v := rest.View{Connectors: []rest.Connector{{
		Name: "orders", Status: rest.Status{State: rest.Running, Machine: "a"}, Tasks: []rest.Task{{Status: rest.Status{State: rest.Running, Machine: "b"}}},
	}}}
	if found, status := evaluate(cluster, v), StatusOf(cluster.Connect.Workers, v); len(found) > 0 || status.counts() != "2 of 2 workers healthy, 1 of 1 connector running" {
		t.Errorf("a healthy cluster gives %v and %s", found, status)
	}
	v.Unhealthy = map[string]error{"b": errors.New("refused")}
	if found := evaluate(cluster, v); len(found) != 2 || !strings.Contains(found[1].Found, "assigned to the unhealthy worker on b") {
		t.Errorf("got %v", found)
	}
	if c := StatusOf(cluster.Connect.Workers, v).Connectors[0]; c.State != rest.Unassigned || c.RunningTasks != 0 {
		t.Errorf("got %+v", c)
	}
}

func TestEvaluate_MirrorWithoutTasks(t *testing.T) {
	for name, want := range map[string]int{"mirror.old.topics": 1, "mirror.old.groups": 0, "old.topics": 0} {
		v := rest.View{Connectors: []rest.Connector{{Name: name, Status: rest.Status{State: rest.Running, Machine: "a"}}}}
		if found := evaluate(inventory.Cluster{}, v); len(found) != want {
			t.Errorf("%s: got %v, want %d findings", name, found, want)
		}
	}
}

func TestSources_FailUntilConnected(t *testing.T) {
	w := resttest.NewWorker(t)
	w.Connectors["orders"] = resttest.Connector{State: rest.Running, Disconnected: true}
	client := rest.NewClient([]rest.Worker{w.On("a")})
	v := client.View(t.Context())
	if got, want := StatusOf([]string{"a"}, v).counts(), "1 of 1 connector running, 1 without a database connection"; !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	s := watchSources(v)
	for _, step := range []struct {
		resttest.Connector
		findings int
	}{
		{resttest.Connector{State: rest.Running, Disconnected: true}, 1},
		{resttest.Connector{State: rest.Restarting}, 1},
		{resttest.Connector{State: rest.Running}, 0},
	} {
		w.Connectors["orders"] = step.Connector
		if found := s.poll(t.Context(), client); len(found) != step.findings {
			t.Errorf("%+v: got %v", step, found)
		}
	}
}
