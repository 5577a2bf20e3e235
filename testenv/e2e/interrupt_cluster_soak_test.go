//go:build soak

package e2e

import (
	"fmt"
	"testing"

	"weir/provision/fleet/rollout"
	"weir/provision/workstation/runlog"
	"weir/testenv"
)

// gatePassed returns a condition that holds once a gate has been passed the given number of times.
func gatePassed(gate rollout.Step, times int) func([]runlog.Entry) bool {
	return func(entries []runlog.Entry) bool {
		count := 0
		for _, e := range entries {
			if e.Gate != nil && e.Gate.Gate == gate && e.Gate.Phase == rollout.Finished {
				count++
			}
		}
		return count >= times
	}
}

func TestRollingRestart_ResumesWithoutLossWhenInterrupted_Soak(t *testing.T) {
	g := target{cluster(t), stackName, []testenv.Machine{machine("weir-1"), machine("weir-2"), machine("weir-3")}}
	up := []string{"up", "--stack", stackName, "--no-verify"}
	t.Cleanup(func() {
		err := g.write(stackName, stackConfig)
		if err == nil {
			_, err = g.ops(cleanupContext(t), up...)
		}
		if err != nil {
			t.Error(err)
		}
	})
	before := pids(t, "weir-kafka.service")
	l := startLoad(t, "interrupted", brokers)
	if err := g.write(stackName, withKafka("queued.max.requests: 400")); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		fault, moment string
		when          func([]runlog.Entry) bool
	}{
		{"ops is killed", "between the config of the first broker and its restart", stepDone("Kafka kafka", "/etc/weir/kafka/server.properties")},
		{"a machine is rebooted", "once the second may change", gatePassed(rollout.Before, 3)}, // the first passes that gate twice
	} {
		res, last, injected := g.interrupted(t, faultOf(t, c.fault), c.when, up...)
		if !injected {
			t.Fatalf("the run ended before %s %s:\n%s", c.moment, c.fault, res.all())
		}
		wantCleanOutput(t, res, nil)
		t.Logf("%s %s, behind %q; it ended with %d and said:\n%s", c.moment, c.fault, last, res.code, res.all())
	}
	g.wantResumed(t)
	l.finish(t)
	for i, pid := range pids(t, "weir-kafka.service") {
		if pid == before[i] {
			t.Errorf("the broker on weir-%d was not restarted: process %s", i+1, pid)
		}
		wantAll(t, inside(t, fmt.Sprintf("weir-%d", i+1), "cat", "/etc/weir/kafka/server.properties"), "queued.max.requests=400\n")
	}
}

// fewMessages is just enough messages to detect data loss.
const fewMessages = 1000
