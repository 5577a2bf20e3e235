package reassign

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
)

// savedPlan returns a cluster, and a plan for it that has been through JSON. t-0 changes its leader, t-1 also moves a replica,
// and t-2 gets a leader that has to be copied.
func savedPlan(t *testing.T) (sizedCluster, Document) {
	s := newSizedCluster(100*gigabyte, 100*gigabyte, 100*gigabyte).
		add("other", 0, gigabyte, 0, 1).add("t", 0, gigabyte, 0, 1).add("t", 1, gigabyte, 0, 1).add("t", 2, gigabyte, 0, 1)
	d := Show(s.View, []Move{
		{Topic: "t", ID: 0, From: []int32{0, 1}, To: []int32{1, 0}}, {Topic: "t", ID: 1, From: []int32{0, 1}, To: []int32{1, 2}},
		{Topic: "t", ID: 2, From: []int32{0, 1}, To: []int32{2, 1}},
	}, s.disks)
	d.Basis, d.Traffic = BasisOf(s.View), &Traffic{Seconds: 10}
	text, err := json.Marshal(d)
	var saved Document
	if err != nil || json.Unmarshal(text, &saved) != nil || saved.Validate() != nil {
		t.Fatalf("cannot save %s: %v", text, err)
	}
	return s, saved
}

func describePhases(d Document) string {
	var phases []string
	for _, moves := range d.Phases() {
		var all []string
		for _, m := range moves {
			all = append(all, fmt.Sprint(m, m.From, m.To))
		}
		phases = append(phases, strings.Join(all, ", "))
	}
	return strings.Join(phases, "; ")
}

func TestRemaining(t *testing.T) {
	const copies = "t-1 [1 0] [1 2], t-2 [0 1] [2 1]"
	const whole = "t-0 [0 1] [1 0], t-1 [0 1] [1 0]; " + copies
	assign := func(s *sizedCluster, i int, replicas ...int32) {
		s.Partitions[i].Replicas, s.Partitions[i].ISR, s.Partitions[i].Leader = replicas, replicas, replicas[0]
	}
	for _, c := range []struct {
		name   string
		change func(*sizedCluster)
		want   string
	}{
		{"unchanged", func(*sizedCluster) {}, whole},
		{"a new topic", func(s *sizedCluster) { *s = s.add("u", 0, 0, 1) }, whole},
		{"a topic without moves was deleted", func(s *sizedCluster) { s.Partitions = s.Partitions[1:] }, whole},
		{"killed between the phases", func(s *sizedCluster) { assign(s, 1, 1, 0); assign(s, 2, 1, 0) }, copies},
		{"killed before an election", func(s *sizedCluster) { assign(s, 1, 1, 0); assign(s, 2, 1, 0); s.Partitions[1].Leader = 0 }, "t-0 [1 0] [1 0]; " + copies},
		{"complete", func(s *sizedCluster) { assign(s, 1, 1, 0); assign(s, 2, 1, 2); assign(s, 3, 2, 1) }, ""},
		{"another cluster", func(s *sizedCluster) { s.ClusterID = "x" }, `it is for cluster "", and this is "x"`},
		{"a planned partition was reassigned", func(s *sizedCluster) { assign(s, 1, 0, 2) }, "the assignment of t has changed"},
		{"another topic was reassigned", func(s *sizedCluster) { assign(s, 0, 1, 0) }, "the assignment of other has changed"},
		{"more partitions", func(s *sizedCluster) { *s = s.add("t", 3, 0, 1) }, "the assignment of t has changed"},
		{"recreated", func(s *sizedCluster) { s.Partitions[1].TopicID[0]++ }, "the assignment of t has changed"},
		{"deleted", func(s *sizedCluster) { s.Partitions = s.Partitions[:1] }, "partition t-0 was deleted or reassigned"},
		{"a target is down", func(s *sizedCluster) { delete(s.Brokers, 2) }, "broker 2 is down"},
		{"a target is cordoned", func(s *sizedCluster) { s.Cordons = map[int32]adminapi.Cordon{2: {All: true}} }, "broker 2 is cordoned"},
		{"a target is demoted", func(s *sizedCluster) { s.Demotions = []cluster.Demotion{{Broker: 2}} }, "broker 2 is demoted, but would lead t-2"},
		{"a target is in maintenance", func(s *sizedCluster) { s.Demotions = []cluster.Demotion{{Broker: 2, Kind: cluster.Maintenance}} }, "broker 2 is in maintenance"},
		{"a target has filled up", func(s *sizedCluster) { s.disks[2].Dirs[0].UsableBytes = 16 * gigabyte }, "broker 2 would exceed 85% disk usage"},
		{"a target does not respond", func(s *sizedCluster) { delete(s.disks, 2) }, "broker 2 did not report the sizes of its log directories"},
		{"under-replicated", func(s *sizedCluster) { s.Partitions[1].ISR = []int32{0} }, "partition t-0 is offline or under-replicated"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, saved := savedPlan(t)
			c.change(&s)
			rest, err := saved.Remaining(s.View, s.disks)
			got := describePhases(rest)
			if err != nil {
				got = err.Error()
			}
			if got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestValidate_RejectsEditedPlans(t *testing.T) {
	for name, edit := range map[string]func(*Document){
		"no basis":          func(d *Document) { d.Basis = nil },
		"no replicas":       func(d *Document) { d.Moves[0].From, d.Moves[0].To = nil, nil },
		"fewer replicas":    func(d *Document) { d.Moves[0].To = []int32{1} },
		"a broker twice":    func(d *Document) { d.Moves[0].To = []int32{1, 1} },
		"a partition twice": func(d *Document) { d.Moves = slices.Repeat(d.Moves, 2) },
	} {
		_, d := savedPlan(t)
		if edit(&d); d.Validate() == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}
