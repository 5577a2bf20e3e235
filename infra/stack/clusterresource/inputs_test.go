package clusterresource

import (
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/stack/config"
)

func TestInputs_RequireInstanceID(t *testing.T) {
	machine := func(name string, id property.Value) property.Value {
		return property.New(map[string]property.Value{"name": property.New(name), InstanceIDKey: id})
	}
	in, err := readInputs(property.NewMap(map[string]property.Value{"machines": property.New([]property.Value{
		machine("known", property.New("i-1")), machine("new", property.New(property.Computed)), machine("unset", property.Value{}),
	})}))
	if err != nil {
		t.Fatal(err)
	}
	identified := []config.Machine{{Name: "known"}, {Name: "new"}, {Name: "container", Container: true}}
	if got := in.missingInstanceIDs(identified); len(got) > 0 {
		t.Errorf("got %v, want no problem", got)
	}
	got := in.missingInstanceIDs(append(identified, config.Machine{Name: "unset"}))
	if len(got) != 1 || got[0].Path != "machines[3].instanceId" || !strings.Contains(got[0].Message, "physical") {
		t.Errorf("got %v, want one problem that says what to pass for the machine unset", got)
	}
}

func TestInputs_WarnOfRoundedNumber(t *testing.T) {
	for n, want := range map[float64]int{1<<53 - 1: 0, 1<<53 + 1: 1} {
		in, err := readInputs(property.NewMap(map[string]property.Value{"retention.ms": property.New(n)}))
		if got := in.rounded; err != nil || len(got) != want {
			t.Errorf("%f: got %v, %v; want %d warnings", n, got, err, want)
		}
	}
}
