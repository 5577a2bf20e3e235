package provider

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
)

func TestRebalance_NeedsItsSource(t *testing.T) {
	pending := RebalanceState{RebalanceArgs: RebalanceArgs{Cluster: "events"}, Known: []int{1, 2}, Unconfirmed: []int{2}, Failure: new("timeout")}
	r := Rebalance{registered(t, &Env{})}
	if got, err := r.run(t.Context(), pending, false); err != nil || !reflect.DeepEqual(got, pending) {
		t.Errorf("unchecked brokers: got %+v and error %v, want the state unchanged", got, err)
	}
	r.env.update.Declared.Add(childAt("events/kafka", "127.0.0.1"))
	if _, err := r.run(t.Context(), pending, false); !strings.Contains(fmt.Sprint(err), "supplied no input") {
		t.Errorf("checked brokers without an input: got error %v, want one that names the missing input", err)
	}
}
