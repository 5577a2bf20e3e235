package demotion

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
)

func viewOf(brokers int, partitions ...cluster.Partition) cluster.View {
	v := cluster.View{Brokers: map[int32]string{}, Partitions: partitions}
	for id := range int32(brokers) {
		v.Brokers[id+1] = ""
	}
	return v
}

func demoted(v cluster.View, ids ...int32) cluster.View {
	for _, id := range ids {
		v = with(v, cluster.Demotion{Broker: id, Kind: cluster.Maintenance})
	}
	return v
}

// after returns the partitions that a plan results in. The demotions stay recorded.
func after(v cluster.View, plan Plan) cluster.View {
	plan.Before = v
	v.Partitions = plan.After().Partitions
	return v
}

func TestPlanDemotion(t *testing.T) {
	type ids = []int32
	for name, c := range map[string]struct {
		leader        int32
		replicas, isr ids
		cordoned      int32
		moving        string
		want          string
	}{
		"leader":                         {leader: 1, replicas: ids{1, 2, 3}, isr: ids{1, 2, 3}, want: "2 [2 3 1] []"},
		"follower":                       {leader: 2, replicas: ids{2, 1, 3}, isr: ids{1, 2, 3}, want: "2 [2 3 1] []"},
		"down, after a failover":         {leader: 3, replicas: ids{1, 2, 3}, isr: ids{2, 3}, want: "3 [3 2 1] []"},
		"last, but still the leader":     {leader: 1, replicas: ids{2, 3, 1}, isr: ids{1, 2, 3}, want: "2 [2 3 1] []"},
		"preferred leader out of sync":   {leader: 1, replicas: ids{2, 3, 1}, isr: ids{1, 3}, want: "3 [3 2 1] []"},
		"only replica in sync":           {leader: 1, replicas: ids{1, 2, 3}, isr: ids{1}, want: "1 [2 3 1] []"},
		"offline":                        {leader: -1, replicas: ids{1, 2}, isr: ids{2}, want: "-1 [2 1] []"},
		"single replica":                 {leader: 1, replicas: ids{1}, isr: ids{1}, want: "1 [1] []"},
		"no replica on the broker":       {leader: 3, replicas: ids{2, 3}, isr: ids{2, 3}, want: "3 [2 3] []"},
		"moving":                         {leader: 1, replicas: ids{1, 2, 3}, isr: ids{1, 2}, moving: "moves", want: "1 [1 2 3] [{t-0 moves}]"},
		"moving, with another preferred": {leader: 1, replicas: ids{2, 1, 3}, isr: ids{1, 2}, moving: "moves", want: "2 [2 1 3] [{t-0 moves}]"},
		"cordoned":                       {leader: 1, replicas: ids{1, 2, 3}, isr: ids{1, 2, 3}, cordoned: 3, want: "1 [1 2 3] [{t-0 broker 3 is cordoned}]"},
	} {
		t.Run(name, func(t *testing.T) {
			v := demoted(viewOf(3, cluster.Partition{Topic: "t", Leader: c.leader, Replicas: c.replicas, ISR: c.isr}), 1)
			v.Cordons = map[int32]adminapi.Cordon{c.cordoned: {All: true}}
			blocks := obstacles(v, map[string]string{"t-0": c.moving})
			plan := planDemotion(v, blocks)
			v = after(v, plan)
			if got := fmt.Sprint(v.Partitions[0].Leader, v.Partitions[0].Replicas, plan.Blocked); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
			if again := planDemotion(v, blocks); len(again.Changes) > 0 {
				t.Errorf("a second plan changes %+v", again.Changes)
			}
		})
	}
}

// randomCluster places the replicas like Kafka: the leaders in turn from a random start, and the followers at random.
func randomCluster(r *rand.Rand) cluster.View {
	brokers := 3 + r.IntN(5)
	v := viewOf(brokers)
	for topic := range 1 + r.IntN(8) {
		start, factor := r.IntN(brokers), 2+r.IntN(2)
		for id := range 1 + r.IntN(20) {
			replicas := slices.Sorted(maps.Keys(v.Brokers))
			r.Shuffle(brokers, func(i, j int) { replicas[i], replicas[j] = replicas[j], replicas[i] })
			moveFirst(replicas, int32((start+id)%brokers+1))
			v.Partitions = append(v.Partitions, cluster.Partition{Topic: fmt.Sprint("t", topic), ID: int32(id), Leader: replicas[0], Replicas: replicas[:factor], ISR: replicas[:factor]})
		}
	}
	return v
}

// skew returns the difference between the most and the fewest partitions that a broker leads.
func skew(v cluster.View, partitions []cluster.Partition) int {
	leads := make([]int, len(v.Brokers))
	for _, p := range partitions {
		leads[p.Leader-1]++
	}
	return slices.Max(leads) - slices.Min(leads)
}

