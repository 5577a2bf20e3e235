package reassign

import (
	"flag"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/cluster"
)

var seeds = flag.Int("seeds", 200, "the number of random clusters in the tests of traffic")

// busyCluster is a cluster together with its traffic.
type busyCluster struct {
	sizedCluster
	rates    map[rawrequest.Partition]Rate
	declared []string
}

// newBusyCluster returns a cluster of empty brokers with disks of a terabyte.
func newBusyCluster(brokers int) *busyCluster {
	return &busyCluster{sizedCluster: newSizedCluster(slices.Repeat([]int64{1024 * gigabyte}, brokers)...), rates: map[rawrequest.Partition]Rate{}}
}

// write adds the next partition of a topic, with a write rate in MiB/s.
func (c *busyCluster) write(name string, mebibytes float64, bytes int64, replicas ...int32) {
	var id int32
	if n := len(c.Partitions); n > 0 && c.Partitions[n-1].Topic == name {
		id = c.Partitions[n-1].ID + 1
	}
	c.sizedCluster = c.add(name, id, bytes, replicas...)
	c.rates[rawrequest.Partition{Topic: name, ID: id}] = Rate{WriteBytes: mebibytes * (1 << 20)}
}

func (c *busyCluster) options() RebalanceOptions {
	return RebalanceOptions{Traffic: &Sample{Duration: 10 * time.Second, View: c.View, Rates: c.rates}, DeclaredTopics: c.declared}
}

// balanced returns a plan, and the cluster that results from it.
func (c *busyCluster) balanced(t testing.TB) (Document, *busyCluster) {
	t.Helper()
	d, err := Rebalance(c.View, c.disks, c.options())
	if err != nil {
		t.Fatal(err)
	}
	now, _ := c.after(d.Moves)
	return d, &busyCluster{now, c.rates, c.declared}
}

// noisy returns the cluster with an error of up to 5% in each rate.
func (c *busyCluster) noisy(random *rand.Rand) *busyCluster {
	rates := map[rawrequest.Partition]Rate{}
	for _, p := range c.Partitions {
		r, factor := c.rates[p.Key()], 0.95+0.1*random.Float64()
		rates[p.Key()] = Rate{WriteBytes: r.WriteBytes * factor, ReadBytes: r.ReadBytes * factor}
	}
	return &busyCluster{c.sizedCluster, rates, c.declared}
}

// led returns the MiB/s that clients write to and read from each broker.
func (c *busyCluster) led() []float64 {
	all := make([]float64, len(c.Brokers))
	for _, p := range c.Partitions {
		all[p.Replicas[0]] += c.rates[p.Key()].Total() / (1 << 20)
	}
	return all
}

func peakOverMean(loads []float64) float64 {
	var sum float64
	for _, load := range loads {
		sum += load
	}
	return slices.Max(loads) * float64(len(loads)) / sum
}

// lowestPeak tries every assignment of the rates to the brokers. Any broker can lead any partition without a worse rack
// spread, by replacing the replica in its own rack.
func lowestPeak(rates, loads []float64) float64 {
	if len(rates) == 0 {
		return slices.Max(loads)
	}
	best := math.Inf(1)
	for i, before := range loads {
		if !slices.Contains(loads[:i], before) { // brokers with equal loads are interchangeable
			loads[i] += rates[0]
			best = min(best, lowestPeak(rates[1:], loads))
			loads[i] = before
		}
	}
	return best
}

func randomReplicas(random *rand.Rand, brokers, copies int) (replicas []int32) {
	for len(replicas) < copies {
		if id := random.Int32N(int32(brokers)); !slices.Contains(replicas, id) {
			replicas = append(replicas, id)
		}
	}
	return replicas
}

func (c *busyCluster) checkRacks(t *testing.T, seed uint64, now *busyCluster) {
	t.Helper()
	for i, p := range now.Partitions {
		was := c.Partitions[i]
		distinct := slices.Compact(slices.Sorted(slices.Values(p.Replicas)))
		if len(distinct) != len(was.Replicas) || crowded(c.View, p) > crowded(c.View, was) || len(countRacks(c.Racks, p.Replicas)) < len(countRacks(c.Racks, was.Replicas)) {
			t.Fatalf("seed %d: %s moves from %v to %v, in racks %v", seed, p, was.Replicas, p.Replicas, c.Racks)
		}
	}
}

