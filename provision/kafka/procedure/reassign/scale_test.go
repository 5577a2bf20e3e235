package reassign

import (
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"
)

// placements return the replicas of the nth partition, on the first few brokers. Broker b is in rack b modulo racks.
var placements = []struct {
	name     string
	racks    int
	replicas func(random *rand.Rand, n, brokers int) []int32
}{
	{"random", 0, func(random *rand.Rand, _, brokers int) []int32 { return randomReplicas(random, brokers, 3) }},
	{"ring in racks", 3, func(_ *rand.Rand, n, brokers int) []int32 {
		return []int32{int32(n % brokers), int32((n + 1) % brokers), int32((n + 2) % brokers)}
	}},
}

// large returns a cluster with 500 partitions for each broker, in topics of 10 to 410. A tenth of the brokers are new
// and empty, and a fifth lead five times the traffic.
func large(brokers, placement int) *busyCluster {
	c, random, old := newBusyCluster(brokers), rand.New(rand.NewPCG(1, 8)), brokers*9/10
	for id := range c.Brokers {
		if racks := placements[placement].racks; racks > 0 {
			c.Racks[id] = fmt.Sprint(int(id) % racks)
		}
	}
	for len(c.Partitions) < 500*brokers {
		name, weight := fmt.Sprintf("t%05d", len(c.declared)), math.Exp(4*random.Float64())
		c.declared = append(c.declared, name)
		for range min(10+int(400*math.Pow(random.Float64(), 6)), 500*brokers-len(c.Partitions)) {
			replicas, size := placements[placement].replicas(random, len(c.Partitions), old), weight*(0.5+random.Float64())
			rate := size / 100
			if int(replicas[0]) < old/5 {
				rate *= 5
			}
			c.write(name, rate, int64(size*gigabyte/40), replicas...)
		}
	}
	return c
}

// BenchmarkRebalance plans 100,000 partitions on 200 brokers. The memory is the peak of the process, including the cluster.
func BenchmarkRebalance(b *testing.B) {
	for i, placement := range placements {
		for _, name := range []string{"busy", "idle"} {
			b.Run(placement.name+"/"+name, func(b *testing.B) {
				c := large(200, i)
				w := c.options()
				if name == "idle" {
					w.Traffic = nil
				}
				var d Document
				var err error
				before, _ := resources(b)
				for b.Loop() {
					if d, err = Rebalance(c.View, c.disks, w); err != nil {
						b.Fatal(err)
					}
					d.Basis = BasisOf(c.View)
				}
				cpu, memory := resources(b)
				b.ReportMetric((cpu-before).Seconds()/float64(b.N), "CPU-s/op")
				b.ReportMetric(float64(memory)/(1<<20), "peak-MiB")
				b.ReportMetric(float64(len(d.Moves)), "moves")
				c.sizedCluster, _ = c.after(d.Moves)
				b.ReportMetric(peakOverMean(c.led()), "peak/mean")
			})
		}
	}
}

func resources(b *testing.B) (cpu time.Duration, peakBytes int64) {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	if peakBytes = u.Maxrss; runtime.GOOS != "darwin" {
		peakBytes *= 1024
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano()), peakBytes
}

// With twice the brokers and partitions, a quadratic planner would examine four times as many moves.
func TestRebalance_WorkGrowsLinearly(t *testing.T) {
	for i, placement := range placements {
		var work []int
		for _, brokers := range []int{10, 20} {
			c := large(brokers, i)
			l, err := newBalancer(c.View, c.disks, c.options())
			if err == nil {
				err = l.plan(c.View, c.options())
			}
			if err != nil {
				t.Fatal(err)
			}
			c.sizedCluster, _ = c.after(l.document(c.View, c.disks, c.options()).Moves)
			if work = append(work, l.examined); peakOverMean(c.led()) > 1.05 {
				t.Errorf("%s, %d brokers: the peak is %.2f times the mean", placement.name, brokers, peakOverMean(c.led()))
			}
		}
		if t.Logf("%s: examined %d moves", placement.name, work); work[1] > 3*work[0] || slices.Contains(work, 0) {
			t.Errorf("%s: examined %d moves, want at most three times as many for twice the cluster", placement.name, work)
		}
	}
}
