package catalog

import (
	"maps"
	"reflect"
	"slices"
	"testing"

	"weir/infra/stack/config"
	shared "weir/provision/component/catalog"
)

// A resource type without a function would never be declared, and neither would one that the shared catalog
// does not list.
func TestAll_DeclaresEveryResourceTypeOnce(t *testing.T) {
	var got, want []string
	for _, comp := range All() {
		got = slices.AppendSeq(got, maps.Keys(comp.Resources()))
	}
	want = append(want, "Job") // the backups are jobs too
	for _, r := range shared.Resources() {
		if !r.Phase { // the program declares those
			want = append(want, r.Kind)
		}
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("the components declare %q, but provision/component/catalog lists %q", got, want)
	}
}

func TestServers_CoverEveryOptionalSection(t *testing.T) {
	for _, f := range config.Fields(reflect.TypeFor[config.Config]()) {
		if f.Type.Kind() != reflect.Pointer || f.Type.Elem().Kind() != reflect.Struct {
			continue
		}
		var c config.Config
		reflect.ValueOf(&c).Elem().FieldByIndex(f.Index).Set(reflect.New(f.Type.Elem()))
		if n := len(ConfiguredServers(c)); n != 1 {
			t.Errorf("section %s configures %d servers, want 1", f.Tag.Get("yaml"), n)
		}
	}
}
