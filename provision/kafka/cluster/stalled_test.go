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
		{"the other replica has all records, and stays out", []int32{1, 2}, []int32{1}, []int32{1, 2}, map[int32]bool{1: true}},
		{"the other one does not run", []int32{1}, []int32{1}, []int32{1, 2}, nil},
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
