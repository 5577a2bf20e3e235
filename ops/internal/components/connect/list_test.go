package connect

import (
	"testing"

	"weir/provision/connect/rest"
)

func TestHealthy(t *testing.T) {
	with := func(c Connector) Status {
		return Status{Connectors: []Connector{{State: rest.Running}, c}}
	}
	for name, c := range map[string]struct {
		status Status
		want   bool
	}{
		"paused":           {with(Connector{State: "PAUSED"}), true},
		"rebalancing":      {with(Connector{State: rest.Unassigned}), true},
		"failed":           {with(Connector{State: rest.Failed}), false},
		"disconnected":     {with(Connector{State: rest.Running, Disconnected: true}), false},
		"unhealthy worker": {Status{Workers: []Worker{{Machine: "a", Error: "refused"}}}, false},
	} {
		if got := healthy(c.status); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
