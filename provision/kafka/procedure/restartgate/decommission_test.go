package restartgate

import (
	"strings"
	"testing"

	"weir/provision/kafka/cluster"
	"weir/provision/kafka/kafkatest"
)

// shrunk returns a Roll in which m1 and m2 stay and m3 leaves.
func shrunk(l DepartingBroker) Roll {
	return Roll{Brokers: map[string]int32{"m1": 1, "m2": 2}, Leaving: map[string]DepartingBroker{"m3": l}}
}

func TestCheckDrained_RejectsBrokerWithReplicas(t *testing.T) {
	leaver := DepartingBroker{ID: 3, Address: "c:9092"}
	var many []cluster.Partition
	for i := range int32(14) {
		many = append(many, kafkatest.Partition(func(p *cluster.Partition) { p.ID = i }))
	}
	for _, c := range []struct {
		name        string
		leaver      DepartingBroker
		view        cluster.View
		unreachable []string
		wantErr     []string // substrings of the expected error; empty if the broker may leave
	}{
		{"no replicas", leaver, kafkatest.View(kafkatest.Partition(func(p *cluster.Partition) { p.Replicas = []int32{1, 2} })), nil, nil},
		{"one replica", leaver, kafkatest.View(kafkatest.Partition(nil)), nil, []string{"broker 3 on m3", "t-0\nhint: ", "`ops drain 3`"}},
		{"long list of replicas is truncated", leaver, kafkatest.View(many...), nil, []string{"t-0, t-1,", "t-9 and 4 more"}},
		{"only a leftover canary topic", leaver, kafkatest.View(kafkatest.Partition(func(p *cluster.Partition) { p.Topic = cluster.ReceiptPrefix + "x" })), nil, nil},
		{"machine is lost", leaver, kafkatest.View(kafkatest.Partition(nil)), []string{"m3"}, []string{"the machine is unreachable", "replaces: m3"}},
		{"machine is replaced", DepartingBroker{ID: 3, Replaced: true}, kafkatest.View(kafkatest.Partition(nil)), nil, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			err := shrunk(c.leaver).checkDrained(c.view, c.unreachable)
			if len(c.wantErr) == 0 && err != nil {
				t.Errorf("refused: %v", err)
			}
			for _, part := range c.wantErr {
				if err == nil || !strings.Contains(err.Error(), part) {
					t.Errorf("got %v, want it to say %q", err, part)
				}
			}
		})
	}
}

func TestCheckDrained_HintCoversAllDepartingBrokers(t *testing.T) {
	r := Roll{Leaving: map[string]DepartingBroker{"m1": {ID: 1, Replaced: true}, "m3": {ID: 3}, "m4": {ID: 4}, "m5": {ID: 3005}}}
	v := kafkatest.View(kafkatest.Partition(nil))
	v.Brokers[4] = "d:9092" // it has no replicas
	if err, want := r.checkDrained(v, nil), "`ops drain 3,4`"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want it to say %q", err, want)
	}
}

func TestCheckReplacedStopped_RejectsUnreachableRunningBroker(t *testing.T) {
	replaced := shrunk(DepartingBroker{ID: 3, Address: "c:9092", Replaced: true})
	if err := replaced.checkReplacedStopped(kafkatest.View(), []string{"m3"}); err == nil || !strings.Contains(err.Error(), "m3 is unreachable; stop the broker") {
		t.Errorf("it is registered: got %v, want it refused", err)
	}
	if err := replaced.checkReplacedStopped(kafkatest.View(), nil); err != nil {
		t.Errorf("its machine answers, and it will be stopped: got %v", err)
	}
	gone := kafkatest.View()
	delete(gone.Brokers, 3)
	if err := replaced.checkReplacedStopped(gone, []string{"m3"}); err != nil {
		t.Errorf("it is not registered: got %v", err)
	}
	elsewhere := kafkatest.View()
	elsewhere.Brokers[3] = "d:9092"
	if err := replaced.checkReplacedStopped(elsewhere, []string{"m3"}); err != nil {
		t.Errorf("the heir is at work already: got %v", err)
	}
}

func TestRoll_BrokerThatLeavesStopsFirst(t *testing.T) {
	r := shrunk(DepartingBroker{ID: 3, Address: "c:9092"})
	turns, err := r.OrderBy(kafkatest.View(), []string{"m1", "m2", "m3"}, "", nil)
	if err != nil || len(turns) != 3 || turns[0].Machine != "m3" || turns[0].Why != "it is being removed" {
		t.Errorf("got %v, %v; want m3 first, as it leaves", turns, err)
	}
	if err := r.checkGone(kafkatest.View(), "m3"); err == nil {
		t.Error("a broker that is registered counts as gone")
	}
	if _, err := r.evaluateStop(kafkatest.View(kafkatest.Partition(nil)), "m3"); err == nil {
		t.Error("a broker that was given a replica on the way may be stopped")
	}
}

// Replacing two at once would deadlock: the first broker is missing until its replacement starts, which waits
// for the second broker to stop.
func TestMayLeave_ReplacesRunningBrokersOneAtATime(t *testing.T) {
	all := []int32{1, 2, 3}
	for _, c := range []struct {
		name        string
		runs        []int32
		interrupted []string
		refused     bool
	}{
		{"both run", all, []string{"m2", "m3"}, true},
		{"one is lost", []int32{1, 3}, []string{"m3"}, true},
		{"both are lost", []int32{1}, nil, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := Roll{Admin: kafkatest.Brokers(t, c.runs, all, c.runs, 7), Brokers: map[string]int32{"m1": 1, "m4": 2, "m5": 3},
				Leaving: map[string]DepartingBroker{"m2": {ID: 2, Replaced: true}, "m3": {ID: 3, Replaced: true}}}
			err := r.MayLeave(t.Context(), nil, c.interrupted)
			if (err != nil) != c.refused || c.refused && !strings.Contains(err.Error(), "add m3 back to the stack file") {
				t.Errorf("got %v, want it refused: %t", err, c.refused)
			}
		})
	}
}
