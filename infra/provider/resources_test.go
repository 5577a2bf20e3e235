package provider

import (
	"encoding/json"
	"slices"
	"testing"

	"weir/provision/component/catalog"
	"weir/provision/message/hint"
	"weir/provision/network/networktest"
)

func TestDescriptors_MatchCatalog(t *testing.T) {
	var got, want []string
	for kind := range registered(t, &Env{}).kinds {
		got = append(got, string(kind))
	}
	for _, r := range catalog.Resources() {
		want = append(want, r.Kind)
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("the provider has the resources %q, but provision/component/catalog lists %q", got, want)
	}
}

// plainCLI leaves the commands in messages as they are.
var plainCLI = CLI{Render: func(text string, _ hint.Target) string { return text }}

func registered(t *testing.T, env *Env) *Env {
	t.Helper()
	env.Network = networktest.New(t)
	if err := env.register(); err != nil {
		t.Fatal(err)
	}
	return env
}

func TestDescriptors_MatchSchema(t *testing.T) {
	var spec struct{ Resources map[string]typeSpec }
	if err := json.Unmarshal(schema, &spec); err != nil {
		t.Fatal(err)
	}
	for kind, d := range registered(t, &Env{}).kinds {
		inputs := spec.Resources["weir:index:"+string(kind)].InputProperties
		isMissing := func(key string) bool { _, found := inputs[key]; return !found }
		if slices.ContainsFunc(d.traits.Passive, isMissing) {
			t.Errorf("%s: got the passive inputs %q, want only inputs from the schema", kind, d.traits.Passive)
		}
		phase := catalog.IsPhase(string(kind))
		if got := d.rules.Locations == nil; got != phase {
			t.Errorf("%s: got a phase: %t, want %t", kind, got, phase)
		}
		if want := slices.DeleteFunc([]string{"cluster", "stack", "name", "machine"}, isMissing); !phase && !slices.Equal(d.rules.Identity, want) {
			t.Errorf("%s: got the identity %q, want %q", kind, d.rules.Identity, want)
		}
	}
}
