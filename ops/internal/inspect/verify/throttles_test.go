package verify

import (
	"strings"
	"testing"

	"weir/provision/broker"
	"weir/provision/inventory"
)

func TestThrottles_DeclaredOnesAreNotLeftOver(t *testing.T) {
	wildcard := map[string]string{broker.LeaderReplicas: "*"}
	c := inventory.Cluster{Topics: []inventory.Topic{{Name: "slow", Config: wildcard}}}
	s := settings{moving: map[string][]int32{}, topics: map[string]topicSettings{"slow": {effective: wildcard}, "other": {effective: wildcard}}}
	if got := evalThrottles(c, s); len(got) != 1 || !strings.HasPrefix(got[0].Found, "topic other") {
		t.Errorf("got %+v, want one finding for the undeclared topic", got)
	}
}
