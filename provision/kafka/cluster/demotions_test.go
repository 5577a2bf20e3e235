package cluster

import (
	"regexp"
	"slices"
	"testing"
	"time"

	"weir/provision/kafka/client/adminapi"
)

func TestParseDemotions(t *testing.T) {
	at := time.Date(2026, 5, 4, 3, 2, 1, 0, time.UTC)
	want := []Demotion{{Broker: 0, Kind: Rebuild, Since: at}, {3, Maintenance, "ann@laptop.example", at, "disk 2.5\" = défaut, see #1 ~~~???", false}}
	const stored = "weir.demoted.0.rebuild.1777863721.."
	names := []string{want[1].Setting(), stored, "weir.demoted.x.rebuild.1..", "weir.demoted.1", "weir.demoted.1.rebuild.1.!.", "1.rebuild.1..", "1-rebuild-1-Cg", adminapi.DemotionPrefix + "1"}
	if got := ParseDemotions(names); !slices.Equal(got, want) {
		t.Errorf("ParseDemotions(%q) = %v, want %v", names, got, want)
	}
}

// Kafka reports the value of a setting only if it knows the type, which it derives from the part after the listener's name.
func TestDemotion_IsAListenerSetting(t *testing.T) {
	d := Demotion{Broker: 3, Kind: Maintenance, By: "a.b@c.d", Since: time.Unix(1, 0).UTC(), Reason: "x.y", Drained: true}
	if !regexp.MustCompile(`^listener\.name\.[\w-]+\.max\.connections$`).MatchString(d.Setting()) {
		t.Errorf("got %s", d.Setting())
	}
	if got := DemotionsOf(map[string]string{d.Setting(): drainedValue}); !slices.Equal(got, []Demotion{d}) {
		t.Errorf("got %v, want %v", got, d)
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
