package cluster

import (
	"slices"
	"testing"
	"time"

	"weir/provision/kafka/startcheck"
)

func TestMergeLosses_NamesOutageThatLostTheRecords(t *testing.T) {
	at := func(seconds, committed int64) startcheck.Checkpoint {
		return startcheck.Checkpoint{Shortfall: startcheck.Shortfall{Topic: "t", End: 3, Committed: committed}, Time: time.Unix(seconds, 0)}
	}
	got, want := mergeLosses([]startcheck.Checkpoint{at(1, 10), at(100, 10), at(101, 9)}), []startcheck.Checkpoint{at(100, 10)}
	if !slices.Equal(got, want) {
		t.Errorf("got %#v, want %#v", got, want)
	}
}