func TestTraffic_CloseToExhaustiveOptimum(t *testing.T) {
	worst, changed := 0.0, 0
	for seed := range uint64(*seeds) {
		random := rand.New(rand.NewPCG(seed, 5))
		brokers := 3 + random.IntN(3)
		c, copies, racks := newBusyCluster(brokers), 1+random.IntN(3), random.IntN(4)
		for id := range c.Brokers {
			if racks > 1 {
				c.Racks[id] = fmt.Sprint(int(id) % racks)
			}
		}
		var rates []float64
		for range 4 + random.IntN(6) {
			rates = append(rates, math.Exp(3*random.Float64()))
			c.write("t", rates[len(rates)-1], gigabyte, randomReplicas(random, brokers, copies)...)
		}
		d, now := c.balanced(t)
		c.checkRacks(t, seed, now)
		peak, optimum := slices.Max(now.led()), lowestPeak(rates, make([]float64, brokers))
		if worst = max(worst, peak/optimum); peak > 1.1*optimum {
			t.Errorf("seed %d: the loads are %.1f, and the lowest possible peak is %.1f", seed, now.led(), optimum)
		}
		if len(d.Moves) == 0 {
			continue // noise can carry a cluster that was never balanced over any threshold
		}
		changed++
		if again, _ := now.noisy(random).balanced(t); len(again.Moves) > 0 {
			t.Errorf("seed %d: with loads %.1f and noise, a second run moves %v", seed, now.led(), again.Moves)
		}
	}
	if t.Logf("%d of %d cases were changed; the worst peak is %.3f times the optimum", changed, *seeds, worst); changed < *seeds*8/10 {
		t.Error("too few cases needed balancing")
	}
}

// The clusters have uneven disks, idle and declared topics, and readers.
func TestTraffic_SecondRunMovesNothing(t *testing.T) {
	for seed := range uint64(*seeds / 10) {
		random := rand.New(rand.NewPCG(seed, 6))
		c := &busyCluster{sizedCluster: randomSizedCluster(random), rates: map[rawrequest.Partition]Rate{}, declared: []string{"t0", "t1", "t2"}}
		for _, p := range c.Partitions {
			var rate Rate
			if p.Topic != "t1" {
				rate.WriteBytes = math.Exp(3*random.Float64()) * (1 << 20)
			}
			if p.Topic == "t2" {
				rate.ReadBytes = 2 * rate.WriteBytes
			}
			c.rates[p.Key()] = rate
		}
		d, now := c.balanced(t)
		c.checkRacks(t, seed, now)
		if again, _ := now.noisy(random).balanced(t); len(d.Moves) > 0 && len(again.Moves) > 0 {
			t.Errorf("seed %d: with loads %.1f and noise, a second run moves %v", seed, now.led(), again.Moves)
		}
	}
}

// skewed returns four brokers with even disks and leader counts, of which broker 0 leads nearly all writes.
func skewed(copies int) *busyCluster {
	c := newBusyCluster(4)
	for i := range int32(48) {
		rate := 0.1
		if i%4 == 0 {
			rate = 2
		}
		c.write("orders", rate, gigabyte, []int32{i % 4, (i + 1) % 4, (i + 2) % 4, (i + 3) % 4}[:copies]...)
	}
	return c
}

