package loss

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/kafkatest"
	"weir/provision/remote/remotetest"
)

func TestOutdatedStarts_DetectsStaleData(t *testing.T) {
	machine, dir := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{Name: "m"})), t.TempDir()
	now := time.Now()
	r := Check{Brokers: roll.Brokers, Disks: map[string]storage.Disk{}}
	for name, until := range map[string]time.Time{"m1": now.Add(-time.Hour), "m2": now.Add(-5 * time.Second), "m3": now} {
		kafkatest.MarkUsed(t, filepath.Join(dir, name), until)
		r.Disks[name] = storage.Disk{Machine: machine, Dir: filepath.Join(dir, name), Config: filepath.Join(dir, "none")}
	}
	starts := []rollout.Start{{Machine: "m1"}, {Machine: "m2"}, {Machine: "m3"}}
	if old := r.outdatedStarts(t.Context(), starts); len(old) != 1 || old[r.Brokers["m1"]].Machine != "m1" {
		t.Errorf("got %v, want m1 alone: the others failed together", old)
	}
	if old := r.outdatedStarts(t.Context(), []rollout.Start{{Machine: "m1", Runs: true}}); len(old) != 0 {
		t.Errorf("got %v, want none: the broker runs", old)
	}
}

func TestMustWaitForLeader(t *testing.T) {
	all := []int32{1, 2, 3}
	start := rollout.Start{Machine: "m1"}
	for _, c := range []struct {
		name  string
		view  cluster.View
		waits bool
	}{
		{"the others are coming up", without(kafkatest.View(kafkatest.Replicated(all, all)), 1, 2, 3), true},
		{"another broker is the leader", ledBy(2, without(kafkatest.View(kafkatest.Replicated(all, all)), 1)), false},
		{"still listed as the leader while the others run", ledBy(1, kafkatest.View(kafkatest.Replicated(all, all))), true},
		{"only in-sync replica", without(kafkatest.View(kafkatest.Replicated(all, []int32{1})), 1), false},
		{"outside the ISR", ledBy(2, without(kafkatest.View(kafkatest.Replicated(all, []int32{2, 3})), 1)), false},
		{"only replica", without(kafkatest.View(kafkatest.Replicated([]int32{1}, []int32{1})), 1), false},
	} {
		t.Run(c.name, func(t *testing.T) {
			leading := map[int32]bool{2: true, 3: true}
			if got := roll.mustWaitForLeader(c.view, leading, []rollout.Start{start}, map[int32]rollout.Start{1: start}); slices.Contains(got, "m1") != c.waits {
				t.Errorf("got %v, want it to wait: %t", got, c.waits)
			}
		})
	}
}

func TestStaleLeaderError_WhenOtherReplicaHasMoreRecords(t *testing.T) {
	p := kafkatest.Offline([]int32{1, 2, 3}, nil, []int32{1})
	for _, c := range []struct {
		name string
		mark int64
		held map[int32]cluster.Copy
		want string
	}{
		{"another replica has more records", 10, map[int32]cluster.Copy{2: {End: 1000}, 3: {End: 900}}, "t-0 (high watermark 10, but broker 2 is at offset 1000)"},
		{"the other replicas have fewer records", 1000, map[int32]cluster.Copy{2: {End: 900}}, ""},
		{"no other replica is running", 10, nil, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			err := Check{Stack: "s"}.staleLeaderError(1, "m1", []cluster.Partition{p}, map[string]int64{"t-0": c.mark}, map[string]map[int32]cluster.Copy{"t-0": c.held})
			if (err != nil) != (c.want != "") || err != nil && (!strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), "`ops topic elect --unclean t --stack s`")) {
				t.Errorf("got %v, want an error with %q", err, c.want)
			}
		})
	}
}
