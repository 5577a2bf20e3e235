package cluster_test

import (
	"testing"
	"time"

	"weir/provision/kafka/cluster"
	"weir/provision/kafka/kafkatest"
)

func TestCanStopController_RequiresMajority(t *testing.T) {
	const late, never = time.Minute, -1
	for _, c := range []struct {
		name   string
		view   cluster.View
		stops  int32
		may    bool
		warned bool
	}{
		{"all three are caught up", kafkatest.QuorumView(nil, 1, 2, 3), 3, true, false},
		{"another voter lags", kafkatest.QuorumView(map[int32]time.Duration{2: late}, 1, 2, 3), 3, false, false},
		{"this voter lags", kafkatest.QuorumView(map[int32]time.Duration{3: late}, 1, 2, 3), 3, true, false},
		{"another voter has never fetched", kafkatest.QuorumView(map[int32]time.Duration{2: never}, 1, 2, 3), 3, false, false},
		{"one of five lags", kafkatest.QuorumView(map[int32]time.Duration{2: late}, 1, 2, 3, 4, 5), 3, true, false},
		{"two voters", kafkatest.QuorumView(nil, 1, 2), 2, true, true},
		{"not a voter", kafkatest.QuorumView(nil, 1, 2), 3, true, false},
		{"ZooKeeper mode", kafkatest.View(), 3, true, false},
	} {
		warn, block := c.view.CanStopController(c.stops)
		if (len(block) == 0) != c.may || (len(warn) > 0) != c.warned {
			t.Errorf("%s: node %d: got %v against it and %v to know; want that it may be stopped: %t, a warning: %t", c.name, c.stops, block, warn, c.may, c.warned)
		}
	}
}

func TestCheckQuorum(t *testing.T) {
	want := map[int32]string{1: "m1", 2: "m2", 3: "m3"}
	for _, c := range []struct {
		name  string
		view  cluster.View
		found int
	}{
		{"all are voters", kafkatest.QuorumView(nil, 1, 2, 3), 0},
		{"one is not a voter", kafkatest.QuorumView(nil, 1, 2), 1},
		{"one lags", kafkatest.QuorumView(map[int32]time.Duration{3: time.Minute}, 1, 2, 3), 1},
		{"undeclared voter", kafkatest.QuorumView(nil, 1, 2, 3, 4), 1},
		{"temporary controllers are the voters", kafkatest.QuorumView(nil, 3001, 3002, 3003), 0},
		{"one temporary controller is not a voter", kafkatest.QuorumView(nil, 3001, 3002), 1},
		{"ZooKeeper mode", kafkatest.View(), 0},
	} {
		if got := c.view.CheckQuorum(want); len(got) != c.found {
			t.Errorf("%s: got %v, want %d findings", c.name, got, c.found)
		}
	}
}

func TestCheckQuorum_TellsSilentVoterFromLaggingOne(t *testing.T) {
	v := kafkatest.QuorumView(map[int32]time.Duration{2: -1, 3: time.Minute}, 1, 2, 3)
	got := v.CheckQuorum(map[int32]string{1: "m1", 2: "m2", 3: "m3"})
	if len(got) != 2 || got[0].Found != "not fetching from the leader" || got[1].Found != "lagging by 1m0s" {
		t.Errorf("got %v", got)
	}
}

func TestCheckBrokers_AcceptsDedicatedController(t *testing.T) {
	want := map[int32]string{1: "m1", 2: "m2", 3: "m3"}
	colocated, undeclared := kafkatest.QuorumView(nil, 3001, 3002, 3003), kafkatest.QuorumView(nil, 1, 2, 3)
	undeclared.Controller = 4
	if got := colocated.CheckBrokers(want); !colocated.HasDedicated() || len(got) > 0 {
		t.Errorf("apart: %t, got %v; want a controller that is no broker to be sound", colocated.HasDedicated(), got)
	}
	between := kafkatest.QuorumView(nil, 1, 2, 3, 3001)
	between.Controller = 3001
	if got := between.CheckBrokers(want); len(got) > 0 {
		t.Errorf("got %v; want a controller beside voting brokers to be sound", got)
	}
	if got := undeclared.CheckBrokers(want); undeclared.HasDedicated() || len(got) != 1 {
		t.Errorf("dedicated: %t, got %v; want an undeclared controller to be found", undeclared.HasDedicated(), got)
	}
}