func TestTraffic_CopiesOnlyIfLeadersAreNotEnough(t *testing.T) {
	for copies, needed := range map[int]int64{4: 0, 3: 3, 2: 6, 1: 18} {
		d, now := skewed(copies).balanced(t)
		if peakOverMean(now.led()) > 1.05 || d.Bytes > 2*needed*gigabyte {
			t.Errorf("%d replicas: the loads are %.1f after copying %d GiB, want even ones after at most twice %d", copies, now.led(), d.Bytes/gigabyte, needed)
		}
		for i, b := range d.Brokers {
			if got := b.TrafficAfter.WriteBytes / (1 << 20); math.Abs(got-now.led()[i]) > 0.01 {
				t.Errorf("%d replicas: the plan shows %.1f for broker %d, want %.1f", copies, got, i, now.led()[i])
			}
		}
		if !slices.IsSortedFunc(d.Moves, func(a, b Move) int { return min(1, len(a.Added())) - min(1, len(b.Added())) }) {
			t.Errorf("%d replicas: a copy precedes a leader change: %v", copies, d.Moves)
		}
	}
}

func TestTraffic_IdleClusterGetsThePlanWithoutTraffic(t *testing.T) {
	for seed := range uint64(20) {
		c := &busyCluster{sizedCluster: randomSizedCluster(rand.New(rand.NewPCG(seed, 7))), rates: map[rawrequest.Partition]Rate{}}
		for _, p := range c.Partitions {
			c.rates[p.Key()] = Rate{}
		}
		c.rates[c.Partitions[0].Key()] = Rate{WriteBytes: idleRate - 1}
		want, err := rebalanceMoves(c.View, c.disks, RebalanceOptions{})
		if d, _ := c.balanced(t); err != nil || !reflect.DeepEqual(d.Phases(), [][]Move{want}) || !d.Traffic.Idle {
			t.Errorf("seed %d: got %v, want %v, %v", seed, d.Moves, want, err)
		}
	}
}

func TestTraffic_CountsReads(t *testing.T) {
	c := newBusyCluster(2)
	for i := range int32(8) {
		c.write("t", 1, gigabyte, i%2, (i+1)%2)
		c.rates[c.Partitions[i].Key()] = Rate{WriteBytes: 1 << 20, ReadBytes: float64(i%2) * (3 << 20)}
	}
	if d, _ := c.balanced(t); *d.Brokers[0].TrafficAfter != *d.Brokers[1].TrafficAfter || d.Brokers[0].TrafficBefore.ReadBytes != 0 {
		t.Errorf("got %+v and %+v, want the same writes and reads", d.Brokers[0].TrafficAfter, d.Brokers[1].TrafficAfter)
	}
}

func TestTraffic_NamesHotPartitionAndBalancesTheRest(t *testing.T) {
	c := newBusyCluster(3)
	c.write("clicks", 20, gigabyte, 0, 1, 2)
	for range 8 {
		c.write("orders", 2, gigabyte, 1, 2, 0)
	}
	d, _ := c.balanced(t)
	var after []float64
	for _, b := range d.Brokers {
		after = append(after, b.TrafficAfter.WriteBytes/(1<<20))
	}
	if want := []float64{20, 8, 8}; !slices.Equal(after, want) {
		t.Errorf("got writes of %v MiB/s, want %v", after, want)
	}
	const want = `4 leader changes; no data is copied
partition clicks-0 is too hot to balance: its writes of 20 MiB/s and reads of 0 B/s are 1.7 times a broker's mean; spread its records over more partitions`
	if got := d.Summary(0) + "\n" + strings.Join(d.Warnings, "\n"); got != want || len(d.Traffic.Hot) != 1 {
		t.Errorf("got %+v and\n%s\nwant\n%s", d.Traffic.Hot, got, want)
	}
}

// In each case, broker 3 would otherwise get replicas of the busy partitions.
func TestTraffic_RespectsBrokerLimits(t *testing.T) {
	for name, restrict := range map[string]func(*busyCluster){
		"full disk": func(c *busyCluster) { c.disks[3].Dirs[0].UsableBytes = c.disks[3].Dirs[0].TotalBytes / 10 },
		"cordon":    func(c *busyCluster) { c.Cordons = map[int32]adminapi.Cordon{3: {All: true}} },
		"demotion":  func(c *busyCluster) { c.Demotions = []cluster.Demotion{{Broker: 3}} },
	} {
		c := skewed(3)
		restrict(c)
		d, now := c.balanced(t)
		for _, m := range d.Moves {
			if slices.Contains(m.Added(), 3) || c.Cordoned(3) && slices.Contains(m.To, 3) {
				t.Errorf("%s: %s moves to %v", name, m, m.To)
			}
		}
		if loads := now.led(); peakOverMean(loads[:3]) > 1.1 || c.Demoted(3) && (loads[3] > 0 || math.Abs(d.Traffic.Mean.WriteBytes/(1<<20)-27.6/3) > 0.01) {
			t.Errorf("%s: the loads are %.1f, with a mean of %.0f", name, loads, d.Traffic.Mean.WriteBytes)
		}
	}
}

