package components

import (
	"slices"
	"testing"

	"weir/provision/component/catalog"
)

func TestAll_CoversCatalog(t *testing.T) {
	core := []string{"machines", "zookeeper", "kafka", "jobs"}
	var got, want []string
	for _, c := range catalog.Components() {
		if !slices.Contains(core, c.Name) {
			want = append(want, c.Name)
		}
	}
	for _, c := range All() {
		got = append(got, c.Name)
		if c.Declared == nil {
			t.Errorf("%s has no Declared function", c.Name)
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("got the components %q, want %q", got, want)
	}
}
