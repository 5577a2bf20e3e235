package reassign

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
)

func TestRackWarnings(t *testing.T) {
	racks := map[int32]string{0: "a", 1: "a", 2: "a", 3: "b", 4: "b", 5: "c"} // broker 9 is down
	for _, c := range []struct {
		name     string
		from, to []int32
		want     string
	}{
		{"last broker of a rack", []int32{0, 1, 3}, []int32{0, 1, 2}, "t-0 will have all replicas in rack a"},
		{"one rack fewer", []int32{0, 3, 5}, []int32{0, 3, 1}, "t-0 will span 2 racks instead of 3"},
		{"a fuller rack", []int32{0, 1, 3, 4}, []int32{0, 1, 3, 2}, "t-0 will have 3 replicas in one rack instead of 2"},
		{"a dead broker leaves one rack", []int32{0, 9}, []int32{0, 1}, "t-0 will have all replicas in rack a"},
		{"a dead broker leaves two racks", []int32{0, 3, 9}, []int32{0, 3, 1}, ""},
		{"same spread", []int32{0, 3}, []int32{1, 4}, ""},
		{"fewer replicas", []int32{0, 3, 5}, []int32{0, 3}, ""},
		{"more replicas", []int32{0, 3}, []int32{0, 3, 1}, ""},
		{"no racks", []int32{6, 7}, []int32{6, 8}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := strings.Join(rackWarnings(racks, []Move{{Topic: "t", From: c.from, To: c.to}}), "\n")
			if strings.TrimPrefix(got, "reduced rack fault tolerance: ") != c.want {
				t.Errorf("%v to %v: got %q, want %q", c.from, c.to, got, c.want)
			}
		})
	}
}

func TestCordons(t *testing.T) {
	s := newSizedCluster(100*gigabyte, 100*gigabyte, 100*gigabyte, 100*gigabyte).
		add("t", 0, gigabyte, 0, 3).add("t", 1, gigabyte, 2, 3).add("t", 2, gigabyte, 0, 2).add("t", 3, gigabyte, 0, 3)
	s.Cordons = map[int32]adminapi.Cordon{2: {All: true}}
	check := func(t *testing.T, moves []Move, err error, want ...string) {
		t.Helper()
		if err != nil || want != nil && !slices.Equal(names(moves), want) {
			t.Errorf("got %v, %v; want moves of %v", moves, err, want)
		}
		for _, m := range moves {
			if slices.Contains(m.To, 2) {
				t.Errorf("%s is assigned to %v, which the controller rejects", m, m.To)
			}
		}
	}
	t.Run("drain", func(t *testing.T) {
		moves, err := Plan(s.View, Request{Remove: []int32{3}})
		check(t, moves, err, "t-0", "t-1", "t-3")
	})
	t.Run("drain by size", func(t *testing.T) {
		moves, err := rebalanceMoves(s.View, s.disks, RebalanceOptions{Remove: []int32{3}})
		check(t, moves, err, "t-0", "t-1", "t-3")
	})
	t.Run("spread", func(t *testing.T) {
		moves, err := Plan(s.View, Request{To: []int32{0, 1, 2, 3}})
		check(t, moves, err)
	})
	t.Run("balance", func(t *testing.T) {
		moves, err := rebalanceMoves(s.View, s.disks, RebalanceOptions{})
		check(t, moves, err)
	})
	t.Run("too few brokers", func(t *testing.T) {
		_, err := Plan(s.View, Request{To: []int32{1, 2}})
		if !errors.As(err, new(NotReadyError)) || !strings.Contains(err.Error(), "broker 2 is cordoned") {
			t.Errorf("got %v, want the cordon as the cause", err)
		}
	})
	t.Run("log directory", func(t *testing.T) {
		disks := map[int32]adminapi.Disk{1: brokerWithDisks([]int64{100, 100}, nil, nil)}
		s.Cordons = map[int32]adminapi.Cordon{1: {Dirs: []string{"/disk1"}}}
		MarkCordoned(s.View, disks)
		if moves := Balance(disks); len(moves) != 1 || moves[0].To != "/disk2" {
			t.Errorf("got %+v, want one move to /disk2", moves)
		}
	})
}