func TestPlanRestore_IsAsEvenAsBefore(t *testing.T) {
	for seed := range uint64(200) {
		before := randomCluster(rand.New(rand.NewPCG(seed, 0)))
		v := demoted(before, 1)
		v = after(v, planDemotion(v, noObstacle))
		if led := v.With(func(p cluster.Partition) bool { return p.Leader == 1 }); len(led) > 0 {
			t.Fatalf("seed %d: the demoted broker leads %v", seed, led)
		}
		restore := restoring(1, cluster.Maintenance)
		killed := restore(v, noObstacle)
		killed.Changes = killed.Changes[:len(killed.Changes)*int(seed%3)/3]
		v = after(v, killed)
		v = after(v, restore(v, noObstacle))
		for name, partitions := range v.ByTopic() {
			if got := skew(v, partitions); got > 1 {
				t.Errorf("seed %d: the leaders of %s differ by %d", seed, name, got)
			}
		}
		if got, was := skew(v, v.Partitions), skew(before, before.Partitions); got > was {
			t.Errorf("seed %d: the totals differ by %d, and by %d before", seed, got, was)
		}
		for i, p := range v.Partitions {
			if was := before.Partitions[i].Replicas; cluster.IDs(p.Replicas) != cluster.IDs(was) || !slices.Contains(was, 1) && !slices.Equal(p.Replicas, was) {
				t.Errorf("seed %d: %s changed from %v to %v", seed, p, was, p.Replicas)
			}
		}
		if again := restore(v, noObstacle); len(again.Changes) > 0 {
			t.Errorf("seed %d: a second plan changes %+v", seed, again.Changes)
		}
	}
}

func ring(partitions int32) cluster.View {
	v := viewOf(3)
	for id := range partitions {
		replicas := []int32{id%3 + 1, (id+1)%3 + 1, (id+2)%3 + 1}
		v.Partitions = append(v.Partitions, cluster.Partition{Topic: "t", ID: id, Leader: replicas[0], Replicas: replicas, ISR: replicas})
	}
	return v
}

func countAt(v cluster.View, position int) map[int32]int {
	counts := map[int32]int{}
	for _, p := range v.Partitions {
		counts[p.Replicas[position]]++
	}
	return counts
}

func TestPlan_SpreadsSuccessorsAndFollowers(t *testing.T) {
	v := demoted(ring(30), 1)
	v = after(v, planDemotion(v, noObstacle))
	if got := countAt(v, 0); got[2] != 15 || got[3] != 15 {
		t.Errorf("leaders after the demotion: %v", got)
	}
	v = after(v, restoring(1, cluster.Maintenance)(v, noObstacle))
	if first, second := countAt(v, 0), countAt(v, 1); first[1] != 10 || first[2] != 10 || second[1] != 10 {
		t.Errorf("after the restore: leaders %v, first followers %v", first, second)
	}
}

func TestPlanRestore_KeepsOtherDemotions(t *testing.T) {
	v := with(demoted(ring(6), 1, 2), cluster.Demotion{Broker: 2, Kind: cluster.Rebuild})
	v = after(v, planDemotion(v, noObstacle))
	if plan := restoring(2, cluster.Rebuild)(v, noObstacle); len(plan.Changes) > 0 {
		t.Errorf("the end of a rebuild changes %+v during maintenance", plan.Changes)
	}
	v = after(v, restoring(1, cluster.Maintenance)(v, noObstacle))
	if first, last := countAt(v, 0), countAt(v, 2); first[1] != 3 || last[2] != 6 {
		t.Errorf("leaders %v, last replicas %v", first, last)
	}
}

func TestStates(t *testing.T) {
	partition := func(topic string, leader int32, isr []int32, replicas ...int32) cluster.Partition {
		return cluster.Partition{Topic: topic, Leader: leader, Replicas: replicas, ISR: isr}
	}
	all := []int32{1, 2, 3}
	got := States(demoted(viewOf(3,
		partition("done", 3, all, 3, 2, 1), partition("new", 3, all, 1, 3), partition("unelected", 1, all, 3, 1),
		partition("single", 1, all[:1], 1), partition("pair", 1, all[:2], 1, 2), partition("lagging", 1, all[:1], 3, 1),
	), 1, 2))[0]
	want := "[new-0 unelected-0] [pair-0 (all replicas are on demoted brokers) lagging-0 (no other eligible replica is in sync) single-0 (no other replica exists)]"
	if text := fmt.Sprint(got.Pending, Describe(got.Unmovable)); text != want {
		t.Errorf("got %s, want %s", text, want)
	}
}

func TestExempt(t *testing.T) {
	assignment := [][]int32{{1, 2, 3}, {2, 3, 1}, {3, 1, 2}}
	if got := fmt.Sprint(Exempt(demoted(viewOf(3), 2), assignment)); got != "[[1 3 2] [3 1 2]]" {
		t.Errorf("one demoted broker: got %s", got)
	}
	if got := Exempt(demoted(viewOf(3), 1, 2, 3), assignment); len(got) != 3 {
		t.Errorf("only demoted brokers: got %v", got)
	}
}

func TestStates_ListsReplicasOnADrainedBroker(t *testing.T) {
	v := viewOf(2, cluster.Partition{Topic: "t", Leader: 1, Replicas: []int32{1, 2}}, cluster.Partition{Topic: cluster.ReceiptPrefix, Leader: 1, Replicas: []int32{1, 2}})
	v.Demotions = []cluster.Demotion{{Broker: 2, Kind: cluster.Maintenance, Drained: true}}
	v.Cordons = map[int32]adminapi.Cordon{2: {}}
	if got := States(v)[0].Refilled; !slices.Equal(got, []string{"t-0"}) || !PlanCordons(v).Empty() {
		t.Errorf("got %v and %+v, want t-0, and no cordon, which would prevent reordering it", got, PlanCordons(v))
	}
}
