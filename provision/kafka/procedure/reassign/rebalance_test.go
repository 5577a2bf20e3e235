package reassign

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/cluster"
)

// sizedCluster is a cluster together with the contents of its disks.
type sizedCluster struct {
	cluster.View
	disks map[int32]adminapi.Disk
}

// newSizedCluster returns a cluster of empty brokers with the given disk sizes in bytes.
func newSizedCluster(sizes ...int64) sizedCluster {
	s := sizedCluster{cluster.View{Brokers: map[int32]string{}, Racks: map[int32]string{}}, map[int32]adminapi.Disk{}}
	for id, size := range sizes {
		s.Brokers[int32(id)] = fmt.Sprint("m", id)
		s.disks[int32(id)] = adminapi.Disk{Partitions: map[rawrequest.Partition]adminapi.Replica{}, Dirs: []adminapi.Dir{{TotalBytes: size, UsableBytes: size}}}
	}
	return s
}

func (s sizedCluster) add(name string, id int32, bytes int64, replicas ...int32) sizedCluster {
	s.Partitions = append(s.Partitions, cluster.Partition{Topic: name, ID: id, Leader: replicas[0], Replicas: replicas, ISR: replicas})
	for _, broker := range replicas {
		s.disks[broker].Partitions[rawrequest.Partition{Topic: name, ID: id}] = adminapi.Replica{Bytes: bytes}
		s.disks[broker].Dirs[0].UsableBytes -= bytes
	}
	return s
}

// after returns the cluster that results from the moves, and the number of bytes copied.
func (s sizedCluster) after(moves []Move) (now sizedCluster, copied int64) {
	var sizes []int64
	for _, id := range slices.Sorted(maps.Keys(s.Brokers)) {
		sizes = append(sizes, s.disks[id].Dirs[0].TotalBytes)
	}
	now = newSizedCluster(sizes...)
	now.Racks, now.Cordons, now.Demotions = s.Racks, s.Cordons, s.Demotions
	planned := byPartition(moves)
	for _, p := range s.Partitions {
		bytes := s.disks[p.Leader].Partitions[rawrequest.Partition{Topic: p.Topic, ID: p.ID}].Bytes
		replicas := p.Replicas
		if m, moves := planned[p.Key()]; moves {
			replicas = m.To
			copied += int64(len(m.Added())) * bytes
		}
		now = now.add(p.Topic, p.ID, bytes, replicas...)
	}
	return now, copied
}

// usage returns each broker's disk usage in percent.
func (s sizedCluster) usage() (all []float64) {
	for _, id := range slices.Sorted(maps.Keys(s.Brokers)) {
		dir := s.disks[id].Dirs[0]
		all = append(all, 100*(1-float64(dir.UsableBytes)/float64(dir.TotalBytes)))
	}
	return all
}

func usageRange(shares []float64) float64 { return slices.Max(shares) - slices.Min(shares) }

func rebalanceMoves(v cluster.View, disks map[int32]adminapi.Disk, w RebalanceOptions) ([]Move, error) {
	d, err := Rebalance(v, disks, w)
	return d.Moves, err
}

const gigabyte = 1 << 30

func TestRebalance_FillsNewBrokers(t *testing.T) {
	s := newSizedCluster(100*gigabyte, 100*gigabyte, 100*gigabyte, 100*gigabyte, 100*gigabyte)
	for i := range int32(30) {
		s = s.add("orders", i, gigabyte, i%3, (i+1)%3, (i+2)%3)
	}
	moves, err := rebalanceMoves(s.View, s.disks, RebalanceOptions{To: []int32{3, 4}})
	if err != nil {
		t.Fatal(err)
	}
	now, copied := s.after(moves)
	for id, share := range now.usage() {
		if math.Abs(share-18) > 2 { // 90 GB of data on 500 GB of disks
			t.Errorf("broker %d uses %.0f %% of its disk, want 18", id, share)
		}
	}
	if copied > 37*gigabyte {
		t.Errorf("%d GB are copied, want no more than the new brokers' part, 36", copied/gigabyte)
	}
	for _, m := range moves {
		for _, id := range m.Added() {
			if id < 3 {
				t.Errorf("%s gets a replica on broker %d, which was there before", m, id)
			}
		}
	}
}

// For any cluster, rebalancing makes nothing worse, and a second run has nothing to move.
func TestRebalance_PreservesInvariants(t *testing.T) {
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 1))
		s := randomSizedCluster(random)
		before := s.usage()
		w := RebalanceOptions{}
		if seed%3 == 0 {
			w.To = []int32{int32(len(s.Brokers) - 1)}
		}
		moves, err := rebalanceMoves(s.View, s.disks, w)
		if err != nil {
			t.Fatal(err)
		}
		now, _ := s.after(moves)
		for i, p := range now.Partitions {
			was := s.Partitions[i]
			if distinct := slices.Compact(slices.Sorted(slices.Values(p.Replicas))); len(distinct) != len(was.Replicas) {
				t.Fatalf("seed %d: %s had replicas %v, and has %v", seed, p, was.Replicas, p.Replicas)
			}
			if a, b := crowded(s.View, was), crowded(s.View, p); b > a {
				t.Fatalf("seed %d: %s has %d replicas in one rack, and had %d", seed, p, b, a)
			}
		}
		if a, b := unevenTopics(s), unevenTopics(now); b > a {
			t.Fatalf("seed %d: a topic differs by %d replicas between brokers, and by %d before", seed, b, a)
		}
		if usageRange(now.usage()) > usageRange(before)+0.5 {
			t.Fatalf("seed %d: the disks were used by %.1f, and are by %.1f", seed, before, now.usage())
		}
		if again, err := rebalanceMoves(now.View, now.disks, w); err != nil || len(again) > 0 {
			t.Fatalf("seed %d: a second run moves %+v, %v", seed, again, err)
		}
	}
}

