package adopt

import (
	"strings"
	"testing"
	"time"

	"weir/provision/kafka"
	"weir/provision/machine/process"
)

func TestStarting_DetectsRecentlyStartedBroker(t *testing.T) {
	m := article()
	for i := range m {
		m[i].Uptime = time.Hour
	}
	if starting := Starting(m); starting != "" || RecentlyStarted(m) {
		t.Errorf("servers that run for an hour: got %q, settling %t", starting, RecentlyStarted(m))
	}
	each(m[1:2], kafka.Main, func(j *process.Java) { j.Ports, j.Started = nil, uint64((time.Hour-7*time.Second)/tick) })
	if got := Starting(m); !strings.HasPrefix(got, "machine db-2: process 401 ") || !strings.HasSuffix(got, " started 7s ago and is not listening on port 9092 yet") || !RecentlyStarted(m) {
		t.Errorf("got %q, settling %t", got, RecentlyStarted(m))
	}
	each(m[1:2], kafka.Main, func(j *process.Java) { j.Started = 1 })
	if starting := Starting(m); starting != "" {
		t.Errorf("a broker that should listen for long: got %q, want that Judge says so", starting)
	}
}
