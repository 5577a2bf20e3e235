package reassign

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
)

// brokerWithDisks returns a broker with one disk per argument, each holding replicas of the given sizes.
func brokerWithDisks(disks ...[]int64) adminapi.Disk {
	d := adminapi.Disk{Partitions: map[rawrequest.Partition]adminapi.Replica{}}
	for i, sizes := range disks {
		dir := fmt.Sprintf("/disk%d", i)
		d.Dirs = append(d.Dirs, adminapi.Dir{Path: dir, UsableBytes: -1})
		for _, bytes := range sizes {
			d.Partitions[rawrequest.Partition{Topic: "t", ID: int32(len(d.Partitions))}] = adminapi.Replica{Dir: dir, Bytes: bytes}
		}
	}
	return d
}

func TestBalance_UsesFewMoves(t *testing.T) {
	full := brokerWithDisks([]int64{100, 100}, nil)
	full.Dirs[1].UsableBytes = 50
	tight := brokerWithDisks([]int64{100, 100}, nil)
	tight.Dirs[1].TotalBytes, tight.Dirs[1].UsableBytes = 1000, 200
	broken := brokerWithDisks([]int64{100, 100}, nil)
	broken.Dirs[1].Error = "offline"
	for _, c := range []struct {
		name string
		disk adminapi.Disk
		want string
	}{
		{"a new disk gets half of the data", brokerWithDisks([]int64{100, 100, 100, 100}, nil), "t-0 /disk0 /disk1, t-1 /disk0 /disk1"},
		{"one large move instead of several small ones", brokerWithDisks([]int64{10, 10, 200, 10, 170}, nil), "t-2 /disk0 /disk1"},
		{"nearly balanced disks are unchanged", brokerWithDisks([]int64{100, 4}, []int64{100}), ""},
		{"a single replica stays", brokerWithDisks([]int64{100}, nil), ""},
		{"empty replicas stay", brokerWithDisks([]int64{0, 0, 0}, nil), ""},
		{"a single disk", brokerWithDisks([]int64{100, 100}), ""},
		{"a full disk gets nothing", full, ""},
		{"a disk keeps its headroom", tight, ""},
		{"a broken disk gets nothing", broken, ""},
		{"three disks", brokerWithDisks([]int64{90, 90, 90}, nil, nil), "t-0 /disk0 /disk1, t-1 /disk0 /disk2"},
	} {
		var got []string
		for _, m := range Balance(map[int32]adminapi.Disk{1: c.disk}) {
			got = append(got, fmt.Sprintf("%s-%d %s %s", m.Topic, m.ID, m.From, m.To))
		}
		if text := strings.Join(got, ", "); text != c.want {
			t.Errorf("%s: got %q, want %q", c.name, text, c.want)
		}
	}
}

func TestEmpty_DrainsDisk(t *testing.T) {
	small := brokerWithDisks([]int64{5}, []int64{70, 30, 0}, []int64{20})
	small.Dirs[0].UsableBytes, small.Dirs[2].UsableBytes = 10, 50
	for _, c := range []struct {
		name  string
		disk  adminapi.Disk
		paths []string
		want  string
	}{
		{"each replica moves to the least used disk", brokerWithDisks([]int64{5}, []int64{70, 30, 0}, []int64{20}), []string{"/disk1"}, "t-1 /disk0, t-2 /disk2, t-3 /disk2"},
		{"two disks", brokerWithDisks([]int64{5}, []int64{70}, []int64{20}), []string{"/disk0/", "/disk2"}, "t-0 /disk1, t-2 /disk1"},
		{"already empty", brokerWithDisks([]int64{5}, nil), []string{"/disk1"}, ""},
		{"no disk is left", brokerWithDisks([]int64{5}), []string{"/disk0"}, "broker 1 has no other log directory with enough free space for t-0 (5 B)"},
		{"not enough free space", small, []string{"/disk1"}, "broker 1 has no other log directory with enough free space for t-1 (70 B)"},
		{"no broker has such a disk", brokerWithDisks([]int64{5}), []string{"/disk7"}, "/disk7 is not a log directory of any broker\nhint: to list a broker's log directories, run `ops describe broker ID`"},
	} {
		moves, err := Empty(map[int32]adminapi.Disk{1: c.disk}, c.paths)
		var got []string
		for _, m := range moves {
			got = append(got, fmt.Sprintf("%s-%d %s", m.Topic, m.ID, m.To))
		}
		if err != nil {
			got = []string{strings.Split(err.Error(), "\nhint: free some disk space")[0]}
		}
		if text := strings.Join(got, ", "); text != c.want {
			t.Errorf("%s: got %q, want %q", c.name, text, c.want)
		}
	}
}

// For any input, no replica is lost or moved twice, and no disk ends up fuller than the fullest one was.
func TestBalance_NeverIncreasesImbalance(t *testing.T) {
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 0))
		disks := make([][]int64, 1+r.IntN(5))
		for i := range disks {
			disks[i] = make([]int64, r.IntN(20))
			for j := range disks[i] {
				disks[i][j] = r.Int64N(1 << (1 + r.IntN(30)))
			}
		}
		all := map[int32]adminapi.Disk{0: brokerWithDisks(disks...)}
		moves := Balance(all)
		d := ShowDisks(all, moves)
		var before, after []int64
		for _, l := range d.Disks {
			before, after = append(before, l.Before), append(after, l.After)
		}
		slices.Sort(before)
		slices.Sort(after)
		seen := map[rawrequest.Partition]bool{}
		for _, m := range moves {
			if seen[m.partition()] || m.From == m.To {
				t.Errorf("seed %d: %v moves from %s to %s, or twice", seed, m, m.From, m.To)
			}
			seen[m.partition()] = true
		}
		if last := len(before) - 1; after[last] > before[last] || after[0] < before[0] {
			t.Errorf("seed %d: the disks held %v, and would hold %v", seed, before, after)
		}
	}
}