func TestRebalance_DrainsBroker(t *testing.T) {
	for seed := range uint64(100) {
		s := randomSizedCluster(rand.New(rand.NewPCG(seed, 2)))
		drained := int32(len(s.Brokers) - 1)
		if slices.ContainsFunc(s.Partitions, func(p cluster.Partition) bool { return len(p.Replicas) == len(s.Brokers) }) {
			continue // too few brokers would remain
		}
		moves, err := rebalanceMoves(s.View, s.disks, RebalanceOptions{Remove: []int32{drained}, Declared: []int32{0, drained}})
		if err != nil {
			t.Fatal(err)
		}
		now, _ := s.after(moves)
		for i, p := range now.Partitions {
			was := s.Partitions[i]
			if slices.Contains(p.Replicas, drained) || len(slices.Compact(slices.Sorted(slices.Values(p.Replicas)))) != len(was.Replicas) {
				t.Fatalf("seed %d: %s had replicas %v, and has %v", seed, p, was.Replicas, p.Replicas)
			}
			for _, id := range was.Replicas {
				if id != drained && !slices.Contains(p.Replicas, id) {
					t.Fatalf("seed %d: %s moves off broker %d, which stays", seed, p, id)
				}
			}
		}
	}
}

func randomSizedCluster(random *rand.Rand) sizedCluster {
	var sizes []int64
	for range 3 + random.IntN(6) {
		sizes = append(sizes, int64(50+random.IntN(3)*50)*gigabyte)
	}
	s := newSizedCluster(sizes...)
	if random.IntN(2) == 0 {
		for id := range s.Brokers {
			s.Racks[id] = string(rune('a' + id%3))
		}
	}
	for name := range 1 + random.IntN(6) {
		copies := 1 + random.IntN(3)
		for i := range int32(1 + random.IntN(20)) {
			var replicas []int32
			for _, id := range random.Perm(len(sizes))[:copies] {
				replicas = append(replicas, int32(id))
			}
			s = s.add(fmt.Sprint("t", name), i, int64(math.Exp(random.Float64()*20)), replicas...)
		}
	}
	return s
}

// crowded returns the largest number of a partition's replicas in one rack.
func crowded(v cluster.View, p cluster.Partition) (largest int) {
	count := map[string]int{}
	for _, id := range p.Replicas {
		if v.Racks[id] != "" {
			count[v.Racks[id]]++
			largest = max(largest, count[v.Racks[id]])
		}
	}
	return largest
}

// unevenTopics returns the largest difference in replica count between two brokers for any topic.
func unevenTopics(s sizedCluster) (largest int) {
	counts := map[string]map[int32]int{}
	for _, p := range s.Partitions {
		if counts[p.Topic] == nil {
			counts[p.Topic] = map[int32]int{}
			for id := range s.Brokers {
				counts[p.Topic][id] = 0
			}
		}
		for _, id := range p.Replicas {
			counts[p.Topic][id]++
		}
	}
	for _, of := range counts {
		all := slices.Collect(maps.Values(of))
		largest = max(largest, slices.Max(all)-slices.Min(all))
	}
	return largest
}

func TestRebalance_SkipsUnderReplicatedPartitions(t *testing.T) {
	s := newSizedCluster(100*gigabyte, 100*gigabyte, 100*gigabyte)
	for i := range int32(8) {
		s = s.add("orders", i, gigabyte, 0, 1)
		s.Partitions[i].ISR = []int32{0}
	}
	if moves, err := rebalanceMoves(s.View, s.disks, RebalanceOptions{}); err != nil || len(moves) > 0 {
		t.Errorf("got %+v, %v, want no move", moves, err)
	}
	if _, err := rebalanceMoves(s.View, s.disks, RebalanceOptions{Declared: []int32{0, 7}}); err == nil {
		t.Error("it plans without a broker that is declared")
	}
	delete(s.disks, 2)
	if _, err := rebalanceMoves(s.View, s.disks, RebalanceOptions{}); err == nil {
		t.Error("it plans without knowing a broker's disks")
	}
}

// Five brokers join a cluster with 10,000 partitions on 45 brokers.
func TestRebalance_LargeCluster(t *testing.T) {
	var sizes []int64
	for range 50 {
		sizes = append(sizes, 4096*gigabyte)
	}
	s, random := newSizedCluster(sizes...), rand.New(rand.NewPCG(1, 2))
	for i := range int32(10_000) {
		first := random.Int32N(45)
		s = s.add(fmt.Sprint("t", i/50), i%50, int64(math.Exp(random.Float64()*6)*float64(gigabyte)/20), first, (first+1)%45, (first+2)%45)
	}
	began := time.Now()
	moves, err := rebalanceMoves(s.View, s.disks, RebalanceOptions{})
	if err != nil {
		t.Fatal(err)
	}
	took := time.Since(began)
	now, copied := s.after(moves)
	t.Logf("%d moves of %d GB in %v; the disks were used by %.1f to %.1f %%, and are by %.1f to %.1f", len(moves), copied/gigabyte, took,
		slices.Min(s.usage()), slices.Max(s.usage()), slices.Min(now.usage()), slices.Max(now.usage()))
	if usageRange(now.usage()) > 10 {
		t.Errorf("the disks differ by %.1f points, want at most 10", usageRange(now.usage()))
	}
}
