package status

import (
	"slices"
	"testing"
	"time"
)

func TestStarting_ListsRecentlyStartedServers(t *testing.T) {
	running := func(since float64) []Service {
		return []Service{{Unit: "weir-kafka.service", Active: "active", Sub: "running", SinceSeconds: since, PID: 1}}
	}
	s := Status{Machines: []Machine{
		{Name: "boots", Reachable: true, UptimeSeconds: 20, Services: running(5)},
		{Name: "starts", Reachable: true, UptimeSeconds: 9000, Services: running(9)},
		{Name: "begins", Reachable: true, UptimeSeconds: 9000, Services: []Service{{Unit: "weir-kafka.service", Active: "activating"}}},
		{Name: "runs", Reachable: true, UptimeSeconds: 9000, Services: running(8000)},
	}}
	want := []string{"machine boots started 20 s ago", "weir-kafka.service on starts started 9 s ago", "weir-kafka.service on begins started 1 s ago"}
	if got := s.Starting(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	for name, v := range map[string]Service{
		"stopped": {Active: "inactive"}, "crash-looping": {Active: "active", Sub: "running", PID: 1, SinceSeconds: 5, Age: 5 * time.Second, Restarts: 7},
		"crash-looping and down":           {Active: "activating", Sub: "auto-restart", Restarts: 7},
		"just restarted after two crashes": {Active: "active", Sub: "running", PID: 1, SinceSeconds: 1, Age: 1 * time.Second, Restarts: 2},
	} {
		with := Status{Machines: append(slices.Clone(s.Machines), Machine{Name: name, Reachable: true, UptimeSeconds: 9000, Services: []Service{v}})}
		if got := with.Starting(); got != nil {
			t.Errorf("%s: got %q, where waiting does not help", name, got)
		}
	}
}
