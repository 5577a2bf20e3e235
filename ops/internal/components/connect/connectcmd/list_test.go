package connectcmd

import (
	"testing"

	"weir/ops/internal/components/connect"
	"weir/provision/connect/rest"
)

func TestHealthy(t *testing.T) {
	with := func(c connect.Connector) connect.Status {
		return connect.Status{Connectors: []connect.Connector{{State: rest.Running}, c}}
	}
	for name, c := range map[string]struct {
		status connect.Status
		want   bool
	}{
		"paused":           {with(connect.Connector{State: "PAUSED"}), true},
		"rebalancing":      {with(connect.Connector{State: rest.Unassigned}), true},
		"failed":           {with(connect.Connector{State: rest.Failed}), false},
		"disconnected":     {with(connect.Connector{State: rest.Running, Disconnected: true}), false},
		"unhealthy worker": {connect.Status{Workers: []connect.Worker{{Machine: "a", Error: "refused"}}}, false},
	} {
		if got := healthy(c.status); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
