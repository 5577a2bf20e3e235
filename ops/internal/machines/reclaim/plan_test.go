package reclaim

import (
	"strings"
	"testing"

	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure/safety"
)

// oneCopy returns broker 3's view of partition t-0, which broker 1 has in sync.
func oneCopy() copies {
	p := cluster.Partition{Topic: "t", Leader: 1, Replicas: []int32{1, 2, 3}, ISR: []int32{1}}
	return copies{Copies: safety.Copies{Broker: 3, Partitions: map[string]cluster.Partition{"t-0": p}, Logs: map[string]map[int32]cluster.Copy{"t-0": {1: {End: 100}}}}}
}

func TestPlan(t *testing.T) {
	const gib = 1 << 30
	replica := storage.Replica{Dir: "/a", Name: "t-0", Bytes: 50 * gib}
	leftover := storage.Replica{Dir: "/a", Name: "t-1.0-delete", Bytes: 20 * gib, Deleted: true}
	for _, c := range []struct {
		name     string
		free     int64
		replicas []storage.Replica
		sizes    map[string]int64
		deletes  int
		fits     bool
	}{
		{"the leader has shrunk", 0, []storage.Replica{replica}, map[string]int64{"t-0": gib}, 1, true},
		{"the leader has not shrunk", 0, []storage.Replica{replica}, map[string]int64{"t-0": 51 * gib}, 0, false},
		{"the leader reports no size", 0, []storage.Replica{replica}, nil, 0, false},
		{"a missing replica needs the space", 0, []storage.Replica{replica}, map[string]int64{"t-0": gib, "t-1": 60 * gib}, 1, false},
		{"a leftover frees enough", 0, []storage.Replica{replica, leftover}, map[string]int64{"t-0": gib}, 1, true},
		{"the disk is not low", 20 * gib, []storage.Replica{replica}, map[string]int64{"t-0": gib}, 0, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			systems := []storage.FileSystem{{Dirs: []string{"/a"}, Total: 100 * gib, Free: c.free}}
			p := oneCopy().plan(systems, c.replicas, c.sizes)
			if len(p.Deletions()) != c.deletes || (p.Check() == nil) != c.fits {
				t.Errorf("got deletions %v and %v, want %d deletions, fits %t", p.Deletions(), p.Check(), c.deletes, c.fits)
			}
		})
	}
}

func TestWhyKept(t *testing.T) {
	const mib = 1 << 20
	c, sizes := oneCopy(), map[string]int64{"t-0": 5 * mib}
	for want, replicas := range map[string][]storage.Replica{
		"marked for deletion":             {{Name: "t-0.0-delete", Bytes: 100, Deleted: true}, {Name: "t-0.0-delete", Bytes: 50 * mib, Deleted: true}},
		"too small":                       {{Name: "t-0", Bytes: 100}},
		"the leader's log is not smaller": {{Name: "t-0", Bytes: 5 * mib}},
		"enough space is freed":           {{Name: "t-0", Bytes: 50 * mib}},
	} {
		for _, r := range replicas {
			if got := c.compare(r, sizes).whyKept(); !strings.Contains(got, want) {
				t.Errorf("%+v: got %q, want %q", r, got, want)
			}
		}
	}
}
