package state

import (
	"maps"
	"testing"
)

func TestIdentifiedTopics_OmitsOtherClusters(t *testing.T) {
	s, err := Parse([]byte(`{"checkpoint": {"latest": {"resources": [
		{"type": "weir:index:Topic", "urn": "child", "parent": "shop", "outputs": {"name": "a", "topicId": "1"}},
		{"type": "weir:index:Topic", "urn": "older", "parent": "shop", "outputs": {"name": "b"}},
		{"type": "weir:index:Topic", "urn": "other child", "parent": "audit", "outputs": {"name": "a", "topicId": "2"}},
		{"type": "weir:index:Topic", "urn": "client", "outputs": {"name": "c", "topicId": "3", "clusterId": "S"}},
		{"type": "weir:index:Topic", "urn": "other client", "outputs": {"name": "c", "topicId": "4", "clusterId": "A"}}]}}}`))
	got, want := s.IdentifiedTopics(s.Of(&Resource{URN: "shop"}), "S"), map[string]string{"child": "a", "client": "c"}
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}
