package cluster_test

import (
	"maps"
	"testing"

	"weir/provision/kafka/kafkatest"
)

func TestStalledLeaders_DetectsCaughtUpReplicaOutsideISR(t *testing.T) {
	for _, c := range []struct {
		name             string
		brokers, in, all []int32
		want             map[int32]bool
	}{
		{"follower has all records but is outside the ISR", []int32{1, 2}, []int32{1}, []int32{1, 2}, map[int32]bool{1: true}},
		{"follower is down", []int32{1}, []int32{1}, []int32{1, 2}, nil},
		{"all are in sync", []int32{1, 2}, []int32{1, 2}, []int32{1, 2}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			a := kafkatest.Brokers(t, c.brokers, c.all, c.in, 7)
			v, err := a.View(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if got, err := a.StalledLeaders(t.Context(), v); err != nil || !maps.Equal(got, c.want) {
				t.Errorf("got %v, %v; want %v", got, err, c.want)
			}
		})
	}
}
