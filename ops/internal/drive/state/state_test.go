package state

import (
	"reflect"
	"testing"
)

func TestWaiting_ListsDeferredMachines(t *testing.T) {
	s, err := Parse([]byte(`{"checkpoint": {"latest": {"resources": [
		{"type": "pulumi:pulumi:Stack", "urn": "urn:pulumi:lab::weir::pulumi:pulumi:Stack::weir-lab"},
		{"type": "weir:index:Kafka", "urn": "urn:pulumi:lab::weir::weir:index:Kafka::kafka", "outputs": {"waiting": {"m3": "it is off", "m1": "it needs m3"}}},
		{"type": "weir:index:Host", "urn": "urn:pulumi:lab::weir::weir:index:Host::m3", "outputs": {"waiting": {"m3": "it is off"}}},
		{"type": "weir:index:Host", "urn": "urn:pulumi:lab::weir::weir:index:Host::m2", "outputs": {}}]}}}`))
	if err != nil {
		t.Fatal(err)
	}
	want := []Waiting{{"m1", []string{"Kafka kafka"}, "it needs m3"}, {"m3", []string{"Host m3", "Kafka kafka"}, "it is off"}}
	if got := s.Waiting(); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got := (State{}).Lost(); got != nil {
		t.Errorf("an empty state: got %v, want no machine lost", got)
	}
	if got := (State{}).Waiting(); got != nil {
		t.Errorf("a stack without a state: got %+v", got)
	}
}