// ops verify requires each broker to lead a partition of every declared topic, so only swaps can balance these.
func TestTraffic_KeepsALeaderOfDeclaredTopicsOnEachBroker(t *testing.T) {
	c := newBusyCluster(3)
	for _, name := range []string{"a", "b", "c"} {
		c.declared = append(c.declared, name)
		for i, rate := range []float64{10, 1, 0} {
			c.write(name, rate, gigabyte, int32(i), int32(i+1)%3, int32(i+2)%3)
		}
	}
	c.declared = append(c.declared, "d")
	for range 3 {
		c.write("d", 1, gigabyte, 0, 1, 2)
	}
	_, now := c.balanced(t)
	leaders := map[string]bool{}
	for _, p := range now.Partitions {
		leaders[fmt.Sprint(p.Topic, p.Leader)] = true
	}
	if len(leaders) != 12 || peakOverMean(now.led()) > 1.01 {
		t.Errorf("got loads %.1f and leaders %v, want even loads and all brokers in each topic", now.led(), slices.Sorted(maps.Keys(leaders)))
	}
}

func TestTraffic_SkipsUnmovablePartitions(t *testing.T) {
	c := skewed(3)
	c.Partitions[0].ISR = []int32{0}
	c.Partitions[4].Replicas = []int32{0, 1, 2, 9} // broker 9 is lost
	c.write("other", 2, gigabyte, 0, 1, 2)
	w := c.options()
	w.Topics = []string{"orders"}
	d, err := Rebalance(c.View, c.disks, w)
	if got := names(d.Moves); err != nil || len(got) == 0 || slices.Contains(got, "orders-0") || slices.Contains(got, "orders-4") || slices.Contains(got, "other-0") {
		t.Errorf("got %v, %v; want neither under-replicated partitions nor other topics", got, err)
	}
	delete(c.rates, c.Partitions[1].Key())
	if _, err := Rebalance(c.View, c.disks, w); err == nil || !strings.Contains(err.Error(), "cannot measure the traffic of orders-1") {
		t.Errorf("with an incomplete sample: got %v", err)
	}
}

func TestTraffic_DrainKeepsTheBalance(t *testing.T) {
	_, c := skewed(3).balanced(t)
	w := c.options()
	w.Remove = []int32{3}
	d, err := Rebalance(c.View, c.disks, w)
	c.sizedCluster, _ = c.after(d.Moves)
	if loads := c.led(); err != nil || loads[3] > 0 || peakOverMean(loads[:3]) > 1.05 {
		t.Errorf("got loads %.1f, %v; want even ones on three brokers", loads, err)
	}
	for _, m := range slices.Concat(d.Phases()...) {
		if slices.Contains(m.To, 3) {
			t.Errorf("%s is assigned to %v, which Kafka rejects while the drained broker is cordoned", m, m.To)
		}
	}
}

func TestTraffic_WarnsIfItKeepsDisksUneven(t *testing.T) {
	c := newBusyCluster(2)
	for range 4 {
		c.write("t", 1, 10*gigabyte, 0)
	}
	c.write("t", 4, gigabyte, 1)
	if d, _ := c.balanced(t); len(d.Moves) > 0 || len(d.Warnings) != 1 || !strings.Contains(d.Warnings[0], "--sample 0") {
		t.Errorf("got %v and warnings %q", d.Moves, d.Warnings)
	}
}
