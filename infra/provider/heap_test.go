package provider

import (
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/lifecycle"
)

func TestCheck_EquivalentHeapSizeCausesNoDiff(t *testing.T) {
	for _, kind := range []string{"ZooKeeper", "Kafka"} {
		with := func(heap string) object {
			inputs := validInputs(t, kind)
			inputs["heap"] = text(heap)
			return inputs
		}
		before := mustCheck(t, kind, with("1024M"), property.Map{})
		for heap, same := range map[string]bool{"1g": true, "1G": true, "1024m": true, "1024M": true, "1025m": false} {
			if got := mustCheck(t, kind, with(heap), before); got.Get(lifecycle.MachinesKey).Equals(before.Get(lifecycle.MachinesKey)) != same || got.Get("heap").Equals(before.Get("heap")) != same {
				t.Errorf("%s: 1024M, and then %s: want the same units: %t", kind, heap, same)
			}
		}
	}
}