func TestMaintenance_ReceivesReplicasOnlyIfNeeded(t *testing.T) {
	for name, c := range map[string]struct {
		drained bool
		request Request
		// want is part of the warnings or of the error.
		receives bool
		want     string
	}{
		"drain":                    {request: Request{Remove: []int32{0}}},
		"one more replica":         {request: Request{Replicas: 3}},
		"all brokers":              {request: Request{Replicas: 4}, receives: true, want: "broker 3 is in maintenance, but receives replicas"},
		"named after a drain":      {drained: true, request: Request{To: []int32{0, 1, 2, 3}}, want: "so it receives no replicas"},
		"all brokers, one drained": {drained: true, request: Request{Replicas: 4}, want: "needs 4 brokers, but broker 3 is drained"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSizedCluster(100*gigabyte, 100*gigabyte, 100*gigabyte, 100*gigabyte)
			for i := range int32(6) {
				s = s.add("t", i, gigabyte, i%3, (i+1)%3)
			}
			s.Demotions = []cluster.Demotion{{Broker: 3, Kind: cluster.Maintenance, Drained: c.drained}}
			receives := func(moves []Move) bool {
				return slices.ContainsFunc(moves, func(m Move) bool { return slices.Contains(m.To, 3) })
			}
			moves, err := Plan(s.View, c.request)
			if got := fmt.Sprint(PlacementWarnings(s.View, moves, nil), err); receives(moves) != c.receives || !strings.Contains(got, c.want) || err != nil && c.want == "" {
				t.Errorf("got %v and %s", moves, got)
			}
			if moves, err := rebalanceMoves(s.View, s.disks, RebalanceOptions{Remove: c.request.Remove}); err != nil || receives(moves) {
				t.Errorf("by size: got %v, %v", moves, err)
			}
		})
	}
}

func TestRebalance_KeepsAReplicaOnADrainedBroker(t *testing.T) {
	s := newSizedCluster(100*gigabyte, 100*gigabyte, 100*gigabyte).add("t", 0, gigabyte, 0, 2)
	s.Demotions = []cluster.Demotion{{Broker: 2, Kind: cluster.Maintenance, Drained: true}}
	if moves, err := rebalanceMoves(s.View, s.disks, RebalanceOptions{}); err != nil || len(moves) > 0 {
		t.Errorf("got %v, %v; want no move", moves, err)
	}
}

func TestPlan_KeepsHeadroom(t *testing.T) {
	for name, c := range map[string]struct {
		bytes   int64
		request Request
		limit   float64
		want    string
	}{
		"a broker with room is chosen": {bytes: 10 * gigabyte, request: Request{Remove: []int32{0}}, want: "[2]"},
		"a named broker is too full":   {bytes: 10 * gigabyte, request: Request{To: []int32{1}}, want: "broker 1 has too little free disk space"},
		"a higher limit":               {bytes: 10 * gigabyte, request: Request{To: []int32{1}}, limit: 0.99, want: "[1]"},
		"a tiny replica":               {bytes: 1000, request: Request{To: []int32{1}}, want: "[1]"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSizedCluster(100*gigabyte, 100*gigabyte, 100*gigabyte).add("other", 0, 86*gigabyte, 1).add("t", 0, c.bytes, 0)
			Run{MaxDiskUsage: c.limit}.LimitDisks(s.View, s.disks)
			c.request.Topics, c.request.Disks = []string{"t"}, s.disks
			moves, err := Plan(s.View, c.request)
			got := fmt.Sprint(err)
			if len(moves) == 1 {
				got = fmt.Sprint(moves[0].To)
			}
			if !strings.HasPrefix(got, c.want) {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

func TestLevel_JBODCapacity(t *testing.T) {
	// Broker 0 leaves with 30 replicas of 10 GiB. Each disk of broker 1 has room for 85 GiB when it is empty.
	for _, c := range []struct {
		name   string
		usable []int64
		fits   bool
	}{
		{"four disks hold what one cannot", []int64{100, 100, 100, 100}, true},
		{"three disks are too few", []int64{100, 100, 100}, false},
		{"Kafka would fill the small disk", []int64{100, 100, 100, 100, 30}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newSizedCluster(1000*gigabyte, 0)
			for i := range int32(30) {
				s = s.add("t", i, 10*gigabyte, 0)
			}
			var jbod adminapi.Disk
			for i, usable := range c.usable {
				jbod.Dirs = append(jbod.Dirs, adminapi.Dir{Path: fmt.Sprint("/disk", i), TotalBytes: 100 * gigabyte, UsableBytes: usable * gigabyte})
			}
			s.disks[1] = jbod
			if moves, err := rebalanceMoves(s.View, s.disks, RebalanceOptions{Remove: []int32{0}}); (err == nil) != c.fits {
				t.Errorf("got %d moves, %v; want success: %t", len(moves), err, c.fits)
			}
		})
	}
}
