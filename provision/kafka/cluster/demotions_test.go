package cluster

import (
	"slices"
	"testing"
	"time"
)

func TestParseDemotions(t *testing.T) {
	at := time.Date(2026, 5, 4, 3, 2, 1, 0, time.UTC)
	want := []Demotion{{Broker: 0, Kind: Rebuild, Since: at}, {3, Maintenance, "ann@laptop.example", at, "disk 2.5\" = défaut, see #1"}}
	const stored = "weir.demoted.0.rebuild.1777863721.."
	names := []string{want[1].Setting(), stored, "weir.demoted.x.rebuild.1..", "weir.demoted.1", "weir.demoted.1.rebuild.1.!.", "1.rebuild.1.."}
	if got := ParseDemotions(names); !slices.Equal(got, want) {
		t.Errorf("ParseDemotions(%q) = %v, want %v", names, got, want)
	}
}

func TestUnpreferred_SkipsDemotedBrokers(t *testing.T) {
	v := View{Demotions: []Demotion{{Broker: 1}}, Partitions: []Partition{
		{Topic: "t", ID: 0, Leader: 2, Replicas: []int32{1, 2}, ISR: []int32{1, 2}},
		{Topic: "t", ID: 1, Leader: 1, Replicas: []int32{2, 1}, ISR: []int32{1, 2}},
	}}
	if got := v.Unpreferred()["t"]; !slices.Equal(got, []int32{1}) {
		t.Errorf("got partitions %v, want only 1", got)
	}
}
