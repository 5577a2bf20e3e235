package restartgate

import (
	"strings"
	"testing"

	"weir/provision/kafka/kafkatest"
	"weir/testenv/child"
)

// A killed broker stays registered and in the ISR until its session expires.
func TestCanStop_BlockedWhileAnotherBrokerIsUnreachable(t *testing.T) {
	all := []int32{1, 2, 3}
	a := kafkatest.Brokers(t, all, all, all, 7)
	v, err := a.View(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	r := Roll{Admin: a, Brokers: map[string]int32{"m1": 1, "m2": 2, "m3": 3}}
	check := func(machine string) (unreachable, refused error) {
		now, unreachable := a.ExcludeUnreachable(t.Context(), v, r.Brokers[machine])
		_, refused = r.evaluateStop(now, machine)
		return unreachable, refused
	}
	if unreachable, refused := check("m1"); unreachable != nil || refused != nil {
		t.Fatalf("all answer: got %v, %v", unreachable, refused)
	}
	v.Brokers[3] = child.Address(t)
	if unreachable, refused := check("m1"); refused == nil || unreachable == nil || !strings.Contains(unreachable.Error(), "broker 3 is unreachable") {
		t.Errorf("broker 3 was killed, and broker 1 may stop: %v, %v", unreachable, refused)
	}
	if unreachable, refused := check("m3"); unreachable != nil || refused != nil {
		t.Errorf("the one that was killed may not be started again: %v, %v", unreachable, refused)
	}
	if v.Partitions[0].UnderReplicated() {
		t.Error("the view itself was changed")
	}
}
