package verify

import (
	"strings"
	"testing"

	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
)

func TestThrottles_DeclaredOnesAreNotLeftOver(t *testing.T) {
	wildcard := map[string]string{adminapi.LeaderReplicas: "*"}
	c := inventory.Cluster{Topics: []inventory.Topic{{Name: "slow", Config: wildcard}}}
	s := settings{moving: map[string][]int32{}, topics: map[string]topicSettings{"slow": {effective: wildcard}, "other": {effective: wildcard}}}
	if got := evalThrottles(c, s); len(got) != 1 || !strings.HasPrefix(got[0].Found, "topic other") {
		t.Errorf("got %+v, want one finding for the undeclared topic", got)
	}
}

func TestThrottles_RateOfARebuildIsNotLeftOver(t *testing.T) {
	c := inventory.Cluster{Kafka: &inventory.Kafka{}}
	for rebuilding, want := range map[bool]string{true: "=1", false: "2 throttle settings remain in total"} {
		s := settings{
			moving: map[string][]int32{}, topics: map[string]topicSettings{"t": {rebuilding: rebuilding}},
			throttled: map[string][]string{"a": {adminapi.LeaderRate + "=1", adminapi.FollowerRate + "=1"}},
		}
		if got := evalThrottles(c, s); len(got) != 1 || !strings.HasSuffix(got[0].Found, want) {
			t.Errorf("rebuilding is %t: got %+v, want one finding that ends with %q", rebuilding, got, want)
		}
	}
}
