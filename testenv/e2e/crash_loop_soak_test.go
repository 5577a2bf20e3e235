//go:build soak

package e2e

import (
	"testing"

	"weir/infra/stack/stacktest"
)

// A bad setting crashes a broker right after it registers. The corrected setting must be applied to that broker
// without waiting for a healthy cluster, and to the other brokers once it has recovered.
func TestUp_RepairsCrashLoopingBroker_Soak(t *testing.T) {
	p := cluster(t)
	restoreOnCleanup(t, p)
	l := startLoad(t, "corrected", brokers)
	before := serverPIDs(t)
	declare := func(settings string) {
		t.Helper()
		if err := p.write(stackName, stacktest.Change(t, stackConfig, map[string]string{"Kafka.config": settings})); err != nil {
			t.Fatal(err)
		}
	}
	declare("{authorizer.class.name: java.lang.Object}")
	r := p.mustOps(t, 1, "up", "--stack", stackName, "--no-verify")
	wantAll(t, r.all(), "weir-kafka.service failed to start", "java.lang.Object", "changes still pending on")

	declare("{queued.max.requests: 400}")
	p.mustOps(t, 0, "up", "--stack", stackName, "--no-verify")
	const kafka = 1
	for i, pid := range serverPIDs(t)[kafka] {
		if pid == before[kafka][i] {
			t.Errorf("the broker on weir-%d does not have the new setting", i+1)
		}
	}
	l.finish(t)
}
