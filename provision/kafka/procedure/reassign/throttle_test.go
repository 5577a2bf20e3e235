package reassign

import (
	"reflect"
	"testing"

	"weir/provision/kafka/client/adminapi"
)

// All existing replicas are throttled as leaders, and only new replicas as followers. Unregistered brokers and
// moves that copy no data get no throttle.
func TestThrottles_CoverOnlyMovingReplicas(t *testing.T) {
	moves := []Move{
		{Topic: "t", ID: 0, From: []int32{0, 1}, To: []int32{1, 2}},
		{Topic: "t", ID: 1, From: []int32{9}, To: []int32{0}},
		{Topic: "u", ID: 0, From: []int32{3, 4}, To: []int32{4, 3}},
	}
	got := throttles(moves, 1000, map[int32]string{0: "", 1: "", 2: "", 3: "", 4: ""})
	want := []Throttle{
		{Broker: 0, Name: adminapi.LeaderRate, Value: "1000"}, {Broker: 0, Name: adminapi.FollowerRate, Value: "1000"},
		{Broker: 1, Name: adminapi.LeaderRate, Value: "1000"}, {Broker: 1, Name: adminapi.FollowerRate, Value: "1000"},
		{Broker: 2, Name: adminapi.LeaderRate, Value: "1000"}, {Broker: 2, Name: adminapi.FollowerRate, Value: "1000"},
		{Topic: "t", Name: adminapi.LeaderReplicas, Value: "0:0,0:1,1:9"},
		{Topic: "t", Name: adminapi.FollowerReplicas, Value: "0:2,1:0"},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("of %v came\n%v, want\n%v", moves, got, want)
	}
}
