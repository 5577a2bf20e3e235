package catalog

import (
	"encoding/json"
	"maps"
	"os"
	"slices"
	"testing"

	"weir/provision/component"
	"weir/provision/monitoring"
)

// schemaResource is a resource in the provider's schema.
type schemaResource struct {
	InputProperties map[string]json.RawMessage
	Required        []string
}

// providerResources reads the schema that the provider serves. A test of the provider keeps it up to date.
func providerResources(t *testing.T) map[string]schemaResource {
	t.Helper()
	text, err := os.ReadFile("../../../infra/provider/schema.json")
	if err != nil {
		t.Fatal(err)
	}
	var schema struct{ Resources map[string]schemaResource }
	if err := json.Unmarshal(text, &schema); err != nil {
		t.Fatal(err)
	}
	delete(schema.Resources, component.ClusterType) // it only declares the others
	return schema.Resources
}

func TestResources_CoverProvider(t *testing.T) {
	var got []string
	for _, r := range Resources() {
		got = append(got, r.Type())
	}
	slices.Sort(got)
	if want := slices.Sorted(maps.Keys(providerResources(t))); !slices.Equal(got, want) {
		t.Errorf("the descriptors have the resources %q, but the provider has %q", got, want)
	}
}

func TestResources_MatchSchema(t *testing.T) {
	schema := providerResources(t)
	for _, r := range Resources() {
		t.Run(r.Kind, func(t *testing.T) {
			s := schema[r.Type()]
			_, installs := s.InputProperties["machines"] // the desired state of each machine
			if r.Resumable != installs || (r.Placement != nil) != installs {
				t.Errorf("got Resumable %t and a Placement %t, want %t for both", r.Resumable, r.Placement != nil, installs)
			}
			computed := slices.DeleteFunc(slices.Sorted(slices.Values(s.Required)), func(name string) bool { return s.InputProperties[name] != nil })
			if got := slices.Sorted(maps.Keys(r.Outputs)); r.Resumable && !slices.Equal(got, computed) {
				t.Errorf("got empty values for the outputs %q, want %q", got, computed)
			}
		})
	}
}

func TestComponents_AlertsAreInstalled(t *testing.T) {
	for _, c := range Components() {
		for _, a := range c.Alerts {
			if a.Component != c.Name {
				t.Errorf("alert %s has the part %q, want %q", a.Name, a.Component, c.Name)
			}
			if !slices.Contains(monitoring.Alerts, a) {
				t.Errorf("alert %s is missing from monitoring.Alerts", a.Name)
			}
		}
	}
}
