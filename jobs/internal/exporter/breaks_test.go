package exporter

import (
	"maps"
	"testing"
	"time"

	"weir/jobs/groups"
)

func TestBreakAges_LatestOfEachTopic(t *testing.T) {
	commit := func(topic, metadata string) groups.Partition {
		return groups.Partition{Partition: partition{Topic: topic}, Metadata: metadata}
	}
	got := breakAges(time.Unix(100, 0), []groups.Group{{Partitions: []groups.Partition{
		commit("a", "weir-break=40"), commit("a", "weir-break=10"), commit("a", ""),
		commit("b", "50"), commit("c", "weir-break=x"), commit("ahead", "weir-break=200"),
	}}})
	if want := (map[string]time.Duration{"a": time.Minute, "ahead": 0}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
