//go:build soak

package e2e

import (
	"strings"
	"testing"

	"github.com/IBM/sarama"
)

// A lost state is resumed. A recreated input topic is reported with the advice to rebuild, and that advice restores the cluster's health.
func TestCalculator_RebuildRestoresHealth_Soak(t *testing.T) {
	advice := "ops job rebuild --stack " + stackName + " popularity"
	p := cluster(t)
	ops := func(t *testing.T, code int, command string) string {
		t.Helper()
		return p.mustOps(t, code, append(strings.Fields(command), "--stack", stackName)...).all()
	}
	rebuildAfterCrash := func(t *testing.T, cause string) {
		eventually(t, "the calculator crashes repeatedly", func() bool {
			restarts := strings.TrimSpace(inside(t, "weir-2", "systemctl", "show", "--value", "--property=NRestarts", popularityUnit))
			return restarts != "0" && restarts != "1"
		})
		wantAll(t, ops(t, 10, "verify --only jobs"), cause, advice)
		doctor := ops(t, 10, "doctor")
		wantAll(t, doctor, cause, advice, "--keep-totals --from")
		wantNone(t, doctor, "ops repair")
		wantAll(t, ops(t, 2, "job rebuild popularity --yes"), "a rebuild loses")
		ops(t, 0, "job rebuild popularity --yes-delete-data")
		wantAll(t, ops(t, 0, "verify --only machines,jobs --exit-when-healthy --interval 1s --timeout 3m"), "recounted, totals match for")
		wantNone(t, ops(t, 0, "doctor"), "crash-looping")
	}
	// liveKeys counts the keys of partition 4 that compaction would keep.
	liveKeys := func(t *testing.T) (n int) {
		last := map[string]string{}
		for line := range strings.Lines(ops(t, 0, "console consumer "+behaviorTopic+".popularity --from-beginning --to-end --key")) {
			key, value, _ := strings.Cut(line, "\t")
			last[key] = value
		}
		for key, value := range last {
			if strings.HasPrefix(key, "4") && strings.HasPrefix(value, "{") {
				n++
			}
		}
		return n
	}

	step(t, "lost state", func(t *testing.T) {
		ops(t, 0, "verify --only jobs --exit-when-healthy --interval 1s --timeout 2m")
		inside(t, "weir-2", "rm", "-r", "/var/lib/weir/jobs/popularity/state")
		wantAll(t, ops(t, 10, "verify --only jobs"), "only in memory", advice)
		wantAll(t, ops(t, 10, "doctor"), "only in memory", advice)
		inside(t, "weir-2", "systemctl", "restart", popularityUnit)
		wantAll(t, ops(t, 0, "verify --only jobs --exit-when-healthy --interval 1s --timeout 2m"), "recounted, totals match for")
	})
	step(t, "fewer partitions", func(t *testing.T) {
		a := admin(t)
		if err := a.CreatePartitions(behaviorTopic, 5, nil, false); err != nil {
			t.Fatal(err)
		}
		eventually(t, "partition 4 has a marker", func() bool { return liveKeys(t) > 0 })
		ops(t, 0, "job restart producer --yes")
		eventually(t, "partition 4 has a page", func() bool { return liveKeys(t) > 1 })
		ops(t, 0, "job stop producer --yes")
		if err := a.DeleteTopic(behaviorTopic); err != nil {
			t.Fatal(err)
		}
		eventually(t, "the topic is recreated", func() bool {
			return a.CreateTopic(behaviorTopic, &sarama.TopicDetail{NumPartitions: 3, ReplicationFactor: 3}, false) == nil
		})
		ops(t, 0, "job start producer --yes")
		rebuildAfterCrash(t, "a deleted topic")
		if got := liveKeys(t); got != 0 {
			t.Errorf("got %d keys of partition 4, want 0", got)
		}
	})
}
