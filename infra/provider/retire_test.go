package provider

import (
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/lifecycle"
)

// replacement returns the inputs of a server that replaces another machine.
func replacement(machine string, id float64, address, replaces string) property.Value {
	return property.New(server(machine, id, address).AsMap().Set("replaces", text(replaces)))
}

func TestCheck_RetiresIDOfRemovedMachine(t *testing.T) {
	for kind, key := range map[string]string{"Kafka": "brokers", "ZooKeeper": "members"} {
		t.Run(kind, func(t *testing.T) {
			with := func(servers ...property.Value) object {
				in := validInputs(t, kind)
				in[key] = list(servers...)
				return in
			}
			m1, m2, m3 := server("m1", 1, "10.0.0.1"), server("m2", 2, "10.0.0.2"), server("m3", 3, "10.0.0.3")
			first := mustCheck(t, kind, with(m1, m2, m3), property.Map{})
			if got := first.Get(lifecycle.RetiredKey); !got.IsNull() {
				t.Errorf("at first: got retired ids %v, want none", got)
			}
			second := mustCheck(t, kind, with(m1, m2), first)
			retired := second.Get(lifecycle.RetiredKey)
			if !retired.IsArray() || retired.AsArray().Len() != 1 || at(retired.AsArray().Get(0), "machine").AsString() != "m3" {
				t.Fatalf("once m3 has left: got retired ids %v, want that of m3", retired)
			}
			// The ID stays retired across later changes.
			third := mustCheck(t, kind, with(m1, m2), second)
			if again := third.Get(lifecycle.RetiredKey); !again.Equals(retired) {
				t.Errorf("a change later: got %v, want %v", again, retired)
			}
			res := checked(t, kind, with(m1, m2, server("m4", 3, "10.0.0.4")), third)
			if len(res.Failures) != 1 || !strings.Contains(res.Failures[0].Reason, "previously belonged to m3") {
				t.Errorf("another machine with that id: got %+v, want it refused", res.Failures)
			}
			mustCheck(t, kind, with(m1, m2, replacement("m4", 3, "10.0.0.4", "m3")), third)
			back := mustCheck(t, kind, with(m1, m2, m3), third)
			if got := back.Get(lifecycle.RetiredKey); !got.IsNull() {
				t.Errorf("once m3 is back: got %v, want none retired", got)
			}
		})
	}
}
